using BloomCoin.Web.Api;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace BloomCoin.Web.Live;

/// <summary>The health of a silo in the live view. A reason that is in none of the other lists is an answer that came late.</summary>
/// <param name="Status">As in <see cref="HealthFacts"/>.</param>
/// <param name="Reasons">One sentence for each fault.</param>
/// <param name="Recovering">The faults that usually end by themselves.</param>
/// <param name="NeedsOperator">The faults that do not.</param>
/// <param name="Delays">The slow parts. They need an operator only when they last.</param>
internal sealed record LiveHealth(
    string Status, IReadOnlyList<string> Reasons, IReadOnlyList<string> Recovering, IReadOnlyList<string> NeedsOperator,
    IReadOnlyList<string> Delays);

/// <summary>Reads the health for the live view, and decides which faults need an operator. Thread-safe.</summary>
/// <remarks>It also receives the silo's regular checks, so that the first viewer learns at once of a fault that has lasted long.</remarks>
internal sealed class HealthPoll(HealthCheckService checks, TimeProvider time) : IHealthCheckPublisher
{
    /// <summary>How long a silo may be unready or slow. A cluster that heals itself waits up to 70 s, after losing all silos.</summary>
    public static readonly TimeSpan LongestRecovery = TimeSpan.FromSeconds(90);

    private readonly Lock _lock = new();
    private long? _unreadySince, _slowSince;

    public async Task<LiveHealth> Read(CancellationToken cancellation)
    {
        var report = await checks.CheckHealthAsync(cancellation);
        var (lasting, delays, (unready, slow)) = (Reasons(report, entry => !IsTransient(entry)), DelaysOf(report), Record(report));
        if (slow < LongestRecovery) lasting = [.. lasting.Except(delays, StringComparer.Ordinal)];
        if (unready >= LongestRecovery)
        {
            lasting = [.. lasting, .. Reasons(report, IsUnready).Select(reason =>
                $"for more than {LongestRecovery.TotalSeconds} s, {reason}: check that a compute silo and the database run")];
        }

        var recovering = Reasons(report, entry => IsTransient(entry) && !IsLate(entry));
        return new(report.Status.ToString(), Reasons(report, _ => true), recovering, lasting, delays);
    }

    public Task PublishAsync(HealthReport report, CancellationToken cancellationToken)
    {
        Record(report);
        return Task.CompletedTask;
    }

    private static bool IsTransient(HealthReportEntry entry) => entry.Tags.Contains(NodeHealth.Transient, StringComparer.Ordinal);

    private static bool IsLate(HealthReportEntry entry) => entry.Exception is OperationCanceledException or TimeoutException;

    /// <summary>A node that catches up is only degraded, and may take as long as it needs.</summary>
    private static bool IsUnready(HealthReportEntry entry) => IsTransient(entry) && entry.Status == HealthStatus.Unhealthy;

    private static string[] Reasons(HealthReport report, Func<HealthReportEntry, bool> which) =>
        NodeHealth.Reasons(report.Entries.Values.Where(which), isOperator: false);

    private static string[] DelaysOf(HealthReport report) =>
        [.. report.Entries.Values.SelectMany(entry => entry.Data.GetValueOrDefault(NodeHealth.Delays) as string[] ?? [])];

    /// <summary>Returns how long the silo has been unready, and how long the node has been slow.</summary>
    private (TimeSpan Unready, TimeSpan Slow) Record(HealthReport report)
    {
        using var locked = _lock.EnterScope();
        var now = time.GetTimestamp();
        _unreadySince = report.Entries.Values.Any(IsUnready) ? _unreadySince ?? now : null;
        _slowSince = DelaysOf(report).Length > 0 ? _slowSince ?? now : null;
        return (time.GetElapsedTime(_unreadySince ?? now, now), time.GetElapsedTime(_slowSince ?? now, now));
    }
}
