using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Client.Tests.Fakes;

/// <summary>A mempool that detects conflicts. The test can determine other verdicts.</summary>
internal sealed partial class FakeNode
{
    /// <summary>The pending transactions, highest fee rate first.</summary>
    public List<Transaction> Waiting { get; } = [];

    /// <summary>Whether so many pending transactions depend on each other that no new one can spend their outputs.</summary>
    public bool IsChainFull { get; set; }

    /// <summary>Every submitted transaction, accepted or not.</summary>
    public List<Transaction> Submitted { get; } = [];

    /// <summary>Returns the verdict that rejects a transaction.</summary>
    public Func<Transaction, SubmitVerdict?> JudgeTransaction { get; set; } = _ => null;

    /// <summary>Runs before a batch of transactions is processed.</summary>
    public Action? BeforeSubmit { get; set; }

    public Task<SubmitReport> Submit(TransactionBatch transactions, CancellationToken cancellation = default) => Answer(() =>
    {
        BeforeSubmit?.Invoke();
        cancellation.ThrowIfCancellationRequested();
        return new SubmitReport([.. transactions.Split().Select(Submit)]);
    }, cancellation);

    public Task<MempoolView> GetMempool(int count, CancellationToken cancellation = default) => Answer(() => new MempoolView(
        Waiting.Count,
        Waiting.Sum(transaction => (long)transaction.Bytes.Length),
        300_000_000,
        [.. Waiting.Take(count).Select(Entry)]), cancellation);

    public Task<TransactionAnswer> FindTransactions(
        IReadOnlyList<Hash256> txids, int maxBytes, CancellationToken cancellation) => Answer(() =>
    {
        var (found, missing) = (new List<ReadOnlyMemory<byte>>(), new List<byte>());
        var (bytes, answered) = (0, 0);
        foreach (var txid in txids)
        {
            if (Waiting.Find(waiting => waiting.Id == txid) is not { } transaction)
            {
                missing.AddRange(txid.ToArray());
                answered++;
                continue;
            }

            bytes += transaction.Bytes.Length;
            if (answered > 0 && bytes > maxBytes) break;
            found.Add(transaction.Bytes);
            answered++;
        }

        return new TransactionAnswer(TransactionBatch.Of(found), answered, [.. missing]);
    }, cancellation);

    /// <summary>Returns whether a pending transaction can still be lost.</summary>
    public Func<Hash256, bool> IsContested { get; set; } = _ => false;

    public Task<bool[]> FindContested(Hash256[] txids, CancellationToken cancellation = default) =>
        Answer(() => Array.ConvertAll(txids, txid => IsContested(txid)), cancellation);

    public Task<Hash256[]> FindPaying(Hash256 address, CancellationToken cancellation = default) => Answer(
        () => (Hash256[])[.. Waiting.Where(waiting => waiting.Outputs.Any(output => output.Address == address)).Select(waiting => waiting.Id)], cancellation);

    public Task<bool[]> FindSpent(OutPoint[] outputs, CancellationToken cancellation) => Answer(
        () =>
        {
            var spent = Waiting.SelectMany(waiting => waiting.Inputs).Select(input => input.Spends).ToHashSet();
            return Array.ConvertAll(outputs, spent.Contains);
        },
        cancellation);

    private SubmitVerdict Submit(ReadOnlyMemory<byte> bytes)
    {
        if (!Transaction.TryParse(bytes.ToArray(), out var transaction, out var violation))
            return new(null, SubmitOutcome.Invalid, (int)violation.Rule, violation.Detail);

        Submitted.Add(transaction);
        if (Waiting.Exists(waiting => waiting.Id == transaction.Id)) return new(transaction.Id, SubmitOutcome.AlreadyHeld, 0, "");
        if (JudgeTransaction(transaction) is { } refusal) return refusal;
        var height = _best.FindIndex(hash =>
            Block.TryParse(_blocks[hash].Block, out var block, out _) && block.Transactions.Any(one => one.Id == transaction.Id));
        if (height >= 0) return new(transaction.Id, SubmitOutcome.Confirmed, 0, "", Height: height);
        var spent = Waiting.SelectMany(waiting => waiting.Inputs).Select(input => input.Spends);
        if (spent.Intersect(transaction.Inputs.Select(input => input.Spends)).Any())
            return new(transaction.Id, SubmitOutcome.Conflict, 0, "input 0 is spent by another");
        Waiting.Add(transaction);
        return new(transaction.Id, SubmitOutcome.Accepted, 0, "");
    }

    private MempoolEntry Entry(Transaction transaction, int position) => new(
        transaction.Id,
        transaction.Bytes.Length,
        (ulong)transaction.Bytes.Length * 2,
        DateTimeOffset.UnixEpoch.AddSeconds(1_700_000_000 + position),
        IsLocal: position == 0,
        [.. transaction.Inputs.Select(input => input.Spends.TxId).Where(txid => Waiting.Exists(waiting => waiting.Id == txid))]);
}
