using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Client.Facts;
using BloomCoin.Keys;

namespace BloomCoin.Web.Api;

/// <summary>Describes transactions with the addresses and amounts of the outputs that they spend.</summary>
internal static class SpentOutputs
{
    /// <summary>The number of outputs to read in one call.</summary>
    public const int MaxOutputs = 1000;

    /// <summary>The number of outputs to read for one answer. The largest block spends 300 000, which would take seconds.</summary>
    public const int MaxInAll = 10_000;

    public static async Task<IReadOnlyList<TransactionFacts>> Describe(IBloomClient node, IReadOnlyList<Transaction> transactions, CancellationToken cancellation)
    {
        var wanted = transactions.Where(transaction => !transaction.CreatesCoins).SelectMany(transaction => transaction.Inputs).Select(input => input.Spends).Take(MaxInAll).ToArray();
        var known = new Dictionary<OutPoint, TransactionOutput>(wanted.Length);
        foreach (var part in wanted.Chunk(MaxOutputs))
        {
            foreach (var found in await node.Ledger.FindOutputs(part, cancellation)) known[found.Output] = new TransactionOutput(found.Amount, found.Address);
        }

        await AddPending(node, wanted, known, cancellation);
        return [.. transactions.Select(transaction => TransactionFacts.Of(
            transaction, transaction.CreatesCoins ? [] : [.. transaction.Inputs.Select(input => known.TryGetValue(input.Spends, out var output) ? output : (TransactionOutput?)null)]))];
    }

    /// <summary>Adds outputs of pending transactions, which a pending transaction may spend.</summary>
    private static async Task AddPending(IBloomClient node, OutPoint[] wanted, Dictionary<OutPoint, TransactionOutput> known, CancellationToken cancellation)
    {
        var missing = wanted.Where(output => !known.ContainsKey(output)).Select(output => output.TxId).Distinct().Take(MaxOutputs).ToArray();
        if (missing.Length == 0) return;
        foreach (var bytes in (await node.Mempool.Find(missing, Payment.MaxLength, cancellation)).Found.Split())
        {
            if (!Transaction.TryParse(bytes, out var parent, out _)) continue;
            for (var i = 0; i < parent.Outputs.Count; i++) known[new OutPoint(parent.Id, (uint)i)] = parent.Outputs[i];
        }
    }
}
