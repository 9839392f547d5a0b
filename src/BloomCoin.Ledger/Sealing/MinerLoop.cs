using System.Diagnostics;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Keys;
using BloomCoin.Peering;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Ledger.Sealing;

/// <summary>Mines until it is stopped. Independent of Orleans.</summary>
/// <remarks>
/// Each iteration advances the <see cref="BloomSearch"/> and asks the <see cref="SealPlanner"/>. Then the miner seals, or sleeps until the
/// plan's deadline, the next step of the search, or news of the mempool.
/// </remarks>
/// <param name="name">The miner's name.</param>
/// <param name="settings">The settings of all miners.</param>
/// <param name="host">The chain, the mempool and the phases of the node.</param>
/// <param name="rules">The rules of the network.</param>
/// <param name="key">The sealer's key.</param>
/// <param name="figures">The miner's counters.</param>
/// <param name="time">The clock.</param>
/// <param name="log">The log.</param>
internal sealed class MinerLoop(
    string name, MinerSettings settings, IMinerHost host, SealedRules rules, PrivateKey key, MinerFigures figures, TimeProvider time,
    ILogger log)
{
    /// <summary>The pause after a failure of the chain or of the agent.</summary>
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);

    /// <summary>The pause after a selection that contradicts the mempool's news, in case no further news come.</summary>
    private static readonly TimeSpan SelectAgainAfter = TimeSpan.FromMilliseconds(50);

    /// <summary>How long a block waits for its payments.</summary>
    private static readonly TimeSpan MempoolTimeout = TimeSpan.FromSeconds(2);

    private readonly WorkReader _news = new(host);
    private readonly BloomSearch _search = new(name, settings, host, figures, time, log);

    /// <summary>The times of the current height; null before the first one.</summary>
    private SealTimer? _timer;

    /// <summary>The size and the delay of the last selection for the current block.</summary>
    private Demand _selected;

    /// <summary>What the block waits for by the last plan, and since when.</summary>
    private (SealWait? Reason, long Since) _wait;

    /// <summary>Whether the chain has judged the current block.</summary>
    private bool _isSealed;

    /// <summary>The time in which the last block was filled, sealed and stored.</summary>
    private TimeSpan _sealing;

    private long _blocks;

    /// <inheritdoc cref="BlockTemplate.WasOffered"/>
    private bool _wasOffered;

    /// <summary>
    /// The tip on which a block of this miner was refused. Further blocks on it are empty, in case the mempool's selection was the reason.
    /// </summary>
    private Hash256? _refusedOn;

    /// <summary>The last call to the mempool. Blocks are empty while it has no answer, so that the sealer does not miss its turns.</summary>
    private Task _selecting = Task.CompletedTask;

    /// <summary>The index of the first nonce, which makes this miner's oscillators differ from others': see <see cref="MiningRun"/>.</summary>
    public required int FirstAttempt { get; init; }

    /// <inheritdoc cref="BloomSearch.OnMerged"/>
    public void OnMerged(MergedPhases merged) => _search.OnMerged(merged);

    public async Task Run(CancellationToken stopping)
    {
        Activity.Current = null;   // the loop outlives the call that started it, and does not belong to its trace
        while (!stopping.IsCancellationRequested)
        {
            Task pause;
            try
            {
                var next = await Tick();
                pause = Task.WhenAny(_news.Changed, _search.Merging ?? _news.Changed, Task.Delay(next, time, stopping));
            }
            catch (SignerException)
            {
                NoteWait(SealWait.Signer);   // the condition SignerUnavailable names the cause, once
                pause = Task.Delay(RetryAfter, time, stopping);
            }
            catch (Exception exception)
            {
                log.MiningInterrupted(exception, name);
                pause = Task.Delay(RetryAfter, time, stopping);
            }

            await pause.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        _search.End();
        NoteWait(null);
        _news.Forget();
        figures.Stopped();
    }

    public MinerState State()
    {
        if (_search.Run is not { } run) return new MinerState(false, 0, 0, 0, 0, 0, [], _blocks, _search.Merges);
        var (r, psi) = run.Oscillators.Order;
        return new(true, run.Template.Height, run.Attempt, run.Oscillators.Round, r, psi, run.Quantize(), _blocks, _search.Merges)
        {
            WaitsFor = _wait.Reason,
        };
    }

    /// <summary>Runs one iteration, and returns the time until the next one.</summary>
    private async Task<TimeSpan> Tick()
    {
        var work = await _news.Read();
        var wasOffered = _wasOffered;   // before this height
        if (_search.Run is not { } run || _isSealed || !run.Template.IsNext(work.End.Tip)) run = Begin(work);

        var (demand, hadBloom) = (_selected with { HasPayments = work.HasPayments }, run.IsBloomed);
        FollowAbsences(run, work.End, demand, wasOffered);
        var plan = Plan(run, work.End, demand);
        if (SealPlanner.UntilSearch(run.Template.Rules.Network, work.End, _timer!.Read(work.End)) is { Ticks: > 0 } early)
            return TimerDelay.RoundUp(early);

        _search.AdoptMerge();
        await _search.Advance(plan.Pace);
        if (run.IsBloomed && !hadBloom) plan = Plan(run, work.End, demand);

        if (plan.WaitsFor is not null || run.Template.HasFastBlocks) _search.Share();
        var delay = plan.WaitsFor is null ? await Seal(run, work) : plan.Delay;
        _search.AdoptMerge();

        if (!run.IsBloomed) return _search.Pause;
        return TimerDelay.RoundUp(plan.WaitsFor is null || delay < _search.Pause ? delay!.Value : _search.Pause);
    }

    /// <remarks>A rival of the tip keeps the oscillators and the timer, because no rule ties a bloom to a parent.</remarks>
    private MiningRun Begin(MiningWork work)
    {
        var (next, tip) = (new BlockTemplate(work.End, rules, key, _wasOffered), work.End.Tip);
        if (_search.Run is { Template.Parent.Tip: var former } && former.Height == tip.Height && former.Hash != tip.Hash)
        {
            _search.Run.Template = next;
        }
        else
        {
            _search.Begin(next, FirstAttempt, followsOwnBlock: _isSealed);
            _timer = new SealTimer(work, next.FollowsOtherSealer ? _sealing : TimeSpan.Zero, time);
        }

        if (next.Turn is not Turn.Lost and var turn) _wasOffered = turn == Turn.Offered && !work.End.IsSealingHeld;
        (_selected, _isSealed) = (default, false);
        return _search.Run;
    }

    /// <summary>Takes a new place in the line when sealers have left or returned since the tip came.</summary>
    /// <remarks>
    /// A wait that has begun starts again, or all sealers whose new wait is already over would seal together. It does so only if it then
    /// ends sooner, so that a liar that keeps reconnecting delays nothing.
    /// </remarks>
    private void FollowAbsences(MiningRun run, ChainEnd end, Demand demand, bool wasOffered)
    {
        if (run.Template.HasSameAbsences(end, wasOffered)) return;
        var (next, waited) = (new BlockTemplate(end, rules, key, wasOffered), _timer!.Read(end).SinceReady);
        if (waited > TimeSpan.Zero && (run.Template.Wait - next.Wait) * SealPlanner.CountWaits(demand) <= waited) return;
        run.Template = next;
        _timer.RestartWait();
    }

    private SealPlan Plan(MiningRun run, ChainEnd end, Demand demand)
    {
        var next = run.Template;
        var plan = SealPlanner.Plan(next.Rules, end, next.Wait, demand, _timer!.Read(end), run.IsBloomed, time.GetUtcNow());
        _timer.Note(plan);
        NoteWait(plan.WaitsFor);
        return plan;
    }

    private void NoteWait(SealWait? reason)
    {
        var now = time.GetTimestamp();
        if (_wait.Reason is { } last) figures.Waited(last, time.GetElapsedTime(_wait.Since, now));
        _wait = (reason, now);
    }

    /// <summary>Selects the payments, and seals the block unless they change the plan. Returns the time until the next iteration.</summary>
    private async Task<TimeSpan> Seal(MiningRun run, MiningWork work)
    {
        var (parent, asked) = (run.Template.Parent.Tip.Hash, time.GetTimestamp());
        var payments = work.End.IsStopped ? null : await Select(parent, run.Template.Capacity);
        if (payments is not null && payments.Tip != parent) return SelectAgainAfter;

        var bytes = payments?.Transactions.Blob.Length ?? 0;
        _selected = new Demand(payments is null ? work.HasPayments : bytes > 0, bytes, time.GetElapsedTime(asked));
        var plan = Plan(run, work.End, _selected);
        if (plan.WaitsFor is not null) return plan.IsReady ? TimeSpan.Zero : SelectAgainAfter;
        await Append(run, payments, work.End);
        _sealing = time.GetElapsedTime(asked);
        return TimeSpan.Zero;
    }

    /// <summary>Gives the block to the chain. If the chain does not answer, the next iteration seals it again.</summary>
    private async Task Append(MiningRun run, BlockSelection? payments, ChainEnd end)
    {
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
            _refusedOn = block.Header.PrevHash;
            log.SealedBlockRefused(name, run.Template.Height, refusal.Rule, refusal.Reason);
        }
        else if (report.Accepted > 0)
        {
            if (report.Tip.Hash == block.Hash)
            {
                _blocks++;
                figures.Sealed();
            }

            if (run.Template.HasFastBlocks) return;   // a line for each block would flood the log
            log.BlockSealed(name, run.Template.Height, block.Hash, run.Attempt, run.Oscillators.Round, block.Transactions.Count - 1);
        }
        else if (report.Tip.Hash == block.Header.PrevHash)
        {
            // The chain declines such a block for a while, for example as the twin of one from before a change of the clock.
            await Task.Delay(SelectAgainAfter, time);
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
