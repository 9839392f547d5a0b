using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Node.Tests.Relay;

/// <summary>A client that calls the grains of a node, above all its mempool.</summary>
internal sealed class GrainClient : IAsyncDisposable
{
    private readonly IHost _host;

    private GrainClient(IHost host) => _host = host;

    public IGrainFactory Grains => _host.Services.GetRequiredService<IGrainFactory>();

    public IMempoolGrain Mempool => Grains.GetGrain<IMempoolGrain>(0);

    public static async Task<GrainClient> Connect(TestNode node)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddBloomCoinClient(new ConfigurationBuilder()
            .AddInMemoryCollection(
            [
                new("Bloom:Client:Gateways:0", node.Ports.ClientAddress), new("Bloom:Client:Token", NodeSettings.ClientToken),
            ]).Build());
        var host = builder.Build();
        await host.StartAsync();
        return new GrainClient(host);
    }

    /// <summary>Returns the silo that hosts a grain.</summary>
    public async Task<SiloAddress> Find(IAddressable grain) =>
        await Grains.GetGrain<IManagementGrain>(0).GetActivationAddress(grain) ?? throw new InvalidOperationException($"no silo hosts {grain}");

    public async Task<SubmitOutcome[]> Submit(params Transaction[] transactions)
    {
        var report = await Mempool.Submit(TransactionBatch.Of(transactions.Select(one => one.Bytes)), null);
        return [.. report.Verdicts.Select(verdict => verdict.Outcome)];
    }

    /// <summary>Completes when the mempool has exactly these transactions.</summary>
    public Task Hold(params Transaction[] transactions) => Eventually.True(
        $"the mempool holds {transactions.Length} transactions",
        async () =>
        {
            var held = (await Mempool.List(1000)).Transactions.Select(one => one.Txid).ToHashSet();
            return held.SetEquals(transactions.Select(one => one.Id));
        });

    public async ValueTask DisposeAsync()
    {
        try
        {
            using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(1));
            await _host.StopAsync(limit.Token);
        }
        catch (Exception exception) when (exception is OperationCanceledException or OrleansException)
        {
            // The node was killed, so disconnecting fails.
        }

        _host.Dispose();
    }
}
