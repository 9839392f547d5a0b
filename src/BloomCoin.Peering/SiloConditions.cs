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

    private readonly ConcurrentDictionary<ConditionKind, SiloCondition> _active = new(), _fromPeers = new();

    /// <summary>The conditions that hold now, the most serious first.</summary>
    public IReadOnlyList<SiloCondition> Active =>
        [.. _active.Values.UnionBy(_fromPeers.Values, condition => condition.Kind).OrderBy(condition => condition.Kind)];

    /// <summary>Reports whether a condition holds. Call it as often as convenient: only a change has an effect.</summary>
    /// <param name="kind">The condition.</param>
    /// <param name="text">
    /// One sentence without secrets that names the cause and what to do; null if the condition does not hold. Everybody who reaches the HTTP port can read it, except
    /// those about the database and that of <see cref="ConditionKind.PeerUnreachable"/>, which contain addresses.
    /// </param>
    public void Report(ConditionKind kind, string? text) => Update(_active, kind, text);

    /// <summary>
    /// Reports what the connections of peers show of a condition that the chain can show too. Neither report ends the other, and the text
    /// of <see cref="Report"/> comes first.
    /// </summary>
    public void ReportFromPeers(ConditionKind kind, string? text) => Update(_fromPeers, kind, text);

    private void Update(ConcurrentDictionary<ConditionKind, SiloCondition> active, ConditionKind kind, string? text)
    {
        if (text is null) active.TryRemove(kind, out _);
        else active.AddOrUpdate(
            kind, _ => new SiloCondition(kind, Line(text), time.GetUtcNow()), (_, before) => before with { Text = Line(text) });
    }

    private static string Line(string text) => new string([.. text.Take(MaxLength).Select(letter => char.IsControl(letter) ? ' ' : letter)]).Trim();
}

/// <summary>A condition that holds.</summary>
/// <param name="Kind">The kind, which is also the label of the metric.</param>
/// <param name="Text">The cause and what to do, in one sentence.</param>
/// <param name="Since">When it began.</param>
public sealed record SiloCondition(ConditionKind Kind, string Text, DateTimeOffset Since);

/// <summary>The conditions, the most serious first. Silos exchange the numbers, so a number never gets another meaning.</summary>
public enum ConditionKind
{
    /// <summary>The files of the database were deleted while the node runs.</summary>
    DatabaseDeleted = 0,

    /// <summary>The database does not answer.</summary>
    DatabaseUnavailable = 1,

    /// <summary>The database answers but cannot take a block, for example because its disk is full.</summary>
    DatabaseReadOnly = 2,

    /// <summary>Something holds the row of the tip, or a commit waits for a missing synchronous standby. The chain stands still.</summary>
    TipHeld = 3,

    /// <summary>A read or a backup has found damaged data.</summary>
    DatabaseDamaged = 4,

    /// <summary>The database takes a small write, but one of the node's own calls keeps failing or waiting.</summary>
    DatabaseFails = 5,

    /// <summary>The clock of this machine differs from those of the peers.</summary>
    ClockDiffers = 10,

    /// <summary>The chain stands still until more sealers run.</summary>
    TooFewSealers = 11,

    /// <summary>The database has lost blocks that it had acknowledged.</summary>
    BlocksLost = 12,

    /// <summary>A block was undone that enough sealers had confirmed.</summary>
    ConfirmedBlockUndone = 13,

    /// <summary>Two nodes seal with the same key.</summary>
    SealerKeyTwice = 14,

    /// <summary>The network's definition on this node is older than that of other nodes.</summary>
    DefinitionOutdated = 15,

    /// <summary>A configured peer cannot be reached.</summary>
    PeerUnreachable = 16,

    /// <summary>The chain goes on without this node's sealer.</summary>
    NotSealing = 17,

    /// <summary>The network's definition does not allow a block that this node had stored before it got the definition.</summary>
    DefinitionTooLate = 18,

    /// <summary>Blocks come, but none becomes final until more sealers vote.</summary>
    FinalityStalled = 19,

    /// <summary>Blocks become final without the votes of a sealer of which there is no sign of life.</summary>
    SealerNotVoting = 20,

    /// <summary>This node's sealer may have forgotten what it has signed, and neither seals nor votes.</summary>
    SealerWaits = 21,

    /// <summary>A quorum has committed a block that contradicts the final one.</summary>
    FinalityContradicted = 22,

    /// <summary>The sealers cannot hand over by themselves, so the definition needs an entry with <c>parent</c>.</summary>
    ParentNeeded = 23,

    /// <summary>The definition's file cannot be used, or drops sealers under whom votes were cast. The silo keeps what it has.</summary>
    DefinitionRefused = 24,

    /// <summary>The blocks of one key split the votes again and again.</summary>
    VotesSplit = 25,

    /// <summary>The chain can reach the greatest height within a year.</summary>
    HeightsRunOut = 26,

    /// <summary>Blocks become final before the votes of a sealer that runs.</summary>
    SealerLate = 27,

    /// <summary>This node's database stores votes so slowly that its sealer comes late.</summary>
    DiskSlow = 28,

    /// <summary>The network is private, and this node has no key, or one that the others do not admit.</summary>
    NotAdmitted = 30,

    /// <summary>The compute silos of the node do not all have the same sealer's key.</summary>
    SiloKeysDiffer = 40,

    /// <summary>No silo of the cluster has the role Gateway, so the node has no peers.</summary>
    NoGateway = 41,

    /// <summary>The silos of the node differ in a setting that all must share.</summary>
    SiloSettingsDiffer = 45,

    /// <summary>The database works, but can lose acknowledged writes, or will stop at a foreseeable time.</summary>
    DatabaseAtRisk = 50,

    /// <summary>The silo's certificate or its CA expires soon, or has expired.</summary>
    CertificateExpiring = 51,

    /// <summary>Peers ask a gateway for more than its bandwidth allows.</summary>
    GatewaySaturated = 60,

    /// <summary>Payments arrive faster than the node judges them, or than blocks take them.</summary>
    MempoolSaturated = 61,
}

/// <summary>What follows from a condition.</summary>
public static class ConditionKinds
{
    /// <summary>Returns whether a silo cannot serve peers and requests meanwhile, so that it is not ready. With the other conditions it works, with a limitation.</summary>
    public static bool PreventsWork(this ConditionKind kind) => kind <= ConditionKind.TipHeld;

    /// <summary>Returns whether a condition concerns the whole node, whichever silo has noticed it. The others concern the silo and its machine.</summary>
    public static bool ConcernsNode(this ConditionKind kind) => kind
        is ConditionKind.TooFewSealers or ConditionKind.BlocksLost or ConditionKind.ConfirmedBlockUndone or ConditionKind.SealerKeyTwice or ConditionKind.NotSealing
        or (>= ConditionKind.DefinitionTooLate and <= ConditionKind.ParentNeeded) or ConditionKind.NotAdmitted
        or (>= ConditionKind.VotesSplit and <= ConditionKind.DiskSlow)
        or ConditionKind.SiloKeysDiffer or ConditionKind.SiloSettingsDiffer or ConditionKind.NoGateway or ConditionKind.MempoolSaturated;
}
