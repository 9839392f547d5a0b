namespace BloomCoin.Simulation.Finality.Procedures;

/// <summary>
/// What an operator does with the first sealer's key, or what happens to it. The <i>holder</i> is the machine that was last given the key,
/// and the <i>spare</i> is the other one: at first the standby.
/// </summary>
internal enum Step
{
    /// <summary>The holder crashes, and stays down.</summary>
    Crash,

    /// <summary>The holder starts with the key.</summary>
    Restart,

    /// <summary>The holder starts without the key.</summary>
    DropKey,

    /// <summary>The holder is lost, and the spare starts with the key on whatever its database has.</summary>
    Switch,

    /// <summary>The holder starts without the key, as a standby, and the spare starts with the key.</summary>
    HandOver,

    /// <summary>As <see cref="Switch"/>, but in a cluster: the key reaches the miner's silo before the chain's silo.</summary>
    RollOut,

    /// <summary>The spare starts without the key, as a standby.</summary>
    StartSpare,

    /// <summary>Both machines are backed up. Each has a backup from the beginning.</summary>
    BackUp,

    /// <summary>The holder starts on its own backup.</summary>
    RestoreOwn,

    /// <summary>The holder starts on the backup of the spare.</summary>
    RestoreOther,

    /// <summary>The spare starts as a standby on the backup of the holder.</summary>
    FillSpare,

    /// <summary>The holder starts on an empty database.</summary>
    LoseDisk,

    /// <summary>The holder and just enough sealers for a quorum are cut off from all other nodes.</summary>
    CutQuorum,

    /// <summary>The spare is cut off, together with the sealers that a quorum does not need.</summary>
    CutSpare,

    /// <summary>All links work again.</summary>
    Heal,
}

/// <summary>One run of the search.</summary>
/// <param name="Sealers">The number of sealers. The quorum is their majority.</param>
/// <param name="IsPrivate">Whether the standby and the shop are members. On an open network they have no key.</param>
/// <param name="Steps">The steps, in order.</param>
/// <param name="Seed">Determines the delays. With 0, each step has time to take effect; otherwise, some follow at once.</param>
internal sealed record Procedure(int Sealers, bool IsPrivate, IReadOnlyList<Step> Steps, int Seed = 0)
{
    public const int MaxSealers = 4;

    /// <summary>All networks, without steps.</summary>
    public static IReadOnlyList<Procedure> Networks { get; } =
    [
        .. from sealers in Enumerable.Range(1, MaxSealers)
           from isPrivate in (bool[])[false, true]
           select new Procedure(sealers, isPrivate, []),
    ];

    /// <summary>Reads the result of <see cref="ToString"/>; null if the text is none.</summary>
    public static Procedure? Parse(string text)
    {
        if (text.Split(':') is not [var name, var list, .. var rest] || Networks.FirstOrDefault(one => one.Name == name) is not { } network)
            return null;
        var steps = list.Split(',');
        var seed = 0;
        return steps.All(Enum.GetNames<Step>().Contains) && (rest is [] || (rest is [var number] && int.TryParse(number, out seed)))
            ? network with { Steps = [.. steps.Select(Enum.Parse<Step>)], Seed = seed }
            : null;
    }

    /// <summary>Names the network, as in <c>3-private</c>.</summary>
    public string Name => FormattableString.Invariant($"{Sealers}-{(IsPrivate ? "private" : "open")}");

    /// <summary>Returns all sequences of up to a number of steps, except those with a step that changes nothing.</summary>
    public IEnumerable<Procedure> Extend(int length) => length == 0 ? [] :
        from step in Enum.GetValues<Step>()
        where Matters(step)
        let longer = this with { Steps = [.. Steps, step] }
        from procedure in longer.Extend(length - 1).Prepend(longer)
        select procedure;

    /// <summary>Returns a random sequence of 4 to 12 steps.</summary>
    public Procedure Draw(int seed)
    {
        var random = new Random(seed);
        return this with { Steps = random.GetItems(Enum.GetValues<Step>(), random.Next(4, 13)), Seed = seed };
    }

    public override string ToString() => FormattableString.Invariant($"{Name}:{string.Join(",", Steps)}{(Seed == 0 ? "" : $":{Seed}")}");

    private bool Matters(Step step) => step switch
    {
        Step.Heal => Steps.LastOrDefault(earlier => earlier is Step.CutQuorum or Step.CutSpare or Step.Heal, Step.Heal) != Step.Heal,
        Step.BackUp or Step.Crash or Step.DropKey or Step.CutQuorum or Step.CutSpare => Steps is not [.., var last] || last != step,
        _ => true,
    };
}
