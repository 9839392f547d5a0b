using System.Reflection;
using BloomCoin.Abstractions;
using BloomCoin.Ledger.Storage;
using BloomCoin.Node.Hosting;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Node.Tests.Startup;

/// <summary>The errors of Orleans that are no fault of the program leave no stack trace.</summary>
public sealed class OrleansLogTests
{
    [Theory]
    [InlineData(100071, true, false), InlineData(100071, false, true), InlineData(100072, true, true)]
    public void Only_the_error_about_a_call_that_no_silo_can_take_is_hidden(int id, bool isOfOrleans, bool isLogged)
    {
        using var lines = new NodeLines();
        var services = new ServiceCollection().AddLogging(logging => logging.SetMinimumLevel(LogLevel.Information));
        lines.AddTo(services);
        OrleansLog.AddTo(services.AddSingleton(TimeProvider.System));
        using var provider = services.BuildServiceProvider();

        provider.GetRequiredService<ILoggerFactory>().CreateLogger("Orleans.Messaging")
            .Log(LogLevel.Error, id, "not addressed", isOfOrleans ? new OrleansException() : new InvalidDataException(), (text, _) => text);

        Assert.Equal(isLogged, lines.Says("not addressed"));
    }

    [Theory, InlineData("BloomCoin.Grains.Sync.SyncGrain", false), InlineData("Orleans.Runtime.Messaging.Connection", true)]
    public void Timeouts_and_lost_connections_leave_one_line_with_the_reason_while_a_bug_keeps_its_stack_trace(string category, bool isLost)
    {
        using var lines = new NodeLines();
        var services = new ServiceCollection().AddLogging(logging => logging.SetMinimumLevel(LogLevel.Information));
        lines.AddTo(services);
        OrleansLog.AddTo(services.AddSingleton<TimeProvider>(new FakeTimeProvider()));
        using var provider = services.BuildServiceProvider();
        var log = provider.GetRequiredService<ILoggerFactory>().CreateLogger(category);

        Exception usual = isLost ? new IOException("too late") : new TimeoutException("too late");
        Exception[] failures = [usual, usual, new InvalidDataException("a bug")];
        foreach (var failure in failures) log.Log(LogLevel.Error, 2022, "The sync failed", failure, (text, _) => text);

        Assert.Equal(1, lines.Count("The sync failed (too late)"));
        Assert.Contains("a bug", Assert.Single(lines.Traces), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Orleans.Runtime.Scheduler.WorkItemGroup", 101215, 2), InlineData("Orleans.Runtime.CallbackData", 100157, 2)]
    [InlineData("Orleans.Messaging", 101038, 2), InlineData("Orleans.Messaging", 101039, 100)]
    public void Only_the_warnings_about_delays_are_logged_once_a_minute(string category, int id, int logged)
    {
        using var lines = new NodeLines();
        var time = new FakeTimeProvider();
        var services = new ServiceCollection().AddLogging(logging => logging.SetMinimumLevel(LogLevel.Information));
        lines.AddTo(services);
        OrleansLog.AddTo(services.AddSingleton<TimeProvider>(time));
        using var provider = services.BuildServiceProvider();
        var log = provider.GetRequiredService<ILoggerFactory>().CreateLogger(category);

        for (var second = 0; second < 100; second++)
        {
            log.Log(LogLevel.Warning, id, "too late", null, (text, _) => text);
            time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(logged, lines.Count("too late"));
    }

    [Fact, Trait("Needs", "Time")]
    public async Task Grains_that_cannot_start_while_the_database_is_busy_leave_one_line()
    {
        using var store = NodeStore.Sqlite();
        using var lines = new NodeLines();
        await using var node = await HostedNode.Start(new NodeSettings(store) { Services = services => lines.AddTo(MakeBusy(services)) });
        var grains = node.Services.GetRequiredService<IGrainFactory>();

        await Task.WhenAll(Enumerable.Range(1, 20).Select(host =>
            Assert.ThrowsAsync<StoreUnavailableException>(grains.GetGrain<IReputationGrain>($"ip:192.0.2.{host}").GetReputation)));

        Assert.InRange(lines.Count("and tries again with its next call: the database is busy"), 1, 3);   // one for each minute
        Assert.DoesNotContain(lines.Traces, trace => trace.Contains("is busy", StringComparison.Ordinal));

        static IServiceCollection MakeBusy(IServiceCollection services)
        {
            var create = services.Last(service => service.ServiceType == typeof(IReputationStore)).ImplementationFactory!;
            return services.AddSingleton(provider =>
            {
                var busy = DispatchProxy.Create<IReputationStore, BusyScores>();
                ((BusyScores)busy).Store = create(provider);
                return busy;
            });
        }
    }

    [Fact, Trait("Needs", "Time")]
    public async Task The_last_silo_stops_quietly_while_calls_wait_for_a_grain()
    {
        using var store = NodeStore.Sqlite();
        using var lines = new NodeLines();
        var node = await HostedNode.Start(new NodeSettings(store, "devnet") { Services = lines.AddTo });
        var mempool = node.Services.GetRequiredService<IGrainFactory>().GetGrain<IMempoolGrain>(0);
        await mempool.List(1);

        // Orleans tries to move a grain whose calls arrive while it is deactivated.
        var stopping = Task.Run(() => node.DisposeAsync().AsTask());
        using var often = new PeriodicTimer(TimeSpan.FromMilliseconds(1));
        while (!stopping.IsCompleted && await often.WaitForNextTickAsync()) Task.Run(() => mempool.List(1)).Ignore();
        await stopping;

        Assert.DoesNotContain(lines.Traces, trace => trace.Contains("mempool/0", StringComparison.Ordinal));
    }

    /// <summary>A store that cannot read scores. Not sealed, because <see cref="DispatchProxy"/> derives from it.</summary>
    public class BusyScores : DispatchProxy
    {
        public object? Store { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod!.Name == nameof(IReputationStore.ReadScore)
                ? Task.FromException<StoredScore?>(new ChainStoreException("the database is busy", isTransient: true, null))
                : targetMethod.Invoke(Store, args);
    }
}
