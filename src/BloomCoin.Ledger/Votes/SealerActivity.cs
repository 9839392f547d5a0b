using System.Data.Common;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Votes;

/// <summary>Measures how soon blocks become final, and each sealer's part in that. No decision depends on it. Thread-safe.</summary>
/// <remarks>Gateways drop the votes for a block that is final already, so a slow sealer shows by missed blocks, not by its delay.</remarks>
internal sealed class SealerActivity(ChainParameters parameters, TimeProvider time)
{
    /// <summary>The number of final blocks that the figures cover.</summary>
    private const int Window = 20;

    /// <summary>The number of blocks whose arrival is remembered, and of each sealer's votes.</summary>
    private const int MaxOpen = 32;

    /// <summary>The number of blocks that are read at the start, for each sealer.</summary>
    private const int TurnsRead = 10;

    private readonly Lock _lock = new();
    private readonly Dictionary<Hash256, (int Height, uint Timestamp)> _lastBlocks = [];
    private readonly Dictionary<Hash256, Arrivals> _votes = [];
    private readonly Arrivals _tips = new();
    private readonly Queue<FinalBlock> _finals = new();
    private int _tipHeight;

    /// <inheritdoc cref="Vitals.TimeUntilFinal"/>
    public TimeSpan? TimeUntilFinal
    {
        get
        {
            lock (_lock) return MedianOf(_finals.Select(block => (TimeSpan?)block.Delay));
        }
    }

    /// <summary>Finds the sealers' last blocks among the newest in the store.</summary>
    public async Task Load(IChainStore chain, int tipHeight, CancellationToken cancellation)
    {
        _tipHeight = tipHeight;
        var count = Math.Min(tipHeight, TurnsRead * SealersAt(tipHeight).Count);
        if (count == 0) return;
        var height = tipHeight - count;
        try
        {
            foreach (var block in await chain.ReadOutlines(height + 1, count, cancellation))
            {
                lock (_lock) _lastBlocks[block.Sealer] = (++height, BlockHeader.Read(block.Header).Timestamp);
            }
        }
        catch (DbException)
        {
            // A damaged old block must not keep the chain from starting. The store's metrics and conditions report the failure.
        }
    }

    /// <summary>Notes a block that has joined the best chain.</summary>
    public void NoteBlock(int height, Hash256 block, Hash256 sealer, uint timestamp)
    {
        if (height == 0 || parameters.Definition is not { HasVotes: true }) return;
        using var locked = _lock.EnterScope();
        (_lastBlocks[sealer], _tipHeight) = ((height, timestamp), height);
        _tips.Note(block, time.GetTimestamp());
    }

    /// <summary>Notes verified votes of sealers. They can arrive before their block.</summary>
    public void NoteVotes(VoteSet votes)
    {
        using var locked = _lock.EnterScope();
        foreach (var key in votes.Keys)
        {
            if (!_votes.TryGetValue(key, out var arrivals)) _votes[key] = arrivals = new();
            arrivals.Note(votes.Ballot.Block, time.GetTimestamp());
        }
    }

    /// <summary>Notes the commits of a new final block.</summary>
    public void NoteFinal(VoteSet commits)
    {
        NoteVotes(commits);
        using var locked = _lock.EnterScope();
        if (_tips.Find(commits.Ballot.Block) is not { } stored) return;
        if (_finals.Count == Window) _finals.Dequeue();
        _finals.Enqueue(new(time.GetElapsedTime(stored), SealersAt(commits.Ballot.Height).ToDictionary(key => key, DelayOf)));

        TimeSpan? DelayOf(Hash256 key) =>
            _votes.GetValueOrDefault(key)?.Find(commits.Ballot.Block) is { } at ? time.GetElapsedTime(stored, Math.Max(stored, at)) : null;
    }

    /// <summary>Returns the sealers of the next block.</summary>
    public SealerVitals[] ListSealers()
    {
        lock (_lock) return [.. SealersAt(_tipHeight + 1).Select(Describe)];
    }

    private SealerVitals Describe(Hash256 key)
    {
        var delays = _finals.Where(block => block.Votes.ContainsKey(key)).Select(block => block.Votes[key]).ToList();
        var hasBlock = _lastBlocks.TryGetValue(key, out var last);
        return new(
            key, hasBlock ? last.Height : null, hasBlock ? DateTimeOffset.FromUnixTimeSeconds(last.Timestamp) : null,
            MedianOf(delays), delays.Count == 0 ? null : delays.Average(delay => delay is null ? 1 : 0));
    }

    private IReadOnlyList<Hash256> SealersAt(int height) =>
        parameters.Definition is { } network && SealerList.At(network, height) is { } list ? list.Sealers : [];

    private static TimeSpan? MedianOf(IEnumerable<TimeSpan?> times) =>
        times.OfType<TimeSpan>().Order().ToList() is [_, ..] known ? known[known.Count / 2] : null;

    /// <summary>The time until a block was final, and the delay of each sealer's vote; null for a vote that had not come.</summary>
    private sealed record FinalBlock(TimeSpan Delay, Dictionary<Hash256, TimeSpan?> Votes);

    /// <summary>When each of the last blocks, or one sealer's vote for it, was first seen.</summary>
    private sealed class Arrivals
    {
        private readonly OrderedDictionary<Hash256, long> _first = [];

        public long? Find(Hash256 block) => _first.TryGetValue(block, out var timestamp) ? timestamp : null;

        public void Note(Hash256 block, long timestamp)
        {
            if (_first.TryAdd(block, timestamp) && _first.Count > MaxOpen) _first.RemoveAt(0);
        }
    }
}
