using System.Buffers.Binary;
using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Ledger.Storage;

/// <summary>
/// Assigns row ids to blocks before they are written, in the same way for both databases. The caller holds the write lock.
/// </summary>
internal static class Placement
{
    /// <summary>Checks that an append is a chain of blocks on the expected tip.</summary>
    /// <exception cref="ArgumentException">It is not: a bug in the caller.</exception>
    public static void RequireChain(ChainTip? expected, IReadOnlyList<StoredBlock> blocks)
    {
        if (blocks.Count == 0)
            throw new ArgumentException("an append needs a block", nameof(blocks));

        var (parent, height) = expected is null ? (default, 0) : (expected.Hash, expected.Height + 1);
        foreach (var block in blocks)
        {
            if (block.ParentHash != parent)
                throw new ArgumentException($"block {block.Hash} is on {block.ParentHash}, not on {parent}", nameof(blocks));
            if (block.Height != height)
                throw new ArgumentException($"block {block.Hash} has height {block.Height}, not {height}", nameof(blocks));
            (parent, height) = (block.Hash, height + 1);
        }
    }

    /// <summary>Returns the hashes of the blocks and their parents. The caller looks up their rows before <see cref="Place"/>.</summary>
    public static HashSet<Hash256> HashesToFind(IReadOnlyList<StoredBlock> blocks)
    {
        var hashes = new HashSet<Hash256>(blocks.Count + 1);
        foreach (var block in blocks)
        {
            hashes.Add(block.Hash);
            if (!block.ParentHash.IsZero)
                hashes.Add(block.ParentHash);
        }

        return hashes;
    }

    /// <summary>Assigns the next row ids to the blocks that are not stored yet.</summary>
    /// <param name="blocks">The blocks; the parent of each is stored or comes earlier.</param>
    /// <param name="rows">The stored rows among <see cref="HashesToFind"/>. The new rows are added to it.</param>
    /// <param name="nextId">The first free row id.</param>
    public static List<PlacedBlock> Place(IReadOnlyList<StoredBlock> blocks, Dictionary<Hash256, HeaderRow> rows, long nextId)
    {
        var placed = new List<PlacedBlock>(blocks.Count);
        foreach (var block in blocks)
        {
            var parentId = ParentOf(block, rows);
            var isNew = rows.TryAdd(block.Hash, new HeaderRow(nextId, block.Height));
            placed.Add(new PlacedBlock(block, rows[block.Hash].Id, parentId, isNew));
            nextId += isNew ? 1 : 0;
        }

        return placed;
    }

    private static long? ParentOf(StoredBlock block, Dictionary<Hash256, HeaderRow> rows)
    {
        if (block.Height == 0 && block.ParentHash.IsZero)
            return null;
        if (!rows.TryGetValue(block.ParentHash, out var parent))
            throw new ArgumentException($"block {block.Hash} is on {block.ParentHash}, which is not stored", nameof(block));
        if (parent.Height != block.Height - 1)
            throw new ArgumentException($"block {block.Hash} has height {block.Height} on a parent of height {parent.Height}", nameof(block));
        return parent.Id;
    }
}

/// <summary>The row of a stored header.</summary>
internal readonly record struct HeaderRow(long Id, int Height);

/// <summary>
/// A block with the ids of its row and its parent's row. <paramref name="IsNew"/> is false if the block is stored already.
/// </summary>
internal readonly record struct PlacedBlock(StoredBlock Block, long Id, long? ParentId, bool IsNew);

/// <summary>
/// The outputs that a run of consecutive blocks creates and spends. An output that is created and spent within the run is written once, as
/// spent.
/// </summary>
internal sealed class CoinChanges
{
    private readonly OrderedDictionary<OutPoint, StoredCoin> _made = [];
    private readonly List<(OutPoint Output, int Height)> _spent = [];
    private readonly List<SignerRow> _signers = [];

    /// <summary>Outputs that the blocks create, in their order.</summary>
    public IReadOnlyDictionary<OutPoint, StoredCoin> Made => _made;

    /// <summary>Outputs of earlier blocks that these blocks spend, with the height of the spending block.</summary>
    public IReadOnlyList<(OutPoint Output, int Height)> Spent => _spent;

    /// <summary>The records of signers in the blocks.</summary>
    public IReadOnlyList<SignerRow> Signers => _signers;

    /// <summary>Collects the changes of several blocks.</summary>
    public static CoinChanges Of(IReadOnlyList<StoredBlock> blocks)
    {
        var changes = new CoinChanges();
        changes._made.EnsureCapacity(blocks.Sum(block => block.Transactions.Sum(transaction => transaction.Outputs.Count)));
        changes._spent.EnsureCapacity(blocks.Sum(block => block.Transactions.Count));
        foreach (var block in blocks) changes.Add(block.Transactions, block.Height);
        return changes;
    }

    /// <summary>Adds the transactions of the next block.</summary>
    public void Add(IReadOnlyList<Transaction> transactions, int height)
    {
        _signers.AddRange(SignerRow.Of(transactions, height));
        foreach (var transaction in transactions)
        {
            if (!transaction.CreatesCoins)
            {
                foreach (var input in transaction.Inputs) Spend(input.Spends, height);
            }

            for (var i = 0; i < transaction.Outputs.Count; i++)
            {
                var output = transaction.Outputs[i];
                _made.Add(
                    new OutPoint(transaction.Id, (uint)i),
                    new StoredCoin(new Coin(output.Amount, output.Address, height, transaction.IsCoinbase), null));
            }
        }
    }

    /// <summary>
    /// Creates the exception for a block that spends a missing or spent output. Stored branches are valid, so it means a bug or a database
    /// that was edited by hand.
    /// </summary>
    public static ChainStoreException NotUnspent() => new(
        "the outputs in the chain store do not match its blocks: an output to spend is missing or spent", isTransient: false, null);

    private void Spend(OutPoint output, int height)
    {
        if (_made.TryGetValue(output, out var made)) _made[output] = made with { SpentHeight = height };
        else _spent.Add((output, height));
    }
}

/// <summary>What a run of consecutive blocks adds to the history: a row for each transaction and address, with the balance after it.</summary>
/// <remarks>It omits <see cref="DataOutputs"/>. But a coinbase always has a row for its first address, which can hold the supply.</remarks>
/// <param name="start">The height of the first block.</param>
internal sealed class HistoryChanges(int start)
{
    /// <summary>The number of outputs and inputs to add in one transaction, so that other writers do not wait long. A block is never divided.</summary>
    private const int Limit = 5_000;

    private readonly List<(TransactionPlace Place, Transaction Transaction, bool IsLast)> _transactions = [];
    private readonly Dictionary<Hash256, Transaction> _makers = [];
    private readonly List<OutPoint> _spent = [];
    private readonly HashSet<OutPoint> _owned = [];
    private int _size;

    /// <summary>Whether no further block should be added.</summary>
    public bool IsFull => _size >= Limit;

    /// <summary>The height of the block before the first one.</summary>
    public int Before => start - 1;

    /// <summary>The outputs of earlier blocks that these blocks spend.</summary>
    public IReadOnlyList<OutPoint> Spent => _spent;

    /// <summary>The first output of each transaction of the blocks.</summary>
    public IEnumerable<OutPoint> FirstOutputs => _makers.Keys.Select(txid => new OutPoint(txid, 0));

    /// <summary>The addresses that get a row for an output of the blocks.</summary>
    public IEnumerable<Hash256> Payees => _makers.Values
        .SelectMany(maker => maker.Outputs.Where((_, index) => HasRow(maker, index))).Select(output => output.Address).Distinct();

    /// <summary>The outputs of amount 0 that the blocks create.</summary>
    public IEnumerable<OutPoint> WithoutAmount =>
        from maker in _makers.Values
        from output in maker.Outputs.Index()
        where output.Item.Amount == 0
        select new OutPoint(maker.Id, (uint)output.Index);

    /// <summary>Lets some of <see cref="WithoutAmount"/> count like other outputs, because their stored rows are no data.</summary>
    public void KeepOwners(IEnumerable<OutPoint> outputs) => _owned.UnionWith(outputs);

    /// <summary>Collects the changes of several blocks.</summary>
    public static HistoryChanges Of(IReadOnlyList<StoredBlock> blocks)
    {
        var changes = new HistoryChanges(blocks[0].Height);
        var transactions = blocks.Sum(block => block.Transactions.Count);
        changes._transactions.EnsureCapacity(transactions);
        changes._makers.EnsureCapacity(transactions);
        changes._spent.EnsureCapacity(transactions);
        foreach (var block in blocks) changes.Add(block.Transactions, block.Height);
        return changes;
    }

    public void Add(IReadOnlyList<Transaction> transactions, int height)
    {
        for (var position = 0; position < transactions.Count; position++)
        {
            var transaction = transactions[position];
            _transactions.Add((new TransactionPlace(height, position), transaction, position == transactions.Count - 1));
            _size += transaction.Inputs.Count + transaction.Outputs.Count;
            foreach (var input in transaction.CreatesCoins ? [] : transaction.Inputs)
            {
                if (!_makers.ContainsKey(input.Spends.TxId)) _spent.Add(input.Spends);
            }

            _makers.Add(transaction.Id, transaction);
        }
    }

    /// <summary>Returns the rows in the order of the chain.</summary>
    public List<HistoryRow> Rows(HistoryBefore before)
    {
        var usual = 2 * _transactions.Count;   // a payer and a payee
        var (rows, latest, supply) = (new List<HistoryRow>(usual), new Dictionary<Hash256, HistoryRow>(usual), before.Supply);
        foreach (var (place, transaction, isLast) in _transactions)
        {
            for (var i = 0; i < transaction.Outputs.Count; i++)
            {
                var output = transaction.Outputs[i];
                if (IsOwned(transaction, i)) RowOf(output.Address).Receive(output.Amount);
                else if (HasRow(transaction, i)) RowOf(output.Address);
                supply = supply?.Add(output.Amount);
            }

            // The inputs come last, so that no sum is negative in between.
            foreach (var input in transaction.CreatesCoins ? [] : transaction.Inputs)
            {
                var owned = !_makers.TryGetValue(input.Spends.TxId, out var maker) ? before.FindSpent(input.Spends)
                    : IsOwned(maker, (int)input.Spends.Index) ? maker.Outputs[(int)input.Spends.Index]
                    : null;
                if (owned is { } output) RowOf(output.Address).Send(output.Amount);
                supply = supply?.Remove(owned?.Amount ?? 0);
            }

            if (!isLast) continue;
            for (var i = rows.Count - 1; i >= 0 && rows[i].Place == rows[^1].Place; i--) rows[i].Supply = supply;

            HistoryRow RowOf(Hash256 address)
            {
                var last = latest.GetValueOrDefault(address);
                if (last?.Place == place) return last;
                var balance = before.Supply is null ? null : last is null ? before.FindBalance(address) : last.Balance;
                rows.Add(latest[address] = new HistoryRow(place, transaction.Id, address, balance));
                return rows[^1];
            }
        }

        return rows;
    }

    private bool IsOwned(Transaction maker, int index) => maker.Outputs[index].Amount > 0 || _owned.Contains(new(maker.Id, (uint)index));

    private bool HasRow(Transaction maker, int index) => IsOwned(maker, index) || (index == 0 && maker.IsCoinbase);
}

/// <summary>What the store knows of the chain before the first block of a <see cref="HistoryChanges"/>.</summary>
/// <param name="Supply">All unspent outputs; null if the history lacks balances there. The new rows then lack them too.</param>
/// <param name="FindSpent">Returns one of <see cref="HistoryChanges.Spent"/>; null if it is only data. Throws if it is missing.</param>
/// <param name="FindBalance">Returns the unspent outputs of a payee or a payer. An address without a row has none.</param>
internal sealed record HistoryBefore(
    UnspentSum? Supply, Func<OutPoint, TransactionOutput?> FindSpent, Func<Hash256, UnspentSum> FindBalance);

/// <summary>What a transaction does to an address.</summary>
internal sealed class HistoryRow(TransactionPlace place, Hash256 txid, Hash256 address, UnspentSum? balance)
{
    private UInt128 _received, _sent;

    public TransactionPlace Place => place;

    public Hash256 TxId => txid;

    public Hash256 Address => address;

    /// <summary>The sum of the outputs that it pays to the address, as the 64 bits that the databases store.</summary>
    public long Received => (long)ulong.CreateSaturating(_received);

    /// <summary>The same of the address's outputs that it spends.</summary>
    public long Sent => (long)ulong.CreateSaturating(_sent);

    /// <summary>The unspent outputs of the address after the transaction; null if they are not known yet.</summary>
    public UnspentSum? Balance { get; private set; } = balance;

    /// <summary>All unspent outputs after the block; null if they are not known yet, and in all but the last rows of the block.</summary>
    public UnspentSum? Supply { get; set; }

    public void Receive(ulong amount) => (_received, Balance) = (_received + amount, Balance?.Add(amount));

    public void Send(ulong amount) => (_sent, Balance) = (_sent + amount, Balance?.Remove(amount));
}

/// <summary>The sum, in units, and the number of unspent outputs.</summary>
internal readonly record struct UnspentSum(UInt128 Amount, long Outputs)
{
    public UnspentSum Add(ulong amount) => new(Amount + amount, Outputs + 1);

    public UnspentSum Remove(ulong amount) => new(Amount - amount, Outputs - 1);

    /// <summary>Encodes the sum as the history stores it: big-endian without leading zeros.</summary>
    public byte[] ToBytes()
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, Amount);
        return bytes.TrimStart((byte)0).ToArray();
    }

    /// <summary>Decodes the result of <see cref="ToBytes"/>.</summary>
    public static UInt128 AmountOf(ReadOnlySpan<byte> bytes)
    {
        var amount = UInt128.Zero;
        foreach (var next in bytes) amount = (amount << 8) | next;
        return amount;
    }
}

/// <summary>How far the history reaches.</summary>
/// <param name="Last">Its last block; null if it has none.</param>
/// <param name="Height">The height of that block; -1 if it has none.</param>
/// <param name="OnBestChain">Whether that block is on the best chain. It is not if a program that does not know the history has reorganised the chain.</param>
/// <param name="Tip">The height of the tip; -1 while the store is empty.</param>
/// <param name="HasBalances">Whether its last rows have balances. They do not if a program that does not know them has written the rows.</param>
internal readonly record struct HistoryReach(Hash256? Last, int Height, bool OnBestChain, int Tip, bool HasBalances)
{
    public bool IsComplete => Height == Tip && (OnBestChain || Last is null) && HasBalances;
}
