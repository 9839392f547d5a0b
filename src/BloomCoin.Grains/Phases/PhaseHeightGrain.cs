using System.Diagnostics.Metrics;
using BloomCoin.Abstractions;
using BloomCoin.Peering;
using BloomCoin.Peering.Gossip;
using BloomCoin.Phases;
using BloomCoin.Phases.Kuramoto;

namespace BloomCoin.Grains.Phases;

/// <inheritdoc cref="IPhaseHeightGrain"/>
[OnCompute]
internal sealed class PhaseHeightGrain : Grain, IPhaseHeightGrain
{
    /// <summary>The interval at which expired contributions are removed. A height without contributions is deactivated.</summary>
    private static readonly TimeSpan Upkeep = TimeSpan.FromSeconds(10);

    /// <summary>The phases of this node's miners.</summary>
    private readonly PhaseContributions _contributions;

    /// <summary>The merged phases of the peers of all gateways.</summary>
    private readonly PhaseSums _sums;

    private readonly CoherenceCrossing _crossing = new();
    private readonly GatewayClient _gateways;
    private readonly EventPublisher _events;
    private readonly PhaseMetrics _metrics;

    /// <summary>True once the first merge was published as an event.</summary>
    private bool _isPublished;

    public PhaseHeightGrain(GatewayClient gateways, EventPublisher events, PhaseMetrics metrics, TimeProvider time) =>
        (_gateways, _events, _metrics, _contributions, _sums) = (gateways, events, metrics, new PhaseContributions(time), new PhaseSums(time));

    private int Height => (int)this.GetPrimaryKeyLong();

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        this.RegisterGrainTimer(DeactivateIfEmpty, new GrainTimerCreationOptions(Upkeep, Upkeep));
        return Task.CompletedTask;
    }

    public Task<MergedPhases?> Contribute(PhaseBatch valid)
    {
        var began = _metrics.Begin();
        if (valid.Sum is { } sum) _sums.Put(sum);
        var merged = MergeAndPublish() ?? MergedPhases.None(Height);
        if (valid.Count > 0) _metrics.Merged(valid.Count, began);
        return Task.FromResult<MergedPhases?>(merged with { ReadsSums = true });
    }

    public Task<MergedPhases> ContributeOwn(string miner, float coherence, byte[] phases)
    {
        Span<byte> contribution = stackalloc byte[PhaseContribution.Size];
        PhaseContribution.Write(contribution, PhaseContribution.PeerOf(miner), network: 0, coherence, phases);
        _contributions.Put(new PhaseContribution(contribution), miner);
        return Task.FromResult(MergeAndPublish(isOwn: true)!);   // it contains at least this contribution
    }

    public Task<MergedPhases?> GetMerged() => Task.FromResult(HoldsAny() ? Merge().Merged : null);

    public async Task<PhaseRound?> Describe()
    {
        if (!HoldsAny()) return null;
        var rounds = await _gateways.Ask(_sums.Silos.Select(_gateways.At), gateway => gateway.DescribePhases(Height));
        var contributors = rounds.OfType<PhaseRound>().Append(_contributions.Describe(Height)).SelectMany(round => round.Contributors);
        var (merged, weight) = Merge();
        var round = PhaseContributions.Describe(merged ?? MergedPhases.None(Height), weight, contributors);
        return merged is null && round.Contributors.Length == 0 ? null : round;
    }

    /// <summary>Merges the sums of the gateways with the phases of this node's miners. Returns no merge if nobody contributes.</summary>
    private (MergedPhases? Merged, double Weight) Merge()
    {
        var own = _contributions.Merge(Height);
        var (sums, count) = _contributions.Merge();
        count += _sums.AddTo(sums);
        return (count == 0 ? null : MergedPhases.Of(Height, count, sums) with { Own = own }, sums.Weight);
    }

    /// <summary>
    /// Merges the contributions. Sends the merge to the gateways if it has new phases of this node's miners, and to them and the miners if it crosses a
    /// threshold.
    /// </summary>
    private MergedPhases? MergeAndPublish(bool isOwn = false)
    {
        Expire();
        if (Merge().Merged is not { } merged) return null;
        var passes = _crossing.Passes(merged.Coherence);
        if (passes || !_isPublished) _events.Publish(new CoherenceReached(Height, _crossing.Level, merged.Coherence, merged.Contributors));
        _isPublished = true;
        if (passes || isOwn) _gateways.PushPhases(merged);
        if (passes)
        {
            foreach (var miner in _contributions.Miners) GrainFactory.GetGrain<IMinerGrain>(miner).OnMerged(merged).Ignore();
        }

        return merged;
    }

    /// <summary>
    /// Returns whether there are contributions; if not, deactivates the grain. So a query for an unused height leaves no activation behind.
    /// </summary>
    private bool HoldsAny()
    {
        Expire();
        var isEmpty = _contributions.Count + _sums.Silos.Count == 0;
        if (isEmpty) DeactivateOnIdle();
        return !isEmpty;
    }

    private void Expire()
    {
        _contributions.Expire();
        _sums.Expire();
    }

    private Task DeactivateIfEmpty()
    {
        HoldsAny();
        return Task.CompletedTask;
    }
}

/// <summary>The newest sum of each silo whose peers contribute to a height.</summary>
internal sealed class PhaseSums(TimeProvider time)
{
    /// <summary>The time for which a sum counts. Live silos repeat theirs three times as often (<see cref="SiloPhases.Repeat"/>).</summary>
    public static readonly TimeSpan Lease = 3 * SiloPhases.Repeat;

    private readonly Dictionary<SiloAddress, (PhaseSum Sum, long Arrived)> _newest = [];

    /// <summary>The silos that have sent a sum.</summary>
    public IReadOnlyCollection<SiloAddress> Silos => _newest.Keys;

    /// <summary>Replaces the silo's previous sum, unless that one is newer.</summary>
    public void Put(PhaseSum sum)
    {
        if (_newest.TryGetValue(sum.Silo, out var held) && held.Sum.Sequence > sum.Sequence) return;
        _newest[sum.Silo] = (sum, time.GetTimestamp());
    }

    /// <summary>Removes the sums of silos that have not repeated them, because they have died or have no contributions left.</summary>
    public void Expire()
    {
        foreach (var (silo, held) in _newest)
        {
            if (time.GetElapsedTime(held.Arrived) >= Lease) _newest.Remove(silo);
        }
    }

    /// <summary>Adds all sums to a merge, and returns the number of their contributors.</summary>
    public int AddTo(CircularMerge merge)
    {
        var contributors = 0;
        foreach (var (sum, _) in _newest.Values)
        {
            if (sum.Contributors == 0) continue;
            sum.AddTo(merge);
            contributors += sum.Contributors;
        }

        return contributors;
    }
}

/// <summary>
/// Detects when a coherence first passes 0.8 and when it first passes z_c. Each makes a gossip round due at once (spec/wire-protocol 4.5).
/// </summary>
internal sealed class CoherenceCrossing
{
    private double _passed;

    /// <summary>The highest threshold that was passed.</summary>
    public CoherenceLevel Level => _passed switch { 0 => CoherenceLevel.Begun, < Bloom.Threshold => CoherenceLevel.Eager, _ => CoherenceLevel.Critical };

    /// <summary>Returns true once for each threshold, or only once if a single step passes both.</summary>
    public bool Passes(double coherence)
    {
        var level = coherence >= Bloom.Threshold ? Bloom.Threshold : coherence > AdaptiveStrategy.EagerAbove ? AdaptiveStrategy.EagerAbove : 0;
        if (level <= _passed) return false;
        _passed = level;
        return true;
    }
}

/// <summary>The metrics of the merges on this silo.</summary>
internal sealed class PhaseMetrics
{
    private readonly TimeProvider _time;
    private readonly Histogram<long> _size;
    private readonly Histogram<double> _duration;
    private long _batches, _contributions;

    public PhaseMetrics(IMeterFactory meters, TimeProvider time)
    {
        _time = time;
        var meter = meters.CreateBloomMeter();
        meter.CreateObservableCounter("bloom.phases.batches", () => Interlocked.Read(ref _batches), "{batch}", "Batches of peers' contributions that were merged.");
        meter.CreateObservableCounter("bloom.phases.contributions", () => Interlocked.Read(ref _contributions), "{contribution}", "Contributions in these batches.");
        _size = meter.CreateCounts("bloom.phases.batch_size", "{contribution}", "Valid contributions in a batch.");
        _duration = meter.CreateTimes("bloom.phases.merge_duration", "Time to add a batch of contributions and merge its height.");
    }

    /// <summary>Starts the measurement of a batch. Pass the result to <see cref="Merged"/>.</summary>
    public long Begin() => _time.GetTimestamp();

    /// <summary>Records a merged batch.</summary>
    public void Merged(int contributions, long began)
    {
        Interlocked.Increment(ref _batches);
        Interlocked.Add(ref _contributions, contributions);
        _size.Record(contributions);
        _duration.Record(_time.GetElapsedTime(began).TotalSeconds);
    }
}
