using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Client.Reading;
using BloomCoin.Wallet;

namespace BloomCoin.Client;

/// <summary>Answers the questions of support about any address (docs/support.md). <see cref="NodeApi"/> has the same methods.</summary>
public static class AddressQuestions
{
    /// <summary>Returns a page of an address's transactions in blocks, newest first, with their payments and references.</summary>
    /// <param name="node">The node.</param>
    /// <param name="address">The address.</param>
    /// <param name="before">The <see cref="HistoryRows.Next"/> of the previous page; null for the first page.</param>
    /// <param name="count">The most transactions, 1 to 1000.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="ArgumentException"><paramref name="before"/> or <paramref name="count"/> has another form.</exception>
    public static async Task<HistoryRows> ReadHistory(
        this IBloomClient node, Hash256 address, string? before = null, int count = 100, CancellationToken cancellation = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, AddressHistory.MaxPage);
        TransactionPlace? last = before is null ? null
            : TransactionPlace.TryParse(before, out var place) ? place
            : throw new ArgumentException($"{before} is not the place of a transaction, such as 2500:1", nameof(before));
        var page = await AddressHistory.ReadPage(node, address, last, count, isSentOnly: false, cancellation);
        return new(page.Rows, page.Next?.ToString(), page.IsIncomplete);
    }

    /// <summary>Returns the balance of an address at the end of a day in UTC.</summary>
    /// <inheritdoc cref="GetBalanceAt(IBloomClient, Hash256, DateTimeOffset, CancellationToken)" path="/exception"/>
    public static Task<PastBalanceFacts> GetBalanceAt(
        this IBloomClient node, Hash256 address, DateOnly day, CancellationToken cancellation = default) =>
        PastBalance.Read(node, address, new(day, TimeOnly.MaxValue, TimeSpan.Zero), cancellation);

    /// <summary>Returns the balance of an address after the last block that is not dated after a time.</summary>
    /// <exception cref="NodeException">
    /// No final block is dated after that moment (the status 404), or the node still completes its history (503).
    /// </exception>
    public static Task<PastBalanceFacts> GetBalanceAt(
        this IBloomClient node, Hash256 address, DateTimeOffset time, CancellationToken cancellation = default) =>
        PastBalance.Read(node, address, time, cancellation);

    /// <summary>Returns whether any payer has paid an id, and whom, as <see cref="BloomWallet.FindOrder"/> does for its key.</summary>
    /// <exception cref="ArgumentException">The id is blank or too long.</exception>
    /// <exception cref="NodeException">The node does not answer, or is not current and the id is undecided.</exception>
    public static Task<OrderStatus> FindOrder(this IBloomClient node, Hash256 payer, string id, CancellationToken cancellation = default) =>
        OrderLookUp.Find(node, payer, id, cancellation);
}
