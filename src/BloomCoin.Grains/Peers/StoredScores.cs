using BloomCoin.Ledger.Storage;
using BloomCoin.Peering;

namespace BloomCoin.Grains.Peers;

/// <summary>The scores in the store by account, for sorting many peers. The workers of a silo share one copy for 10 s.</summary>
internal sealed class StoredScores(IReputationStore store, TimeProvider time)
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(10);

    private volatile Copy? _copy;

    public async Task<IReadOnlyDictionary<string, double>> Read()
    {
        if (_copy is { } copy && time.GetElapsedTime(copy.At) <= Lifetime) return copy.Scores;
        var (rows, now) = (await ReaderQueue.AsReader(() => store.ReadScores(BanListGrain.KeptScores)), time.GetUtcNow());
        var scores = rows.ToDictionary(row => row.Address, row => new ReputationScore(row.Score, row.At).ValueAt(now));
        _copy = new Copy(scores, time.GetTimestamp());
        return scores;
    }

    private sealed record Copy(Dictionary<string, double> Scores, long At);
}
