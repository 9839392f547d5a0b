using System.Collections.Concurrent;

namespace BloomCoin.Peering;

/// <summary>
/// What an operator must know about a silo: conditions that hold now, in words that name the cause and what to do. The parts of the silo report them here, and
/// status, pages, log, metrics, alerts and /health/ready all show them from here, on all silos of the node.
/// </summary>
/// <param name="time">The clock.</param>
public sealed class SiloConditions(TimeProvider time)
{
    /// <summary>The longest text. A message of a database or of a peer can be part of it.</summary>
    public const int MaxLength = 1000;

    /// <summary>The conditions under which a node is late by its own fault.</summary>
    private static readonly ConditionKind[] OwnSlowness =
    [
        ConditionKind.DatabaseUnavailable, ConditionKind.TipHeld, ConditionKind.DatabaseFails, ConditionKind.DatabaseSlow,
        ConditionKind.ProcessorSlow, ConditionKind.SiloLinkSlow,
    ];

    private readonly ConcurrentDictionary<ConditionKind, SiloCondition> _active = new(), _fromCluster = new(), _fromPeers = new();
    private volatile ConditionKind[] _elsewhere = [];

    /// <summary>Whether a part of this node is slow, on any silo. A peer's answer can then be late without the peer's fault.</summary>
    public bool IsNodeSlow => Array.Exists(OwnSlowness, HoldsInNode);

    /// <summary>The conditions that hold now, the most serious first.</summary>
    public IReadOnlyList<SiloCondition> Active =>
        [.. _active.Values.Concat(_fromCluster.Values).Concat(_fromPeers.Values).DistinctBy(one => one.Kind).OrderBy(one => one.Kind)];

    /// <summary>Reports whether a condition holds. Call it as often as convenient: only a change has an effect.</summary>
    /// <param name="kind">The condition.</param>
    /// <param name="text">
    /// One sentence without secrets that names the cause and what to do; null if the condition does not hold. Everybody who
    /// reaches the HTTP port can read it without its addresses. Some kinds, such as those about the database, show everybody a fixed text.
    /// </param>
    /// <param name="publicText">The cause without addresses, for a kind that has several causes.</param>
    public void Report(ConditionKind kind, string? text, string? publicText = null) => Update(_active, kind, text, publicText);

    /// <summary>Reports what the other silos and the database show of a condition, as <see cref="ReportFromPeers"/> does.</summary>
    public void ReportFromCluster(ConditionKind kind, string? text) => Update(_fromCluster, kind, text);

    /// <summary>
    /// Reports what the connections of peers show of a condition that the chain can show too. Neither report ends the other, and the text
    /// of <see cref="Report"/> comes first.
    /// </summary>
    public void ReportFromPeers(ConditionKind kind, string? text) => Update(_fromPeers, kind, text);

    /// <summary>Notes the conditions that the other silos of the node report.</summary>
    public void NoteElsewhere(IEnumerable<ConditionKind> kinds) => _elsewhere = [.. kinds];

    /// <summary>Returns whether a condition holds on any silo of the node.</summary>
    public bool HoldsInNode(ConditionKind kind) => _active.ContainsKey(kind) || _elsewhere.Contains(kind);

    private void Update(
        ConcurrentDictionary<ConditionKind, SiloCondition> active, ConditionKind kind, string? text, string? publicText = null)
    {
        if (text is null) active.TryRemove(kind, out _);
        else active.AddOrUpdate(
            kind, _ => new SiloCondition(kind, Line(text), time.GetUtcNow(), publicText),
            (_, before) => before with { Text = Line(text), PublicText = publicText });
    }

    private static string Line(string text) => new string([.. text.Take(MaxLength).Select(letter => char.IsControl(letter) ? ' ' : letter)]).Trim();
}

/// <summary>A condition that holds.</summary>
/// <param name="Kind">The kind, which is also the label of the metric.</param>
/// <param name="Text">The cause and what to do, in one sentence.</param>
/// <param name="Since">When it began.</param>
/// <param name="PublicText">The cause for everybody; null if the kind decides what everybody reads.</param>
public sealed record SiloCondition(ConditionKind Kind, string Text, DateTimeOffset Since, string? PublicText = null);
