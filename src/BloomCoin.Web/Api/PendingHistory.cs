using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Client.Reading;

namespace BloomCoin.Web.Api;

/// <summary>Finds the pending transactions with which the history of an address begins.</summary>
internal static class PendingHistory
{
    /// <summary>The rows that are read first in search of those that are newer than a page.</summary>
    private const int FewRows = 32;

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
    public static async Task<List<HistoryFacts>> Find(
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

    /// <summary>Returns the transactions of an address in the blocks above a height; in all blocks without one.</summary>
    private static async Task<List<Hash256>> ListNewer(IBloomClient node, Hash256 owner, int? height, CancellationToken cancellation)
    {
        var (txids, before) = (new List<Hash256>(), (TransactionPlace?)null);
        for (var count = FewRows; ; count = AddressHistory.MaxPage)
        {
            var rows = (await node.Ledger.GetHistory(owner, before, count, cancellation)).Transactions
                .TakeWhile(row => row.Place.Height > (height ?? -1)).ToList();
            txids.AddRange(rows.Select(row => row.Txid));
            if (rows.Count < count) return txids;
            before = rows[^1].Place;
        }
    }
}
