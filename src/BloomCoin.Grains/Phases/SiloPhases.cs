using BloomCoin.Abstractions;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Phases;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Grains.Phases;

/// <summary>
/// The phases that the peers of this silo contribute, by height. The stateless workers of the silo share them. The grain of a height gets only their sum,
/// so its work does not grow with the number of peers.
/// </summary>
/// <remarks>
/// Each sum contains all of the silo's contributions and replaces the previous one. Sums are therefore repeated while no batch arrives: a height that has
/// moved to another silo gets them back, and it can drop the sum of a silo that has died (<see cref="PhaseSums.Lease"/>).
/// A peer that moves to another gateway counts twice, until its phases at the first gateway expire.
/// </remarks>
internal sealed class SiloPhases(IGrainFactory grains, ILocalSiloDetails silo, TimeProvider time) : BackgroundService
{
    /// <summary>The largest number of heights. A further one replaces the lowest; those with phases of trusted peers come last.</summary>
    // Memory: 32 MB of a gateway. Tests: GatewaySumsTests.
    public const int MaxHeights = 32;

    /// <summary>The time after which a sum is repeated.</summary>
    public static readonly TimeSpan Repeat = TimeSpan.FromSeconds(5);

    /// <summary>The interval at which expired contributions are removed. A sum that changes by this is sent at once.</summary>
    private static readonly TimeSpan Upkeep = TimeSpan.FromSeconds(1);

    /// <summary>How long the answer to a sum serves the batches that do not change it.</summary>
    public static readonly TimeSpan AnswerLifetime = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<int, Held> _heights = [];
    private long _sequence;

    /// <summary>
    /// The emptied contributions of a height, for the next one. New large arrays for each block would cause full collections.
    /// </summary>
    private PhaseContributions? _spare;

    /// <summary>Adds verified contributions, and returns a copy of all that count at their height.</summary>
    public PhaseSnapshot Add(PhaseBatch valid)
    {
        lock (_lock)
        {
            var held = HeightOf(valid.Height);
            for (var i = 0; i < valid.Count; i++) held.Contributions.Put(valid[i]);
            held.Contributions.Expire();
            return Copy(valid.Height, held, valid.Count);
        }
    }

    /// <summary>
    /// Adds verified contributions if the height's grain need not hear of them now: they are only shown, and it has just answered.
    /// </summary>
    /// <returns>The grain's last answer; null if nothing was added.</returns>
    public MergedPhases? TryAddStrangers(PhaseBatch valid)
    {
        for (var i = 0; i < valid.Count; i++)
        {
            if (valid[i].IsTrusted) return null;
        }

        lock (_lock)
        {
            if (_heights.GetValueOrDefault(valid.Height) is not { Answer: { } answer } held) return null;
            if (time.GetElapsedTime(held.AnsweredAt) >= AnswerLifetime) return null;
            for (var i = 0; i < valid.Count; i++) held.Contributions.Put(valid[i]);
            held.Unreported += valid.Count;
            return answer;
        }
    }

    /// <summary>Records the answer of a height's grain to a sum.</summary>
    public void RecordAnswer(int height, MergedPhases? answer)
    {
        lock (_lock)
        {
            if (_heights.TryGetValue(height, out var held)) (held.Answer, held.AnsweredAt) = (answer, time.GetTimestamp());
        }
    }

    /// <summary>Returns the contributions to a height and their merge.</summary>
    public PhaseRound Describe(int height)
    {
        lock (_lock) return (_heights.GetValueOrDefault(height)?.Contributions ?? new PhaseContributions(time)).Describe(height);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var merge = new CircularMerge();
        using var timer = new PeriodicTimer(Upkeep, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            // A lost sum is repeated.
            foreach (var due in Due()) grains.GetGrain<IPhaseHeightGrain>(due.Height).Contribute(due.Sum(merge)).Ignore();
        }
    }

    /// <summary>Removes expired contributions, and returns the heights whose sums must be sent although no batch has arrived.</summary>
    private List<PhaseSnapshot> Due()
    {
        var due = new List<PhaseSnapshot>();
        lock (_lock)
        {
            foreach (var (height, held) in _heights)
            {
                var before = held.Contributions.Count;
                held.Contributions.Expire();
                if (held.Contributions.Count == 0 && _heights.Remove(height)) _spare = held.Contributions;
                if (held.Contributions.Count == before && time.GetElapsedTime(held.SentAt) < Repeat) continue;
                due.Add(Copy(height, held, added: 0));
            }
        }

        return due;
    }

    private Held HeightOf(int height)
    {
        if (_heights.TryGetValue(height, out var held)) return held;
        if (_heights.Count == MaxHeights) _heights.Remove(_heights.OrderBy(one => one.Value.HasTrusted).ThenBy(one => one.Key).First().Key);
        (held, _spare) = (new Held(_spare ?? new PhaseContributions(time)), null);
        return _heights[height] = held;
    }

    private PhaseSnapshot Copy(int height, Held held, int added)
    {
        var rows = held.Contributions.CopyMerged();
        added += held.Unreported;
        (held.SentAt, held.HasTrusted, held.Unreported) = (time.GetTimestamp(), rows.Contributors > 0, 0);
        return new PhaseSnapshot(silo.SiloAddress, ++_sequence, height, added, rows);
    }

    private sealed class Held(PhaseContributions contributions)
    {
        public PhaseContributions Contributions => contributions;

        /// <summary>The time of the newest sum.</summary>
        public long SentAt { get; set; }

        /// <summary>Whether the newest sum contains phases.</summary>
        public bool HasTrusted { get; set; }

        /// <summary>The number of contributions that have arrived since the newest sum.</summary>
        public int Unreported { get; set; }

        /// <summary>The last answer of the height's grain to a batch; null before the first.</summary>
        public MergedPhases? Answer { get; set; }

        public long AnsweredAt { get; set; }
    }
}

/// <summary>The contributions of one silo to a height at one moment.</summary>
/// <param name="Silo">The silo.</param>
/// <param name="Sequence">Orders the snapshots of the silo, because their sums can overtake each other.</param>
/// <param name="Height">The height.</param>
/// <param name="Added">The number of contributions that have arrived since the last snapshot.</param>
/// <param name="Rows">The phases that count.</param>
internal sealed record PhaseSnapshot(SiloAddress Silo, long Sequence, int Height, int Added, PhaseRows Rows)
{
    /// <summary>Merges the rows and releases them. Returns the message for the grain of the height.</summary>
    /// <param name="merge">The caller's own memory for the sums.</param>
    public PhaseUpdate Sum(CircularMerge merge)
    {
        using (Rows) Rows.MergeInto(merge);
        return new(Height, Added, PhaseSum.Of(Silo, Sequence, Rows.Contributors, merge));
    }
}
