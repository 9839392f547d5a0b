using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Client;

/// <summary>The unspent outputs of an address, divided into those that a payment can spend now and the rest.</summary>
/// <param name="Spendable">The outputs that the next block may spend and that no pending transaction spends.</param>
/// <param name="Immature">The sum of the coinbase outputs that are less than 7 blocks old (rule 6), in units.</param>
/// <param name="Waiting">The sum that a payment cannot spend yet because of pending transactions, in units.</param>
public sealed record Holdings(Purse Spendable, UInt128 Immature, UInt128 Waiting)
{
    /// <summary>Reads what an address can pay with now, the change of pending payments included.</summary>
    public static async Task<Holdings> Read(IBloomClient node, Hash256 address, CancellationToken cancellation = default)
    {
        var funds = await node.Ledger.GetAvailable(address, cancellation);
        var coins = funds.Outputs.Select(output => new SpendableCoin(output.Output, output.Amount) { IsPending = output.IsPending });
        return new(new Purse(coins, funds.Available), funds.Immature, funds.Waiting);
    }

    /// <summary>Reads the unspent outputs of an address on the chain, one page at a time. Does not find the change of pending payments.</summary>
    /// <param name="node">The node.</param>
    /// <param name="address">The owner.</param>
    /// <param name="taken">The outputs that pending transactions spend.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public static async Task<Holdings> Read(
        IBloomClient node, Hash256 address, IReadOnlySet<OutPoint> taken, CancellationToken cancellation = default)
    {
        var next = (await node.Chain.GetTip(cancellation)).Height + 1;
        var purse = new Purse();
        UInt128 immature = 0, waiting = 0;
        await foreach (var unspent in node.Ledger.ReadUnspent(address, cancellation))
        {
            if (!IsMature(unspent, next)) immature += unspent.Amount;
            else if (taken.Contains(unspent.Output)) waiting += unspent.Amount;
            else purse.Add(new SpendableCoin(unspent.Output, unspent.Amount));
        }

        return new(purse, immature, waiting);
    }

    /// <summary>Returns whether a block at a height may spend the output. A coinbase output can be spent 7 blocks after its own (rule 6).</summary>
    public static bool IsMature(Unspent unspent, int height) =>
        !unspent.IsCoinbase || height - unspent.Height >= Constants.CoinbaseMaturity;
}

/// <summary>Reads which outputs the pending transactions of a node spend, so that a new payment does not conflict with them.</summary>
public static class WaitingSpends
{
    /// <summary>The number of pending transactions to read, highest fee rate first: the limit of <see cref="IMempoolClient.List"/>.</summary>
    public const int MaxTransactions = 1000;

    /// <summary>
    /// The transaction bytes to read: 8 MiB. A payment that conflicts with a transaction beyond these limits is rejected when it is submitted.
    /// </summary>
    public const int MaxBytes = 8 * 1024 * 1024;

    public static async Task<IReadOnlySet<OutPoint>> Read(IBloomClient node, CancellationToken cancellation = default)
    {
        var waiting = (await node.Mempool.List(MaxTransactions, cancellation)).Transactions;
        var txids = Array.ConvertAll(waiting, entry => entry.Txid);
        var spends = new HashSet<OutPoint>();
        var bytes = 0;
        for (var done = 0; done < txids.Length && bytes < MaxBytes;)
        {
            var answer = await node.Mempool.Find(txids[done..], MaxBytes - bytes, cancellation);
            if (answer.Answered <= 0) throw new InvalidDataException("the node returned none of the requested transactions");
            bytes += answer.Found.Blob.Length;
            done += answer.Answered;
            foreach (var found in answer.Found.Split()) Add(found, spends);
        }

        return spends;
    }

    private static void Add(ReadOnlyMemory<byte> bytes, HashSet<OutPoint> spends)
    {
        if (!Transaction.TryParse(bytes, out var transaction, out var violation))
            throw new InvalidDataException($"the node returned an invalid transaction: {violation}");
        foreach (var input in transaction.Inputs) spends.Add(input.Spends);
    }
}
