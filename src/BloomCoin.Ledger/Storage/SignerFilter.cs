using BloomCoin.Chain;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Storage;

/// <summary>Knows which addresses have no record of signers, so that they cost no read. Thread-safe.</summary>
/// <remarks>
/// It never forgets an address, not even one whose record was undone. So once it has all addresses of the branch that ends in a block, it
/// <see cref="Covers"/> that block for good, whatever other silos write.
/// </remarks>
internal sealed class SignerFilter
{
    /// <summary>The most addresses. Beyond them, every address is looked up.</summary>
    // Memory: 2 MB. Tests: SignerFilterTests.
    public const int Limit = 100_000;

    /// <summary>The number of covered blocks that are remembered. The mempool and readers can be a few blocks behind the writer.</summary>
    private const int MaxCovered = 64;

    private readonly Lock _lock = new();
    private readonly RecentSet<Hash256> _covered = new(MaxCovered);

    /// <summary>The hash codes of the addresses; null if they are too many.</summary>
    private HashSet<int>? _addresses = [];

    private Hash256 _last;

    /// <summary>The block that was covered last; zero before the first.</summary>
    public Hash256 Last
    {
        get
        {
            lock (_lock) return _last;
        }
    }

    /// <summary>Returns whether <see cref="Select"/> is right for the branch that ends in a block.</summary>
    public bool Covers(Hash256 block)
    {
        lock (_lock) return _addresses is null || _covered.Contains(block);
    }

    /// <summary>Returns those of some addresses that may have a record, each once.</summary>
    public List<Hash256> Select(IEnumerable<Hash256> addresses)
    {
        using var locked = _lock.EnterScope();
        if (_addresses is { Count: 0 }) return [];
        return [.. addresses.Where(one => _addresses?.Contains(one.GetHashCode()) != false).Distinct()];
    }

    /// <summary>Covers a block.</summary>
    /// <param name="block">The block.</param>
    /// <param name="addresses">
    /// The addresses with records on its branch that a covered branch lacks, or <see cref="Limit"/> of them.
    /// </param>
    public void Cover(Hash256 block, IReadOnlyList<Hash256> addresses)
    {
        using var locked = _lock.EnterScope();
        _addresses?.UnionWith(addresses.Select(address => address.GetHashCode()));
        if (Math.Max(addresses.Count, _addresses?.Count ?? 0) >= Limit) _addresses = null;
        _covered.Add(_last = block);
    }

    /// <summary>Covers the last of consecutive blocks, if they follow a covered one and have no record. They need not be stored.</summary>
    public void Follow(IReadOnlyList<StoredBlock> blocks)
    {
        if (Covers(blocks[0].ParentHash) && !blocks.Any(block => block.Transactions.Any(SignerRecord.IsIn))) Cover(blocks[^1].Hash, []);
    }
}
