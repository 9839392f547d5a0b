using System.Diagnostics;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Peering;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Ledger.Sealing;

/// <summary>Mines until it is stopped. Independent of Orleans.</summary>
/// <remarks>
/// Each iteration runs the rounds that are due. A new height brings new oscillators, a due gossip round merges the phases with those of the
/// peers, and a complete bloom makes a block, which goes to the chain. Before that the miner waits until a block is due, and then for
/// sealers with a higher priority. It goes on sharing its phases meanwhile. While only others may seal, its oscillators go on, because
/// their phases help the others. News of the mempool end every pause at once.
/// </remarks>
/// <param name="name">The miner's name.</param>
/// <param name="settings">The settings of all miners.</param>
/// <param name="host">The chain, the mempool and the phases of the node.</param>
/// <param name="template">Creates the next block above the end of the chain.</param>
/// <param name="figures">The miner's counters.</param>
/// <param name="time">The clock.</param>
/// <param name="log">The log.</param>
internal sealed class MinerLoop(
    string name, MinerSettings settings, IMinerHost host, Func<ChainEnd, BlockTemplate> template, MinerFigures figures, TimeProvider time,
    ILogger log)
{
    /// <summary>The pause after a failure of the chain.</summary>
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);

    /// <summary>The longest pause of a miner that holds a bloom. It bounds the delay after the clock was corrected.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    /// <summary>How long a block waits for its payments.</summary>
    private static readonly TimeSpan MempoolTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The rounds of an iteration, a few milliseconds' worth, while a block waits for a late bloom.</summary>
    private const int HurriedRounds = 5_000;

    private readonly WorkReader _news = new(host);
    private readonly RoundPacer _pacer = new(settings.RoundsPerSecond, time);
    private readonly GossipClock _gossip = new(settings.GossipInterval, time);

    /// <summary>The work on the next block; null before the first one.</summary>
    private MiningRun? _run;

    private long _blocks, _merges;

    /// <summary>
    /// Since when the tip has its height. A rival of the tip restarts no wait, or a liar's rivals could prevent all blocks.
    /// </summary>
    private long _begun;

    /// <summary>How long before <see cref="_begun"/> that tip had arrived: the time in which it was judged and stored.</summary>
    private TimeSpan _tipAge;

    /// <summary>The last height up to the tip's that the votes have reached, and since when. The pause counts from then.</summary>
    private (int Height, long Since) _voted;

    /// <summary>The open gossip round, for which nothing waits; null if there is none.</summary>
    private Task<MergedPhases?>? _merging;

    /// <summary>The newest merge that the miner has heard of. A fast block begins from it.</summary>
    private MergedPhases? _merged;

    /// <summary>Since when the current run has a bloom and its block is due; null before that.</summary>
    private long? _readySince;

    /// <summary>The wait for other sealers, by the last selection for the current run; null if it is their turn.</summary>
    private TimeSpan? _wait;

    /// <summary>Whether the chain has judged the block of the current run.</summary>
    private bool _isSealed;

    /// <summary>
    /// The tip on which a block of this miner was refused. Further blocks on it are empty, in case the mempool's selection was the reason.
    /// </summary>
    private Hash256? _refusedOn;

    /// <summary>The last call to the mempool. Blocks are empty while it has no answer, so that the sealer does not miss its turns.</summary>
    private Task _selecting = Task.CompletedTask;

    /// <summary>The index of the first nonce, which makes this miner's oscillators differ from others': see <see cref="MiningRun"/>.</summary>
    public required int FirstAttempt { get; init; }

    /// <summary>Notes a new merge, and starts a gossip round at once unless the miner has shared the bloom of a fast block.</summary>
    public void OnMerged(MergedPhases merged)
    {
        if (merged.Height != _run?.Template.Height) return;
        _merged = merged;
        if (_run is not { Template.HasFastBlocks: true, IsBloomed: true }) _gossip.Hurry();
    }

    public async Task Run(CancellationToken stopping)
    {
        Activity.Current = null;   // the loop outlives the call that started it, and does not belong to its trace
        while (!stopping.IsCancellationRequested)
        {
            Task pause;
            try
            {
                var next = await Tick();
                pause = Task.WhenAny(_news.Changed, _merging ?? _news.Changed, Task.Delay(next, time, stopping));
            }
            catch (Exception exception)
            {
                log.MiningInterrupted(exception, name);
                pause = Task.Delay(RetryAfter, time, stopping);
            }

            await pause.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        _run = null;
        _news.Forget();
        figures.Stopped();
    }

    public MinerState State()
    {
        if (_run is not { } run) return new MinerState(false, 0, 0, 0, 0, 0, [], _blocks, _merges);
        var (r, psi) = run.Oscillators.Order;
        return new MinerState(true, run.Template.Height, run.Attempt, run.Oscillators.Round, r, psi, run.Quantize(), _blocks, _merges);
    }

    /// <summary>Runs one iteration, and returns the time until the next one.</summary>
    private async Task<TimeSpan> Tick()
    {
        var due = _pacer.Due();
        var work = await _news.Read();
        if (_run is not { } run || _isSealed || !run.Template.IsNext(work.End.Tip))
        {
            // It does not catch up on the time of its pause, but on the time in which its own block was stored.
            if (_run is { IsBloomed: true } && !_isSealed) due = Math.Min(due, _pacer.PerTick);
            run = Begin(work.End, work.TipAge);
        }

        AdoptMerge(run);
        var untilDue = UntilDue(run.Template, work);
        if (!run.IsBloomed)
        {
            var (before, isLate) = (run.Rounds, run.Template.Wait is not null && IsLate(run.Template, work, untilDue));
            run.Retarget(time.GetUtcNow(), isLate);
            if (isLate || run.Template.KeepsPhases || run.Template.IsFast(work.End, work.HasPayments))
                due = Math.Max(due, HurriedRounds);
            if (_pacer.IsPaced ? run.Advance(due) : await Task.Run(() => run.Advance(due))) figures.Bloomed();
            figures.Ran(run.Rounds - before, run.Oscillators.R);
        }

        var seals = run.IsBloomed && IsTimeToSeal(run.Template, isDue: untilDue == TimeSpan.Zero);
        if ((!seals || run.Template.HasFastBlocks) && _gossip.IsDue(run.Template.Height, run.Oscillators.R)) _merging ??= Contribute(run);
        if (seals) await Seal(run, work.End);
        AdoptMerge(run);

        if (!run.IsBloomed) return _pacer.Pause;
        var rest = untilDue == TimeSpan.Zero ? RoundPacer.Tick : new[] { untilDue, _gossip.UntilDue, LongestPause }.Min();
        return TimeSpan.FromMilliseconds(Math.Max(1, Math.Ceiling(rest.TotalMilliseconds)));   // timers round down, and 0 would spin
    }

    private MiningRun Begin(ChainEnd end, TimeSpan tipAge)
    {
        var next = template(end);
        (_wait, _isSealed) = (next.Wait, false);
        if (_run is { Template.Parent.Tip: var former } && former.Height == end.Tip.Height && former.Hash != end.Tip.Hash)
        {
            _run.Template = next;
            return _run;
        }

        (_begun, _tipAge, _readySince, _merging) = (time.GetTimestamp(), tipAge, null, null);
        _voted = (end.Tip.Height, _begun);
        var run = new MiningRun(next, settings.Profile, time.GetUtcNow(), FirstAttempt);
        if (next.KeepsPhases && _run is not null)
        {
            run.Continue(_run);
            Adopt(run, _merged);
        }

        _merged = null;
        return _run = run;
    }

    /// <summary>Returns the time until the block is due and the pause for the votes is over (spec/finality 2.3).</summary>
    private TimeSpan UntilDue(BlockTemplate next, MiningWork work)
    {
        var voted = Math.Min(work.End.Round ?? int.MaxValue, work.End.Tip.Height);
        if (voted != _voted.Height) _voted = (voted, time.GetTimestamp());
        var pause = work.End.IsSealingHeld ? LongestPause
            : work.End.Round > next.Height ? TimeSpan.Zero   // the votes are past this block too
            : next.GetPause(work.End) - time.GetElapsedTime(_voted.Since);
        var untilDue = UntilNeeded(next, work.End, work.HasPayments);
        return pause > untilDue ? pause : untilDue;
    }

    /// <summary>Returns the time until the block is due, whatever the votes do; zero if it is.</summary>
    private TimeSpan UntilNeeded(BlockTemplate next, ChainEnd end, bool hasPayments)
    {
        var spacing = next.GetSpacing(end, hasPayments, _tipAge) - time.GetElapsedTime(_begun);
        var untilDue = next.UntilDue(end, hasPayments, time.GetUtcNow());
        return spacing > untilDue ? spacing : untilDue;
    }

    /// <summary>Returns whether an amendment, a round of votes, or a block that has taken too long waits for the bloom.</summary>
    private bool IsLate(BlockTemplate next, MiningWork work, TimeSpan untilDue) =>
        next.FollowsAmendment || work.End.Approved is not null
        || (untilDue == TimeSpan.Zero
            && (work.End.Round >= next.Height || time.GetElapsedTime(_begun) >= next.LateAfter(work.HasPayments)));

    /// <summary>Returns whether the block is due, and the wait for other sealers is over.</summary>
    private bool IsTimeToSeal(BlockTemplate next, bool isDue)
    {
        _readySince = isDue ? _readySince ?? time.GetTimestamp() : null;
        return HasWaited() && next.MayBeSealedAt(time.GetUtcNow());
    }

    private bool HasWaited() => _readySince is { } since && time.GetElapsedTime(since) >= _wait;

    /// <summary>
    /// Contributes this miner's phases, and returns their merge with those of its peers; null if that fails (spec/chain 9).
    /// </summary>
    private async Task<MergedPhases?> Contribute(MiningRun run)
    {
        try
        {
            return await host.Contribute(run.Template.Height, name, (float)run.Oscillators.R, run.Quantize());
        }
        catch (Exception exception)
        {
            log.MinesWithoutPhases(name, exception.Message);
            return null;
        }
    }

    private void AdoptMerge(MiningRun run)
    {
        if (_merging is not { IsCompleted: true } answered) return;
        _merging = null;
        var merged = answered.GetAwaiter().GetResult();
        if (merged?.Contributors >= (_merged?.Contributors ?? 0)) _merged = merged;   // news can overtake the answer
        Adopt(run, merged);
    }

    private void Adopt(MiningRun run, MergedPhases? merged)
    {
        if (merged is not { Contributors: > 1 } || !run.Adopt(merged.Quantized)) return;
        _merges++;
        figures.Merged();
    }

    /// <summary>Seals the block with the payments that wait now. If the chain does not answer, the next iteration seals it again.</summary>
    private async Task Seal(MiningRun run, ChainEnd end)
    {
        var (parent, asked) = (run.Template.Parent.Tip.Hash, time.GetTimestamp());
        var payments = end.IsStopped ? null : await Select(parent, run.Template.Capacity);
        if (payments is not null && payments.Tip != parent) return;   // news of the mempool's tip follow
        var bytes = payments?.Transactions.Blob.Length ?? 0;
        _wait = run.Template.WaitFor(bytes, time.GetElapsedTime(asked));
        var isDue = payments is null || UntilNeeded(run.Template, end, bytes > 0) == TimeSpan.Zero;
        if (!isDue || !HasWaited()) return;

        using var span = Instrumentation.Source.StartActivity("bloom.miner.seal", ActivityKind.Internal, payments?.Trace);
        span?.SetTag("bloom.height", run.Template.Height);
        var block = run.Seal(payments, time.GetUtcNow(), end);
        var batch = new BlockBatchBuilder();
        batch.Add(block.Bytes.Span);
        var report = await host.Append(batch.Build() with { IsSealedHere = true });
        _isSealed = true;
        _news.Forget();
        if (report.Refusal is { } refusal)
        {
            _refusedOn = parent;
            log.SealedBlockRefused(name, run.Template.Height, refusal.Rule, refusal.Reason);
        }
        else if (report.Accepted > 0)   // otherwise, another block came first
        {
            if (report.Tip.Hash == block.Hash)
            {
                _blocks++;
                figures.Sealed();
            }

            if (run.Template.HasFastBlocks) return;   // a line for each block would flood the log
            log.BlockSealed(name, run.Template.Height, block.Hash, run.Attempt, run.Oscillators.Round, block.Transactions.Count - 1);
        }
    }

    /// <summary>Returns the payments that wait; null if the mempool fails, or if the last block on this tip was refused. The block is then empty.</summary>
    private async Task<BlockSelection?> Select(Hash256 parent, int maxBytes)
    {
        if (_refusedOn == parent || !_selecting.IsCompleted) return null;
        try
        {
            var selecting = host.SelectForBlock(maxBytes);
            _selecting = selecting;
            return await selecting.WaitAsync(MempoolTimeout, time);
        }
        catch (Exception exception)
        {
            log.MinesWithoutMempool(exception, name);
            return null;
        }
    }
}
