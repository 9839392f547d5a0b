using BloomCoin.Peering;

namespace BloomCoin.Simulation.Finality.Slowness;

/// <summary>The node that has a slow part.</summary>
internal enum SlowNode
{
    OnlySealer,
    OneOfFour,

    /// <summary>A node without a key, to which its sealer pushes each block.</summary>
    Reader,

    /// <summary>A node without a key that hears only of headers, as most peers of a gateway do.</summary>
    FarReader,
}

/// <summary>The part that is slow.</summary>
internal enum SlowPart
{
    /// <summary>Each answer of the database comes late.</summary>
    Answers,

    /// <summary>Each commit takes longer, as with a slow disk or standby.</summary>
    Commits,

    /// <summary>The process stands still for the delay, after each 10 ms in which it has run.</summary>
    Processor,

    /// <summary>Each message from and to the node's peers takes longer.</summary>
    Link,
}

/// <summary>One part of one node, with its delay.</summary>
internal sealed record SlowSetting(SlowNode Node, SlowPart Part, int Milliseconds)
{
    /// <summary>A small change of a delay can change the behaviour completely, so the delays are swept.</summary>
    public static IReadOnlyList<int> Delays { get; } = [5, 10, 20, 30, 40, 60, 80, 100, 150, 200, 400];

    public static IReadOnlyList<SlowSetting> Sweep { get; } =
    [
        .. from node in Enum.GetValues<SlowNode>()
           from part in Enum.GetValues<SlowPart>()
           where (node, part) != (SlowNode.OnlySealer, SlowPart.Link)
           from delay in Delays
           select new SlowSetting(node, part, delay),
    ];

    public TimeSpan Delay => TimeSpan.FromMilliseconds(Milliseconds);

    /// <summary>The condition that names the part; null for a link, because the simulation has no PING.</summary>
    public ConditionKind? Condition => Part switch
    {
        SlowPart.Answers or SlowPart.Commits => ConditionKind.DatabaseSlow,
        SlowPart.Processor => ConditionKind.ProcessorSlow,
        _ => null,
    };

    /// <summary>Whether the delay is clearly above the limit of <see cref="Condition"/>.</summary>
    public bool MustBeNamed => Milliseconds >= Part switch
    {
        SlowPart.Answers => 20,
        SlowPart.Commits => 40,
        SlowPart.Processor => 150,
        _ => int.MaxValue,
    };
}

/// <summary>What a network has shown before, during and after the slowness. Times are in seconds.</summary>
/// <param name="Setting">What was slow.</param>
/// <param name="Before">The median time until a payment was final. With several sealers, payments go to the healthy ones.</param>
/// <param name="During">The same during the slowness.</param>
/// <param name="After">The same from ten seconds after its end.</param>
/// <param name="Lag">The longest time for which the slow node lacked a block that was final elsewhere.</param>
/// <param name="LagAfter">The same from ten seconds after the end.</param>
internal sealed record SlowResult(SlowSetting Setting, double Before, double During, double After, double Lag, double LagAfter)
{
    /// <summary>The time until the slow node named the part; null if it did not.</summary>
    public double? NamedAfter { get; init; }

    /// <summary>What else went wrong: false conditions, penalties, a noisy log, or a failed check of the simulation.</summary>
    public required IReadOnlyList<string> Faults { get; init; }

    /// <summary>Lists the promises of docs/internals/simulation.md that the run has broken.</summary>
    public IEnumerable<string> FindBroken()
    {
        var (delay, isOneOfFour) = (Setting.Delay.TotalSeconds, Setting.Node == SlowNode.OneOfFour);
        var isJustInTime = isOneOfFour && Setting is { Part: SlowPart.Link, Milliseconds: 200 };
        var longest = Setting.Node == SlowNode.OnlySealer ? (1.1 * Before) + (15 * delay) : (isJustInTime ? 3 : 2) * Before;
        if (Lag > 2 + ((isOneOfFour ? 100 : 50) * delay)) yield return "it falls behind";
        if (During > longest) yield return "payments are slow";
        if (After > 1.5 * Before || LagAfter > 2) yield return "it does not recover";
        if (Setting.MustBeNamed && NamedAfter is null) yield return "it does not name the part";
        foreach (var fault in Faults) yield return fault;
    }
}
