using BloomCoin.Chain;
using BloomCoin.Wallet;

namespace BloomCoin.Client.Reading;

/// <summary>The best chain, as <see cref="PaymentRows"/> reads it: from a silo's store, or through the grains of a node.</summary>
internal interface IPaymentSource
{
    /// <inheritdoc cref="Abstractions.IStoredChain.ReadBlocks"/>
    Task<IReadOnlyList<Block>> ReadBlocks(int start, int count, int maxBytes, CancellationToken cancellation);

    /// <inheritdoc cref="Abstractions.IStoredChain.ReadOutputs"/>
    Task<TransactionOutput?[]> ReadOutputs(IReadOnlyList<OutPoint> outputs, CancellationToken cancellation);

    /// <summary>Returns the transactions of block 0. The coins that exist from the start are not in that block's bytes.</summary>
    Task<IReadOnlyList<Transaction>> ReadFirstTransactions(Block genesis, CancellationToken cancellation);

    /// <summary>Returns whether a record of signers in the final block at a height takes effect.</summary>
    Task<bool> HasSigners(int height, CancellationToken cancellation);
}

/// <summary>
/// Reads a range of final blocks as rows of payments, in parts. The rows of a transaction change each balance exactly as its inputs and
/// outputs do.
/// </summary>
/// <remarks>Memory: the blocks of one query, which are <see cref="MaxBytes"/> and one more block, and the rows of one part.</remarks>
/// <param name="chain">The chain.</param>
/// <param name="after">The position before the first block. If it has a hash, the first block must follow that hash.</param>
/// <param name="end">The last row. It comes only if the blocks have led to the block that it names.</param>
internal sealed class PaymentRows(IPaymentSource chain, TablePosition after, PaymentRow end)
{
    /// <summary>
    /// The distance between two rows of the kind <see cref="PaymentRow.Milestone"/>. Millions of blocks in a row can have no payment and no
    /// reward, and clients and proxies end a silent answer.
    /// </summary>
    public const int MilestoneEvery = 10_000;

    /// <summary>The kinds of the rows that move no coins. Statements have them too.</summary>
    public const string Signers = "signers", Cancelled = "cancelled";

    /// <summary>The most blocks of one query, and the size at which its answer ends.</summary>
    private const int MaxBlocks = 500, MaxBytes = 256 * 1024;

    /// <summary>The number of inputs and outputs at which a part ends, and other reads get their turn.</summary>
    private const int PartSize = 2000;

    private readonly Queue<Entry> _unlisted = [];
    private int _next = after.Height + 1, _count = MaxBlocks;
    private Hash256? _parent = after.Block;

    /// <summary>The place of the last row.</summary>
    private int _height = -1, _item;

    /// <summary>Whether the last row has been returned.</summary>
    public bool IsAtEnd { get; private set; }

    /// <exception cref="ChainReorganisedException">The blocks do not lead from the position to the end.</exception>
    public async Task<List<PaymentRow>> ReadNext(CancellationToken cancellation)
    {
        if (_unlisted.Count == 0 && _next <= end.Height) await ReadBlocks(cancellation);
        var (part, inputs) = (new List<Entry>(), new List<OutPoint>());
        for (var size = 0; size < PartSize && _unlisted.TryDequeue(out var entry);)
        {
            part.Add(entry);
            if (entry.Transaction is not { } transaction) continue;
            if (!transaction.CreatesCoins) inputs.AddRange(transaction.Inputs.Select(input => input.Spends));
            size += transaction.Inputs.Count + transaction.Outputs.Count;
        }

        var found = inputs.Count == 0 ? [] : await chain.ReadOutputs(inputs, cancellation);
        var (spent, rows, used) = (Array.ConvertAll(found, output => output ?? throw Reorganised()), new List<PaymentRow>(), 0);
        foreach (var (transaction, height, time) in part)
        {
            if (transaction is null)
            {
                rows.Add(new(height, time, PaymentRow.Milestone));
                continue;
            }

            var setsSigners = SignerRecord.IsIn(transaction) && await chain.HasSigners(height, cancellation);
            var count = transaction.CreatesCoins ? 0 : transaction.Inputs.Count;
            List(transaction, height, time, setsSigners, spent.AsSpan(used, count), rows);
            used += count;
        }

        if (_unlisted.Count > 0 || _next <= end.Height) return rows;
        if (_parent is not null && _parent != end.Txid) throw Reorganised();
        IsAtEnd = true;
        rows.Add(end);
        return rows;
    }

    private async Task ReadBlocks(CancellationToken cancellation)
    {
        var blocks = await chain.ReadBlocks(_next, Math.Min(_count, end.Height + 1 - _next), MaxBytes, cancellation);
        if (blocks.Count == 0) throw Reorganised();
        foreach (var block in blocks)
        {
            if (_parent is not null && block.Header.PrevHash != _parent) throw Reorganised();
            var time = DateTimeOffset.FromUnixTimeSeconds(block.Header.Timestamp);
            if (_next > 0 && _next % MilestoneEvery == 0) _unlisted.Enqueue(new(null, _next, time));
            foreach (var transaction in _next == 0 ? await chain.ReadFirstTransactions(block, cancellation) : block.Transactions)
                _unlisted.Enqueue(new(transaction, _next, time));
            (_next, _parent) = (_next + 1, block.Hash);
        }

        _count = Math.Min(MaxBlocks, 2 * blocks.Count);   // each header that is asked for costs time, also if its block does not fit
    }

    private void List(
        Transaction transaction, int height, DateTimeOffset time, bool setsSigners, ReadOnlySpan<TransactionOutput> spent,
        List<PaymentRow> rows)
    {
        if (height != _height) (_height, _item) = (height, 0);
        var payer = spent is [var input, ..] ? input.Address : (Hash256?)null;
        if (setsSigners) Add(Signers, payer, null, 0);
        if (Mark.Cancels(transaction)) Add(Cancelled, payer, null, 0);

        var unpaid = Int128.Zero;
        OrderedDictionary<Hash256, ulong>? others = null;
        foreach (var (amount, owner) in spent)
        {
            unpaid += amount;
            if (owner != payer) (others ??= [])[owner] = others.GetValueOrDefault(owner) + amount;
        }

        if (others is not null)
        {
            foreach (var (owner, amount) in others) Add("contribution", owner, payer, amount);
        }

        var kind = transaction.IsCoinbase ? "reward" : transaction.IsGenesis ? "allocation" : "payment";
        var references = PaymentReference.ReadAll(transaction.Outputs);
        for (var i = 0; i < references.Length; i++)
        {
            var (amount, payee) = transaction.Outputs[i];
            unpaid -= amount;

            // An output to the payer is change, unless a reference makes it a payment that somebody may look for.
            if (amount > 0 && (payee != payer || references[i] is not null)) Add(kind, payer, payee, amount, i, references[i]);
        }

        if (unpaid > 0) Add("fee", payer, null, (ulong)unpaid);

        void Add(string name, Hash256? from, Hash256? to, ulong amount, int? output = null, string? reference = null) =>
            rows.Add(new(height, time, name)
            {
                Item = _item++,
                Txid = transaction.Id,
                Output = output,
                Payer = from,
                Payee = to,
                Amount = amount,
                Reference = reference,
            });
    }

    private ChainReorganisedException Reorganised() => new($"the chain was reorganised below height {_next}");

    /// <summary>A transaction, or null for a milestone, with the height and the time of its block.</summary>
    private readonly record struct Entry(Transaction? Transaction, int Height, DateTimeOffset Time);
}
