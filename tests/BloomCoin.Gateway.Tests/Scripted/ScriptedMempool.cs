using System.Collections.Concurrent;
using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Gateway.Tests.Scripted;

/// <summary>A mempool that records its calls and returns the outcomes that the test sets.</summary>
internal sealed class ScriptedMempool : IMempoolGrain
{
    private readonly ConcurrentDictionary<Hash256, byte[]> _held = new();

    /// <summary>The submitted batches, each with its source.</summary>
    public ConcurrentQueue<(IReadOnlyList<ReadOnlyMemory<byte>> Transactions, Guid? Source)> Submitted { get; } = new();

    /// <summary>Returns the outcome for a submitted transaction.</summary>
    public Func<Transaction, SubmitOutcome> Judge { get; set; } = _ => SubmitOutcome.Accepted;

    /// <summary>True to make every call fail.</summary>
    public bool IsBroken { get; set; }

    /// <summary>Runs before transactions are returned.</summary>
    public Func<Task> BeforeFind { get; set; } = () => Task.CompletedTask;

    public void Hold(params IEnumerable<Transaction> transactions)
    {
        foreach (var transaction in transactions) _held[transaction.Id] = transaction.Bytes.ToArray();
    }

    public Task<SubmitReport> Submit(TransactionBatch transactions, Guid? source)
    {
        ThrowIfBroken();
        Submitted.Enqueue((transactions.Split(), source));
        return Task.FromResult(new SubmitReport([.. transactions.Split().Select(bytes =>
        {
            Assert.True(Transaction.TryParse(bytes, out var transaction, out _));
            var outcome = Judge(transaction);
            if (outcome == SubmitOutcome.Accepted) Hold(transaction);
            return new SubmitVerdict(transaction.Id, outcome, 0, "");
        })]));
    }

    public Task<bool[]> FindSpent(OutPoint[] outputs) => throw new NotSupportedException();

    public Task<bool[]> FindContested(Hash256[] txids) => throw new NotSupportedException();

    public Task<Hash256[]> FindPaying(Hash256 address) => throw new NotSupportedException();

    public Task<PendingFunds> GetFunds(Hash256 address, OutPoint[] outputs) => throw new NotSupportedException();

    public Task<byte[]> FindUnknown(byte[] txids)
    {
        ThrowIfBroken();
        return Task.FromResult<byte[]>([.. txids.Chunk(Hash256.Length).Where(id => !_held.ContainsKey(new Hash256(id))).SelectMany(id => id)]);
    }

    public async Task<TransactionAnswer> Find(byte[] txids, int maxBytes)
    {
        ThrowIfBroken();
        await BeforeFind();
        var found = new LengthPrefixedWriter();
        var missing = new List<byte>();
        var answered = 0;
        foreach (var id in txids.Chunk(Hash256.Length).TakeWhile(_ => answered == 0 || found.Length < maxBytes))
        {
            answered++;
            if (_held.TryGetValue(new Hash256(id), out var bytes)) found.Add(bytes);
            else missing.AddRange(id);
        }

        return new TransactionAnswer(new TransactionBatch(found.Take()), answered, [.. missing]);
    }

    public Task<byte[]> GetInventory(int count) => Task.FromResult<byte[]>([.. _held.Keys.Take(count).SelectMany(id => id.ToArray())]);

    public Task<MempoolView> List(int count) => throw new NotSupportedException();

    public Task<BlockSelection> SelectForBlock(int maxBytes) => throw new NotSupportedException();

    public Task OnTip() => Task.CompletedTask;

    private void ThrowIfBroken()
    {
        if (IsBroken) throw new TimeoutException("the mempool is away");
    }
}
