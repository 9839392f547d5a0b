using BloomCoin.Simulation.Finality.Liveness;

namespace BloomCoin.Simulation.Finality;

/// <summary>The faults of a schedule.</summary>
[Flags]
internal enum Faults
{
    None = 0,

    /// <summary>Votes are always slower than the next block, also after the links have healed.</summary>
    SlowVotes = 1,

    /// <summary>Nodes crash at any await, also between storing a vote and sending it.</summary>
    Crashes = 2,

    /// <summary>As many sealers lie as the quorum allows.</summary>
    Liars = 4,

    /// <summary>Sealers and quorum change, or votes begin, at a height. All nodes have the definition in time.</summary>
    Changes = 8,

    /// <summary>Each node gets the change at a time of its own, which can be after its height.</summary>
    LateFiles = 16,

    /// <summary>A second definition moves the change to a later height, without <c>parent</c>.</summary>
    MovedEntries = 32,

    /// <summary>More sealers are lost for good than may fail, and the operators replace them with <c>parent</c>.</summary>
    LostSealers = 64,

    /// <summary>Sealers are restored from backups, and clocks are up to 15 s apart.</summary>
    Restores = 128,

    /// <summary>Messages are late or lost, and partitions move.</summary>
    Links = 256,

    /// <summary>One node after the other is restarted.</summary>
    Restarts = 512,

    /// <summary>Silos pause at any await. Most are declared dead meanwhile, and go on beside their successor.</summary>
    Pauses = 1_024,

    /// <summary>Databases are down or slow, fail, and lose acknowledgements.</summary>
    Stores = 2_048,

    /// <summary>Databases lose their last writes, and half of the time the silo dies too.</summary>
    Failovers = 4_096,

    /// <summary>Databases are replaced by old copies, which are not marked as restored.</summary>
    Copies = 8_192,

    /// <summary>Clocks jump either way, by up to an hour.</summary>
    Clocks = 16_384,

    /// <summary>The sealers approve up to four amendments, some of them rivals. Nodes that are no sealers yet may join late.</summary>
    Amendments = 32_768,

    /// <summary>Some nodes get a file with an entry while the sealers approve amendments.</summary>
    Entries = 65_536,

    /// <summary>Gateways lose messages of live connections, and pushes of their silo.</summary>
    Drops = 262_144,

    /// <summary>A second node starts with a sealer's key, if one sealer may lie.</summary>
    Twins = 524_288,

    /// <summary>Nodes that are no sealers yet are filled from a sealer's backup.</summary>
    Clones = 1_048_576,

    /// <summary>The network is private at some time, and amendments change its members.</summary>
    Members = 2_097_152,

    /// <summary>The keys are with key agents, which at times refuse requests or give wrong signatures.</summary>
    Agents = 8_388_608,

    /// <summary>The faults by which a sealer forgets what it has signed.</summary>
    Forgetting = Restores | Failovers | Copies,
}

/// <summary>Who dials whom.</summary>
internal enum Shape
{
    Mesh,
    Star,
    Line,
}

/// <summary>A kind of schedule.</summary>
/// <param name="Name">What happens in it.</param>
/// <param name="Faults">Its faults.</param>
internal sealed record FinalitySetting(string Name, Faults Faults)
{
    private const Faults Late = Faults.Changes | Faults.LateFiles;

    private const Faults Machines = Faults.Links | Faults.Crashes | Faults.Pauses | Faults.Stores;

    private const Faults Amended = Faults.Amendments | Faults.Links | Faults.Crashes;

    /// <summary>The schedules that the node must survive.</summary>
    public static IReadOnlyList<FinalitySetting> Whole { get; } =
    [
        new("none", Faults.None),
        new("restarts", Faults.Restarts),
        new("links", Faults.Links),
        new("slow-votes", Faults.Links | Faults.SlowVotes),
        new("crashes", Faults.Links | Faults.Crashes),
        new("pauses", Faults.Links | Faults.Pauses),
        new("stores", Faults.Links | Faults.Stores),
        new("clocks", Faults.Links | Faults.Clocks),
        new("agents", Faults.Links | Faults.Agents),
        new("liars", Faults.Links | Faults.Liars),
        new("restores", Faults.Links | Faults.Restores),
        new("failovers", Faults.Links | Faults.Failovers),
        new("copies", Faults.Links | Faults.Copies),
        new("changes", Faults.Links | Faults.Changes),
        new("late-files", Faults.Links | Late | Faults.MovedEntries),
        new("lost-sealers", Faults.Links | Faults.LostSealers),
        new("mixed", Machines | Faults.Liars | Faults.Forgetting),
        new("mixed-changes", Machines | Faults.Liars | Late | Faults.MovedEntries),
        new("amendments", Faults.Amendments),
        new("amend-mixed", Amended | Machines | Faults.Liars),
        new("amend-restores", Amended | Faults.Forgetting),
        new("amend-files", Amended | Faults.Entries),
        new("amend-parent", Amended | Faults.LostSealers),
        new("combined", Faults.None) { IsCombined = true },
        new("false-phases", Faults.Liars) { Tactics = Tactics.FalsePhases },
        new("twins", Faults.Liars) { Tactics = Tactics.Twins },
        new("twin-flood", Faults.Liars) { Tactics = Tactics.TwinFlood },
        new("false-clocks", Faults.Liars) { Tactics = Tactics.FalseClocks },
        new("rivals", Faults.Liars) { Tactics = Tactics.Rivals },
        new("late-quorums", Faults.Liars) { Tactics = Tactics.Rivals | Tactics.LateQuorums },
        new("cartel", Faults.Liars) { Tactics = Tactics.All },
        new("improvised", Faults.Liars) { Tactics = Tactics.Improvised },
        new("fast", Faults.None) { HasFastBlocks = true },
        new("fast-mixed", Amended | Machines | Faults.Liars | Faults.Forgetting) { HasFastBlocks = true },
        new("fast-agents", Amended | Faults.Liars | Faults.Restores | Faults.Agents) { HasFastBlocks = true },
        new("fast-combined", Faults.None) { HasFastBlocks = true, IsCombined = true },
        new("fast-cartel", Faults.Liars) { HasFastBlocks = true, Tactics = Tactics.All },
        new("fast-improvised", Faults.Liars) { HasFastBlocks = true, Tactics = Tactics.Improvised },
        new("many-mixed", Amended | Machines | Faults.Liars) { HasFastBlocks = true, IsLarge = true },
        new("many-cartel", Faults.Liars) { HasFastBlocks = true, IsLarge = true, Tactics = Tactics.All },
    ];

    /// <summary>Whether lists have at most four sealers. Such schedules are quick, and hit a weakness most often.</summary>
    public bool IsSmall { get; init; }

    /// <summary>Whether the first list has 10 to 16 sealers.</summary>
    public bool IsLarge { get; init; }

    /// <summary>Whether databases go back without any sign of it, as with the snapshot of a whole disk. No rule survives that.</summary>
    public bool KeepsPlace { get; init; }

    /// <summary>Whether each seed draws its own faults, shape and kinds of nodes.</summary>
    public bool IsCombined { get; init; }

    /// <summary>What liars do that never stop. With <see cref="Tactics.All"/>, each seed draws some of the tactics.</summary>
    public Tactics Tactics { get; init; }

    /// <summary>Whether the network has fast blocks, and enough payments for them. Each seed draws their time.</summary>
    public bool HasFastBlocks { get; init; }

    public Shape Shape { get; init; }

    /// <summary>Whether nothing goes wrong, so that no node may ever report a condition.</summary>
    public bool IsCalm => !IsCombined && Faults is Faults.None or Faults.Amendments;

    /// <summary>Returns whether it has one of some faults.</summary>
    public bool Has(Faults faults) => (Faults & faults) != Faults.None;

    /// <summary>Draws each dimension of a combined schedule, and leaves out the pairs that the node does not promise to survive.</summary>
    public FinalitySetting Draw(World world)
    {
        if (Tactics == Tactics.Improvised)
            return this with { Faults = Faults | world.Pick([Faults.None, Faults.Members]), IsSmall = IsSmall || world.Chance(0.8) };
        if (!IsCombined) return this;
        Faults[] independent =
        [
            Faults.Links, Faults.Drops, Faults.Crashes, Faults.Pauses, Faults.Stores, Faults.Restores, Faults.Failovers, Faults.Copies,
            Faults.Clones,
        ];
        var density = world.Pick([0.15, 0.3, 0.5]);
        var faults = independent.Where(_ => world.Chance(density)).Aggregate(Faults.None, (all, one) => all | one)
            | world.Pick([Faults.None, Faults.Members])
            | world.Pick([Faults.None, Faults.Changes, Faults.Amendments, Faults.Amendments, Faults.Amendments])
            | world.Pick([Faults.None, Faults.None, Faults.Liars, Faults.Twins]);
        if ((faults & (Faults.Forgetting | Faults.Clones | Faults.Twins)) == Faults.None && world.Chance(density)) faults |= Faults.Clocks;
        return this with { Faults = faults, Shape = world.Pick(Enum.GetValues<Shape>()), IsSmall = world.Chance(0.8) };
    }
}

/// <summary>The result of one schedule.</summary>
/// <param name="Seed">Repeats it.</param>
/// <param name="Fault">How safety was violated; null if it held.</param>
/// <param name="Blocks">The number of sealed blocks.</param>
/// <param name="Recovery">The blocks from the end of the faults until the network had recovered; null if it did not in time.</param>
/// <param name="NeededParent">Whether the operators had to write <c>parent</c>.</param>
internal sealed record FinalityResult(int Seed, string? Fault, int Blocks, int? Recovery, bool NeededParent)
{
    /// <summary>What was still open when the time was over; null if nothing was.</summary>
    public string? Stuck { get; init; }

    /// <summary>The number of payments that nodes have accepted.</summary>
    public int Payments { get; init; }

    /// <summary>The number of amendments that nodes have adopted.</summary>
    public int Amendments { get; init; }

    /// <summary>
    /// The time from the end of the faults until every accepted payment was final or lost; beside a cartel, of the slowest.
    /// </summary>
    public double Seconds { get; init; }

    public bool IsStuck => Fault is null && Recovery is null;

    public bool IsGood => Fault is null && Recovery is not null;
}
