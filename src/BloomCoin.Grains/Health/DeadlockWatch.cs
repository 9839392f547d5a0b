using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using BloomCoin.Grains.Access;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Metadata;
using Orleans.Services;

namespace BloomCoin.Grains.Health;

/// <summary>Notices a singleton grain or a gateway whose thread is blocked for good. Only a restart of the silo ends that.</summary>
/// <remarks>
/// The watch puts an empty task into the scheduler of each. The task runs while a grain awaits the database, a peer or another silo. The
/// watch counts its own beats and not seconds, so an overloaded or paused process slows both alike.
/// </remarks>
public sealed class DeadlockWatch(IServiceProvider services, TimeProvider time)
    : BackgroundService, IConfigureGrainContextProvider, IConfigureGrainContext
{
    /// <summary>The beats for which the task may wait.</summary>
    public const int MaxMissed = 15;

    public static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    /// <summary>For each watched scheduler, the beats since its task was queued; 0 when the task has run.</summary>
    private readonly ConcurrentDictionary<IGrainContext, Probe> _probes = new(ReferenceEqualityComparer.Instance);

    /// <summary>The type of a grain that is deadlocked; null if there is none.</summary>
    public string? Deadlocked =>
        _probes.FirstOrDefault(one => Volatile.Read(ref one.Value.Missed) > MaxMissed).Key?.GrainId.Type.ToString();

    bool IConfigureGrainContextProvider.TryGetConfigurator(
        GrainType grainType, GrainProperties properties, [NotNullWhen(true)] out IConfigureGrainContext? configurator) =>
        (configurator = SingletonKeys.IsSingleton(grainType) || $"{grainType}" == "miner" ? this : null) is not null;

    void IConfigureGrainContext.Configure(IGrainContext context) => _probes[context] = new Probe(context.Deactivated);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var store = services.GetRequiredService<StoreWatch>();
        foreach (var service in services.GetServices<IGrainService>().OfType<IGrainContext>()) _probes[service] = new Probe(null);
        while (!stoppingToken.IsCancellationRequested)
        {
            foreach (var (context, probe) in _probes)
            {
                // A call of SQLite can block its thread for as long as the disk hangs.
                if (probe.Ended?.IsCompleted == true) _probes.TryRemove(context, out _);
                else if (store.Fault is null && Interlocked.Increment(ref probe.Missed) == 1)
                    context.Scheduler.QueueAction(() => Volatile.Write(ref probe.Missed, 0));
            }

            await Task.Delay(Period, time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private sealed class Probe(Task? ended)
    {
        public int Missed;

        public Task? Ended => ended;
    }
}
