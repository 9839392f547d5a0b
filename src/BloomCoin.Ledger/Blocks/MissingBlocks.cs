using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Blocks;

/// <summary>Remembers which blocks the store lacks, so that the rules of finality ask for each of them once.</summary>
/// <remarks>
/// A node that is behind has votes for such blocks, and every step looks for them. On a slow store, these queries would leave the writer no
/// time to store the blocks. Used under the writer's lock.
/// </remarks>
internal sealed class MissingBlocks(IChainStore store)
{
    /// <summary>The most blocks that are remembered. A forgotten one only costs another query.</summary>
    private const int MaxKept = 1_000;

    private readonly RecentSet<Hash256> _hashes = new(MaxKept);

    public async Task<StoredHeader?> FindHeader(Hash256 hash)
    {
        if (_hashes.Contains(hash)) return null;
        var header = await store.FindHeader(hash);
        if (header is null) _hashes.Add(hash);
        return header;
    }

    /// <summary>Required whenever this writer or another one may have stored a block.</summary>
    public void Forget() => _hashes.Clear();
}
