using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Votes;

/// <summary>Finds the key whose blocks split the votes. Votes may be added on any thread.</summary>
/// <remarks>
/// Every split has two sides, and one of them can be honest. The key that takes part again and again is named, but
/// that is no evidence: a distant or overloaded sealer causes splits too.
/// </remarks>
internal sealed class SplitVotes(IChainStore chain, TimeProvider time)
{
    /// <summary>The splits from which on a key is named. Honest sealers cause single ones.</summary>
    private const int LeastSplits = 4;

    /// <summary>The most splits that are remembered, and the most blocks of one height.</summary>
    private const int MaxSplits = 20, MaxRivals = 16;

    /// <summary>The heights without a split that end the report. Only fast blocks get there within ten block times.</summary>
    private const int CalmHeights = 30;

    private readonly Lock _lock = new();

    /// <summary>The blocks with prepares at the heights that are not judged yet.</summary>
    private readonly SortedDictionary<int, List<Hash256>> _prepared = [];

    /// <summary>For each recent split, the sealers of the rival blocks.</summary>
    private readonly Queue<Hash256[]> _splits = [];

    private int _judged;
    private (long At, int Height) _lastSplit;

    public void Add(Ballot ballot)
    {
        using var locked = _lock.EnterScope();
        if (ballot.Kind != VoteKind.Prepare || ballot.Height <= _judged) return;
        if (!_prepared.TryGetValue(ballot.Height, out var blocks)) _prepared[ballot.Height] = blocks = [];
        if (blocks.Count < MaxRivals && !blocks.Contains(ballot.Block)) blocks.Add(ballot.Block);
    }

    /// <summary>Notes a quorum of commits. Rivals at its height have done no harm.</summary>
    public void NoteCommitted(int height)
    {
        lock (_lock) _prepared.Remove(height);
    }

    /// <summary>Judges the heights that the votes have left, and names the key; null while splits are rare. One call at a time.</summary>
    public async Task<string?> Describe(NetworkDefinition network, int finalHeight, int tipHeight)
    {
        if (time.GetElapsedTime(_lastSplit.At) > PaceWatch.LongestWait(network) || finalHeight > _lastSplit.Height + CalmHeights)
            _splits.Clear();
        foreach (var rivals in TakeRivals(Math.Max(finalHeight, tipHeight - Round.WithoutLeader))) await Count(rivals);
        var sealers = network.SealersAt(tipHeight + 1);
        var most = _splits.SelectMany(keys => keys).CountBy(key => key).GroupBy(one => one.Value, one => one.Key).MaxBy(keys => keys.Key);
        return most is not { Key: >= LeastSplits } || !most.All(sealers.Contains) ? null
            : $"Rival blocks have split the votes at {_splits.Count} recent heights, which delays payments. At {most.Key} of them, a rival "
                + $"was sealed by {string.Join(" and by ", most.Select(Stall.Short))}. Run bloom status at that sealer, and check its "
                + "load and its connections";
    }

    private List<List<Hash256>> TakeRivals(int upTo)
    {
        using var locked = _lock.EnterScope();
        var passed = _prepared.TakeWhile(one => one.Key <= upTo).ToList();
        foreach (var (height, _) in passed) _prepared.Remove(height);
        _judged = upTo;
        return [.. passed.Select(one => one.Value).Where(blocks => blocks.Count > 1)];
    }

    private async Task Count(List<Hash256> rivals)
    {
        var sealers = new List<Hash256>();
        foreach (var block in rivals)
        {
            if (await chain.FindHeader(block) is not null) sealers.Add((await chain.ReadOutlines(block, 1))[0].Sealer);
        }

        if (sealers.Count < 2) return;
        if (_splits.Count == MaxSplits) _splits.Dequeue();
        _splits.Enqueue([.. sealers.Distinct()]);
        _lastSplit = (time.GetTimestamp(), _judged);
    }
}
