using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Simulation.Finality.Nodes;
using BloomCoin.Simulation.Finality.Stores;

namespace BloomCoin.Simulation.Finality;

/// <summary>
/// Ties the proof in tests/proof to the code: each real vote and final block must meet the conditions of the model's action of that name.
/// </summary>
/// <remarks>
/// It knows only the votes that were cast and the stored blocks, and uses none of the node's rules. As in the model, a faulty key has cast
/// every vote. A sealer whose database has gone back counts as faulty, because the model's sealers forget nothing.
/// </remarks>
internal sealed class ModelConditions(World world, List<Machine> nodes)
{
    private readonly HashSet<(Hash256 Key, Ballot Ballot)> _cast = [];
    private readonly Dictionary<Hash256, SealerList> _lists = [];

    /// <summary>The votes of each node since it last began to vote anew.</summary>
    private readonly Dictionary<Machine, List<Ballot>> _own = [];

    /// <summary>Checks a step when it is stored. Its votes count from then on, because a crash can only delay them.</summary>
    public void Check(Machine node, NetworkDefinition network, FinalityState before, FinalityStep step)
    {
        foreach (var term in SealerSchedule.Of(network).Terms) _lists.TryAdd(term.List.Hash, term.List);
        if (IsFaulty(node)) return;
        if (!_own.TryGetValue(node, out var own)) _own[node] = own = [];
        if (network.Amendments is [.., var proof]) CheckProof(node, own, proof.Commits);
        if (step.StaysFinal is not null) own.Clear();
        var (blocks, after) = (node.Database.State.Blocks, step.State);
        foreach (var ballot in step.Votes.Select(vote => vote.Ballot))
        {
            var final = step.Quorums.Prepend(before.Commits).Where(commits => commits?.Ballot.Height < ballot.Height)
                .MaxBy(commits => commits!.Ballot.Height);
            if (ballot.Kind == VoteKind.Prepare) Prepare(node, own, ballot, blocks[ballot.Block], blocks[after.Final.Hash]);
            else Commit(node, own, ballot);
            if (ballot.Kind == VoteKind.Commit) CheckHandover(node, ballot, SealerSchedule.Of(network), final?.Ballot.List);
            own.Add(ballot);
            _cast.Add((node.Key.Address, ballot));
        }

        if (after.Final != before.Final && after.Commits?.Ballot is { } committed)
            Require(node, committed, "the second vote", HasQuorum(committed, committed.List));
    }

    private static bool IsFaulty(Machine node) => node.IsFaulty || node.Database.Setbacks > 0;

    /// <summary>Checks an own commit that has completed the proof of an amendment. Only the proof stores and carries that vote.</summary>
    private void CheckProof(Machine node, List<Ballot> own, VoteSet commits)
    {
        var (key, ballot) = (node.Key.Address, commits.Ballot);
        if (!commits.Keys.Contains(key) || !_cast.Add((key, ballot))) return;

        // A prepare of the same step never leaves the node.
        if (!own.Exists(one => one.Kind == VoteKind.Prepare && one.Height >= ballot.Height))
            _cast.Add((key, ballot with { Kind = VoteKind.Prepare }));
        Commit(node, own, ballot);
    }

    private void Prepare(Machine node, List<Ballot> own, Ballot ballot, LinkedBlock block, LinkedBlock final)
    {
        Require(node, ballot, "one prepare at a height", !own.Exists(one => one.Kind == VoteKind.Prepare && one.Height >= ballot.Height));
        Require(node, ballot, "the anchor in the best chain", block.Contains(final) || final.Contains(block));
        var locked = own.Where(one => one.Kind == VoteKind.Commit).Max(one => (int?)one.Height) ?? 0;
        Require(node, ballot, "a commit binds", locked <= final.Height || block.Chain.Skip(locked).Any(IsPrepared));

        bool IsPrepared(LinkedBlock root) => _lists.Keys.Any(list => HasQuorum(new(VoteKind.Prepare, root.Height, root.Hash, list), list));
    }

    private void Commit(Machine node, List<Ballot> own, Ballot ballot)
    {
        var prepares = ballot with { Kind = VoteKind.Prepare };
        Require(node, ballot, "no commit below a prepare", !own.Exists(one => one.Kind == VoteKind.Prepare && one.Height > ballot.Height));
        Require(node, ballot, "the anchor only rises", !own.Exists(one => one.Kind == VoteKind.Commit && one.Height >= ballot.Height));
        Require(node, ballot, "prepared under this definition", HasQuorum(prepares, ballot.List));
    }

    private void CheckHandover(Machine node, Ballot ballot, SealerSchedule schedule, Hash256? finalList)
    {
        var prepares = ballot with { Kind = VoteKind.Prepare };
        foreach (var term in schedule.Terms.Where(term => term.From <= ballot.Height).Reverse())
        {
            Require(node, ballot, "the handover", HasQuorum(prepares, term.List.Hash));
            if (term.List.Hash == finalList || schedule.Restarts.Contains(term)) break;
        }
    }

    private bool HasQuorum(Ballot ballot, Hash256 list) => _lists[list].IsQuorum(
        nodes.Where(node => IsFaulty(node) || _cast.Contains((node.Key.Address, ballot))).Select(node => node.Key.Address).Distinct());

    private void Require(Machine node, Ballot ballot, string rule, bool holds)
    {
        if (!holds) world.Fail($"{node.Name} breaks the model's rule \"{rule}\" with {ballot.Kind} {ballot.Height}, {ballot.Block}");
    }
}
