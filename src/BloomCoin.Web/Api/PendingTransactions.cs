using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Client.Facts;
using BloomCoin.Client.Reading;

namespace BloomCoin.Web.Api;

/// <summary>
/// Pending transactions with the addresses that pay and are paid, for all requests together. However many requests there are, the node is asked once a
/// second, and only for new transactions.
/// </summary>
/// <remarks>
/// Contains the 1000 transactions with the highest fee rates, and of new ones at most 8 MiB and 10 000 inputs in each query.
/// </remarks>
internal sealed class PendingTransactions(IBloomClient node, TimeProvider time) : IDisposable
{
    /// <summary>The number of pending transactions to read, highest fee rate first: the limit of <see cref="IMempoolClient.List"/>.</summary>
    public const int MaxTransactions = 1000;

    /// <summary>The most bytes of transactions to read in one call.</summary>
    private const int MaxBytes = 8 * 1024 * 1024;

    private static readonly TimeSpan Freshness = TimeSpan.FromSeconds(1);

    private readonly SemaphoreSlim _lock = new(1, 1);
    private IReadOnlyList<PendingTransaction> _latest = [];

    /// <summary>When the last query of the node began, and when its answer was last known to be outdated.</summary>
    private long _read, _invalidated;

    /// <summary>Whether the latest query has left transactions out because of its bounds.</summary>
    public bool IsCut { get; private set; }

    public void Dispose() => _lock.Dispose();

    /// <summary>Returns the transactions, newest first.</summary>
    /// <remarks>Requests that wait together share one query, although further submissions have come meanwhile.</remarks>
    public async Task<IReadOnlyList<PendingTransaction>> Read(CancellationToken cancellation)
    {
        var invalidated = Volatile.Read(ref _invalidated);
        await _lock.WaitAsync(cancellation);
        try
        {
            if (_read > invalidated && time.GetElapsedTime(_read) < Freshness) return _latest;
            var now = time.GetTimestamp();
            _latest = await Update(cancellation);
            _read = now;
            return _latest;
        }
        finally
        {
            _lock.Release();
        }
    }

    /// <summary>
    /// Makes the next <see cref="Read"/> query the node, because a client that knows of a new transaction asks for it at once.
    /// </summary>
    public void Invalidate() => Volatile.Write(ref _invalidated, time.GetTimestamp());

    private async Task<IReadOnlyList<PendingTransaction>> Update(CancellationToken cancellation)
    {
        var view = await node.Mempool.List(MaxTransactions, cancellation);
        var (entries, isCut) = (view.Transactions, view.Count > MaxTransactions);
        var known = _latest.ToDictionary(transaction => transaction.Txid);
        var unknown = entries.Where(entry => !known.ContainsKey(entry.Txid)).Select(entry => entry.Txid).ToArray();
        if (unknown.Length > 0)
        {
            var answer = await node.Mempool.Find(unknown, MaxBytes, cancellation);
            var added = answer.Found.Split().Select(bytes => Transaction.TryParse(bytes, out var transaction, out _) ? transaction : null).OfType<Transaction>().ToArray();
            var facts = await SpentOutputs.Describe(node, added, cancellation);
            isCut |= answer.Answered < unknown.Length || facts.Count < added.Length;
            for (var i = 0; i < facts.Count; i++)
                known[added[i].Id] = new PendingTransaction(added[i].Id, facts[i], "") { Signers = SignerRecord.Read(added[i]) };
        }

        var contested = entries.Length == 0 ? [] : await node.Mempool.FindContested(Array.ConvertAll(entries, entry => entry.Txid), cancellation);
        IsCut = isCut;
        return [.. entries.Zip(contested).Where(one => known.ContainsKey(one.First.Txid)).OrderByDescending(one => one.First.Received)
            .Select(one => known[one.First.Txid] with { Received = UtcTime.Format(one.First.Received), Contested = one.Second ? true : null })];
    }
}

/// <summary>A pending transaction.</summary>
/// <param name="Txid">The transaction id.</param>
/// <param name="Facts">The transaction with the addresses that pay and are paid.</param>
/// <param name="Received">When the node received it.</param>
internal sealed record PendingTransaction(Hash256 Txid, TransactionFacts Facts, string Received)
{
    /// <summary>True if it can still be lost; otherwise null.</summary>
    public bool? Contested { get; init; }

    /// <summary>The signers that it sets for the owner of its first input; null if it sets none.</summary>
    public SignerSet? Signers { get; init; }

    public IEnumerable<PaymentFacts> Payments =>
        Facts.Outputs.Where(output => !output.Change && output.Amount > 0).Select(output => new PaymentFacts(Facts.Txid, output.Address, output.Amount, null, Received)
        {
            Contested = Contested,
            References = output.Reference is { } reference ? [reference] : null,
        });

    /// <summary>Returns the transaction from the point of view of an address; null if it neither pays nor is paid.</summary>
    public HistoryFacts? For(string address)
    {
        var (received, sent) = (0ul, 0ul);
        foreach (var output in Facts.Outputs.Where(output => output.Address == address)) received += output.Amount;
        foreach (var input in Facts.Inputs.Where(input => input.Address == address)) sent += input.Amount!.Value;
        if (received == 0 && sent == 0) return null;   // an output of amount 0 is only data
        var others = (sent > 0 ? Facts.Outputs.Where(output => output.Amount > 0).Select(output => output.Address) : Facts.Inputs.Select(input => input.Address))
            .Where(other => other is not null && other != address).Distinct().Take(2).ToArray();
        return new HistoryFacts(Facts.Txid, null, Received, received, sent, Coinbase: false)
        {
            Contested = Contested,
            Other = others.FirstOrDefault(),
            AndOthers = others.Length > 1 ? true : null,
            Signers = Signers is not null && Facts.Inputs[0].Address == address ? SignersFacts.Of(Signers) : null,
            Cancels = Facts.Inputs[0].Address == address ? Facts.Cancels : null,
        }.WithPayments(address, Facts.Outputs);
    }
}

/// <summary>The latest payments. Those on the best chain are read once for each tip.</summary>
internal sealed class LatestPayments(IBloomClient node, PendingTransactions mempool)
{
    /// <summary>The number of payments on the best chain to keep.</summary>
    public const int Limit = 100;

    private const int Blocks = 1000, PerBlock = 10;

    /// <summary>The number of blocks that are searched first. On a busy network they have enough payments.</summary>
    private const int NewestBlocks = 100;

    private Found? _latest;

    /// <summary>Returns the payments, newest first: pending ones, then those on the best chain.</summary>
    public async Task<IReadOnlyList<PaymentFacts>> Read(int count, CancellationToken cancellation)
    {
        // An older picture of the mempool would show what the new blocks have taken, or have replaced, as pending.
        if ((await node.Chain.GetTip(cancellation)).Hash != _latest?.Tip) mempool.Invalidate();
        var waiting = await mempool.Read(cancellation);
        var confirmed = await ReadConfirmed(cancellation);
        var confirmedIds = confirmed.Select(payment => payment.Txid).ToHashSet(StringComparer.Ordinal);   // a block may have included some in the meantime
        return [.. waiting.SelectMany(transaction => transaction.Payments).Where(payment => !confirmedIds.Contains(payment.Txid)).Concat(confirmed).Take(count)];
    }

    private async Task<IReadOnlyList<PaymentFacts>> ReadConfirmed(CancellationToken cancellation)
    {
        var tip = await node.Chain.GetTip(cancellation);
        if (_latest is { } known && known.Tip == tip.Hash) return known.Payments;
        var payments = await List(NewestBlocks);
        if (payments.Length < Limit && tip.Height >= NewestBlocks) payments = await List(Blocks);
        var outputs = await PaidOutputs.Read(node, [.. payments.Select(payment => payment.Txid).Distinct()], SpentOutputs.MaxInAll, cancellation);
        PaymentFacts[] facts =
        [
            .. payments.TakeWhile(payment => outputs.Contains(payment.Txid)).Select(payment =>
                PaymentFacts.Of(payment) with { References = PaidOutputs.FindReferences(outputs[payment.Txid], payment.Address) }),
        ];
        _latest = new Found(tip.Hash, facts);
        return facts;

        async Task<BlockPayment[]> List(int blocks) =>
            [.. (await node.Ledger.ListPayments(Math.Max(0, tip.Height - blocks + 1), blocks, PerBlock, cancellation)).Take(Limit)];
    }

    private sealed record Found(Hash256 Tip, IReadOnlyList<PaymentFacts> Payments);
}
