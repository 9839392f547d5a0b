using BloomCoin.Node.Tests.Processes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Node.Tests.Crash;

[Trait("Needs", "Time")]
public sealed class FailedServiceTests
{
    [Theory, InlineData(true), InlineData(false)]   // the exit code follows from it, and with 0 a supervisor would not start the silo again
    public async Task A_stop_after_a_failed_service_is_told_from_one_on_request(bool fails)
    {
        using var store = NodeStore.Sqlite();
        var work = new TaskCompletionSource();
        await using var node = await HostedNode.Start(
            new NodeSettings(store) { Services = services => services.AddHostedService(_ => new Worker(work.Task)) });
        var failure = node.WatchForFailure();

        if (fails) work.SetException(new InvalidOperationException("a bug"));
        else node.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();

        Assert.Equal(fails ? "a bug" : null, (await failure.WaitAsync(Eventually.Limit))?.Message);
    }

    private sealed class Worker(Task work) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => work.WaitAsync(stoppingToken);
    }
}
