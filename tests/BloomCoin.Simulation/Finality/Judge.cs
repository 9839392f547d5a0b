using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Keys;
using BloomCoin.Ledger.Votes;
using BloomCoin.Simulation.Finality.Nodes;
using BloomCoin.Simulation.Finality.Stores;
using BloomCoin.Wallet;

namespace BloomCoin.Simulation.Finality;

/// <summary>Checks every write of every database, and every vote, against all that has happened before.</summary>
internal sealed class Judge
{
    /// <summary>The end of the fault that two final blocks conflict.</summary>
    public const string Conflict = "is final on another branch";

    private readonly FinalitySetting _setting;
    private readonly World _world;
    private readonly List<Machine> _nodes;

    /// <summary>The highest block that has been final anywhere, before and after the operators' <c>parent</c>.</summary>
    private readonly Dictionary<bool, LinkedBlock> _finals = [];

    private readonly Dictionary<(Hash256 Key, VoteKind Kind, int Height, Hash256 List), Hash256> _votes = [];
    private readonly HashSet<Hash256> _blocks = [];
    private readonly List<AmendmentProof> _proofs = [];

    /// <summary>The stop blocks of the adopted amendments, by the list that each replaces.</summary>
    private readonly Dictionary<Hash256, BlockId> _adopted = [];

    public Judge(FinalitySetting setting, World world, List<Machine> nodes)
    {
        (_setting, _world, _nodes) = (setting, world, nodes);
        foreach (var node in nodes) node.Database.Written += before => CheckWrite(node, before);
    }

    /// <summary>The number of blocks that any node has had as its tip.</summary>
    public int Blocks => _blocks.Count;

    /// <summary>The number of amendments whose stop block is final.</summary>
    public int Amendments => _adopted.Count;

    /// <summary>
    /// The term that begins with the operators' <c>parent</c>, which alone may undo final blocks; null while there is none.
    /// </summary>
    public TermId? Emergency { get; set; }

    /// <summary>Judges the sealers whose databases have gone back; null if their votes are not checked, and nothing is excused.</summary>
    public IExcuses? Excuses { get; init; }

    /// <summary>Whether each machine keeps one key, so that an amendment which removes the key shuts the machine out.</summary>
    public bool HasFixedKeys { get; init; } = true;

    /// <summary>Checks a vote that leaves an honest node.</summary>
    public void CheckVote(Machine node, NetworkDefinition network, VoteSet vote)
    {
        if (node.IsFaulty || (node.Database.Setbacks > 0 && Excuses is null)) return;
        var (kind, height, block, list) = vote.Ballot;
        var slot = (node.Key.Address, kind, height, list);
        if (_votes.TryGetValue(slot, out var earlier) && earlier != block && Excuses?.ExcusesVote(slot.Address, earlier) != true)
            _world.Fail($"{node.Name} has voted twice at height {height}");
        _votes[slot] = block;
        var stored = node.Stored;
        var isForgotten = stored.Restarts is [.., var restart] && restart.List != list;
        if (!isForgotten && !((kind == VoteKind.Prepare ? stored.OwnPrepare : stored.OwnCommit)?.Ballot.Height >= height))
            _world.Fail($"{node.Name} has sent a vote for block {height} that it has not stored");

        // Whoever collects a quorum of commits has a receipt or a proof, even if no node calls the block final.
        if (kind != VoteKind.Commit || Emergency is not null || _setting.Has(Faults.Forgetting)) return;
        var signers = _nodes.Where(one => one.IsFaulty || _votes.GetValueOrDefault(slot with { Address = one.Key.Address }) == block);
        if (SealerList.At(network, height) is not { } sealers || !sealers.IsQuorum(signers.Select(one => one.Key.Address).Distinct()))
            return;
        if (sealers.Hash != list || node.Database.State.Blocks.GetValueOrDefault(block) is not { } committed) return;
        var final = WithoutAttempts(committed, list);
        CheckFinal("a quorum", final, isRestarted: false);
        if (AmendmentRules.IsStopBlock(final.Stored.Block, final.Height, network, node.Genesis, SignatureCheck.Verifies))
            CheckAdopted("a quorum", list, new BlockId(final.Height, final.Hash));
    }

    /// <summary>
    /// Verifies the receipts of all payments as a payee who has only the first file, or the one with the operators' parent.
    /// </summary>
    public void CheckOldReceipts(Machine node)
    {
        var (state, file) = (node.Database.State, Emergency is null ? node.Files[0] : node.File);
        var proofs = AmendmentRules.Complete(node.File, state.Amendments).Amendments;
        foreach (var block in FindPaid(state, above: 0))
        {
            var receipt = MakeReceipt(node, block);
            var earlier = proofs.Where(proof => proof.Height < receipt?.Height).Select(proof => Convert.ToHexString(proof.Bytes.Span));
            if (FindFault(receipt is null ? null : receipt with { Amendments = [.. earlier] }, file) is { } fault)
                _world.Fail($"the receipt of {node.Name} for block {block.Height}, with a file without amendments: {fault}");
        }
    }

    /// <summary>Returns the final blocks above a height that have payments.</summary>
    private static IEnumerable<LinkedBlock> FindPaid(StoreState state, int above) =>
        state.Best.Take((above + 1)..(state.FinalHeight + 1)).Where(block => block.Stored.Transactions.Count > 1);

    /// <summary>Makes the receipt of the last payment of a block from what the node has stored; null if it has no commits for it.</summary>
    private static Receipt? MakeReceipt(Machine node, LinkedBlock block)
    {
        var (state, transactions) = (node.Database.State, block.Stored.Transactions);
        if (state.FindCommits(block.Height) is not { } commits) return null;
        var headers = state.Best.Take(block.Height..(commits.Ballot.Height + 1)).Select(one => one.Header);
        return Receipts.Create(node.Genesis, transactions, transactions.Count - 1, headers, commits);
    }

    /// <summary>Judges the votes. The simulated receipts end at their first commits, so a later repair leaves them in doubt.</summary>
    private static string? FindFault(Receipt? receipt, NetworkDefinition network) => receipt is null ? "there is none"
        : receipt.HasVotesOfItsTime(ChainParameters.Sealed(network), out _, out var fault) ? null
        : fault;

    /// <summary>Returns the block below if a block ends a run of empty ones above an amendment of its list, and else the block.</summary>
    private static LinkedBlock WithoutAttempts(LinkedBlock block, Hash256? list) =>
        block.Chain.Last(one => one.Stored.Transactions is not [{ Outputs: [{ Amount: 0 }] }]) is { Height: > 0 } below
        && Proposal.FindIn(below.Stored.Transactions[0]) is { } carried && carried.Amendment.Replaces == list ? below : block;

    private void CheckWrite(Machine node, StoreState before)
    {
        var state = node.Database.State;
        foreach (var proof in state.Amendments.Skip(before.Amendments.Count))
            CheckAdopted(node.Name, proof.Amendment.Replaces, new BlockId(proof.Height, proof.Block));

        foreach (var proof in state.Amendments.Skip(before.Amendments.Count)) FollowMembers(proof);
        if (state.Tip is not { Height: > 0 } tip) return;
        if (tip.Height > node.ShutOutAt && (state.FinalHeight > node.ShutOutAt || IsSecret(tip, node.ShutOutAt.Value)))
            _world.Fail($"{node.Name} has block {tip.Height}, although block {node.ShutOutAt} has shut it out");
        _blocks.Add(tip.Hash);
        if (before.Tip == tip && before.FinalHeight == state.FinalHeight) return;
        var stored = node.Stored;
        var isRestarted = Emergency is not null && stored.Restarts.Contains(Emergency);
        if (stored.Final.Height != state.FinalHeight || state.Best.ElementAtOrDefault(state.FinalHeight)?.Hash != stored.Final.Hash)
            _world.Fail($"the final block {stored.Final.Height} has left the best chain of {node.Name}");
        else if (state.FinalHeight < before.FinalHeight && !isRestarted && !BeginsRepair())
            _world.Fail($"{node.Name} has lowered its final block from {before.FinalHeight} to {state.FinalHeight}");
        else if (state.FinalHeight != before.FinalHeight)
            CheckFinal(node.Name, state.Best[state.FinalHeight], isRestarted);

        if (_setting.Has(Faults.LateFiles | Faults.Entries)) return;   // receipts need not verify while nodes have different definitions
        foreach (var block in FindPaid(state, above: before.FinalHeight)) CheckReceipt(node, block, mustExist: stored.Restarts.Count == 0);

        // A node that reads a repair late goes back to its parent. The blocks after that must still agree with those that were final.
        bool BeginsRepair() => stored.Restarts.Except(FinalityJson.Read(before.Finality, node.Genesis).Restarts)
            .Any(term => term.From == state.FinalHeight + 1);
    }

    /// <summary>Marks the nodes that a new amendment shuts out or admits.</summary>
    private void FollowMembers(AmendmentProof proof)
    {
        if (!HasFixedKeys || _proofs.Exists(known => known.Block == proof.Block)) return;
        _proofs.Add(proof);
        var network = AmendmentRules.Complete(_nodes[0].Files[0], _proofs);
        var admitted = network.Members?.Concat(network.SealersAt(int.MaxValue));
        foreach (var node in _nodes) node.ShutOutAt = admitted?.Contains(node.Key.Address) == false ? node.ShutOutAt ?? proof.Height : null;
    }

    /// <summary>Returns whether an honest sealer has made a block with payments after the amendment at a height.</summary>
    private bool IsSecret(LinkedBlock block, int stop) =>
        block.Stored.Transactions.Count > 1 && _proofs.Exists(proof => proof.Block == block.Chain[stop].Hash)
        && !_nodes.Exists(node => node.IsLiar && node.Key.Address == block.Stored.Block.Sealer);

    private void CheckAdopted(string who, Hash256 list, BlockId stop)
    {
        if (!_adopted.TryAdd(list, stop) && _adopted[list] != stop)
            _world.Fail($"{who} adopts the amendment in block {stop.Height}, but block {_adopted[list].Height} has replaced that list");
    }

    private void CheckFinal(string who, LinkedBlock final, bool isRestarted)
    {
        var known = _finals.GetValueOrDefault(isRestarted, final.Chain[0]);
        var (lower, higher) = final.Height <= known.Height ? (final, known) : (known, final);
        if (!higher.Contains(lower))
        {
            if (Excuses?.ExcusesRevert([.. known.Chain.Where(block => !final.Contains(block))]) == true) higher = final;
            else _world.Fail($"{who} calls block {final.Height} final, but {known.Height}, {known.Hash}, {Conflict}");
        }

        if (higher != known) CheckCoins(higher);
        _finals[isRestarted] = higher;
        Excuses?.NoteFinal(higher);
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
                    _world.Fail($"{transaction.Id} is final, and spends a coin that does not exist or is spent");
                unspent.UnionWith(transaction.Outputs.Select((_, index) => new OutPoint(transaction.Id, (uint)index)));
            }
        }
    }

    /// <summary>
    /// Verifies a receipt under the node's definition, whose file it may not have read yet. After a parent it need not exist.
    /// </summary>
    private void CheckReceipt(Machine node, LinkedBlock block, bool mustExist)
    {
        var (receipt, proofs) = (MakeReceipt(node, block), node.Database.State.Amendments);
        if (receipt is null && !mustExist) return;
        var faults = Enumerable.Reverse(node.Files).Select(file => FindFault(receipt, AmendmentRules.Complete(file, proofs)));
        if (faults.All(fault => fault is not null)) _world.Fail($"the receipt of {node.Name} for block {block.Height}: {faults.First()}");
    }
}

/// <summary>Tells the <see cref="Judge"/> which harm the fault model admits.</summary>
internal interface IExcuses
{
    /// <summary>Notes the highest block that is final anywhere.</summary>
    void NoteFinal(LinkedBlock block);

    /// <summary>Returns whether a key may contradict its earlier vote for a block.</summary>
    bool ExcusesVote(Hash256 key, Hash256 earlier);

    /// <summary>Returns whether some final blocks, the lowest first, may be reverted.</summary>
    bool ExcusesRevert(IReadOnlyList<LinkedBlock> blocks);
}
