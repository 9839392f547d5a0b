using System.Collections.Immutable;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Simulation.Finality.Stores;

/// <summary>The contents of a database. Immutable, so a backup or an earlier state costs nothing to keep.</summary>
/// <remarks>Never enumerate a dictionary with hashes as keys: its order differs from one process to the next.</remarks>
internal sealed record StoreState
{
    /// <summary>The blocks of all branches.</summary>
    public ImmutableDictionary<Hash256, LinkedBlock> Blocks { get; private init; } = [];

    /// <summary>The same blocks in the order in which they were stored.</summary>
    public ImmutableList<LinkedBlock> Arrivals { get; private init; } = [];

    /// <summary>The end of the best chain; null while the store is empty.</summary>
    public LinkedBlock? Tip { get; private init; }

    public ImmutableArray<LinkedBlock> Best => Tip?.Chain ?? [];

    public ImmutableList<LinkedBlock> Undone { get; init; } = [];

    public ImmutableList<KeptTransaction> Pool { get; init; } = [];

    public long PoolNumber { get; init; }

    public ImmutableDictionary<string, long> Writers { get; init; } = [];

    public long Epoch { get; init; }

    public long Revision { get; init; }

    /// <summary>The state of finality as JSON.</summary>
    public string? Finality { get; init; }

    public int FinalHeight { get; init; }

    public ImmutableSortedDictionary<int, VoteSet> Quorums { get; init; } = ImmutableSortedDictionary<int, VoteSet>.Empty;

    public ImmutableList<Evidence> Evidence { get; init; } = [];

    public ImmutableList<AmendmentProof> Amendments { get; init; } = [];

    public ImmutableList<Proposal> Proposals { get; init; } = [];

    public bool IsRestored { get; init; }

    public ChainFence Fence => new(Tip?.Hash ?? default, Epoch, Revision);

    /// <summary>Adds the blocks that are new, without moving the tip.</summary>
    public StoreState Add(IEnumerable<StoredBlock> blocks)
    {
        var state = this;
        foreach (var block in blocks.Where(block => !Blocks.ContainsKey(block.Hash)))
        {
            var parent = block.Height == 0 ? null : state.Blocks.GetValueOrDefault(block.ParentHash)
                ?? throw new ChainStoreException($"the parent of block {block.Hash} is not stored", isTransient: false, inner: null);
            var linked = new LinkedBlock(block, parent);
            state = state with { Blocks = state.Blocks.Add(block.Hash, linked), Arrivals = state.Arrivals.Add(linked) };
        }

        return state;
    }

    /// <summary>Makes the branch of a stored block the best chain, and records the blocks that leave it.</summary>
    public StoreState MoveTo(Hash256 hash)
    {
        var tip = Blocks.GetValueOrDefault(hash) ?? throw new ArgumentException($"block {hash} is not stored", nameof(hash));
        return this with { Tip = tip, Undone = Undone.AddRange(Best.Skip(FindFork(tip) + 1)).RemoveAll(tip.Contains) };
    }

    /// <summary>Returns the height of the last block that the branch of a block shares with the best chain.</summary>
    public int FindFork(LinkedBlock block) => Tip is null ? -1 : block.Chain.Last(Tip.Contains).Height;

    public VoteSet? FindCommits(int height) => Quorums.FirstOrDefault(quorum => quorum.Key >= height).Value;
}

/// <summary>A stored block with its ancestors, and the outputs after it.</summary>
internal sealed class LinkedBlock
{
    public LinkedBlock(StoredBlock stored, LinkedBlock? parent)
    {
        (Stored, Chain) = (stored, (parent?.Chain ?? []).Add(this));
        Coins = parent?.Coins ?? [];
        foreach (var transaction in stored.Transactions)
        {
            foreach (var spent in transaction.Inputs.Select(input => input.Spends).Where(Coins.ContainsKey))
                Coins = Coins.SetItem(spent, Coins[spent] with { SpentHeight = Height });
            foreach (var (index, (amount, address)) in transaction.Outputs.Index())
            {
                var coin = new Coin(amount, address, Height, transaction.IsCoinbase);
                Coins = Coins.SetItem(new OutPoint(transaction.Id, (uint)index), new StoredCoin(coin, SpentHeight: null));
            }
        }
    }

    public StoredBlock Stored { get; }

    /// <summary>The blocks from the genesis block up to this one.</summary>
    public ImmutableArray<LinkedBlock> Chain { get; }

    public ImmutableDictionary<OutPoint, StoredCoin> Coins { get; }

    public Hash256 Hash => Stored.Hash;

    public int Height => Stored.Height;

    public ChainTip Tip => new(Hash, Height, Stored.Work);

    public byte[] Header => Stored.Bytes[..BlockHeader.Length].ToArray();

    /// <summary>Returns whether a block is this one or one of its ancestors.</summary>
    public bool Contains(LinkedBlock block) => block.Height <= Height && Chain[block.Height].Hash == block.Hash;
}
