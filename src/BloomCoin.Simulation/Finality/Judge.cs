using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Simulation.Finality.Nodes;
using BloomCoin.Simulation.Finality.Stores;
using BloomCoin.Wallet;

namespace BloomCoin.Simulation.Finality;

/// <summary>Checks every write of every database, and every vote, against all that has happened before.</summary>
/// <param name="world">The schedule.</param>
/// <param name="checksReceipts">Whether receipts must verify. They need not while nodes have different definitions.</param>
internal sealed class Judge(World world, bool checksReceipts)
{
    /// <summary>The highest block that any node has called final, for each number of obeyed <c>parent</c> entries.</summary>
    private readonly Dictionary<int, LinkedBlock> _finals = [];

    private readonly Dictionary<(Hash256 Key, VoteKind Kind, int Height, Hash256 List), Hash256> _votes = [];
    private readonly HashSet<Hash256> _blocks = [];

    /// <summary>The number of blocks that any node has had as its tip.</summary>
    public int Blocks => _blocks.Count;

    /// <summary>The highest final block since the last <c>parent</c>; null before the first.</summary>
    public LinkedBlock? Final => _finals.Count == 0 ? null : _finals[_finals.Keys.Max()];

    public void Watch(Machine node) => node.Database.Written += before =>
    {
        var state = node.Database.State;
        if (state.Tip is not { Height: > 0 } tip) return;
        _blocks.Add(tip.Hash);
        if (before.Tip == tip && before.FinalHeight == state.FinalHeight) return;
        var stored = node.Stored;
        if (stored.Final.Height != state.FinalHeight || state.Best.ElementAtOrDefault(state.FinalHeight)?.Hash != stored.Final.Hash)
            world.Fail($"the final block {stored.Final.Height} has left the best chain of {node.Name}");
        else if (state.FinalHeight < before.FinalHeight && stored.Restarts.Count == 0)
            world.Fail($"{node.Name} has lowered its final block from {before.FinalHeight} to {state.FinalHeight}");
        else if (state.FinalHeight != before.FinalHeight)
            CheckFinal(node, state.Best[state.FinalHeight], before.FinalHeight, stored.Restarts.Count);
    };

    /// <summary>Checks a vote that leaves an honest node. One whose database has gone back may have forgotten another.</summary>
    public void CheckVote(Machine node, VoteSet vote)
    {
        if (node.IsLiar || node.Database.Setbacks > 0) return;
        var (kind, height, block, list) = vote.Ballot;
        var slot = (node.Key.Address, kind, height, list);
        if (!_votes.TryAdd(slot, block) && _votes[slot] != block) world.Fail($"{node.Name} has voted twice at height {height}");
        var stored = node.Stored;
        if (stored.Restarts.Count == 0 && !((kind == VoteKind.Prepare ? stored.OwnPrepare : stored.OwnCommit)?.Ballot.Height >= height))
            world.Fail($"{node.Name} has sent a vote for block {height} that it has not stored");
    }

    private void CheckFinal(Machine node, LinkedBlock final, int before, int restarts)
    {
        var known = _finals.GetValueOrDefault(restarts, final.Chain[0]);
        var (lower, higher) = final.Height <= known.Height ? (final, known) : (known, final);
        if (!higher.Contains(lower))
            world.Fail($"{node.Name} calls block {final.Height} final, but {known.Height}, {known.Hash}, is final on another branch");
        else if (higher != known) CheckCoins(higher);
        _finals[restarts] = higher;
        foreach (var block in final.Chain.Skip(before + 1).Where(block => checksReceipts && block.Stored.Transactions.Count > 1))
            CheckReceipt(node, block, mustExist: restarts == 0);
    }

    /// <summary>Checks without the node's rules that each final payment spends outputs that exist, and that no other one spends.</summary>
    private void CheckCoins(LinkedBlock final)
    {
        var unspent = new HashSet<OutPoint>();
        foreach (var block in final.Chain)
        {
            foreach (var transaction in block.Stored.Transactions)
            {
                if (block.Height > 0 && !transaction.IsCoinbase && !transaction.Inputs.All(input => unspent.Remove(input.Spends)))
                    world.Fail($"{transaction.Id} is final, and spends a coin that does not exist or is spent");
                unspent.UnionWith(transaction.Outputs.Select((_, index) => new OutPoint(transaction.Id, (uint)index)));
            }
        }
    }

    /// <summary>Makes the receipt of the last payment of a block from what the node has stored, and verifies it as a payee does.</summary>
    private void CheckReceipt(Machine node, LinkedBlock block, bool mustExist)
    {
        var (state, transactions) = (node.Database.State, block.Stored.Transactions);
        if (state.FindCommits(block.Height) is not { } commits)
        {
            if (mustExist) world.Fail($"{node.Name} has no receipts for its final block {block.Height}");
            return;
        }

        var headers = state.Best.Take(block.Height..(commits.Ballot.Height + 1)).Select(one => one.Header);
        var receipt = Receipts.Create(node.Parameters.GenesisHash, transactions, transactions.Count - 1, headers, commits);
        if (!receipt.TryVerify(node.Parameters, out _, out var fault))
            world.Fail($"the receipt of {node.Name} for block {block.Height} does not verify: {fault}");
    }
}
