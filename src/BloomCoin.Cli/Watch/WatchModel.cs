using BloomCoin.Cli.Terminal;

namespace BloomCoin.Cli.Watch;

/// <summary>Collects the answers and failures of a node, and computes the state to show. Its memory is bounded.</summary>
public sealed class WatchModel
{
    /// <summary>How long a node may take to answer before it counts as lost. An answer usually takes some milliseconds.</summary>
    public static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(3);

    private readonly BlockRate _rate = new();
    private readonly CoherenceHistory _coherences = new();
    private NodeSnapshot? _node;
    private TimeSpan _answered;
    private volatile string? _failure;

    /// <summary>Adds an answer of the node.</summary>
    /// <param name="snapshot">The state that the node returned.</param>
    /// <param name="at">The time since the start of the watch. Must not decrease.</param>
    public void Take(NodeSnapshot snapshot, TimeSpan at)
    {
        (_node, _answered, _failure) = (snapshot, at, null);
        _rate.Add(at, snapshot.Status.Height);
        _coherences.Add(at, snapshot.Status.Coherence);
    }

    /// <summary>Adds a failed query.</summary>
    public void Fail(Exception failure) => Fail(failure.Message);

    /// <summary>Adds why a query has no answer yet. Any thread may call it.</summary>
    public void Fail(string reason) => _failure = reason.ReplaceLineEndings(" ").TrimEnd();

    /// <summary>Returns the state to show.</summary>
    /// <param name="at">The time since the start of the watch.</param>
    /// <param name="now">The current time.</param>
    public WatchState Show(TimeSpan at, DateTimeOffset now) =>
        new(now, _node, _rate.PerMinute, _rate.Span, _coherences.Until(at), Loss(at - _answered));

    /// <summary>Reports a failure at once, but silence only after a while, because calls are retried before they fail.</summary>
    private string? Loss(TimeSpan silence) =>
        _failure is null && silence < SilenceTimeout ? null
        : $"no answer for {Age.Format(silence)}, retrying{(_failure is null ? "" : $": {_failure}")}";
}

/// <summary>The state to show.</summary>
/// <param name="Now">The current time.</param>
/// <param name="Node">The last answer; null before the first one.</param>
/// <param name="BlocksAMinute">The blocks per minute; null until the watch has run long enough.</param>
/// <param name="RateSpan">The time over which they were counted.</param>
/// <param name="Coherences">The coherence of the last minutes, oldest first, one value per <see cref="CoherenceHistory.Step"/>.</param>
/// <param name="Loss">Why the current state of the node is unknown; null while it answers.</param>
public sealed record WatchState(
    DateTimeOffset Now,
    NodeSnapshot? Node,
    double? BlocksAMinute,
    TimeSpan RateSpan,
    IReadOnlyList<double?> Coherences,
    string? Loss)
{
    /// <summary>The time since the timestamp of the tip; zero if the timestamp is in the future.</summary>
    public TimeSpan TipAge => Node is null || Now < Node.TipTime ? TimeSpan.Zero : Now - Node.TipTime;
}

/// <summary>Computes the blocks per minute from the height of the tip over the last minutes. Downloaded blocks count too.</summary>
public sealed class BlockRate
{
    /// <summary>The time over which blocks are counted.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(5);

    /// <summary>The minimum time. Over a shorter one, a single block would change the rate too much.</summary>
    public static readonly TimeSpan Least = TimeSpan.FromSeconds(10);

    /// <summary>The minimum interval between two samples, so that there are at most 301.</summary>
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(1);

    private readonly Queue<(TimeSpan At, int Height)> _kept = [];
    private (TimeSpan At, int Height) _newest;
    private TimeSpan _lastKept;

    /// <summary>The number of samples.</summary>
    public int Count => _kept.Count;

    /// <summary>The time over which <see cref="PerMinute"/> is computed.</summary>
    public TimeSpan Span => _kept.Count == 0 ? TimeSpan.Zero : _newest.At - _kept.Peek().At;

    /// <summary>The blocks per minute; null before the minimum time, and 0 if a reorganisation shortened the chain.</summary>
    public double? PerMinute => Span < Least ? null : Math.Max(0, _newest.Height - _kept.Peek().Height) / Span.TotalMinutes;

    /// <summary>Adds a sample.</summary>
    /// <param name="at">The time since the start. Must not decrease.</param>
    /// <param name="height">The height of the tip.</param>
    public void Add(TimeSpan at, int height)
    {
        if (_kept.Count == 0 || at - _lastKept >= Step)
        {
            _kept.Enqueue((at, height));
            _lastKept = at;
        }

        _newest = (at, height);
        while (at - _kept.Peek().At > Window) _kept.Dequeue();
    }
}
