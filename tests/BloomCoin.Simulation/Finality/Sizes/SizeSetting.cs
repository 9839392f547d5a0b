using System.Globalization;
using BloomCoin.Chain;

namespace BloomCoin.Simulation.Finality.Sizes;

/// <summary>What happens to as many sealers as may fail.</summary>
internal enum Loss
{
    None,
    Killed,
    Paused,

    /// <summary>They reach only each other, and no connection is closed before its timeout.</summary>
    CutOff,

    /// <summary>They vote, but never seal.</summary>
    Lying,
}

/// <summary>A network with a quorum of over two thirds, and its fault. By default, it has fast blocks and a mesh.</summary>
internal sealed record SizeSetting(string Name, int Sealers)
{
    public static IReadOnlyDictionary<string, Func<SizeSetting, SizeSetting>> Words { get; } =
        new OrderedDictionary<string, Func<SizeSetting, SizeSetting>>(StringComparer.Ordinal)
        {
            ["killed"] = setting => setting with { Loss = Loss.Killed },
            ["paused"] = setting => setting with { Loss = Loss.Paused },
            ["cut"] = setting => setting with { Loss = Loss.CutOff },
            ["lying"] = setting => setting with { Loss = Loss.Lying },
            ["back"] = setting => setting with { Returns = true },
            ["blooms"] = setting => setting with { HasFastBlocks = false },
            ["heavy"] = setting => setting with { IsHeavy = true },
            ["far"] = setting => setting with { Distant = setting.Sealers },
            ["outpost"] = setting => setting with { Distant = 1 },
            ["sparse"] = setting => setting with { Dials = 4 },
        };

    public Loss Loss { get; init; }

    /// <summary>Whether the lost sealers come back, and the run lasts until each of them has sealed.</summary>
    public bool Returns { get; init; }

    public bool HasFastBlocks { get; init; } = true;

    /// <summary>Whether the payments have 400 kB a second, as 2 000 usual ones do.</summary>
    public bool IsHeavy { get; init; }

    /// <summary>The number of sealers, counted from the last, whose links take 75 to 150 ms instead of 1 to 2 ms.</summary>
    public int Distant { get; init; }

    /// <summary>The number of random sealers that each one dials; null for a mesh.</summary>
    public int? Dials { get; init; }

    public int Quorum => (2 * Sealers / 3) + 1;

    /// <summary>Reads a name such as <c>16-killed-back</c>; null if it is none.</summary>
    public static SizeSetting? Parse(string name) =>
        name.Split('-') is [var first, .. var words] && int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var count)
        && count is >= 4 and <= NetworkDefinition.MaxSealers && words.All(Words.ContainsKey)
            ? words.Aggregate(new SizeSetting(name, count), (setting, word) => Words[word](setting))
            : null;
}

/// <summary>What one sealer receives, verifies and stores for one block, while all sealers run.</summary>
/// <param name="Votes">The messages VOTES.</param>
/// <param name="Messages">All messages, without phases.</param>
/// <param name="Checks">The signatures of votes that it verifies.</param>
/// <param name="Bytes">The block without its payments, and its commits.</param>
internal sealed record BlockCost(double Votes, double Messages, double Checks, double Bytes);

/// <summary>What a network has shown. Times are in seconds.</summary>
/// <param name="Setting">The network and its fault.</param>
/// <param name="Cost">The cost of a block before the fault.</param>
/// <param name="Before">The median time until a payment was final.</param>
/// <param name="After">The same from ten seconds after the fault; null without a fault.</param>
/// <param name="Longest">The longest time of any payment.</param>
internal sealed record SizeResult(SizeSetting Setting, BlockCost Cost, double Before, double? After, double Longest)
{
    /// <summary>The time from the return until every sealer had sealed a final block; null without a return.</summary>
    public double? BackAfter { get; init; }

    /// <summary>The number of sealed blocks that are not in the best chain.</summary>
    public int Orphans { get; init; }

    /// <summary>The first check that has failed; null if none has.</summary>
    public string? Fault { get; init; }

    /// <summary>Lists the promises of docs/internals/simulation.md that the run has broken.</summary>
    public IEnumerable<string> FindBroken()
    {
        if (Fault is not null) yield return Fault;
        if (Setting.Loss != Loss.Lying && After > 1.5 * Before) yield return "payments are slow";
        if (Setting is { HasFastBlocks: true, Dials: null } && Cost.Votes > 1.3 * 2 * (Setting.Sealers - 1)) yield return "too many votes";
    }
}
