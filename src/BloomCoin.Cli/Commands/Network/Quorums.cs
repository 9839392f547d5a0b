using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using static System.FormattableString;

namespace BloomCoin.Cli.Commands.Network;

/// <summary>The quorums that the commands choose. <see cref="NetworkDefinition.SmallestQuorum"/> decides which ones are valid.</summary>
public static class Quorums
{
    public const string DefaultOfChange = "[default: two thirds, rounded up, if the number of sealers changes; otherwise it stays]";

    /// <summary>Returns two thirds, rounded up. From four sealers on, that tolerates a sealer that lies.</summary>
    public static int DefaultFor(int sealers) => ((2 * sealers) + 2) / 3;

    /// <summary>Returns the quorum of a change that names none; null if the quorum stays, or if the network has no votes.</summary>
    public static int? AfterChange(NetworkDefinition network, int sealers) =>
        SealerList.At(network, int.MaxValue) is { } now && now.Sealers.Count != sealers ? DefaultFor(sealers) : null;

    /// <summary>Says that no sealer may lie after a change, although one may now; null if that is not so.</summary>
    public static string? DescribeLastLiar(NetworkDefinition network, SealerChange change)
    {
        if (SealerList.At(network, int.MaxValue) is not { MayLie: > 0 } now) return null;
        var after = new SealerList(change.Quorum ?? now.Quorum, change.Sealers);
        return after is not { MayLie: 0, Sealers.Count: > 0 and var count } ? null
            : Invariant($"with a quorum of {after.Quorum} of {count}, one sealer that lies or has its key stolen can undo final payments, ")
                + "which is not so now";
    }

    /// <summary>Returns the refusal of such a change, which the operator must confirm by naming the quorum; null for any other.</summary>
    public static string? FindRefusal(NetworkDefinition network, SealerChange change)
    {
        if (DescribeLastLiar(network, change) is not { } effect) return null;
        var (count, quorum) = (change.Sealers.Count, NetworkDefinition.SmallestQuorum(change.Sealers.Count));
        return Invariant($"{effect}. Accept that with --quorum {quorum}") + (quorum == count ? ""
            : Invariant($", or keep the protection with --quorum {quorum + 1}, which lets {count - quorum - 1} of the sealers fail"));
    }

    /// <summary>Says what the default costs, where a smaller quorum would let more sealers fail; null if none would.</summary>
    public static string? DescribeDefault(int sealers)
    {
        var (quorum, smallest) = (DefaultFor(sealers), NetworkDefinition.SmallestQuorum(sealers));
        return quorum == smallest ? null
            : Invariant($"With the default quorum, {sealers - quorum} of the {sealers} sealers may fail, and {(2 * quorum) - sealers - 1} ")
                + Invariant($"may lie. With --quorum {smallest}, {sealers - smallest} could fail, ")
                + Invariant($"but {(2 * smallest) - sealers - 1} could lie.");
    }
}
