using System.Diagnostics;
using BloomCoin.Abstractions;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Relay;

namespace BloomCoin.Gateway.Phases;

/// <summary>Collects the phases of all peers and merges them in batches, one for each height, of 100 contributions or 100 ms.</summary>
/// <remarks>
/// A PHASE is copied once and allocates nothing. While merging is slow, phases that do not fit are dropped; peers send them again in their next
/// round.
/// </remarks>
internal sealed class PhaseInbox(GatewayContext context, HeldPhases held, TimeSpan gathering)
{
    /// <summary>How long the first contribution of a batch waits for more.</summary>
    public static readonly TimeSpan Gathering = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The same for sealers with fast blocks. The phases of one height arrive within it and share a merge, from which the next block
    /// begins.
    /// </summary>
    public static readonly TimeSpan FastGathering = TimeSpan.FromMilliseconds(50);

    private readonly PhaseGathering _batches = new(context.Tip, context.Time);
    private readonly PhaseAnswers _answers = new(held);
    private readonly Signal _begun = new();
    private readonly OncePerMinute _logDropped = new(context.Time), _logLost = new(context.Time);
    private long _dropped, _logged;

    /// <summary>The number of phases dropped since the start.</summary>
    public long Dropped => Interlocked.Read(ref _dropped);

    /// <summary>The number of batches that are being filled, waiting, or being merged.</summary>
    public int Batches => _batches.Count;

    private IPhaseMergeGrain Worker => field ??= context.Grains.GetGrain<IPhaseMergeGrain>(0);

    public void Add(PeerPhases peer, in PhaseMessage phase)
    {
        switch (_batches.Add(peer, phase))
        {
            case Gathered.Dropped:
                Interlocked.Increment(ref _dropped);
                break;
            case Gathered.AsFirst:
                _begun.Set();
                break;
            case Gathered.AsLast:
                MergeRipe();
                break;
        }
    }

    /// <summary>Merges batches that have reached their age, until the gateway stops.</summary>
    public async Task Run(CancellationToken stopping)
    {
        while (true)
        {
            await _begun.Wait(stopping);
            while (_batches.Ripen(gathering) is { } rest)
            {
                MergeRipe();
                await Task.Delay(rest, context.Time, stopping);
            }

            MergeRipe();
        }
    }

    /// <summary>Merges all batches now, full or not.</summary>
    public void Flush()
    {
        _batches.Ripen(TimeSpan.Zero);
        MergeRipe();
    }

    /// <summary>Logs dropped phases. Called once a second.</summary>
    public void Beat()
    {
        var dropped = Dropped;
        if (dropped == _logged || !_logDropped.TryTake()) return;
        context.Log.PhasesDropped(dropped - _logged, PhaseGathering.MaxBatches);
        _logged = dropped;
    }

    private void MergeRipe()
    {
        while (_batches.TryBegin() is { } batch) _ = MergeFrom(batch);
    }

    private async Task MergeFrom(GatheredPhases? batch)
    {
        while (batch is not null)
        {
            var isLost = !await TryMerge(batch);
            batch = _batches.End(batch, isLost);
        }
    }

    private async Task<bool> TryMerge(GatheredPhases batch)
    {
        using var span = Instrumentation.StartTrace("bloom.phases.received", ActivityKind.Consumer);
        span?.SetTag("bloom.height", batch.Height).SetTag("bloom.phases", batch.Count);
        try
        {
            PhaseAnswers.Begin(batch, context.Time.GetTimestamp());
            _answers.Give(batch, await Worker.Merge(batch.ToBatch()));
            return true;
        }
        catch (Exception exception)
        {
            span.Fail(exception);
            if (_logLost.TryTake()) context.Log.PhasesLost(exception, batch.Count);
            return false;
        }
    }
}

/// <summary>
/// Applies the result of a merged batch: each valid PHASE is acknowledged with COHERENCE (spec/wire-protocol 4), and each verdict changes its
/// peer's score.
/// </summary>
internal sealed class PhaseAnswers(HeldPhases held)
{
    /// <summary>
    /// Records which trusted peers sent which phases; those of others are not merged (spec/networks 4.2). This must happen before the merge, because a
    /// crossing can start a gossip round before the merge returns.
    /// </summary>
    public static void Begin(GatheredPhases batch, long now)
    {
        for (var index = 0; index < batch.Count; index++)
        {
            if (batch.Sender(index) is { IsTrusted: true } sender)
                sender.Exchange.Received(batch.Height, HeldMerge.DigestOf(batch.Phases(index)), now);
        }
    }

    public void Give(GatheredPhases batch, PhaseVerdicts verdicts)
    {
        if (verdicts.IsValid.Length != batch.Count) throw new InvalidOperationException($"{verdicts.IsValid.Length} verdicts on {batch.Count} phases");
        if (verdicts is { Merged: { } merged, IsRepeated: false }) held.Take(merged);   // a newer one may have been pushed since
        for (var index = 0; index < batch.Count; index++)
        {
            var sender = batch.Sender(index);
            if (!verdicts.IsValid[index])
            {
                sender.Tally.AddInvalid();
                continue;
            }

            sender.Tally.AddValid();
            Acknowledge(new CoherencePair(batch.Height, Math.Clamp(verdicts.Merged?.Coherence ?? 0, 0, 1)), sender.Session);
        }

        for (var index = 0; index < batch.Count; index++) batch.Sender(index).Tally.ReportBatch();
    }

    private static void Acknowledge(CoherencePair merge, PeerSession sender) => sender.Send(new CoherenceMessage(
        ItemList.Encode<CoherencePair, CoherencePair>([merge], stackalloc byte[CoherencePair.Size])));
}

/// <summary>The batches of phases in a gateway. Each is first filled, one for each height, then ready, then in flight to the grain that merges it.</summary>
internal sealed class PhaseGathering(TipView tip, TimeProvider time)
{
    /// <summary>The maximum number of batches being filled, beside the one of the working height.</summary>
    public const int MaxHeights = 8;

    /// <summary>The maximum number of batches in all states: 500 KB.</summary>
    // Memory: 1 MB of a gateway, with as many batches for sealers. Tests: InboxTests.
    public const int MaxBatches = 32;

    /// <summary>The maximum number of batches in flight.</summary>
    public const int MaxInFlight = 4;

    private readonly Lock _lock = new();
    private readonly List<GatheredPhases> _gathering = [];
    private readonly Queue<GatheredPhases> _ripe = new();
    private readonly Stack<GatheredPhases> _pool = new();
    private int _batches, _inFlight;

    /// <summary>The number of batches in all states.</summary>
    public int Count
    {
        get
        {
            lock (_lock) return _batches;
        }
    }

    /// <summary>Copies a PHASE into the batch of its height.</summary>
    public Gathered Add(PeerPhases peer, in PhaseMessage phase)
    {
        lock (_lock)
        {
            if (Batch(phase.Height) is not { } batch) return Gathered.Dropped;
            batch.Add(peer, phase);
            if (!batch.IsFull) return batch.Count == 1 ? Gathered.AsFirst : Gathered.BehindOthers;
            Ripen(batch);
            return Gathered.AsLast;
        }
    }

    /// <summary>Makes batches ready that have reached <paramref name="age"/>; all of them if it is zero.</summary>
    /// <returns>The time until the next batch reaches it, in whole milliseconds; null if none is being filled.</returns>
    public TimeSpan? Ripen(TimeSpan age)
    {
        lock (_lock)
        {
            var oldest = TimeSpan.MinValue;
            for (var index = _gathering.Count - 1; index >= 0; index--)
            {
                var gathered = time.GetElapsedTime(_gathering[index].Since);
                if (gathered >= age) Ripen(_gathering[index]);
                else if (gathered > oldest) oldest = gathered;
            }

            return _gathering.Count == 0 ? null : TimerDelay.RoundUp(age - oldest);
        }
    }

    /// <summary>Returns a ready batch to merge; null if there is none or enough are in flight.</summary>
    public GatheredPhases? TryBegin()
    {
        lock (_lock)
        {
            if (_inFlight == MaxInFlight || !_ripe.TryDequeue(out var batch)) return null;
            _inFlight++;
            return batch;
        }
    }

    /// <summary>Ends a batch and returns the next one to merge in its place; null if none is ready.</summary>
    /// <param name="batch">The batch. Its memory is reused unless it is lost.</param>
    /// <param name="isLost">True if the call failed: its receiver may still read the memory.</param>
    public GatheredPhases? End(GatheredPhases batch, bool isLost)
    {
        lock (_lock)
        {
            _batches--;
            if (!isLost)
            {
                batch.Begin(0, 0);
                _pool.Push(batch);
            }

            if (_ripe.TryDequeue(out var next)) return next;
            _inFlight--;
            return null;
        }
    }

    /// <summary>Returns the batch of a height; null if there is no room for another. The working height always has room, whatever heights peers choose.</summary>
    private GatheredPhases? Batch(uint height)
    {
        foreach (var gathering in _gathering)
        {
            if (gathering.Height == height) return gathering;
        }

        if (_batches == MaxBatches || (_gathering.Count >= MaxHeights && height != tip.Height + 1)) return null;
        _batches++;
        if (!_pool.TryPop(out var batch)) batch = new GatheredPhases();
        batch.Begin(height, time.GetTimestamp());
        _gathering.Add(batch);
        return batch;
    }

    private void Ripen(GatheredPhases batch)
    {
        _gathering.Remove(batch);
        _ripe.Enqueue(batch);
    }
}

/// <summary>The result of adding a PHASE to its batch.</summary>
internal enum Gathered
{
    /// <summary>There was no room.</summary>
    Dropped,

    /// <summary>It is the first of its batch, whose time starts now.</summary>
    AsFirst,

    BehindOthers,

    /// <summary>It fills the batch, which is ready.</summary>
    AsLast,
}

/// <summary>A batch of phases of one height, with their senders. It has 15 KB and is reused. Not thread-safe; <see cref="PhaseGathering"/> locks.</summary>
internal sealed class GatheredPhases
{
    private readonly byte[] _blob = new byte[PhaseBatch.MaxCount * PhaseContribution.Size];
    private readonly PeerPhases?[] _senders = new PeerPhases?[PhaseBatch.MaxCount];

    public uint Height { get; private set; }

    public int Count { get; private set; }

    public bool IsFull => Count == PhaseBatch.MaxCount;

    /// <summary>The timestamp at which the batch was begun.</summary>
    public long Since { get; private set; }

    /// <summary>Clears the batch, so that it references no session, and begins another height.</summary>
    public void Begin(uint height, long now)
    {
        Array.Clear(_senders, 0, Count);
        (Height, Count, Since) = (height, 0, now);
    }

    /// <summary>Appends a copy of a PHASE. It is not validated here, not even whether its coherence is a number.</summary>
    public void Add(PeerPhases peer, in PhaseMessage phase)
    {
        PhaseContribution.Write(_blob.AsSpan(Count * PhaseContribution.Size), peer.Key, peer.Network, phase.Coherence, phase.Phases);
        _senders[Count++] = peer;
    }

    public PeerPhases Sender(int index) => _senders[index]!;

    /// <summary>Returns the phases at <paramref name="index"/> as they were received.</summary>
    public ReadOnlySpan<byte> Phases(int index) =>
        _blob.AsSpan(((index + 1) * PhaseContribution.Size) - PhaseContribution.PhasesLength, PhaseContribution.PhasesLength);

    public PhaseBatch ToBatch() => new((int)Height, Count, _blob);
}
