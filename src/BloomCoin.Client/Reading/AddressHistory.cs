using System.Globalization;
using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Client.Facts;

namespace BloomCoin.Client.Reading;

/// <summary>The transactions of an address that are in blocks, from its point of view.</summary>
internal static class AddressHistory
{
    /// <summary>The most rows of a page.</summary>
    public const int MaxPage = 1000;

    /// <summary>The most rows that one request passes over in search of what an address has sent. No index has only those.</summary>
    public const int MaxSearched = 5 * MaxPage;

    /// <summary>Returns one page of the history of an address.</summary>
    /// <param name="node">The node.</param>
    /// <param name="owner">The address.</param>
    /// <param name="before">Where the previous page has ended; null for the first page.</param>
    /// <param name="count">The most transactions.</param>
    /// <param name="isSentOnly">Whether to list only the transactions that spend coins of the address.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public static async Task<Page> ReadPage(
        IBloomClient node, Hash256 owner, TransactionPlace? before, int count, bool isSentOnly, CancellationToken cancellation)
    {
        // The final height comes before the rows: a row that was read earlier can be of a block that has lost since.
        var final = await node.Chain.FindFinal(0, (await node.Chain.GetTip(cancellation)).Height, cancellation);
        var size = isSentOnly ? MaxPage : count;
        var first = await node.Ledger.GetHistory(owner, before, size, cancellation);
        var (rows, read) = (first.Transactions.Where(row => !isSentOnly || row.Sent > 0).ToList(), first.Transactions);
        for (var searched = size; read.Length == size && rows.Count < count && searched < MaxSearched; searched += size)
        {
            read = (await node.Ledger.GetHistory(owner, read[^1].Place, size, cancellation)).Transactions;
            rows.AddRange(read.Where(row => row.Sent > 0));
        }

        var described = await Describe(node, owner, [.. rows.Take(count)], final, cancellation);
        var end = described.Count < rows.Count ? rows[described.Count - 1] : read.Length == size ? read[^1] : null;
        return new(described, end?.Place, first, IsIncomplete: first.IndexedHeight < final);
    }

    /// <summary>Describes transactions in blocks. If they have too many outputs, describes only the first ones, and at least one.</summary>
    public static async Task<IReadOnlyList<HistoryFacts>> Describe(
        IBloomClient node, Hash256 owner, AddressPayment[] rows, int final, CancellationToken cancellation)
    {
        var address = owner.ToString();
        Hash256[] txids = [.. rows.Where(row => row.Place.Position > 0).Select(row => row.Txid)];
        var outputs = await PaidOutputs.Read(node, txids, SpentOutputs.MaxInAll, cancellation);
        var cancellations = await FindCancellations(node, owner, rows, outputs, cancellation);
        return [.. rows.TakeWhile((row, index) => index == 0 || row.Place.Position == 0 || outputs.Contains(row.Txid)).Select(Convert)];

        HistoryFacts Convert(AddressPayment row)
        {
            var isReward = row.Place is { Position: 0, Height: > 0 };
            var facts =
                new HistoryFacts(row.Txid.ToString(), row.Place.Height, UtcTime.Format(row.Timestamp), row.Received, row.Sent, isReward)
                {
                    Other = row.Other?.ToString(),
                    AndOthers = row.HasOthers ? true : null,
                    Final = row.Place.Height <= final,
                    Signers = SignersFacts.Of(row.Signers, row.Place.Height),
                    Cancels = cancellations.Contains(row.Txid) ? true : null,
                };
            TransactionOutput[] own = [.. outputs[row.Txid]];
            return own.Length == 0 ? facts : facts.WithPayments(address, TransactionConversion.Convert(own, payers: []));
        }
    }

    /// <summary>Adds what the outputs of a transaction say: the payments of the address, their references, and its fee.</summary>
    public static HistoryFacts WithPayments(this HistoryFacts row, string address, IReadOnlyList<OutputFacts> outputs)
    {
        var (isPayer, total, payments) = (row.Sent > 0, 0ul, new List<HistoryPaymentFacts>(1));
        List<string>? references = null;
        for (var i = 0; i < outputs.Count; i++)
        {
            var (output, isOwn) = (outputs[i], outputs[i].Address == address);
            total += output.Amount;
            if (output.Reference is { } text && (isPayer || isOwn)) (references ??= []).Add(text);
            if (output.Amount == 0 || isOwn == isPayer) continue;
            payments.Add(new($"{row.Txid}:{i.ToString(CultureInfo.InvariantCulture)}", output.Address, output.Amount, output.Reference));
        }

        return row with { References = references, Payments = payments, Fee = isPayer && row.Sent >= total ? row.Sent - total : null };
    }

    /// <summary>Returns the rows that cancel an order of the address. Only the claim shows that the order is not another payer's.</summary>
    private static async Task<HashSet<Hash256>> FindCancellations(
        IBloomClient node, Hash256 owner, AddressPayment[] rows, ILookup<Hash256, TransactionOutput> outputs, CancellationToken end)
    {
        var names = rows.Where(row => row.Sent > 0).Select(row => outputs[row.Txid].Take(2).ToList()).Where(Mark.Cancels)
            .Select(marked => Mark.Of(marked)!.Value.Name);
        var found = new HashSet<Hash256>();
        foreach (var some in names.Chunk(Mark.MaxLookedUp))
            found.UnionWith((await node.Ledger.FindClaims(owner, some, end)).Where(claim => claim.Digest == 0).Select(claim => claim.Txid));
        return found;
    }

    /// <summary>A page of a history.</summary>
    /// <param name="Rows">The transactions, newest first.</param>
    /// <param name="Next">The place before which the next page begins; null for the last page.</param>
    /// <param name="FirstRead">The first answer of the index, which fixes the moment that the page shows.</param>
    /// <param name="IsIncomplete">Whether the index lacks final blocks.</param>
    public sealed record Page(IReadOnlyList<HistoryFacts> Rows, TransactionPlace? Next, AddressPayments FirstRead, bool IsIncomplete);
}
