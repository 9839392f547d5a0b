using System.Collections.Concurrent;
using System.Diagnostics;
using BloomCoin.Abstractions;
using BloomCoin.Grains.Hosting;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Grains.Tests.Chain;

/// <summary>Pushes to the gateway of the caller's own silo.</summary>
[Trait("Needs", "Time")]
public sealed class LocalGatewayTests
{
    [Fact]
    public async Task Each_gateway_gets_a_push_once_and_only_that_of_another_silo_by_a_message()
    {
        var called = new ConcurrentQueue<string>();
        await using var cluster = await ChainCluster.Start(onCall: call => called.Enqueue(call.MethodName), count: 2);
        var gateways = cluster.Services.GetRequiredService<GatewayClient>();
        await Eventually.True("both gateways are known", () => gateways.All.Count() == 2);

        gateways.PushTransactions(new TransactionNews([], null, Again: false));
        await gateways.Ask(gateways.All, gateway => gateway.GetLoad());

        await Eventually.True("both have the news", () => cluster.Peers.Transactions.Count == 2);
        Assert.Single(called, nameof(IGatewayService.OnTransactions));
    }

    [Fact]
    public async Task Pushes_keep_their_order_and_their_trace_and_a_failure_is_logged()
    {
        var (log, ran) = (new RecordingLog<GatewayClient>(), new ConcurrentQueue<(int, Activity?)>());
        await using var cluster = await ChainCluster.StartWith(services => services.AddSingleton<ILogger<GatewayClient>>(log));
        var gateway = cluster.Services.GetRequiredService<GatewayClient>().At(cluster.Silo);
        using var trace = new Activity("push");
        trace.Start();

        foreach (var number in Enumerable.Range(0, 1000))
        {
            cluster.Services.GetRequiredService<LocalGateway>().TryPush(gateway, _ =>
            {
                ran.Enqueue((number, Activity.Current));
                return number == 0 ? throw new InvalidOperationException() : Task.CompletedTask;
            });
        }

        await Eventually.True("all have run", () => ran.Count == 1000);
        Assert.Equal(Enumerable.Range(0, 1000).Select(number => (number, (Activity?)trace)), ran);
        Assert.Single(log);
    }
}
