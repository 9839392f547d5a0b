using Participant = Orleans.ILifecycleParticipant<Orleans.Runtime.ISiloLifecycle>;

namespace BloomCoin.Node.Hosting;

/// <summary>Lets Orleans' dashboard begin to collect a silo's counters when somebody first asks for them.</summary>
/// <remarks>
/// The collector reserves 2 000 series for each of Orleans' instruments, and reads all instruments every second. The dashboard has no
/// option for this, and its types are internal.
/// </remarks>
internal sealed class DashboardCounters(Func<Participant> collector, ILogger<SiloLifecycleSubject> log) : IIncomingGrainCallFilter
{
    private readonly Lazy<Task> _started = new(() =>
    {
        var lifecycle = new SiloLifecycleSubject(log);
        collector().Participate(lifecycle);
        return lifecycle.OnStart();
    });

    /// <summary>Takes the collector out of the silo's start.</summary>
    /// <param name="services">The services of the silo.</param>
    /// <param name="ofDashboard">Those that the dashboard has added. It registers the collector after its hosted service.</param>
    public static void Defer(IServiceCollection services, IEnumerable<ServiceDescriptor> ofDashboard)
    {
        var collector = ofDashboard.SkipWhile(one => one.ServiceType != typeof(IHostedService))
            .First(one => one.ServiceType == typeof(Participant));
        services.Remove(collector);
        services.AddSingleton<IIncomingGrainCallFilter>(provider => new DashboardCounters(
            () => (Participant)collector.ImplementationFactory!(provider), provider.GetRequiredService<ILogger<SiloLifecycleSubject>>()));
    }

    public Task Invoke(IIncomingGrainCallContext context) =>
        context is { Grain: GrainService, MethodName: "GetCounters" } ? StartFirst(context) : context.Invoke();

    private async Task StartFirst(IIncomingGrainCallContext context)
    {
        await _started.Value;
        await context.Invoke();
    }
}
