using System.Buffers;
using System.Runtime.InteropServices;
using BloomCoin.Abstractions;
using BloomCoin.Peering.Admission;
using BloomCoin.Peering.Gossip;
using BloomCoin.Phases;

namespace BloomCoin.Ledger.Sealing;

/// <summary>
/// The newest contribution of each peer or miner to one height, stored in parallel arrays, and the merge of those that count: this node's miners and
/// trusted peers (spec/networks 4.2). The others are only shown.
/// </summary>
/// <remarks>
/// Each merge sums the contributions again. Nothing is ever subtracted, so rounding errors do not accumulate. Rows of untrusted peers have no weight,
/// so one pass of the kernel computes the merge.
/// </remarks>
internal sealed class PhaseContributions(TimeProvider time)
{
    /// <summary>
    /// The largest number of contributions, about 170 bytes each. When it is reached, the networks with the most contributions lose their oldest ones.
    /// </summary>
    // Memory: 1 MB of a gateway. Tests: PhaseContributionsTests.
    public const int MaxHeld = 4096;

    /// <summary>The number of contributions that are evicted at once, so that the search for them is rare.</summary>
    private const int Evicted = MaxHeld / 16;

    /// <summary>The smallest coherence that counts. The phases of a less coherent contribution have no direction beyond rounding errors.</summary>
    private const float LeastWeight = 1e-6f;

    /// <summary>The largest number of contributions that <see cref="Describe"/> lists.</summary>
    private const int MaxDescribed = 1000;

    /// <summary>The time for which a contribution counts (phase_ttl).</summary>
    public static readonly TimeSpan TimeToLive = PhaseHistory.Ttl;

    private readonly Dictionary<ulong, int> _rowOf = [];

    /// <summary>The number of contributions of each network; <see cref="NetworkGroup.None"/> stands for miners and trusted peers.</summary>
    private readonly Dictionary<ulong, int> _networks = [];

    private readonly CircularMerge _merge = new();
    private Entry[] _entries = [];
    private ushort[] _phases = [];
    private float[] _weights = [];

    /// <summary>The number of contributions, merged or not.</summary>
    public int Count { get; private set; }

    /// <summary>The grain keys of this node's miners that contribute.</summary>
    public IEnumerable<string> Miners => _entries.Take(Count).Select(entry => entry.Miner).OfType<string>();

    /// <summary>Adds a contribution whose stated coherence was verified. Replaces an older one of the same peer.</summary>
    /// <param name="contribution">The contribution.</param>
    /// <param name="miner">The grain key of the miner of this node that made it; null for a peer's.</param>
    public void Put(in PhaseContribution contribution, string? miner = null)
    {
        if (!_rowOf.TryGetValue(contribution.Peer, out var row)) row = AddRow();
        else LeaveNetwork(row);

        _rowOf[contribution.Peer] = row;
        _entries[row] = new Entry(contribution.Peer, contribution.Network, contribution.Coherence, time.GetTimestamp(), miner);
        _networks[contribution.Network] = _networks.GetValueOrDefault(contribution.Network) + 1;
        contribution.Phases.CopyTo(_phases.AsSpan(row * Oscillators.Count));
    }

    /// <summary>Removes the contributions that are older than <see cref="TimeToLive"/>.</summary>
    public void Expire()
    {
        var now = time.GetTimestamp();
        for (var row = Count - 1; row >= 0; row--)
        {
            if (time.GetElapsedTime(_entries[row].Arrived, now) >= TimeToLive) Remove(row);
        }
    }

    /// <summary>Merges the contributions of this node's miners and of trusted peers.</summary>
    /// <returns>The sums, which the next call overwrites, and the number of contributions in them.</returns>
    public (CircularMerge Sums, int Contributors) Merge()
    {
        var (count, total, newest) = Weigh();
        _merge.Clear();
        if (total > 0) _merge.Add(_phases.AsSpan(0, Count * Oscillators.Count), _weights.AsSpan(0, Count));

        // Without any weight the sums would be zero, and 63 phases of 0 would look like perfect coherence. The newest contribution replaces them.
        else if (count > 0) _merge.Add(PhasesOf(newest), LeastWeight);
        return (_merge, count);
    }

    /// <summary>
    /// Copies what <see cref="Merge()"/> would merge, so that the caller can merge it while other threads add contributions.
    /// </summary>
    public PhaseRows CopyMerged()
    {
        var (count, total, newest) = Weigh();
        var rows = new PhaseRows(count);
        for (var row = 0; row < Count; row++)
        {
            if (_weights[row] > 0) rows.Add(PhasesOf(row), _weights[row]);
        }

        if (total == 0 && count > 0) rows.Add(PhasesOf(newest), LeastWeight);
        return rows;
    }

    /// <summary>Returns the merge of the contributions of this node's miners and of trusted peers; null if there are none.</summary>
    public MergedPhases? Merge(int height)
    {
        var (sums, count) = Merge();
        return count == 0 ? null : MergedPhases.Of(height, count, sums);
    }

    /// <summary>Returns the merge and the most coherent contributions, for display.</summary>
    public PhaseRound Describe(int height)
    {
        var (sums, count) = Merge();
        var round = Describe(MergedPhases.Of(height, count, sums), sums.Weight, _entries.Take(Count).Select(entry =>
            new PhaseContributor(entry.Miner, entry.Network, entry.Coherence, 0, time.GetElapsedTime(entry.Arrived))
            {
                Peer = entry.Peer,
            }));
        var blob = new byte[Math.Min(round.Contributors.Length, PhaseRound.MaxWithPhases) * PhaseContribution.Size];
        for (var at = 0; at < blob.Length; at += PhaseContribution.Size)
        {
            var one = round.Contributors[at / PhaseContribution.Size];
            var phases = MemoryMarshal.AsBytes(PhasesOf(_rowOf[one.Peer]));
            PhaseContribution.Write(blob.AsSpan(at), one.Peer, one.Network, one.Coherence, phases);
        }

        return round with { Blob = blob };
    }

    /// <summary>Returns a merge and its most coherent contributions, with their shares in the weight of the merge.</summary>
    public static PhaseRound Describe(MergedPhases merged, double weight, IEnumerable<PhaseContributor> contributors) => new(
        merged,
        merged.Contributors == 0 ? 0 : OrderParameter.Of(merged.Quantized).Psi,
        [
            .. contributors
                .OrderByDescending(one => one.IsTrusted)
                .ThenByDescending(one => one.Coherence)
                .Take(MaxDescribed)
                .Select(one => one with { Share = one.IsTrusted && weight > 0 ? one.Coherence / weight : 0 }),
        ]);

    /// <summary>Sets the weight of every row: its coherence if it counts, otherwise 0.</summary>
    /// <returns>The number of contributions that count, the sum of their weights, and the row of the newest one.</returns>
    private (int Count, double Total, int Newest) Weigh()
    {
        var (count, total, newest) = (0, 0.0, 0);
        for (var row = 0; row < Count; row++)
        {
            ref readonly var entry = ref _entries[row];
            _weights[row] = entry.IsMerged && entry.Coherence >= LeastWeight ? entry.Coherence : 0;
            if (!entry.IsMerged) continue;
            total += _weights[row];
            if (count++ == 0 || entry.Arrived >= _entries[newest].Arrived) newest = row;
        }

        return (count, total, newest);
    }

    private ReadOnlySpan<ushort> PhasesOf(int row) => _phases.AsSpan(row * Oscillators.Count, Oscillators.Count);

    private int AddRow()
    {
        if (Count == MaxHeld) Evict();
        if (Count == _entries.Length)
        {
            var capacity = Math.Clamp(Count * 2, 16, MaxHeld);
            Array.Resize(ref _entries, capacity);
            Array.Resize(ref _phases, capacity * Oscillators.Count);
            Array.Resize(ref _weights, capacity);
        }

        return Count++;
    }

    /// <summary>Removes a row and moves the last row into its place.</summary>
    private void Remove(int row)
    {
        LeaveNetwork(row);
        _rowOf.Remove(_entries[row].Peer);
        var last = --Count;
        if (row == last) return;

        _entries[row] = _entries[last];
        _rowOf[_entries[row].Peer] = row;
        PhasesOf(last).CopyTo(_phases.AsSpan(row * Oscillators.Count));
    }

    /// <summary>
    /// Evicts the oldest contributions of the networks that have the most, down to half of what the largest has. Many contributions from one
    /// network therefore cannot displace those of others. Trusted peers come last, and this node's miners are spared.
    /// </summary>
    private void Evict()
    {
        var largest = _networks.MaxBy(network => (network.Key != NetworkGroup.None, network.Value));
        var (isTrusted, kept) = (largest.Key == NetworkGroup.None, largest.Value / 2);
        var oldest = Enumerable.Range(0, Count)
            .Where(row => _entries[row].IsMerged == isTrusted && _entries[row].Miner is null)
            .OrderBy(row => _entries[row].Arrived).Reverse()
            .GroupBy(row => _entries[row].Network)
            .SelectMany(network => network.Index().Skip(kept))
            .OrderByDescending(row => row.Index).ThenBy(row => _entries[row.Item].Arrived)
            .Take(Evicted)
            .Select(row => row.Item)
            .OrderDescending().ToList();
        foreach (var row in oldest) Remove(row);
        if (Count == MaxHeld) Remove(Count - 1);   // all contributions of that network are from this node's miners
    }

    private void LeaveNetwork(int row)
    {
        var network = _entries[row].Network;
        if (--_networks[network] == 0) _networks.Remove(network);
    }

    private readonly record struct Entry(ulong Peer, ulong Network, float Coherence, long Arrived, string? Miner)
    {
        /// <summary>True for a miner of this node and for a trusted peer.</summary>
        public bool IsMerged => Network == NetworkGroup.None;
    }
}

/// <summary>A copy of weighted phases in pooled memory.</summary>
/// <param name="contributors">The number of contributions for which the rows stand. There are at most as many rows.</param>
internal sealed class PhaseRows(int contributors) : IDisposable
{
    private readonly ushort[] _phases = ArrayPool<ushort>.Shared.Rent(contributors * Oscillators.Count);
    private readonly float[] _weights = ArrayPool<float>.Shared.Rent(contributors);
    private int _count;

    public int Contributors => contributors;

    public void Add(ReadOnlySpan<ushort> phases, float weight)
    {
        phases.CopyTo(_phases.AsSpan(_count * Oscillators.Count));
        _weights[_count++] = weight;
    }

    /// <summary>Replaces the sums of a merge by those of the rows, with the vector kernel.</summary>
    public void MergeInto(CircularMerge merge)
    {
        merge.Clear();
        merge.Add(_phases.AsSpan(0, _count * Oscillators.Count), _weights.AsSpan(0, _count));
    }

    public void Dispose()
    {
        ArrayPool<ushort>.Shared.Return(_phases);
        ArrayPool<float>.Shared.Return(_weights);
    }
}
