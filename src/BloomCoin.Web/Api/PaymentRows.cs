using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Wallet;

namespace BloomCoin.Web.Api;

/// <summary>
/// Reads the blocks between two heights as rows of payments, in parts. The rows of a transaction change each balance exactly as its inputs
/// and outputs do.
/// </summary>
/// <remarks>Memory: the blocks of one query, which are <see cref="MaxBytes"/> and one more block, and the rows of one part.</remarks>
internal sealed class PaymentRows(IStoredChain chain, ChainParameters network, int first, int last)
{
    /// <summary>The kinds of the rows that move no coins. Statements have them too.</summary>
    public const string Signers = "signers", Cancelled = "cancelled";

    /// <summary>The most blocks of one query, and the size at which its answer ends.</summary>
    private const int MaxBlocks = 500, MaxBytes = 256 * 1024;

    /// <summary>The number of inputs and outputs at which a part ends, and other reads get their turn.</summary>
    private const int PartSize = 2000;

    private readonly Queue<Entry> _unlisted = [];
    private int _next = first, _count = MaxBlocks;
    private Hash256? _parent;

    /// <summary>The place of the last row.</summary>
    private int _height = -1, _item;

    public bool IsAtEnd => _next > last && _unlisted.Count == 0;

    /// <exception cref="ChainReorganisedException">A block that was read has been replaced.</exception>
    public async Task<List<PaymentRow>> ReadNext(CancellationToken cancellation)
    {
        if (_unlisted.Count == 0) await ReadBlocks(cancellation);
        var (part, inputs) = (new List<Entry>(), new List<OutPoint>());
        for (var size = 0; size < PartSize && _unlisted.TryDequeue(out var entry);)
        {
            part.Add(entry);
            if (!entry.Transaction.CreatesCoins) inputs.AddRange(entry.Transaction.Inputs.Select(input => input.Spends));
            size += entry.Transaction.Inputs.Count + entry.Transaction.Outputs.Count;
        }

        var spent = Array.ConvertAll(await chain.ReadOutputs(inputs, cancellation), output => output ?? throw Reorganised());
        var (rows, used) = (new List<PaymentRow>(), 0);
        foreach (var entry in part)
        {
            var count = entry.Transaction.CreatesCoins ? 0 : entry.Transaction.Inputs.Count;
            List(entry, spent.AsSpan(used, count), rows);
            used += count;
        }

        return rows;
    }

    private async Task ReadBlocks(CancellationToken cancellation)
    {
        var blocks = await chain.ReadBlocks(_next, Math.Min(_count, last + 1 - _next), MaxBytes, cancellation);
        if (blocks.Count == 0) throw Reorganised();
        foreach (var block in blocks)
        {
            if (_parent is not null && block.Header.PrevHash != _parent) throw Reorganised();
            var time = DateTimeOffset.FromUnixTimeSeconds(block.Header.Timestamp);
            foreach (var transaction in _next == 0 && network.GenesisTransaction is { } coins ? [coins] : block.Transactions)
                _unlisted.Enqueue(new(transaction, _next, time));
            (_next, _parent) = (_next + 1, block.Hash);
        }

        _count = Math.Min(MaxBlocks, 2 * blocks.Count);   // each header that is asked for costs time, also if its block does not fit
    }

    private void List(Entry entry, ReadOnlySpan<TransactionOutput> spent, List<PaymentRow> rows)
    {
        var (transaction, height, time) = entry;
        if (height != _height) (_height, _item) = (height, 0);
        var payer = spent is [var input, ..] ? input.Address : (Hash256?)null;
        if (network.Rules.HasSigners(height) && SignerRecord.IsIn(transaction)) Add(Signers, payer, null, 0);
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

    /// <summary>A transaction, with the height and the time of its block.</summary>
    private readonly record struct Entry(Transaction Transaction, int Height, DateTimeOffset Time);
}
