using System.Globalization;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Client.Facts;

namespace BloomCoin.Web.Api;

/// <summary>The transactions of an address, from its point of view.</summary>
internal static class AddressHistory
{
    /// <summary>The rows that are read first in search of those that are newer than a page.</summary>
    private const int FewRows = 32, MostRows = 1000;

    /// <summary>The most rows that one request passes over in search of what an address has sent. No index has only those.</summary>
    public const int MaxSearched = 5 * MostRows;

    /// <summary>Returns one page of the history of an address.</summary>
    /// <param name="node">The node.</param>
    /// <param name="mempool">The pending transactions, which only the first page lists.</param>
    /// <param name="owner">The address.</param>
    /// <param name="before">Where the previous page has ended; null for the first page.</param>
    /// <param name="count">The most transactions in blocks.</param>
    /// <param name="isSentOnly">Whether to list only the transactions that spend coins of the address.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public static async Task<HistoryPage> ReadPage(
        IBloomClient node, PendingTransactions mempool, Hash256 owner, TransactionPlace? before, int count, bool isSentOnly,
        CancellationToken cancellation)
    {
        var waiting = before is null ? await mempool.Read(cancellation) : [];
        var isCut = before is null && mempool.IsCut;
        var final = await FindFinal(node, cancellation);
        var size = isSentOnly ? MostRows : count;
        var (indexed, newest) = await node.Ledger.GetHistory(owner, before, size, cancellation);
        var pending = await FindPending(node, waiting, owner, newest, cancellation);
        var (rows, read) = (newest.Where(row => !isSentOnly || row.Sent > 0).ToList(), newest);
        for (var searched = size; read.Length == size && rows.Count < count && searched < MaxSearched; searched += size)
        {
            read = (await node.Ledger.GetHistory(owner, read[^1].Place, size, cancellation)).Transactions;
            rows.AddRange(read.Where(row => row.Sent > 0));
        }

        var confirmed = await Describe(node, owner, [.. rows.Take(count)], final, cancellation);
        var end = confirmed.Count < rows.Count ? rows[confirmed.Count - 1] : read.Length == size ? read[^1] : null;
        var filter = isSentOnly ? "&sent=true" : "";
        var next = end is null ? null : ApiPath.Of($"/addresses/{owner}/history?before={end.Place}&limit={count}{filter}");
        return new HistoryPage(owner.ToString(), indexed, [.. pending.Where(row => !isSentOnly || row.Sent > 0), .. confirmed], next)
        {
            Incomplete = isCut || indexed < final ? true : null,
        };
    }

    /// <summary>Returns the transactions of an address that were pending at the moment of the first page of its history.</summary>
    /// <remarks>
    /// The picture of the mempool is up to a second older than the page. Since then, a transaction may have entered a block that only a
    /// later page lists, or may have lost to a rival that pays the same.
    /// </remarks>
    /// <param name="node">The node.</param>
    /// <param name="waiting">The pending transactions of all addresses, read before the page.</param>
    /// <param name="owner">The address.</param>
    /// <param name="newest">The page.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public static async Task<List<HistoryFacts>> FindPending(
        IBloomClient node, IReadOnlyList<PendingTransaction> waiting, Hash256 owner, AddressPayment[] newest,
        CancellationToken cancellation)
    {
        var (listed, address) = (newest.Select(payment => payment.Txid).ToHashSet(), owner.ToString());
        var own = waiting.Where(one => !listed.Contains(one.Txid)).Select(one => (one.Txid, Row: one.For(address)))
            .Where(one => one.Row is not null).ToList();
        if (own.Count == 0) return [];

        // The mempool is read before the chain, so a transaction that enters a block meanwhile is found in one of them.
        Hash256[] txids = [.. own.Select(one => one.Txid)];
        var pending = (await node.Mempool.ReadTransactions(txids, cancellation)).Select(transaction => transaction.Id).ToHashSet();
        var confirmed = await node.Ledger.FindConfirmed(txids, cancellation);
        pending.ExceptWith(confirmed);
        if (confirmed.Count > 0) pending.UnionWith(await ListNewer(node, owner, newest.FirstOrDefault()?.Place.Height, cancellation));
        return [.. own.Where(one => pending.Contains(one.Txid)).Select(one => one.Row!)];
    }

    /// <summary>
    /// Returns the final height. Read it before the rows: a row that was read earlier can be of a block that has lost since.
    /// </summary>
    public static async Task<int> FindFinal(IBloomClient node, CancellationToken cancellation) =>
        await node.Chain.FindFinal(0, (await node.Chain.GetTip(cancellation)).Height, cancellation);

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

    /// <summary>Returns the transactions of an address in the blocks above a height; in all blocks without one.</summary>
    private static async Task<List<Hash256>> ListNewer(IBloomClient node, Hash256 owner, int? height, CancellationToken cancellation)
    {
        var (txids, before) = (new List<Hash256>(), (TransactionPlace?)null);
        for (var count = FewRows; ; count = MostRows)
        {
            var rows = (await node.Ledger.GetHistory(owner, before, count, cancellation)).Transactions
                .TakeWhile(row => row.Place.Height > (height ?? -1)).ToList();
            txids.AddRange(rows.Select(row => row.Txid));
            if (rows.Count < count) return txids;
            before = rows[^1].Place;
        }
    }
}
