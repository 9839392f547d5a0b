using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Client.Facts;

namespace BloomCoin.Client;

/// <summary>Reads the addresses and amounts of the outputs that transactions spend.</summary>
internal static class SpentOutputs
{
    /// <summary>The number of outputs to read in one call.</summary>
    public const int MaxOutputs = 1000;

    /// <summary>The number of outputs to read for one answer. The largest block spends 300 000, which would take seconds.</summary>
    // Memory: 3 MB of a gateway, for a page of a history. Tests: BooksTests.
    public const int MaxInAll = 10_000;

    /// <summary>The size of the pending transactions to read in one call.</summary>
    private const int MaxBytes = 1 << 20;

    /// <summary>Describes the first transactions that together have at most <see cref="MaxInAll"/> inputs, and at least one.</summary>
    public static async Task<IReadOnlyList<TransactionFacts>> Describe(
        IBloomClient node, IReadOnlyList<Transaction> transactions, CancellationToken cancellation)
    {
        var inputs = 0;
        var first = transactions.TakeWhile((transaction, index) => (inputs += transaction.Inputs.Count) <= MaxInAll || index == 0).ToList();
        return [.. (await Resolve(node, first, cancellation)).Select(one => TransactionFacts.Of(one.Transaction, one.Spent))];
    }

    /// <summary>Returns who pays each transaction, by txid; null if several addresses do, or if an output is unknown.</summary>
    public static async Task<Dictionary<Hash256, Hash256?>> FindPayers(
        IBloomClient node, IReadOnlyList<Transaction> transactions, CancellationToken cancellation) =>
        (await Resolve(node, transactions, cancellation)).ToDictionary(one => one.Id, one => one.Payer);

    /// <summary>Returns the transactions with the outputs that they spend.</summary>
    public static async Task<ResolvedTransaction[]> Resolve(
        IBloomClient node, IReadOnlyList<Transaction> transactions, CancellationToken cancellation)
    {
        var known = await Read(node, transactions, cancellation);
        return [.. transactions.Select(one => new ResolvedTransaction(one, one.CreatesCoins ? [] : [.. SpentBy(one, known)]))];
    }

    /// <summary>Returns those of the transactions that are in a block of the best chain. Each has an output 0.</summary>
    public static async Task<HashSet<Hash256>> FindConfirmed(
        this ILedgerClient ledger, IEnumerable<Hash256> txids, CancellationToken cancellation)
    {
        var found = new HashSet<Hash256>();
        foreach (var some in txids.Distinct().Select(txid => new OutPoint(txid, 0)).Chunk(MaxOutputs))
            found.UnionWith((await ledger.FindOutputs(some, cancellation)).Select(output => output.Output.TxId));
        return found;
    }

    /// <summary>Returns those of the transactions that are pending.</summary>
    public static async Task<List<Transaction>> ReadTransactions(
        this IMempoolClient mempool, Hash256[] txids, CancellationToken cancellation)
    {
        var found = new List<Transaction>();
        while (txids.Length > 0)
        {
            var answer = await mempool.Find(txids, MaxBytes, cancellation);
            foreach (var bytes in answer.Found.Split())
            {
                if (Transaction.TryParse(bytes, out var transaction, out _)) found.Add(transaction);
            }

            txids = txids[Math.Max(1, answer.Answered)..];
        }

        return found;
    }

    private static IEnumerable<TransactionOutput?> SpentBy(Transaction transaction, Dictionary<OutPoint, TransactionOutput> known) =>
        transaction.Inputs.Select(input => known.TryGetValue(input.Spends, out var output) ? output : (TransactionOutput?)null);

    /// <summary>Reads the spent outputs from the chain, and then from the pending transactions.</summary>
    private static async Task<Dictionary<OutPoint, TransactionOutput>> Read(
        IBloomClient node, IEnumerable<Transaction> transactions, CancellationToken cancellation)
    {
        var wanted = transactions.Where(one => !one.CreatesCoins).SelectMany(one => one.Inputs).Select(input => input.Spends).ToHashSet();
        var known = new Dictionary<OutPoint, TransactionOutput>(wanted.Count);
        await ReadChain();
        var parents = wanted.Except(known.Keys).Select(output => output.TxId).Distinct().ToArray();
        foreach (var some in parents.Chunk(MaxOutputs / 10))
        {
            foreach (var parent in await node.Mempool.ReadTransactions(some, cancellation))
            {
                foreach (var (index, output) in parent.Outputs.Index())
                {
                    if (new OutPoint(parent.Id, (uint)index) is var place && wanted.Contains(place)) known[place] = output;
                }
            }
        }

        await ReadChain();   // for parents that have entered a block meanwhile
        return known;

        async Task ReadChain()
        {
            foreach (var part in wanted.Except(known.Keys).ToArray().Chunk(MaxOutputs))
            {
                foreach (var found in await node.Ledger.FindOutputs(part, cancellation))
                    known[found.Output] = new(found.Amount, found.Address);
            }
        }
    }
}
