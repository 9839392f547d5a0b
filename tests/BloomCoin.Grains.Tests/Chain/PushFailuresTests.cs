using BloomCoin.Abstractions;
using BloomCoin.Grains.Hosting;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Grains.Tests.Chain;

[Trait("Needs", "Time")]
public sealed class PushFailuresTests : IIncomingGrainCallFilter
{
    [Fact]
    public async Task A_failed_push_is_logged_and_a_failed_question_reaches_its_caller()
    {
        var log = new RecordingLog<GatewayClient>();
        await using var cluster = await ChainCluster.StartWith(services =>
            services.AddSingleton<ILogger<GatewayClient>>(log).AddSingleton<IIncomingGrainCallFilter>(this));
        var gateway = cluster.Services.GetRequiredService<GatewayClient>().At(cluster.Silo);

        await Assert.ThrowsAsync<InvalidOperationException>(gateway.GetLoad);
        await gateway.OnTransactions(new TransactionNews([], null, Again: false));

        await Eventually.Passes(() => Assert.Single(log));
    }

    Task IIncomingGrainCallFilter.Invoke(IIncomingGrainCallContext context) =>
        context.MethodName is nameof(IGatewayService.OnTransactions) or nameof(IGatewayService.GetLoad)
            ? throw new InvalidOperationException()
            : context.Invoke();
}
