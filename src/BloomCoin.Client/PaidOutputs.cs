using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Client;

/// <summary>Reads the outputs of transactions on the best chain, among which are the references of payments.</summary>
public static class PaidOutputs
{
    /// <summary>The number of outputs of each transaction to read first. A payment with a reference and change has at most six.</summary>
    private const int FirstStep = 8;

    /// <summary>The number of outputs to read in one call.</summary>
    private const int Page = 1000;

    /// <summary>Reads the outputs of transactions, in their order. Omits the longest transactions if all together have more than a number of outputs.</summary>
    /// <param name="node">The node.</param>
    /// <param name="txids">The transactions.</param>
    /// <param name="most">The number of outputs.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public static async Task<ILookup<Hash256, TransactionOutput>> Read(IBloomClient node, IReadOnlyList<Hash256> txids, int most, CancellationToken cancellation = default)
    {
        var found = new List<(Hash256 Txid, TransactionOutput Output)>();
        for (int start = 0, step = FirstStep, asked = 0; txids.Count > 0 && asked < most; (start, step) = (start + step, Math.Min(step * FirstStep, Page)))
        {
            var known = new List<(OutPoint Place, TransactionOutput Output)>();
            foreach (var part in txids.SelectMany(txid => Enumerable.Range(start, step).Select(i => new OutPoint(txid, (uint)i))).Chunk(Page))
            {
                asked += part.Length;
                known.AddRange((await node.Ledger.FindOutputs(part, cancellation)).Select(output => (output.Output, new TransactionOutput(output.Amount, output.Address))));
            }

            found.AddRange(known.OrderBy(one => one.Place.Index).Select(one => (one.Place.TxId, one.Output)));
            txids = [.. known.Where(one => one.Place.Index == start + step - 1).Select(one => one.Place.TxId)];
        }

        found.RemoveAll(one => txids.Contains(one.Txid));
        return found.ToLookup(one => one.Txid, one => one.Output);
    }

    /// <summary>Returns the references of the payments to an address, or of all payments; null if there are none.</summary>
    public static IReadOnlyList<string>? FindReferences(IEnumerable<TransactionOutput> outputs, Hash256? payee)
    {
        var all = outputs.ToList();
        var references = all.Zip(PaymentReference.ReadAll(all)).Where(one => payee is null || one.First.Address == payee).Select(one => one.Second).OfType<string>().ToArray();
        return references is [] ? null : references;
    }
}
