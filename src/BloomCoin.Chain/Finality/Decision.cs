using BloomCoin.Chain.Amendments;

namespace BloomCoin.Chain.Finality;

/// <summary>Applies the rules of spec/finality 2 and 5 to what a node knows, until none of them changes anything. Used once.</summary>
/// <remarks>
/// Why no two final blocks disagree: a quorum that commits B at height h shares an honest sealer with every quorum that prepares a block
/// at h or above. That sealer prepared one block at h (<see cref="Prepare"/>), and nothing higher before it committed
/// (<see cref="Commit"/>). From then on it prepares only on top of B or of a higher prepared block (<see cref="ChooseChain"/>,
/// <see cref="MayPrepare"/>), which by induction descends from B. tests/proof proves this, with actions that are named like these methods.
/// </remarks>
internal sealed partial class Decision(
    NetworkDefinition network, IBlockTree tree, FinalityState before, Dictionary<Ballot, Vote[]> votes, VoteSigner? signer,
    StopBlocks? stops, Round? lastRound)
{
    private readonly SealerSchedule _schedule = SealerSchedule.Of(network);
    private readonly List<VoteSet> _cast = [], _quorums = [];
    private FinalityState _state = before;
    private BlockId _tip = tree.Tip;
    private BlockId? _wanted, _recommended;
    private Round? _round = lastRound;
    private IReadOnlyList<BlockId>? _dropped;
    private int? _staysFinal;
    private IReadOnlyList<TreeBlock> _early = [];
    private AmendmentProof? _adopted;
    private bool _hasFoundOwnVote;

    /// <summary>The lowest height whose committed block has yet to arrive; null if there is none.</summary>
    private int? _firstMissing;

    private VoteScope Scope => _state.ScopeAt(_tip);

    private bool IsHalted => _state.Contradiction is { IsInCharge: true };

    /// <param name="circumstances">The time, and whether the sealer may vote.</param>
    /// <param name="mustChooseChain">Whether the definition may have changed since the best chain was chosen.</param>
    public async Task<FinalityStep> Make(Circumstances circumstances, bool mustChooseChain)
    {
        if (_state.FindNewParent(network) is { } parent)
        {
            if (!await tree.Has(parent)) _wanted = parent;
            else if (await MayRestart(parent, circumstances.Now)) await Restart(parent);
        }

        if (_wanted is null && _state.FindFault(network) is null)
        {
            AdoptOwnVotes();
            await FindMisfit();
            mustChooseChain |= _staysFinal is not null || await IsTipEarly(circumstances.Now);
            do
            {
                var anchor = _state.Anchor;
                await RaiseFinal(circumstances.Now);
                if (_adopted is not null) return new FinalityStep(_state, tree.Tip, [], []) { Adopts = _adopted };
                await RaiseAnchor();
                if (mustChooseChain || anchor != _state.Anchor) await ChooseChain(mustChooseChain, circumstances.Now);
                mustChooseChain = false;
                _round = circumstances.Uptime is { } uptime ? Round.Find(_round, network, Scope, votes, uptime) : null;
            }
            while (MayVote(circumstances) && (Commit(circumstances) || await Prepare(circumstances)));

            var stop = await FindStop(_state.Anchor) is { Height: var height } ? new TermId(height, _schedule.At(height)!.Hash) : null;
            if (stop != _state.Stop) _state = _state with { Stop = stop };
        }

        return new FinalityStep(_state, _tip, _cast, _quorums)
        {
            Wanted = _wanted,
            HasFoundOwnVote = _hasFoundOwnVote,
            Round = _round,
            Recommended = _recommended,
            Dropped = _dropped,
            Early = _early,
            StaysFinal = _staysFinal,
            Stop = await FindStop(_tip),
        };
    }

    /// <summary>
    /// Only the operators' <c>parent</c> can undo final blocks. An amendment that would do so shows that finality is broken.
    /// </summary>
    private async Task<bool> MayRestart(BlockId parent, DateTimeOffset now)
    {
        var entries = _schedule.Restarts.Where(term => !_state.Restarts.Contains(TermId.Of(term)))
            .Select(term => network.Changes.First(entry => entry.Height == term.From).Proof).ToList();
        if (entries.Contains(null)) return true;
        if (IsHalted) return false;
        if (await tree.Descends(parent, _state.Final) || await AmendmentRules.IsPast(entries[0]!, _state, tree)) return true;
        _state = _state with { Contradiction = new Contradiction(entries[0]!.Commits, _state.Commits, IsInCharge: true, now) };
        return false;
    }

    /// <summary>Makes the block final that the operators have named, and forgets all votes (section 5).</summary>
    private async Task Restart(BlockId parent)
    {
        var common = Math.Min(_state.Final.Height, parent.Height);
        while (common > 0 && await Ancestor(_state.Final, common) != await Ancestor(parent, common)) common--;
        (_staysFinal, _round) = (common, null);
        _state = new FinalityState(parent, parent)
        {
            Key = _state.Key,
            Used = [TermId.Of(_schedule.Restarts[^1])],
            Restarts = [.. _state.Restarts.Union(_schedule.Restarts.Select(TermId.Of))],
        };
        _quorums.AddRange(network.Amendments.Select(proof => proof.Commits).Where(commits => BlockId.Of(commits.Ballot) == parent));

        async Task<Hash256> Ancestor(BlockId block, int height) =>
            block.Height == height ? block.Hash : await tree.FindAncestor(block, height);
    }

    private async Task FindMisfit()
    {
        if (_state.Misfit is { } known && !Fits(known) && await tree.Descends(_state.Anchor, BlockId.Of(known))) return;
        var misfit = _state.Prepares.Prepend(_state.Commits).FirstOrDefault(stored => stored is not null && !Fits(stored.Ballot))?.Ballot;
        if (misfit != _state.Misfit) _state = _state with { Misfit = misfit };
    }

    /// <summary>Follows every quorum of commits, lowest first, and notices those that contradict the final block.</summary>
    private async Task RaiseFinal(DateTimeOffset now)
    {
        foreach (var ballot in FindQuorums(VoteKind.Commit).OrderBy(ballot => ballot.Height).ToList())
        {
            var (block, list) = (BlockId.Of(ballot), _schedule.At(ballot.Height)!);
            if (block == _state.Final) continue;
            var commits = new VoteSet(ballot, votes[ballot].Where(vote => list.Contains(vote.Key)));
            if (block.Height <= _state.Final.Height)
            {
                votes.Remove(ballot);
                if (!await tree.Descends(_state.Final, block)) await Contradict(commits, list.Hash == _state.FinalList?.Hash, now);
                else if (!await IsKept(ballot)) _quorums.Add(commits);
            }
            else if (IsAboveGap(block) || !await tree.Has(block))
            {
                if (tree.IsIgnored(block.Hash)) await Contradict(commits, isInCharge: true, now);
                else _firstMissing ??= block.Height;
                Want(block);
            }
            else if (!await tree.Descends(block, _state.Final))
            {
                await Contradict(commits, isInCharge: true, now);
            }
            else if (await FindStop(block) is { } stop)
            {
                // The commits make the stop block final and no block above it, by way of the amendment's entry.
                if (IsHalted || network.Changes.Any(entry => entry.Height > stop.Height)) continue;
                _adopted = await stops!.Prove(stop, commits);
                return;
            }
            else if (!IsHalted)
            {
                MarkUsed(block.Height);
                _state = _state with { Final = block, Commits = commits, FinalList = list };
                _quorums.Add(commits);
                if (_state.Anchor.Height <= block.Height || !await tree.Descends(_state.Anchor, block))
                    _state = _state with { Anchor = block, Prepares = [] };
            }
        }
    }

    /// <summary>
    /// Returns whether a block cannot be stored yet, because a committed one below it is missing. A node that is behind has quorums for
    /// many such blocks. A query for each of them in every step would leave the writer no time to catch up.
    /// </summary>
    private bool IsAboveGap(BlockId block) => block.Height > _firstMissing && block.Height > _tip.Height;

    private async Task<bool> IsKept(Ballot commits) =>
        _quorums.Exists(kept => kept.Ballot == commits) || (await tree.FindCommits(commits.Height))?.Ballot == commits;

    private async Task Contradict(VoteSet theirs, bool isInCharge, DateTimeOffset now)
    {
        // The operators have decided against it.
        if (_schedule.Restarts is [.., var restart] && theirs.Ballot.Height < restart.From) return;
        if (IsHalted || (!isInCharge && now - _state.Contradiction?.Seen < Contradiction.Lifetime)) return;
        var ours = await tree.FindCommits(theirs.Ballot.Height) ?? _state.Commits;
        _state = _state with { Contradiction = new Contradiction(theirs, ours, isInCharge, now) };
    }

    /// <summary>Moves the anchor to the highest prepared block on top of the final one, or to the sealer's own commit.</summary>
    private async Task RaiseAnchor()
    {
        foreach (var ballot in FindQuorums(VoteKind.Prepare).OrderByDescending(ballot => ballot.Height).ToList())
        {
            var block = BlockId.Of(ballot);
            var isNews = block.Height > _state.Anchor.Height || (block == _state.Anchor && block != _state.Final && !IsAnchorPrepared());
            if (IsAboveGap(block)) Want(block);
            else if (isNews && await IsOnFinal(block))
                _state = _state with { Anchor = block, Prepares = VotePool.Split(ballot, votes[ballot]) };
        }

        if (FindOwnLock() is { } own && await IsOnFinal(own)) _state = _state with { Anchor = own, Prepares = [] };
    }

    /// <summary>Returns whether a block is stored on top of the final one. Wants it if it may be there.</summary>
    private async Task<bool> IsOnFinal(BlockId block)
    {
        if (await tree.Has(block)) return await tree.Descends(block, _state.Final);
        Want(block);
        return false;
    }

    /// <summary>Moves the tip to the best chain that contains the anchor, if it is not on such a chain.</summary>
    private async Task ChooseChain(bool evenIfContained, DateTimeOffset now)
    {
        var root = _state.Anchor;
        if (!evenIfContained && await tree.Descends(_tip, root)) return;
        if (root.Height == 0 && _state.Restarts.Count == 0)
        {
            // Nothing is prepared yet, so the whole chain is above the anchor. Only its end can wait for votes.
            _dropped = [];
            var height = Math.Max(_tip.Height - VoteScope.Window, (_schedule.FirstHeight ?? int.MaxValue) - 1);
            if (height > _tip.Height) return;
            root = new BlockId(height, await tree.FindAncestor(_tip, height));
            root = await FindStop(root) ?? root;
        }

        var best = await BestChain.Find(tree, network, root, tree.ReadDescendants(root), now, Competes);
        (_tip, _dropped, _early) = (best.Tip, best.Dropped, best.Early);
    }

    private async Task<bool> IsTipEarly(DateTimeOffset now) =>
        _tip != _state.Anchor && _schedule.At(_tip.Height) is not null && await tree.Find(_tip.Hash) is { } tip
        && BestChain.IsEarly(tip, network, now);

    private async Task<BlockId?> FindStop(BlockId block) => stops is null ? null : await stops.Find(network, _state.Final, block);

    private Task<bool> Competes(TreeBlock block) => stops?.Allows(network, _state.Final, block) ?? Task.FromResult(true);

    /// <summary>Counts votes of the own key that the state lacks as the sealer's own (section 4).</summary>
    private void AdoptOwnVotes()
    {
        if (signer is null) return;
        Predicate<Vote> isOwn = vote => vote.Key == signer.Key;
        foreach (var (ballot, all) in votes)
        {
            if (Array.FindIndex(all, isOwn) is not (>= 0 and var own)) continue;
            var highest = ballot.Kind == VoteKind.Prepare ? _state.OwnPrepare : _state.OwnCommit;
            if (ballot.Height <= Math.Max(_state.Final.Height, HeightOf(highest)) || !Fits(ballot)) continue;

            var vote = new VoteSet(ballot, all[own]);
            _state = ballot.Kind == VoteKind.Prepare ? _state with { OwnPrepare = vote } : _state with { OwnCommit = vote };
            _hasFoundOwnVote = true;
        }

        // Also for stored votes: a restore keeps only the terms of final blocks, because it cannot know whose key the node will have.
        foreach (var own in (ReadOnlySpan<VoteSet?>)[_state.OwnPrepare, _state.OwnCommit])
        {
            if (own?.Ballot is { } ballot && Fits(ballot)) MarkUsed(ballot.Height);
        }
    }

    /// <summary>Returns the block of the sealer's own commit, if that is above the anchor.</summary>
    /// <remarks>One key's vote proves nothing about the chain, so it does not bind a node that lacks the key.</remarks>
    private BlockId? FindOwnLock() =>
        signer is not null && HeightOf(_state.OwnCommit) > _state.Anchor.Height ? BlockId.Of(_state.OwnCommit!.Ballot) : null;

    private IEnumerable<Ballot> FindQuorums(VoteKind kind) =>
        from one in votes
        where one.Key.Kind == kind && one.Value.Length >= _schedule.At(one.Key.Height)?.Quorum
        where IsQuorum(one.Key, one.Value.Select(vote => vote.Key))
        select one.Key;

    private bool Fits(Ballot ballot) => _schedule.At(ballot.Height)?.Hash == ballot.List;

    private bool IsAnchorPrepared() =>
        _state.Prepares is [var first, ..] && IsQuorum(first.Ballot, _state.Prepares.SelectMany(part => part.Keys));

    private bool IsQuorum(Ballot ballot, IEnumerable<Hash256> keys) => Scope.IsQuorum(network, ballot, keys);

    private void Want(BlockId block) => _wanted = _wanted?.Height >= block.Height || tree.IsIgnored(block.Hash) ? _wanted : block;

    /// <summary>Records the terms from the final block up to a height, because a vote or a final block there relies on them.</summary>
    private void MarkUsed(int height)
    {
        var unmarked = _schedule.Between(_state.Final.Height + 1, height).Select(TermId.Of).Except(_state.Used).ToList();
        if (unmarked.Count > 0) _state = _state with { Used = [.. _state.Used, .. unmarked] };
    }

    private static int HeightOf(VoteSet? vote) => vote?.Ballot.Height ?? 0;
}
