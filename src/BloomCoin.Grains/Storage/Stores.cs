using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Peering;
using BloomCoin.Peering.Addresses;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Grains.Storage;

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
    Task<string?> ProbeWrite(CancellationToken cancellation = default);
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

/// <summary>
/// The outputs of the best chain. Spent outputs stay, with the height that spent them, so that a reorganisation can restore the outputs at
/// any height.
/// </summary>
/// <remarks>Only <see cref="IChainStore.Append"/> and <see cref="IChainStore.Reorganise"/> write them, in their own transactions.</remarks>
public interface ICoinStore
{
    /// <summary>Reads outputs in the order given; null for an output that is not on the best chain.</summary>
    Task<IReadOnlyList<StoredCoin?>> ReadCoins(IReadOnlyList<OutPoint> outputs, CancellationToken cancellation = default);

    /// <summary>
    /// Returns the balance of an address. Reads its last row in the history, however many outputs it has; only while <see cref="ExtendHistory"/> has
    /// work to do, it may have to read all of them.
    /// </summary>
    Task<AddressBalance> ReadBalance(Hash256 address, CancellationToken cancellation = default);

    /// <summary>
    /// Reads one page of an address's unspent outputs, ordered by txid and position. <paramref name="after"/> is the last one of the
    /// previous page; null for the first page.
    /// </summary>
    Task<IReadOnlyList<Unspent>> ReadUnspent(Hash256 address, OutPoint? after, int count, CancellationToken cancellation = default);

    /// <summary>
    /// Reads one page of an address's unspent outputs, largest first. <paramref name="after"/> is the last one of the previous page, which may have been
    /// spent since; null for the first page.
    /// </summary>
    Task<IReadOnlyList<Unspent>> ReadLargest(Hash256 address, Unspent? after, int count, CancellationToken cancellation = default);

    /// <summary>
    /// Reads one page of the transactions that paid an address or were paid by it, newest first. <paramref name="before"/> is the last one of the
    /// previous page; null for the first page.
    /// </summary>
    Task<AddressPayments> ReadHistory(Hash256 address, TransactionPlace? before, int count, CancellationToken cancellation = default);

    /// <summary>
    /// Reads the first payments of each of <paramref name="count"/> blocks from height <paramref name="start"/> on, newest block first. Outputs that
    /// return to an address that paid the transaction are not payments, and neither are coinbases.
    /// </summary>
    Task<IReadOnlyList<BlockPayment>> ReadPayments(int start, int count, int perBlock, CancellationToken cancellation = default);

    /// <summary>
    /// Adds the next blocks to the history of addresses, or the balances to its next rows, in one short transaction. Needed for a chain that was stored
    /// before schema version 8, and after a program that does not know this schema has written blocks. Otherwise every write keeps the history complete.
    /// </summary>
    /// <returns>Whether the history is complete now.</returns>
    Task<bool> ExtendHistory(CancellationToken cancellation = default);

    /// <summary>Returns the sum of all unspent outputs. Reads one row, or all outputs when <see cref="ReadBalance"/> does.</summary>
    Task<Supply> ReadSupply(CancellationToken cancellation = default);
}

/// <summary>
/// An output of the best chain. <paramref name="SpentHeight"/> is the height of the block that spends it; null while it is unspent.
/// </summary>
public readonly record struct StoredCoin(Coin Coin, int? SpentHeight);

/// <summary>The balance of an address at a tip, in units.</summary>
/// <param name="Tip">The tip; null while the store is empty.</param>
/// <param name="Total">The sum of its unspent outputs.</param>
/// <param name="Immature">
/// The part of <paramref name="Total"/> that the next block may not spend: coinbase outputs that are younger than 7 blocks.
/// </param>
/// <param name="Outputs">The number of unspent outputs.</param>
public sealed record AddressBalance(ChainTip? Tip, UInt128 Total, ulong Immature, long Outputs);

/// <summary>
/// The mempool's transactions, and undone blocks: those that a reorganisation removed from the best chain and whose transactions are not
/// back in the mempool yet.
/// </summary>
/// <remarks>
/// <see cref="IChainStore.Reorganise"/> records the undone blocks in its own transaction, and <see cref="Change"/> deletes them only
/// once their transactions are stored. So no transaction is lost, whenever the process dies.
/// </remarks>
public interface IMempoolStore
{
    /// <summary>
    /// Reads one page of transactions in the order of their arrival. <paramref name="after"/> is the last
    /// <see cref="KeptTransaction.Number"/> of the previous page; 0 for the first page.
    /// </summary>
    Task<IReadOnlyList<KeptTransaction>> ReadTransactions(long after, int count, CancellationToken cancellation = default);

    /// <summary>Reads undone blocks, lowest first.</summary>
    Task<IReadOnlyList<UndoneBlock>> ReadUndone(int count, CancellationToken cancellation = default);

    /// <summary>Adds and removes transactions, all or none. Adding a stored transaction or removing an unknown one has no effect.</summary>
    /// <exception cref="SupersededException">A newer epoch of the writer exists.</exception>
    Task Change(WriterEpoch writer, MempoolChange change, CancellationToken cancellation = default);
}

/// <summary>A stored transaction of the mempool.</summary>
/// <param name="Number">Orders transactions by arrival. The store assigns it and ignores the value of a transaction that is added.</param>
/// <param name="Id">The txid.</param>
/// <param name="Received">When it arrived. Its expiry counts from here.</param>
/// <param name="IsLocal">True if a client of this node submitted it. The node then announces it again until it is in a block.</param>
/// <param name="Bytes">The encoded transaction.</param>
public sealed record KeptTransaction(long Number, Hash256 Id, DateTimeOffset Received, bool IsLocal, ReadOnlyMemory<byte> Bytes);

/// <summary>A block that a reorganisation removed from the best chain.</summary>
public sealed record UndoneBlock(Hash256 Hash, int Height, byte[] Bytes);

/// <summary>Changes to the mempool that are applied together.</summary>
/// <param name="Added">Transactions to store.</param>
/// <param name="Removed">Txids to delete.</param>
/// <param name="Returned">Hashes of undone blocks whose transactions are back in the mempool.</param>
public sealed record MempoolChange(
    IReadOnlyList<KeptTransaction> Added, IReadOnlyList<Hash256> Removed, IReadOnlyList<Hash256> Returned);

/// <summary>
/// Fencing for data with a single writer: each new activation takes the next epoch, and the store rejects writes of older epochs.
/// </summary>
public interface IWriterStore
{
    /// <summary>
    /// Takes the next epoch, which fences off all earlier ones. Waits for a write in progress, so that a read after this call sees
    /// everything that earlier epochs wrote.
    /// </summary>
    Task<WriterEpoch> TakeOver(string writer, CancellationToken cancellation = default);

    /// <summary>Checks that an epoch is still the newest.</summary>
    /// <exception cref="SupersededException">A newer epoch of the writer exists.</exception>
    Task Confirm(WriterEpoch writer, CancellationToken cancellation = default);
}

/// <summary>One activation's permission to write, valid until the next activation takes over.</summary>
/// <param name="Name">The data that it protects, for example "mempool".</param>
/// <param name="Epoch">The number of the activation, counted from 1.</param>
public sealed record WriterEpoch(string Name, long Epoch);

/// <summary>A newer epoch of the writer exists. Nothing was written.</summary>
public sealed class SupersededException(WriterEpoch writer)
    : StorageException(FormattableString.Invariant($"epoch {writer.Epoch} of writer {writer.Name} is superseded: a newer activation writes now"));

/// <summary>Reputation scores and bans of peers' addresses. They are separate, because different grains write them.</summary>
public interface IReputationStore
{
    /// <summary>Reads the score of an address; null if none is stored.</summary>
    Task<StoredScore?> ReadScore(string address, CancellationToken cancellation = default);

    /// <summary>Reads the scores that changed most recently, latest first.</summary>
    Task<IReadOnlyList<StoredScore>> ReadScores(int count, CancellationToken cancellation = default);

    /// <summary>Stores a score, unless the stored one is newer. A newer score comes from a later activation of the grain.</summary>
    Task SaveScore(StoredScore score, CancellationToken cancellation = default);

    /// <summary>
    /// Deletes scores that are older than a time, then the oldest ones until <paramref name="keep"/> remain. This bounds the number of scores
    /// that remote peers can add to the store.
    /// </summary>
    Task PruneScores(DateTimeOffset olderThan, int keep, CancellationToken cancellation = default);

    /// <summary>Reads bans that expire after a time, the latest expiry first.</summary>
    Task<IReadOnlyList<AddressBan>> ReadBans(DateTimeOffset after, int count, CancellationToken cancellation = default);

    /// <summary>
    /// Stores a ban, in place of an older one of the same address, and deletes the bans of the lifted addresses, in one transaction.
    /// </summary>
    /// <exception cref="SupersededException">A newer epoch of the writer exists.</exception>
    Task ChangeBans(WriterEpoch writer, AddressBan? added, IReadOnlyList<string> lifted, CancellationToken cancellation = default);
}

/// <summary>A stored reputation score.</summary>
/// <param name="Address">An IPv4 address, or an IPv6 /64.</param>
/// <param name="Score">From 0 to 2, as of <paramref name="At"/>.</param>
/// <param name="At">When the score was computed. It recovers from then on.</param>
public sealed record StoredScore(string Address, double Score, DateTimeOffset At);

/// <summary>The address book in the store: the addresses of other nodes, with the history of this node's connections to them.</summary>
public interface IAddressStore
{
    /// <summary>
    /// Returns the secret that decides each address's place in the book. The first call stores it; it never changes after that.
    /// </summary>
    /// <param name="fresh">The 32 random bytes to store if there is no secret yet.</param>
    /// <param name="cancellation">Stops the call.</param>
    Task<byte[]> GetSecret(byte[] fresh, CancellationToken cancellation = default);

    /// <summary>Reads one page of addresses, ordered by address and port.</summary>
    /// <param name="after">The last address of the previous page; null for the first page.</param>
    /// <param name="count">The size of a page.</param>
    /// <param name="cancellation">Stops the call.</param>
    Task<IReadOnlyList<KnownAddress>> ReadAddresses(NetworkAddress? after, int count, CancellationToken cancellation = default);

    /// <summary>Stores or replaces addresses, and deletes those without a <see cref="KnownAddress"/>, in one transaction.</summary>
    /// <exception cref="SupersededException">A newer epoch of the writer exists.</exception>
    Task Change(WriterEpoch writer, IReadOnlyList<(NetworkAddress Address, KnownAddress? Known)> changes, CancellationToken cancellation = default);
}

/// <summary>The storage cannot be used. The message is one line for the operator and contains no secrets.</summary>
public class StorageException : Exception
{
    public StorageException(string message) : base(message)
    {
    }

    public StorageException(string message, Exception? inner) : base(message, inner)
    {
    }
}

/// <summary>
/// The database failed. A write that ends with this exception was either applied completely or not at all: read the tip to find out.
/// </summary>
public sealed class ChainStoreException : StorageException
{
    public ChainStoreException(string message, bool isTransient, Exception? inner) : base(message, inner) => IsTransient = isTransient;

    /// <summary>
    /// True if a later attempt may succeed without an operator, for example after a lock timeout or a lost connection; false for a full
    /// disk.
    /// </summary>
    public bool IsTransient { get; }

    /// <summary>What an operator must mend; null if the failure concerns one call only, or if the store can be read but not written.</summary>
    public ConditionKind? Condition { get; init; }
}

/// <summary>The database's schema does not fit this program. Nothing was changed.</summary>
public sealed class SchemaException : StorageException
{
    public SchemaException(string message) : base(message)
    {
    }

    public SchemaException(string message, Exception inner) : base(message, inner)
    {
    }
}
