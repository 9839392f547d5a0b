using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using static System.FormattableString;

namespace BloomCoin.Cli.Commands.Network;

/// <summary>What a change of the definition means for the votes (spec/finality 2 and 5).</summary>
internal static class Handover
{
    /// <summary>Returns the height for a change, or why it cannot come after the time that was asked for.</summary>
    public static (int Height, string? Fault) Plan(NetworkDefinition network, int tip, TimeSpan notice)
    {
        var (interval, pauses) = (network.BusyBlockTime, network.IdleTime > network.BlockTime || network.MinBlockTimeMs is not null);
        if (pauses && notice.TotalSeconds > NetworkDefinition.MaxNotice)
            return (0, "--after is at most 7d on a network whose blocks pause, or the change would come many times later");

        var blocks = (int)Math.Ceiling(notice / interval);
        var earliest = network.Changes is [.., var last] ? last.Height + 1 : 2;
        var slack = Math.Max(2, blocks / 10);   // several commands in a row may ask for the same time
        return earliest <= tip + blocks + slack
            ? (Math.Max(tip + blocks, earliest), null)
            : (0, Invariant($"the file plans a change at height {earliest - 1}, and this one can only follow it, with --after ")
                + Invariant($"{Math.Ceiling((earliest - tip) * interval.TotalSeconds)}s. ")
                + "To make it sooner, first delete that entry from the file");
    }

    /// <summary>Says when a change may need <c>--parent</c>; null if nothing suggests that.</summary>
    /// <remarks>It names no hash: by the time that somebody pastes the command, later blocks are final, which it would undo.</remarks>
    /// <param name="file">The definition before the change.</param>
    /// <param name="change">The change.</param>
    /// <param name="node">The definition that the node has.</param>
    /// <param name="tip">The height of its chain.</param>
    public static string? Advise(NetworkDefinition file, SealerChange change, NetworkFacts node, int tip)
    {
        const string Remedy = "If the chain stops, bloom status says how to go on with --parent.";
        if (SealerList.At(file, int.MaxValue) is not { } old) return null;
        if (file.Changes.FirstOrDefault(one => one.Height <= tip && node.Changes.All(known => known.Height != one.Height)) is { } late)
            return Invariant($"Warning: the node lacks the file's change at height {late.Height}, which its chain has passed. {Remedy}");
        return old.IsQuorum(change.Sealers.Where(old.Contains))
            ? null
            : Invariant($"Warning: fewer than {old.Quorum} of the old sealers stay. That many must run with their old keys, beside the ")
                + $"nodes of the new ones, until they have handed over; bloom network propose does not need that. {Remedy}";
    }
}
