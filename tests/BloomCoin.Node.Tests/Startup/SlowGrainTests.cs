using System.Diagnostics.CodeAnalysis;
using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Client;
using BloomCoin.Client.Tests.Silo;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;

namespace BloomCoin.Node.Tests.Startup;

/// <summary>Orleans cancels a grain that starts too slowly. Its callers have cancelled nothing.</summary>
[Trait("Needs", "Time")]
public sealed class SlowGrainTests
{
    [Theory, InlineData(true), InlineData(false)]
    public async Task A_gateway_waits_for_a_chain_that_starts_slowly_or_lacks_its_database(bool isSlow)
    {
        using var store = NodeStore.Sqlite();
        using var lines = new NodeLines();
        var reason = isSlow ? "the grain chain did not start or answer in time" : "the database is away";
        Exception failure = isSlow ? new TaskCanceledException() : new StoreUnavailableException(reason);
        var starts = new FailingStarts("chain", () => !lines.Says($"cannot accept peers yet: {reason}"), failure);

        await using var node =
            await HostedNode.Start(new NodeSettings(store) { Services = services => lines.AddTo(starts.AddTo(services)) });

        Assert.True(lines.Says($"cannot accept peers yet: {reason}"));
    }

    [Fact]
    public async Task An_application_gets_a_timeout_which_the_library_repeats()
    {
        using var store = NodeStore.Sqlite();
        var failures = int.MaxValue;
        var starts = new FailingStarts("reputation", () => Interlocked.Decrement(ref failures) >= 0, new TaskCanceledException());
        await using var node = await HostedNode.Start(new NodeSettings(store) { Services = services => starts.AddTo(services) });

        foreach (var registration in (Registration[])[Registration.Plain, Registration.Shared])
        {
            await using var application = Application.Of(registration, [node.Ports.Client], adjust: services =>
                services.Configure<BloomClientOptions>(options => options.Token = NodeSettings.ClientToken));
            await application.Start();
            var address = new IPAddress([192, 0, 2, (byte)(1 + registration)]);
            var grain = application.Services.GetRequiredService<IGrainFactory>().GetReputation(address);

            failures = int.MaxValue;
            var timeout = await Assert.ThrowsAsync<TimeoutException>(grain.GetReputation);
            Assert.IsAssignableFrom<OperationCanceledException>(timeout.InnerException);

            failures = 2;
            Assert.NotNull((await application.Node.Reputation.Ban($"{address}", TimeSpan.FromHours(1), "a test")).Ban);
            Assert.True(failures < 0);
        }
    }

    /// <summary>Lets the starts of one kind of grain fail while a condition holds.</summary>
    /// <param name="kind">The type of the grains.</param>
    /// <param name="fails">Is asked once for each start.</param>
    /// <param name="failure">What ends the start. A grain that Orleans cancels after 30 s ends with a TaskCanceledException.</param>
    private sealed class FailingStarts(string kind, Func<bool> fails, Exception failure)
        : IConfigureGrainContextProvider, IConfigureGrainContext
    {
        public IServiceCollection AddTo(IServiceCollection services) => services.AddSingleton<IConfigureGrainContextProvider>(this);

        public bool TryGetConfigurator(
            GrainType grainType, GrainProperties properties, [NotNullWhen(true)] out IConfigureGrainContext? configurator) =>
            (configurator = $"{grainType}" == kind ? this : null) is not null;

        public void Configure(IGrainContext context) => context.ObservableLifecycle.Subscribe<FailingStarts>(
            GrainLifecycleStage.First,
            _ => fails() ? Task.FromException(failure) : Task.CompletedTask);
    }
}
