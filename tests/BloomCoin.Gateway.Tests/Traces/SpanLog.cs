using System.Collections.Concurrent;
using System.Diagnostics;
using BloomCoin.Peering;

namespace BloomCoin.Gateway.Tests.Traces;

/// <summary>
/// Records all finished spans of the process. Other nodes run at the same time, so a test must select its own spans by trace or tag.
/// </summary>
internal sealed class SpanLog : IDisposable
{
    private readonly ConcurrentQueue<Activity> _ended = new();
    private readonly ActivityListener _listener;

    public SpanLog()
    {
        _listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == Instrumentation.Name || source.Name.StartsWith("Microsoft.Orleans", StringComparison.Ordinal),
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = _ended.Enqueue,
        };
        ActivitySource.AddActivityListener(_listener);
    }

    public IEnumerable<Activity> Of(ActivityTraceId trace) => _ended.Where(span => span.TraceId == trace);

    /// <summary>Returns the first finished span that matches, and waits for it.</summary>
    public async Task<Activity> Find(Func<Activity, bool> wanted, string what)
    {
        Activity? found = null;
        await Eventually.True($"there is a span of {what}", () => (found = _ended.FirstOrDefault(wanted)) is not null);
        return found!;
    }

    /// <summary>Returns the ancestors of a span in its trace, from its parent to the root.</summary>
    public async Task<IReadOnlyList<Activity>> Above(Activity span)
    {
        var above = new List<Activity>();
        for (var at = span; at.ParentSpanId != default; at = above[^1])
        {
            var (trace, parent) = (at.TraceId, at.ParentSpanId);
            above.Add(await Find(one => one.TraceId == trace && one.SpanId == parent, $"what is above {at.DisplayName}"));
        }

        return above;
    }

    /// <summary>Returns the names of those spans that this node creates itself, without those of Orleans.</summary>
    public static IEnumerable<string> Own(IEnumerable<Activity> spans) => spans.Where(span => span.Source.Name == Instrumentation.Name).Select(span => span.OperationName);

    public void Dispose() => _listener.Dispose();
}
