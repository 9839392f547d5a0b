using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Globalization;
using System.Runtime.InteropServices;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Phases;
using BloomCoin.Peering;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Grains.Mining;

/// <summary>Mines until it is stopped. Independent of Orleans.</summary>
/// <remarks>
/// Each iteration runs the rounds that are due. A new tip brings a new template, a due gossip round merges the phases with those of the peers, and a
/// complete bloom makes a block, which goes to the chain. Before that the miner waits until a block is due, and then for sealers whose turn it is rather.
/// It goes on sharing its phases meanwhile. While only others may seal, its oscillators go on, because their phases help the others.
/// </remarks>
/// <param name="name">The miner's name.</param>
/// <param name="settings">The settings of all miners.</param>
/// <param name="chain">The chain, which gets the blocks.</param>
/// <param name="mempool">The mempool, from which each block takes its payments.</param>
/// <param name="template">Creates the next block above the end of the chain.</param>
/// <param name="phases">Returns the phases of a height.</param>
/// <param name="figures">The miner's counters.</param>
/// <param name="time">The clock.</param>
/// <param name="log">The log.</param>
internal sealed class MinerLoop(
    string name,
    MinerSettings settings,
    IChainGrain chain,
    IMempoolGrain mempool,
    Func<ChainEnd, BlockTemplate> template,
    Func<int, IPhaseHeightGrain> phases,
    MinerFigures figures,
    TimeProvider time,
    ILogger log)
{
    /// <summary>The pause after a failure of the chain or the phases.</summary>
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);

    /// <summary>How long a block waits for its payments.</summary>
    private static readonly TimeSpan MempoolPatience = TimeSpan.FromSeconds(2);

    private readonly RoundPacer _pacer = new(settings.RoundsPerSecond, time);
    private readonly GossipClock _gossip = new(settings.GossipInterval, time);

    /// <summary>The work on the next block; null before the first one.</summary>
    private MiningRun? _run;

    private long _blocks, _merges;

    /// <summary>Since when the current run has a bloom and its block is due; null before that.</summary>
    private long? _readySince;

    /// <summary>The size of the last selection for the current run, on which the wait for other sealers depends.</summary>
    private int _selectedBytes;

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

    /// <summary>Starts a gossip round at once, because the merge of a height crossed a threshold.</summary>
    public void OnMerged(MergedPhases merged)
    {
        if (merged.Height == _run?.Template.Height) _gossip.Hurry();
    }

    public async Task Run(CancellationToken stopping)
    {
        Activity.Current = null;   // the loop outlives the call that started it, and does not belong to its trace
        while (!stopping.IsCancellationRequested)
        {
            TimeSpan pause;
            try
            {
                await Tick();
                pause = _run is { IsBloomed: true } ? RoundPacer.Tick : _pacer.Pause;
            }
            catch (Exception exception)
            {
                log.MiningInterrupted(exception, name);
                pause = RetryAfter;
            }

            await Task.Delay(pause, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        _run = null;
        figures.Stopped();
    }

    public MinerState State()
    {
        if (_run is not { } run) return new MinerState(false, 0, 0, 0, 0, 0, [], _blocks, _merges);
        var (r, psi) = run.Oscillators.Order;
        return new MinerState(true, run.Template.Height, run.Attempt, run.Oscillators.Round, r, psi, Quantized(run), _blocks, _merges);
    }

    private async Task Tick()
    {
        var due = _pacer.Due();
        var tip = await chain.GetTip();
        if (_run is not { } run || _isSealed || !run.Template.IsNext(tip)) run = await Begin();
        run.Retarget(time.GetUtcNow());

        if (!run.IsBloomed)
        {
            var before = run.Rounds;
            if (_pacer.IsPaced ? run.Advance(due) : await Task.Run(() => run.Advance(due))) figures.Bloomed();
            figures.Ran(run.Rounds - before, run.Oscillators.R);
        }

        if (run.IsBloomed && await IsTimeToSeal(run.Template)) await Seal(run);
        else if (_gossip.IsDue(run.Template.Height, run.Oscillators.R)) await Gossip(run);
    }

    private async Task<MiningRun> Begin()
    {
        var next = template(await chain.GetEnd());
        (_readySince, _selectedBytes, _isSealed) = (null, 0, false);
        return _run = new MiningRun(next, settings.Profile, time.GetUtcNow(), FirstAttempt);
    }

    /// <summary>Returns whether the block is due, and the wait for other sealers is over.</summary>
    private async Task<bool> IsTimeToSeal(BlockTemplate next)
    {
        var isDue = next.IsDue(hasPayments: false, time.GetUtcNow()) || (await mempool.List(1).WaitAsync(MempoolPatience, time)).Count > 0;
        _readySince = isDue ? _readySince ?? time.GetTimestamp() : null;
        return HasWaited(next) && next.MayBeSealedAt(time.GetUtcNow());
    }

    private bool HasWaited(BlockTemplate next) => _readySince is { } since && time.GetElapsedTime(since) >= next.WaitFor(_selectedBytes);

    /// <summary>Runs a gossip round: contributes this miner's phases and adopts their merge with those of its peers (spec/chain 9).</summary>
    private async Task Gossip(MiningRun run)
    {
        var merged = await phases(run.Template.Height).ContributeOwn(name, (float)run.Oscillators.R, Quantized(run));
        if (merged.Contributors <= 1 || _run != run || !run.Adopt(merged.Quantized)) return;
        _merges++;
        figures.Merged();
    }

    /// <summary>Seals the block with the payments that wait now. If the chain does not answer, the next iteration seals it again.</summary>
    private async Task Seal(MiningRun run)
    {
        var parent = run.Template.Parent.Tip.Hash;
        var payments = await Select(parent, run.Template.Capacity);
        if (payments is not null && (payments.Tip != parent || !run.Template.IsDue(payments.Transactions.Blob.Length > 0, time.GetUtcNow()))) return;   // the mempool was not at this tip
        _selectedBytes = payments?.Transactions.Blob.Length ?? 0;
        if (!HasWaited(run.Template)) return;

        using var span = Instrumentation.Source.StartActivity("bloom.miner.seal", ActivityKind.Internal, payments?.Trace);
        span?.SetTag("bloom.height", run.Template.Height);
        var block = run.Seal(payments, time.GetUtcNow());
        var batch = new BlockBatchBuilder();
        batch.Add(block.Bytes.Span);
        var report = await chain.Append(batch.Build() with { IsSealedHere = true });
        _isSealed = true;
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

            log.BlockSealed(name, run.Template.Height, block.Hash, run.Attempt, run.Oscillators.Round, block.Transactions.Count - 1);
        }
    }

    /// <summary>Returns the payments that wait; null if the mempool fails, or if the last block on this tip was refused. The block is then empty.</summary>
    private async Task<BlockSelection?> Select(Hash256 parent, int maxBytes)
    {
        if (_refusedOn == parent || !_selecting.IsCompleted) return null;
        try
        {
            var selecting = mempool.SelectForBlock(maxBytes);
            _selecting = selecting;
            return await selecting.WaitAsync(MempoolPatience, time);
        }
        catch (Exception exception)
        {
            log.MinesWithoutMempool(exception, name);
            return null;
        }
    }

    private static byte[] Quantized(MiningRun run)
    {
        var phases = new byte[PhaseContribution.PhasesLength];
        run.Oscillators.CopyPhases(MemoryMarshal.Cast<byte, ushort>(phases.AsSpan()));
        return phases;
    }
}

/// <summary>
/// Limits the rounds per second of wall time, so that a block takes seconds and the phases of peers arrive in time to influence it.
/// </summary>
/// <remarks>After a delay, a miner catches up on the rounds of at most one second.</remarks>
/// <param name="perSecond">Rounds per second; 0 for no limit.</param>
/// <param name="time">The clock.</param>
internal sealed class RoundPacer(double perSecond, TimeProvider time)
{
    /// <summary>The rounds per iteration without a limit. They take about 10 ms, after which the miner checks for a new tip.</summary>
    public const int Slice = 50_000;

    /// <summary>The time between iterations with a limit: 5 rounds at 100 per second, fewer than the 7 rounds of a bloom.</summary>
    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(50);

    private long _from = time.GetTimestamp();

    /// <summary>Rounds that are due and were not returned yet, including a fraction.</summary>
    private double _due;

    /// <summary>True if the rounds per second are limited.</summary>
    public bool IsPaced => perSecond > 0;

    /// <summary>The pause between two iterations.</summary>
    public TimeSpan Pause => IsPaced ? Tick : TimeSpan.Zero;

    /// <summary>Returns the number of rounds that are due now, and counts them as done.</summary>
    public int Due()
    {
        if (!IsPaced) return Slice;
        var now = time.GetTimestamp();
        _due = Math.Min(_due + (perSecond * time.GetElapsedTime(_from, now).TotalSeconds), perSecond);
        _from = now;
        var whole = (int)_due;
        _due -= whole;
        return whole;
    }
}

/// <summary>
/// Schedules a miner's gossip rounds: one per interval, one when its own coherence first passes 0.8 and one when it first passes z_c, and one
/// whenever the merge of its height does.
/// </summary>
internal sealed class GossipClock(TimeSpan interval, TimeProvider time)
{
    private long _last = time.GetTimestamp();
    private int _height = -1;
    private CoherenceCrossing _crossing = new();
    private bool _isHurried;

    /// <summary>Makes a gossip round due at once.</summary>
    public void Hurry() => _isHurried = true;

    /// <summary>Returns whether a gossip round is due, and if so restarts the interval.</summary>
    /// <param name="height">The height being mined. At a new height both thresholds can be passed again.</param>
    /// <param name="coherence">The coherence of the miner's own oscillators.</param>
    public bool IsDue(int height, double coherence)
    {
        if (height != _height) (_height, _crossing, _isHurried) = (height, new CoherenceCrossing(), false);
        var isDue = _crossing.Passes(coherence) || _isHurried || time.GetElapsedTime(_last) >= interval;
        if (isDue) (_last, _isHurried) = (time.GetTimestamp(), false);
        return isDue;
    }
}

/// <summary>The counters of one miner since the start of its silo. Written by the miner, read by the metrics on any thread.</summary>
internal sealed class MinerFigures
{
    private long _rounds, _blooms, _blocks, _merges;
    private double _coherence = double.NaN;

    public long Rounds => Interlocked.Read(ref _rounds);

    public long Blooms => Interlocked.Read(ref _blooms);

    public long Blocks => Interlocked.Read(ref _blocks);

    public long Merges => Interlocked.Read(ref _merges);

    /// <summary>The coherence r of its oscillators; null while it does not mine on this silo.</summary>
    public double? Coherence => Volatile.Read(ref _coherence) is var coherence && double.IsNaN(coherence) ? null : coherence;

    public void Ran(int rounds, double coherence)
    {
        Interlocked.Add(ref _rounds, rounds);
        Volatile.Write(ref _coherence, coherence);
    }

    public void Bloomed() => Interlocked.Increment(ref _blooms);

    public void Sealed() => Interlocked.Increment(ref _blocks);

    public void Merged() => Interlocked.Increment(ref _merges);

    public void Stopped() => Volatile.Write(ref _coherence, double.NaN);
}

/// <summary>The metrics of the miners that are, or were, on this silo.</summary>
internal sealed class MinerMetrics
{
    /// <summary>The largest number of miners in a cluster. Grains with other keys share the label "other".</summary>
    private const int MaxMiners = 64;

    private readonly MinerFigures?[] _miners = new MinerFigures?[MaxMiners + 1];

    public MinerMetrics(IMeterFactory meters)
    {
        var meter = meters.CreateBloomMeter();
        meter.CreateObservableCounter("bloom.miner.rounds", () => Sum(miner => miner.Rounds), "{round}", "Rounds of the oscillators, of all miners on this silo.");
        meter.CreateObservableCounter("bloom.miner.blooms", () => Sum(miner => miner.Blooms), "{bloom}", "Attempts that bloomed, of all miners on this silo.");
        meter.CreateObservableCounter("bloom.miner.blocks", () => Sum(miner => miner.Blocks), "{block}", "Mined blocks that became the tip, of all miners on this silo.");
        meter.CreateObservableCounter("bloom.miner.merges", () => Sum(miner => miner.Merges), "{merge}", "Merges adopted, of all miners on this silo.");
        meter.CreateObservableGauge("bloom.miner.coherence", Coherences, "1", "Coherence r of the oscillators of each miner on this silo, by its number.");
    }

    /// <summary>Returns the counters of a miner. They continue when its grain returns to this silo.</summary>
    /// <param name="key">The key of the miner's grain.</param>
    public MinerFigures Of(string key)
    {
        var number = Enumerable.Range(0, MaxMiners).FirstOrDefault(number => MinerName.Of(number) == key, MaxMiners);
        return Volatile.Read(ref _miners[number]) ?? Interlocked.CompareExchange(ref _miners[number], new MinerFigures(), null) ?? _miners[number]!;
    }

    private long Sum(Func<MinerFigures, long> of) => _miners.Sum(miner => miner is null ? 0 : of(miner));

    private IEnumerable<Measurement<double>> Coherences() =>
        from number in Enumerable.Range(0, _miners.Length)
        let coherence = _miners[number]?.Coherence
        where coherence is not null
        let name = number == MaxMiners ? "other" : number.ToString(CultureInfo.InvariantCulture)
        select new Measurement<double>(coherence.Value, new KeyValuePair<string, object?>("miner", name));
}
