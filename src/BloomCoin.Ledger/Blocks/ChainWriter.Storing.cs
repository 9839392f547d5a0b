using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Chain.Rules;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Blocks;

internal sealed partial class ChainWriter
{
    /// <summary>Stores candidates up to the first that is refused, then the orphans that follow them.</summary>
    private async Task<AppendReport> Take(ReadOnlyMemory<CandidateBlock> candidates, Guid? source, AppendedBatch? batch = null)
    {
        using var span = Instrumentation.Source.StartActivity("bloom.chain.take");
        IsTipUncertain = true;   // until the end of this method: an exception may follow a commit
        var (accepted, stored) = (0, 0);
        BlockRefusal? refusal = null;
        while (accepted < candidates.Length && refusal is null)
        {
            (var taken, var areNew, refusal) = await TakeRun(candidates[accepted..], source, batch);
            await TakeOrphans(candidates.Slice(accepted, taken));
            accepted += taken;
            if (areNew) stored += taken;
        }

        if (refusal?.Kind == RefusalKind.Orphan) _orphans.Add(candidates.Span[accepted]);
        if (refusal is not null) Report(refusal);
        span?.SetTag("bloom.blocks", candidates.Length).SetTag("bloom.accepted", accepted).SetTag("bloom.height", _best.Height).SetTag("bloom.refusal", refusal?.Kind);
        IsTipUncertain = false;
        if (stored > 0 || refusal?.Kind == RefusalKind.NotNews) await TakeSteps();
        return new AppendReport(accepted, _best.Tip, refusal, stored);
    }

    /// <summary>Stores the orphans whose parents were just stored, then the orphans that follow those, and so on.</summary>
    private async Task TakeOrphans(ReadOnlyMemory<CandidateBlock> stored)
    {
        if (_orphans.Count == 0) return;
        var parents = new Queue<Hash256>(stored.ToArray().Select(candidate => candidate.Hash!.Value));
        while (_orphans.Count > 0 && parents.TryDequeue(out var parent))
        {
            foreach (var child in _orphans.TakeChildren(parent))
            {
                var (_, _, refusal) = await TakeRun(new[] { child }, null);
                if (refusal is not null) Report(refusal);
                else parents.Enqueue(child.Hash!.Value);
            }
        }
    }

    /// <summary>
    /// Counts a refusal and logs it. Orphans are not logged: every block that a peer announces is one until the sync has caught up with the peer.
    /// </summary>
    private void Report(BlockRefusal refusal)
    {
        metrics.Refused(refusal.Kind);
        if (refusal.Kind == RefusalKind.TooEarly) _refusedEarlyOn = _best.Hash;
        if (refusal.Kind == RefusalKind.Unsupported) log.ChainUnsupported(refusal.Height, refusal.Hash, refusal.Reason);
        else if (refusal.Kind != RefusalKind.Orphan) log.BlockRefused(refusal.Name, refusal.Rule, refusal.Reason);
    }

    /// <summary>Stores a run: the leading candidates that follow each other on one branch.</summary>
    /// <returns>How many candidates are stored now, whether this call stored them, and why the next one was refused.</returns>
    private async Task<(int Taken, bool AreNew, BlockRefusal? Refusal)> TakeRun(
        ReadOnlyMemory<CandidateBlock> candidates, Guid? source, AppendedBatch? batch = null)
    {
        while (true)
        {
            if (await TryTakeRun(candidates, source, batch) is { } result) return result;
        }
    }

    /// <summary>Judges a run once. Returns null if it must be judged again, because the tip moved or one of its signatures is invalid.</summary>
    private async Task<(int Taken, bool AreNew, BlockRefusal? Refusal)?> TryTakeRun(
        ReadOnlyMemory<CandidateBlock> candidates, Guid? source, AppendedBatch? batch)
    {
        var first = candidates.Span[0];
        if (CheckCondemned(first) is { } known) return (0, false, Refuse(-1, candidates, known));

        var onTip = first.Parent == _best.Hash;
        if (!onTip && first.Block is { } block && await store.FindHeader(block.Hash) is not null) return (1, false, null);

        var branch = onTip ? _best : first.Parent is { } parent ? await _branches.Find(parent) : null;
        if (!onTip && await IsOffFinal(branch, first))
        {
            // A store that has lost blocks makes even the final block look foreign, and the verdict would be remembered.
            if (await IsAtTip()) return (0, false, RefuseAsIgnored(branch, candidates));
            await CatchUp();
            return null;
        }

        if (branch is null) return (0, false, Refuse(-1, candidates, first.Violation is { IsNotIn010: false } broken ? broken : Orphan(first.Parent)));

        var run = TakeAhead(batch) ?? await branch.Extend(candidates, parameters, time.GetUtcNow(), Cores);
        if (!onTip && branch.HasCoins) _branches.Cache(branch, branch.Hash);
        if (run.Signatures.Any && !await VerifyWithoutLock(run)) return null;
        if (!await (run.Blocks.Count > 0 ? Commit(branch, run, source, batch) : IsAtTip()))
        {
            await CatchUp();
            return null;
        }

        if (batch?.IsSealedHere != true) Votes?.NoteReceived(run.Blocks);

        return (run.Blocks.Count, true, run.Violation is null ? null : Refuse(run.Trial.Height + 1, candidates[run.Blocks.Count..], run.Violation));
    }

    /// <summary>Follows a store that is not where this writer has left it.</summary>
    private async Task CatchUp()
    {
        await Reload();
        await TakeSteps();
    }

    /// <summary>Stores a run, and makes its branch the best chain if it is better than the current one.</summary>
    /// <returns>False, and nothing is stored, if another writer moved the tip: the run was then judged by outdated outputs.</returns>
    private async Task<bool> Commit(Branch branch, BranchRun run, Guid? source, AppendedBatch? batch)
    {
        var (replaced, trial) = (_best.Tip, run.Trial);
        if (branch != _best && !HasQuorums) keys.Compare(_best.Sealers, _best.Height, run.Blocks);
        int? fork;
        if (branch == _best)
        {
            WriteBegins(branch, trial, batch);
            fork = await AppendToStore(replaced, run.Blocks) ? replaced.Height : null;
        }
        else if (parameters.Rules.IsBetter(trial.Tip, replaced) && await Judge(branch) == BranchStanding.Competes)
        {
            fork = await (Votes is null
                ? store.Reorganise(replaced, trial.Hash, run.Blocks)
                : store.Reorganise(Votes.Epoch, replaced, trial.Hash, run.Blocks));
            if (fork is { } common) ReportReorganisation(replaced, trial, common);
        }
        else
        {
            return await IsAtTip() && await StoreBranch(branch, run);
        }

        if (fork is null) return false;
        if (branch != _best) _branches.Clear();
        metrics.Stored(run.Blocks.Count, onBest: true);
        _best = trial.AcceptAsBest(coins);
        await Publish(new TipChange(fork.Value, replaced, run.Blocks, source));
        return true;
    }

    private void ReportReorganisation(ChainTip replaced, Branch trial, int common)
    {
        metrics.Reorganised(replaced.Height - common);
        log.Reorganised(replaced.Height, replaced.Hash, trial.Height, trial.Hash, common);
    }

    private async Task<bool> StoreBranch(Branch branch, BranchRun run)
    {
        await store.StoreBranch(run.Blocks);
        metrics.Stored(run.Blocks.Count, onBest: false);
        _branches.Cache(run.Trial.Accept(), branch.Hash);
        log.BranchStored(run.Blocks.Count, run.Trial.Height, run.Trial.Hash);
        return true;
    }

    private RuleViolation? CheckCondemned(CandidateBlock candidate) =>
        candidate.Hash is { } hash && _condemned.Contains(hash) ? new(Fault.InvalidParent, $"{hash} is known to be invalid")
        : candidate.Parent is { } parent && _condemned.Contains(parent) ? new(Fault.InvalidParent, $"its parent {parent} is invalid")
        : null;

    /// <summary>
    /// Refuses the first candidate. If no other body can make the block valid, the candidates and orphans that follow it are condemned with it.
    /// </summary>
    private BlockRefusal Refuse(int height, ReadOnlyMemory<CandidateBlock> candidates, RuleViolation violation)
    {
        var refused = candidates.Span[0];
        var kind = KindOf(violation);
        if (kind == RefusalKind.Condemned && refused.Hash is { } hash) Condemn(hash, candidates.Span[1..]);
        return new BlockRefusal(height, (int)violation.Rule, violation.Detail, kind, refused.Hash);
    }

    /// <summary>Forgets the verdicts that a changed definition of the network can reverse.</summary>
    private void FollowDefinition()
    {
        if (ReferenceEquals(_judgedBy, parameters.Definition)) return;
        _judgedBy = parameters.Definition;
        _condemned.Clear();
        _ignored.Clear();
        _orphans.Clear();
    }

    private void Condemn(Hash256 hash, ReadOnlySpan<CandidateBlock> followers)
    {
        _condemned.Add(hash);
        foreach (var follower in followers)
        {
            if (follower.Hash is not { } next || follower.Parent is not { } parent || !_condemned.Contains(parent)) break;
            _condemned.Add(next);
        }

        var parents = new Queue<Hash256>([hash]);
        while (parents.TryDequeue(out var parent))
        {
            foreach (var orphan in _orphans.TakeChildren(parent))
            {
                _condemned.Add(orphan.Hash!.Value);
                parents.Enqueue(orphan.Hash.Value);
            }
        }
    }

    private RefusalKind KindOf(RuleViolation violation) => violation.Fault switch
    {
        Fault.DoesNotLink => RefusalKind.Orphan,
        Fault.TimestampTooFarAhead => RefusalKind.TooEarly,
        Fault.NoSealer => RefusalKind.UnknownSealer,
        _ when violation.IsNotIn010 && parameters == ChainParameters.Mainnet => RefusalKind.Unsupported,
        _ => violation.CondemnsHash ? RefusalKind.Condemned : RefusalKind.Invalid,
    };

    private static RuleViolation Orphan(Hash256? parent) => new(Fault.DoesNotLink, $"its parent {parent} is unknown");

    private static BlockRefusal NotNews(CandidateBlock candidate, int height) => new(
        height, (int)Rule.Parent, $"it was not requested and lies more than {NewsDepth} blocks below the tip", RefusalKind.NotNews, candidate.Hash);
}
