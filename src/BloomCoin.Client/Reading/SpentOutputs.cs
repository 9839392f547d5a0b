using BloomCoin.Abstractions;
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
        OutPoint[] inputs = [.. transactions.Where(one => !one.CreatesCoins).SelectMany(one => one.Inputs, (_, input) => input.Spends)];
        var (spent, next) = (await Read(node, inputs, cancellation), 0);
        return [.. transactions.Select(one => new ResolvedTransaction(one, TakeNext(one.CreatesCoins ? 0 : one.Inputs.Count)))];

        TransactionOutput?[] TakeNext(int count) => spent[next..(next += count)];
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

    /// <summary>Returns the spent outputs in the order of all inputs. Reads the chain, and then the pending transactions.</summary>
    private static async Task<TransactionOutput?[]> Read(IBloomClient node, OutPoint[] inputs, CancellationToken cancellation)
    {
        var spent = new TransactionOutput?[inputs.Length];
        await ReadChain();
        var missing = ListMissing().ToLookup(input => inputs[input].TxId);
        foreach (var some in missing.Select(parent => parent.Key).Chunk(MaxOutputs / 10))
        {
            foreach (var parent in await node.Mempool.ReadTransactions(some, cancellation))
            {
                foreach (var input in missing[parent.Id].Where(input => inputs[input].Index < parent.Outputs.Count))
                    spent[input] = parent.Outputs[(int)inputs[input].Index];
            }
        }

        await ReadChain();   // for parents that have entered a block meanwhile
        return spent;

        int[] ListMissing() => [.. Enumerable.Range(0, inputs.Length).Where(input => spent[input] is null)];

        async Task ReadChain()
        {
            foreach (var part in ListMissing().Chunk(MaxOutputs))
            {
                var found = new Dictionary<OutPoint, KnownOutput>(part.Length);
                foreach (var output in await node.Ledger.FindOutputs(Array.ConvertAll(part, input => inputs[input]), cancellation))
                    found[output.Output] = output;
                foreach (var input in part)
                {
                    if (found.TryGetValue(inputs[input], out var output)) spent[input] = new(output.Amount, output.Address);
                }
            }
        }
    }
}
