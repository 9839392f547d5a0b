using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Votes;

/// <summary>Says what an operator must know about finality, and what to do. Each method returns null if there is nothing to say.</summary>
/// <param name="network">The definition of the network.</param>
/// <param name="state">The node's state.</param>
/// <param name="tip">Its tip.</param>
/// <param name="own">Its key; null if it has none.</param>
internal sealed class FinalityReport(NetworkDefinition network, FinalityState state, BlockId tip, Hash256? own)
{
    /// <summary>The keys that a text names, usually and where each one matters. More would push its advice out of the condition.</summary>
    private const int MostNamed = 5, MostListed = 25;

    private const string WriteParent = "Stop the payments. Compare the final blocks of all nodes (bloom tip), name the highest with "
        + "bloom network change --parent, and give the file to all nodes. This repair undoes final payments in conflicting or later blocks";

    /// <inheritdoc cref="SealGate.Stop"/>
    public BlockId? Stop { get; init; }

    /// <inheritdoc cref="ChainParameters.Proofs"/>
    public IReadOnlyList<AmendmentProof> Proofs { get; init; } = [];

    /// <summary>Whether the node's own sealer does not vote yet, and will do so by itself.</summary>
    public bool IsStarting { get; init; }

    /// <summary>Returns whether a sealer is known to run.</summary>
    public required Func<Hash256, bool> IsRunning { get; init; }

    private IReadOnlyList<SealerList> InCharge(int height) => state.ScopeAt(tip).InCharge(network, height);

    /// <summary>Names the sealers without which blocks become final, and of which there is no sign of life.</summary>
    public string? DescribeAbsent(Turnout turnout) => DescribeSilent(turnout, areRunning: false, "without a vote of");

    /// <summary>Names the sealers that run, but without which blocks become final.</summary>
    public string? DescribeLate(Turnout turnout) => DescribeSilent(turnout, areRunning: true, "before the votes of");

    /// <summary>Names the sealers whose votes come only through other nodes, if the network is meant to tolerate a liar.</summary>
    public string? DescribeUnconnected(IReadOnlyList<Hash256> keys) => keys.Count == 0 || Round.CountLiars(state.FinalList) == 0 ? null
        : $"This sealer has no connection to {Name(keys)}, whose votes come through other nodes. A sealer that lies can then delay "
            + "payments. Name the addresses of these sealers in Bloom:Gateway:Connect, or let them name this node";

    /// <summary>Names the sealers whose votes are missing while no block becomes final.</summary>
    public string? DescribeStall(Turnout turnout)
    {
        if (InCharge(tip.Height) is not [.., var current] lists || state.Contradiction is { IsInCharge: true }) return null;
        if (Stop is { } stop && network.Changes.FirstOrDefault(entry => entry.Height > stop.Height) is { } planned)
        {
            return $"No block becomes final, because the amendment in block {stop.Height} conflicts with the entry for height "
                + $"{planned.Height} in this node's file. Remove the entry, or take the file of another node (bloom network export)";
        }

        var absent = lists.SelectMany(list => FindWithoutVote(turnout, list)).Distinct().ToList();
        var start = $"No block has become final since height {state.Final.Height}, although the tip is at {tip.Height}: "
            + $"{current.Quorum} of {current.Sealers.Count} sealers must vote. ";
        return start + (absent.Count > 0
            ? $"There is no vote of {Name(absent)}. {Advise(absent)}{Stall.AdviseOnNewKeys(network, state.Final.Height)}"
            : "All of them vote, but too late or for different blocks. Check the connections between them");
    }

    /// <summary>Says why the definition needs an entry with <c>parent</c>, or that the node waits for the block that one names.</summary>
    /// <param name="turnout">Who has voted.</param>
    /// <param name="isStalled">Whether finality has stalled.</param>
    public string? DescribeParent(Turnout turnout, bool isStalled)
    {
        if (state.FindNewParent(network) is { } parent)
        {
            // A proof can arrive before its block, and no operator has written its entry.
            if (network.Amendments.Any(proof => proof.Block == parent.Hash))
            {
                return !isStalled || state.Contradiction is { IsInCharge: true } ? null
                    : $"An amendment makes block {parent.Height}, {parent.Hash}, final, and the node waits for it. Connect it to a node "
                        + "that has the block";
            }

            return parent.Height > tip.Height && !isStalled ? null   // the sync is on its way there
                : $"The definition makes block {parent.Height}, {parent.Hash}, final, and the node waits for it. Connect it to a node "
                    + "that has the block, and check the height and the parent of the entry";
        }

        if (state.FindFault(network) is { } fault)
        {
            // The node has started with a file that it would have refused. A parent in that file would void the amendment.
            var lost = Proofs.Except(network.Amendments).LastOrDefault(proof => state.Used.Any(term => term.From == proof.Height + 1));
            return lost is not null
                ? $"The node neither seals nor votes, because its file contradicts the amendment in block {lost.Height}. Put the earlier "
                    + "file back, or take the file of another node (bloom network export)"
                : $"The node neither seals nor votes under its definition, because {fault}. Put the earlier file back. Or: {WriteParent}";
        }

        if (!isStalled) return null;

        // Once a later block is final, the new sealers have taken over, and a stall has another cause.
        if (state.Misfit is { } misfit && misfit.Height >= state.Final.Height)
        {
            return $"The definition came too late: a quorum had voted for block {misfit.Height} under the earlier one. Give all sealers "
                + $"this definition. If no block becomes final then: {WriteParent}";
        }

        if (InCharge(tip.Height) is not { Count: > 1 } lists) return null;

        var lacking = lists.SkipLast(1).FirstOrDefault(list => FindWithoutVote(turnout, list).Count > list.MayFail);
        return lacking is null ? null
            : $"The handover to the new sealers cannot succeed: it needs {lacking.Quorum} of the {lacking.Sealers.Count} former sealers, "
                + $"and there is no vote of {Name(FindWithoutVote(turnout, lacking))}. "
                + "They must run with the new definition. If they are lost: "
                + WriteParent;
    }

    /// <summary>Reports a quorum that contradicts the final block, and the keys that have signed both sides.</summary>
    public string? DescribeContradiction(DateTimeOffset now)
    {
        if (state.Contradiction is not { } seen || (!seen.IsInCharge && now - seen.Seen >= Contradiction.Lifetime)) return null;
        var keys = seen.FindCommonKeys() is { Count: > 0 } both
            ? $"Both sides were signed by {Name(both, MostListed)}"
            : $"It was signed by {Name([.. seen.Theirs.Keys], MostListed)}";
        var start = $"A quorum has committed block {seen.Theirs.Ballot.Height}, {seen.Theirs.Ballot.Block}, which contradicts this node's "
            + $"final block. {keys}. ";
        return start + (seen.IsInCharge
            ? "Finality is broken, and this node calls nothing new final. Stop delivering. Some of these keys may be honest: look for a "
                + $"sealer that was restored or ran twice, and replace only a key that may be stolen. {WriteParent}"
            : "These keys are retired, so this node goes on. They can deceive nodes that join, and forge old receipts: destroy all copies "
                + "of them");
    }

    /// <summary>Names the keys that are in two places.</summary>
    public string? DescribeEvidence(IReadOnlyList<Evidence> proofs)
    {
        if (proofs.OrderByDescending(proof => proof.Key == own).ThenByDescending(proof => proof.Seen).FirstOrDefault() is not { } first)
            return null;
        var what = first.Kind is null ? "sealed two different blocks on one parent" : "voted for two different blocks";
        var others = proofs.Where(proof => proof != first).Select(proof => proof.Key).ToList();
        var more = others.Count > 0 ? $" The same holds for {Name(others)}." : "";
        return $"The key {Name([first.Key])} is in two places: it has {what} at height {first.Height}.{more} Stop one of the two nodes, "
            + "or remove the key if it is misused (bloom network propose --remove). Until then the key counts among the sealers that lie";
    }

    private string? DescribeSilent(Turnout turnout, bool areRunning, string relation)
    {
        if (state.FinalList is not { } list || turnout.FindSilent(list) is not { Count: > 0 } silent) return null;
        return silent.Where(key => IsRunning(key) == areRunning && !(IsStarting && key == own)).ToList() is not [_, ..] named ? null
            : $"Blocks become final {relation} {Name(named)}. {list.Quorum} of {list.Sealers.Count} sealers must vote, so "
                + $"{Math.Max(0, list.MayFail - silent.Count)} more may fail. {Advise(named)}";
    }

    /// <summary>Says what to do about sealers whose votes are missing. Silence is no evidence, so no key is to be removed.</summary>
    private string Advise(IReadOnlyList<Hash256> silent) => string.Join(". ", silent.GroupBy(IsRunning).Select(keys => keys.Key
        ? $"Running, but late: {Name([.. keys])}. Run bloom status there, which names a slow disk, a wrong clock or a pause"
        : $"No sign of life: {Name([.. keys])}. A sealer must run with this definition, and reach the others"));

    private IReadOnlyList<Hash256> FindWithoutVote(Turnout turnout, SealerList list) =>
        turnout.FindWithoutVote(list, Math.Max(state.Final.Height + 1, tip.Height - 1 - Round.CountLiars(list)));

    private string Name(IReadOnlyList<Hash256> keys, int most = MostNamed) =>
        string.Join(", ", keys.Take(most).Select(key => Stall.Short(key) + (key == own ? " (this node)" : "")))
        + (keys.Count > most ? $" and {keys.Count - most} more" : "");
}
