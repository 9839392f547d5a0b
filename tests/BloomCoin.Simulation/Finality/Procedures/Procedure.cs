namespace BloomCoin.Simulation.Finality.Procedures;

/// <summary>One run of the search.</summary>
/// <param name="Sealers">The number of sealers. The quorum is their majority.</param>
/// <param name="IsPrivate">Whether the other nodes are members. On an open network they begin without a key.</param>
/// <param name="Steps">The steps, in order.</param>
/// <param name="Seed">Determines the delays. With 0, each step has time to take effect; otherwise, some follow at once.</param>
internal sealed record Procedure(int Sealers, bool IsPrivate, IReadOnlyList<Order> Steps, int Seed = 0)
{
    public const int MaxSealers = 4;

    /// <summary>All networks, without steps.</summary>
    public static IReadOnlyList<Procedure> Networks { get; } =
    [
        .. from sealers in Enumerable.Range(1, MaxSealers)
           from isPrivate in (bool[])[false, true]
           select new Procedure(sealers, isPrivate, []),
    ];

    /// <summary>Names the network, as in <c>3-private</c>.</summary>
    public string Name => FormattableString.Invariant($"{Sealers}-{(IsPrivate ? "private" : "open")}");

    /// <summary>Whether the operator heeds the manual's warnings, and first brings nodes back that alone have the last payments.</summary>
    public bool IsCareful => Seed % 3 != 0;

    private IEnumerable<Order> Orders =>
        from step in Enum.GetValues<Step>()
        from node in Enum.GetValues<Role>()
        let order = new Order(step, node)
        where order.IsPossible && node - Role.Second < Sealers - 1
        select order;

    /// <summary>Reads the result of <see cref="ToString"/>; null if the text is none.</summary>
    public static Procedure? Parse(string text)
    {
        if (text.Split(':') is not [var name, var list, .. var rest] || Networks.FirstOrDefault(one => one.Name == name) is not { } network)
            return null;
        var (steps, orders, seed) = (list.Split(','), network.Orders.ToDictionary(order => $"{order}"), 0);
        return steps.All(orders.ContainsKey) && (rest is [] || (rest is [var number] && int.TryParse(number, out seed)))
            ? network with { Steps = [.. steps.Select(step => orders[step])], Seed = seed }
            : null;
    }

    /// <summary>Returns all sequences of up to a number of steps at the holder, except those with a step that changes nothing.</summary>
    public IEnumerable<Procedure> Extend(int length) => length == 0 ? [] :
        from order in Orders
        where order.Node == Role.Holder && Matters(order.Step)
        let longer = this with { Steps = [.. Steps, order] }
        from procedure in longer.Extend(length - 1).Prepend(longer)
        select procedure;

    /// <summary>Returns a random sequence of 4 to 12 steps at any nodes. It ends in a blackout, which tests what they have left.</summary>
    public Procedure Draw(int seed)
    {
        var (random, orders) = (new Random(seed), Orders.ToLookup(order => order.Step));

        // A step that is possible at many nodes counts twice.
        Step[] steps = [.. orders.SelectMany(same => same.Take(2)).Select(order => order.Step).Where(step => step != Step.Blackout)];
        var drawn = random.GetItems(steps, random.Next(3, 12)).Append(Step.Blackout);
        return this with { Steps = [.. drawn.Select(step => random.GetItems(orders[step].ToArray(), 1)[0])], Seed = seed };
    }

    public override string ToString() => FormattableString.Invariant($"{Name}:{string.Join(",", Steps)}{(Seed == 0 ? "" : $":{Seed}")}");

    private bool Matters(Step step) => step switch
    {
        Step.Heal => Steps.LastOrDefault(one => one.Step is Step.CutQuorum or Step.CutSpare or Step.Heal) is { Step: not Step.Heal },
        Step.RemoveAddress => Steps.Any(earlier => earlier.Step is Step.Switch or Step.RollOut),
        Step.BackUp or Step.Crash or Step.DropKey or Step.CutQuorum or Step.CutSpare => Steps is not [.., var last] || last.Step != step,
        _ => true,
    };
}
