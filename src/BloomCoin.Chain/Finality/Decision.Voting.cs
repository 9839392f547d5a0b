namespace BloomCoin.Chain.Finality;

// The sealer's own votes: the two rules of spec/finality 2.2, and within them the choices of its round.
internal sealed partial class Decision
{
    /// <summary>A step that finds a forgotten vote, or begins a new list, can begin a wait. So only the next step votes.</summary>
    private bool MayVote(Circumstances circumstances) =>
        signer is not null && circumstances.MayVote && !IsHalted && !_hasFoundOwnVote && _staysFinal is null;

    /// <summary>Rule 1: prepares a block that is higher than the final block and than every block that the sealer has prepared.</summary>
    private async Task<bool> Prepare(Circumstances circumstances)
    {
        var passed = Math.Max(_state.Final.Height, HeightOf(_state.OwnPrepare));
        if (await Choose(passed, circumstances) is not { } block || block.Height <= passed) return false;

        // A commit that it had forgotten binds the sealer to a block that it may still have to fetch.
        if (FindOwnLock() is { } own && !tree.IsIgnored(own.Hash) && !await tree.Has(own)) return false;
        if (Cast(VoteKind.Prepare, block) is not { } vote) return false;
        _state = _state with { OwnPrepare = vote };
        return true;
    }

    /// <summary>Returns the block that the round lets the sealer prepare now; null if the sealer must wait.</summary>
    private async Task<BlockId?> Choose(int passed, Circumstances circumstances)
    {
        var isFree = _tip.Height > passed && DueBlocks.CountOpen(network, _state.Final.Height, _tip.Height) <= Round.WithoutLeader;
        if (isFree || _round is not { } round) return _tip;

        var now = circumstances.Uptime!.Value;
        foreach (var block in round.FindRecommended(_schedule.At(_tip.Height)!, votes, now).Where(block => block.Height > passed))
        {
            if (IsAboveGap(block) || !await tree.Has(block)) _recommended ??= block;
            else if (await MayPrepare(block, circumstances.Now)) return block;
        }

        var isTime = round.Leader is null || now >= (round.Leader == signer!.Key ? round.LeaderPrepares : round.TimesOut);
        var height = Math.Max(round.Height, _state.Anchor.Height);
        return isTime && height <= _tip.Height ? new BlockId(height, await tree.FindAncestor(_tip, height)) : null;
    }

    /// <summary>
    /// Rule 1 for any stored block: it must extend the sealer's last commit, or a higher block that is prepared or final. Blocks that
    /// extend the anchor always do. Only a commit binds, or liars could spoil every round by completing an old quorum of prepares late.
    /// </summary>
    private async Task<bool> MayPrepare(BlockId block, DateTimeOffset now)
    {
        if (!await tree.Descends(block, _state.Final)) return false;
        var locked = HeightOf(_state.OwnCommit) > _state.Final.Height ? BlockId.Of(_state.OwnCommit!.Ballot) : _state.Final;
        var higher = FindQuorums(VoteKind.Prepare).Select(BlockId.Of).Where(prepared => prepared.Height >= locked.Height);
        foreach (var root in (BlockId[])[_state.Anchor, .. higher, locked])
        {
            if (await tree.Descends(block, root)) return await tree.Descends(_tip, block) || await CouldBeTip(block, root, now);
        }

        return false;
    }

    /// <summary>Returns whether the definition, the clock and the stop blocks allow a side branch from a root up to a block.</summary>
    private async Task<bool> CouldBeTip(BlockId block, BlockId root, DateTimeOffset now)
    {
        var line = new List<TreeBlock>();
        for (var hash = block.Hash; hash != root.Hash && line.Count < VoteScope.Window; hash = line[0].Parent)
            line.Insert(0, (await tree.Find(hash))!);
        return (await BestChain.Find(tree, network, root, line.ToAsyncEnumerable(), now, Competes)).Tip == block;
    }

    /// <summary>
    /// Rule 2: commits the anchor, if it is higher than the final block and than every block that the sealer has committed, and the sealer
    /// has prepared no higher block.
    /// </summary>
    private bool Commit(Circumstances circumstances)
    {
        var anchor = _state.Anchor;
        if (anchor.Height <= Math.Max(_state.Final.Height, HeightOf(_state.OwnCommit))) return false;
        if (HeightOf(_state.OwnPrepare) > anchor.Height) return false;
        if (anchor.Height < _round?.Height && circumstances.Uptime >= _round.Opens) return false;   // the leader may not know this anchor

        // An anchor outlives the definition under which it was prepared. New sealers must not finalise it without a handover.
        if (!IsAnchorPrepared()) return false;
        if (Cast(VoteKind.Commit, anchor) is not { } vote) return false;
        _state = _state with { OwnCommit = vote };
        return true;
    }

    /// <summary>Signs a vote; null if the key is in no list in charge of the block, or if the signer is down.</summary>
    private VoteSet? Cast(VoteKind kind, BlockId block)
    {
        if (_schedule.At(block.Height) is not { } list || !Scope.InCharge(network, block.Height).Any(one => one.Contains(signer!.Key)))
            return null;
        var ballot = new Ballot(kind, block.Height, block.Hash, list.Hash);
        if (signer!.Sign(ballot) is not { } vote) return null;
        votes[ballot] = [.. votes.GetValueOrDefault(ballot, []).Where(other => other.Key != vote.Key), vote];
        MarkUsed(block.Height);
        _cast.Add(new VoteSet(ballot, vote));
        return _cast[^1];
    }
}
