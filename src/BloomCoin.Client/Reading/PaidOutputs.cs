using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Client;

/// <summary>Reads the outputs of transactions on the best chain, among which are the references of payments.</summary>
internal static class PaidOutputs
{
    /// <summary>The outputs to read of each transaction. A payment with a reference and change has at most six.</summary>
    private const int FirstStep = 8;

    /// <summary>Those to read first. Most payments have fewer.</summary>
    private const int Usual = 4;

    /// <summary>The number of outputs to read in one call.</summary>
    private const int Page = 1000;

    /// <summary>The number of longer transactions to complete together.</summary>
    private const int LongAtOnce = 4;

    /// <summary>The most outputs of a transaction.</summary>
    private const int MaxOutputs = Constants.MaxTransactionLength / TransactionOutput.Length;

    /// <summary>
    /// Reads the outputs of transactions, in their order. A transaction is read whole or omitted: when a number of outputs is reached, the
    /// long ones that follow are omitted. The first one never is.
    /// </summary>
    /// <param name="node">The node.</param>
    /// <param name="txids">The transactions.</param>
    /// <param name="most">The number of outputs.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public static async Task<ILookup<Hash256, TransactionOutput>> Read(
        IBloomClient node, IReadOnlyList<Hash256> txids, int most, CancellationToken cancellation = default)
    {
        var found = new List<KnownOutput>();
        var longer = await ReadStep(await ReadStep(txids, 0, Usual), Usual, FirstStep - Usual);
        var omitted = longer.ToHashSet();
        foreach (var group in longer.Chunk(LongAtOnce).TakeWhile((_, index) => index == 0 || found.Count < most))
        {
            var (start, step) = (FirstStep, FirstStep * FirstStep);
            for (var open = group; open.Length > 0 && start < MaxOutputs; (start, step) = (start + step, Page / LongAtOnce))
                open = await ReadStep(open, start, step);
            omitted.ExceptWith(group);
        }

        return found.Where(one => !omitted.Contains(one.Output.TxId)).OrderBy(one => one.Output.Index)
            .ToLookup(one => one.Output.TxId, one => new TransactionOutput(one.Amount, one.Address));

        // Reads a range of the outputs of each transaction, and returns the transactions that may have more.
        async Task<Hash256[]> ReadStep(IReadOnlyList<Hash256> some, int start, int count)
        {
            var before = found.Count;
            foreach (var part in some.Chunk(Page / count))
            {
                var asked = new OutPoint[part.Length * count];
                for (var i = 0; i < asked.Length; i++) asked[i] = new OutPoint(part[i / count], (uint)(start + (i % count)));
                found.AddRange(await node.Ledger.FindOutputs(asked, cancellation));
            }

            var full = found.Skip(before).Where(one => one.Output.Index == start + count - 1).Select(one => one.Output.TxId).ToHashSet();
            return [.. some.Where(full.Contains)];
        }
    }

    /// <summary>Returns the references of the payments to an address, or of all payments; null if there are none.</summary>
    public static IReadOnlyList<string>? FindReferences(IEnumerable<TransactionOutput> outputs, Hash256? payee)
    {
        var all = outputs.ToList();
        var references = all.Zip(PaymentReference.ReadAll(all)).Where(one => payee is null || one.First.Address == payee).Select(one => one.Second).OfType<string>().ToArray();
        return references is [] ? null : references;
    }
}
