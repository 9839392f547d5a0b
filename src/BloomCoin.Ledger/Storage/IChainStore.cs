using BloomCoin.Chain;

namespace BloomCoin.Ledger.Storage;

/// <summary>Stores every accepted block, on all branches, and which of them form the best chain.</summary>
/// <remarks>
/// The store decides between concurrent writers: <see cref="Append"/> and <see cref="Reorganise"/> run in one transaction each and apply
/// only while the tip is the one that the caller expects (compare and swap). Acknowledged writes survive kill -9. Each read sees one
/// consistent state; the tip may move between two reads.
/// </remarks>
public interface IChainStore
{
    /// <summary>Returns the best block; null while the store is empty.</summary>
    Task<ChainTip?> ReadTip(CancellationToken cancellation = default);

    /// <summary>
    /// Extends the best chain by consecutive blocks and updates the outputs. The first block's parent is <paramref name="expected"/>, which
    /// is null for the genesis block of an empty store.
    /// </summary>
    /// <returns>False if the tip is not the expected one; nothing is stored then.</returns>
    Task<bool> Append(ChainTip? expected, IReadOnlyList<StoredBlock> blocks, CancellationToken cancellation = default);

    /// <summary>The same behind the fence: returns false too if the epoch of <see cref="IVoteStore.TakeOver"/> is not the newest.</summary>
    Task<bool> Append(long epoch, ChainTip? expected, IReadOnlyList<StoredBlock> blocks, CancellationToken cancellation = default);

    /// <summary>
    /// Stores blocks of a side branch. The parent of each is stored already or comes earlier in the list. Blocks that are already stored
    /// are skipped.
    /// </summary>
    Task StoreBranch(IReadOnlyList<StoredBlock> blocks, CancellationToken cancellation = default);

    /// <summary>
    /// Stores blocks as <see cref="StoreBranch"/> does, makes the branch that ends in <paramref name="newTip"/> the best chain, and updates
    /// the outputs in <see cref="ICoinStore"/>. The replaced blocks stay stored, and <see cref="IMempoolStore.ReadUndone"/> returns them.
    /// </summary>
    /// <returns>
    /// The height of the last block that both chains share; null if the tip is not the expected one, and nothing changes then.
    /// </returns>
    Task<int?> Reorganise(ChainTip expected, Hash256 newTip, IReadOnlyList<StoredBlock> blocks, CancellationToken cancellation = default);

    /// <summary>The same behind the fence: returns null too if the epoch of <see cref="IVoteStore.TakeOver"/> is not the newest.</summary>
    Task<int?> Reorganise(
        long epoch, ChainTip expected, Hash256 newTip, IReadOnlyList<StoredBlock> blocks, CancellationToken cancellation = default);

    /// <summary>Finds a header on any branch.</summary>
    Task<StoredHeader?> FindHeader(Hash256 hash, CancellationToken cancellation = default);

    /// <summary>Returns the height of each hash on the best chain, in the order given; -1 for hashes that are not on it.</summary>
    Task<int[]> Locate(IReadOnlyList<Hash256> hashes, CancellationToken cancellation = default);

    /// <summary>
    /// Finds where the branch that ends in <paramref name="hash"/> leaves the best chain, and its blocks from there; null if the block is
    /// not stored.
    /// </summary>
    Task<BranchPath?> FindBranch(Hash256 hash, CancellationToken cancellation = default);

    /// <summary>
    /// Reads the header of <paramref name="hash"/> and up to <paramref name="count"/> - 1 of its ancestors, oldest first, 92 bytes each.
    /// </summary>
    Task<byte[]> ReadAncestors(Hash256 hash, int count, CancellationToken cancellation = default);

    /// <summary>
    /// Reads up to <paramref name="count"/> headers of the best chain from height <paramref name="start"/> on, 92 bytes each.
    /// </summary>
    Task<byte[]> ReadHeaders(int start, int count, CancellationToken cancellation = default);

    /// <summary>
    /// Reads blocks of any branch by hash, in the order given; null for an unknown hash. Returns fewer once <paramref name="maxBytes"/> are
    /// read, but always at least one.
    /// </summary>
    Task<IReadOnlyList<byte[]?>> ReadBlocks(IReadOnlyList<Hash256> hashes, long maxBytes, CancellationToken cancellation = default);

    /// <summary>
    /// Reads summaries of up to <paramref name="count"/> blocks of the best chain from height <paramref name="start"/> on. Reads only a few
    /// bytes of each body.
    /// </summary>
    Task<IReadOnlyList<BlockOutline>> ReadOutlines(int start, int count, CancellationToken cancellation = default);

    /// <summary>Reads summaries of the best chain's blocks at some heights, by height, from one snapshot.</summary>
    Task<IReadOnlyDictionary<int, BlockOutline>> ReadOutlinesAt(IReadOnlySet<int> heights, CancellationToken cancellation = default);

    /// <summary>
    /// Reads summaries of <paramref name="hash"/> and up to <paramref name="count"/> - 1 of its ancestors on its own branch, oldest first.
    /// </summary>
    Task<IReadOnlyList<BlockOutline>> ReadOutlines(Hash256 hash, int count, CancellationToken cancellation = default);

    /// <summary>Commits a write that changes nothing, to test whether the store can accept a block.</summary>
    /// <returns>The server that committed it, as host:port; null for a local file.</returns>
    /// <exception cref="ChainStoreException">
    /// The store cannot be written, for example because the disk is full or because somebody holds a lock. <see cref="ChainStoreException.Condition"/> says what an
    /// operator must mend. There is none if the store is only busy.
    /// </exception>
    /// <exception cref="SchemaException">The tables have another layout than when the store was opened. Open it again.</exception>
    Task<string?> ProbeWrite(CancellationToken cancellation = default);
}

/// <summary>Questions that follow from those of <see cref="IChainStore"/>.</summary>
internal static class ChainStoreExtensions
{
    /// <summary>Counts the leading blocks that are stored, on any branch. Those on the best chain cost one query together.</summary>
    public static async Task<int> CountStored(this IChainStore store, List<Hash256> hashes)
    {
        var count = 0;
        while (count < hashes.Count && await store.FindHeader(hashes[count]) is { } header)
        {
            if (++count < hashes.Count && header.OnBestChain)
                count += (await store.Locate(hashes[count..])).TakeWhile(height => height >= 0).Count();
        }

        return count;
    }
}

/// <summary>A valid block to store. <paramref name="Work"/> is the total work of its chain, this block included.</summary>
public sealed record StoredBlock(Block Block, int Height, ChainWork Work)
{
    public Hash256 Hash => Block.Hash;

    public Hash256 ParentHash => Block.Header.PrevHash;

    public ReadOnlyMemory<byte> Bytes => Block.Bytes;

    /// <summary>The coins that exist from the start: a transaction of block 0 that is not in its bytes (spec/networks 1.6). Null for other blocks.</summary>
    public Transaction? GenesisTransaction { get; init; }

    public IReadOnlyList<Transaction> Transactions => GenesisTransaction is null ? Block.Transactions : [GenesisTransaction];
}

/// <summary>The summary of a block, for lists.</summary>
/// <param name="Header">The 92 bytes of the header.</param>
/// <param name="Length">Bytes of the whole block.</param>
/// <param name="Transactions">The number of transactions.</param>
/// <param name="Sealer">The first address that the coinbase pays (<see cref="Block.Sealer"/>).</param>
public sealed record BlockOutline(byte[] Header, int Length, int Transactions, Hash256 Sealer);

/// <summary>The part of a branch that is not on the best chain.</summary>
/// <param name="ForkHeight">The height of the last block that the branch shares with the best chain.</param>
/// <param name="Blocks">The blocks above it, oldest first; empty for a branch that ends on the best chain.</param>
public sealed record BranchPath(int ForkHeight, IReadOnlyList<Hash256> Blocks);

/// <summary>A stored header with its height, the total work of its chain, and its 92 bytes.</summary>
public sealed record StoredHeader(Hash256 Hash, int Height, ChainWork Work, bool OnBestChain, byte[] Header);
