using System.Runtime.CompilerServices;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Web.Api;

namespace BloomCoin.Web.Live;

/// <summary>Tells the wallet, the till and the page of an address when to read its balance and history again.</summary>
internal sealed class AddressFeed(IBloomClient node, PendingTransactions mempool, TimeProvider time)
{
    /// <summary>Yields at once, and then whenever the transactions of an address, or their states, have changed.</summary>
    public async IAsyncEnumerable<DateTimeOffset> Watch(Hash256 address, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var subscription = await AddressNews.Of(node, time).Subscribe(address, cancellation);
        for (Summary? before = null; ;)
        {
            var view = subscription.ReadNews();
            var now = (view is null ? null : before?.After(view))
                ?? await subscription.InTurn(() => Query(subscription, before, cancellation), cancellation);
            var hasChanged = view?.HasChanged == true;
            if (hasChanged || now.Pending != (before?.Pending ?? "")) mempool.Invalidate();   // the page asks at once
            if (hasChanged || now != before) yield return time.GetUtcNow();
            before = now;
            await subscription.Wait(now.IsUnsettled, cancellation);
        }
    }

    private async Task<Summary> Query(AddressSubscription subscription, Summary? before, CancellationToken cancellation)
    {
        subscription.BeginQuery();
        var paying = await node.Mempool.FindPaying(subscription.Address, cancellation);
        var contested = paying.Length == 0 ? [] : await node.Mempool.FindContested(paying, cancellation);
        var pending = string.Join(' ', paying.Zip(contested));
        subscription.EndQuery(paying);
        var (tip, rows) = await node.Ledger.GetHistory(subscription.Address, null, 1, cancellation);
        if (rows is not [var newest]) return new Summary(pending, null, null, 0, null);

        var isKnownFinal = before?.Row == newest && before.Final == newest.Place.Height;
        var final = isKnownFinal ? newest.Place.Height : await node.Chain.FindFinal(0, tip, cancellation);
        return Summary.Of(pending, newest.Place, newest, final, tip);
    }

    /// <summary>Stands for everything that a page shows of an address.</summary>
    /// <param name="Pending">
    /// The pending transactions that pay it, and whether they are contested; null for some that are not known.
    /// </param>
    /// <param name="Newest">The place of its newest transaction in a block.</param>
    /// <param name="Row">That transaction with the balance after it, if a query has read it.</param>
    /// <param name="Final">The height up to which its transactions are final.</param>
    /// <param name="MaturingAt">The height of the tip while its newest transaction is a reward that cannot be spent yet.</param>
    private sealed record Summary(string? Pending, TransactionPlace? Newest, AddressPayment? Row, int Final, int? MaturingAt)
    {
        public bool IsUnsettled => Pending != "" || Final < Newest?.Height || MaturingAt is not null;

        public static Summary Of(string? pending, TransactionPlace? newest, AddressPayment? row, int final, int tip)
        {
            var isImmature = newest is { Position: 0, Height: > 0 and var height } && tip + 1 - height < Constants.CoinbaseMaturity;
            return new Summary(pending, newest, row, Math.Min(newest?.Height ?? 0, final), isImmature ? tip : null);
        }

        /// <summary>Applies the shared news. Returns null if they cannot tell whether an older transaction has become final.</summary>
        public Summary? After(AddressState view)
        {
            if (view.Final is null && Final < Math.Min(view.Since, Newest?.Height ?? 0)) return null;
            var newest = view.Newest is null || view.Newest.Value.Height < Newest?.Height ? Newest : view.Newest;
            var pending = !view.HasPending ? "" : view.HasChanged ? null : Pending;
            return Of(pending, newest, newest == Newest ? Row : null, Math.Max(Final, view.Final?.Height ?? 0), view.Tip.Height);
        }
    }
}
