using BloomCoin.Chain;
using BloomCoin.Wallet;

namespace BloomCoin.Client;

/// <summary>Follows the payments to one address, as the backend of a shop does, or those of all addresses.</summary>
public static class PaymentFollowing
{
    /// <summary>
    /// Returns what happens to the payments to an address, and waits for more: rewards and the address's own change are left out. Without
    /// a position, it begins with the payments that are not final yet. When reading fails with
    /// <see cref="Connection.NodeUnreachableException"/>, or after a restart of the application, continue after the last position: nothing
    /// is missed, but news can come twice. The client of <c>AddBloomCoinBackgroundClient</c> continues after an outage by itself.
    /// Reading waits for a node that is catching up, and for one that is not current unless it has the block of the position.
    /// </summary>
    /// <param name="node">The node.</param>
    /// <param name="address">The address that is paid.</param>
    /// <param name="after">The position of the last news; see also <see cref="PaymentPosition.At"/>.</param>
    /// <param name="cancellation">Ends the enumeration.</param>
    /// <exception cref="ChainReorganisedException">The node is current, but lacks the position's final block.</exception>
    public static IAsyncEnumerable<PaymentNews> FollowPayments(
        this IBloomClient node, Hash256 address, PaymentPosition? after = null, CancellationToken cancellation = default) =>
        node.Events is EventsClient { WaitsForNode: true }
            ? node.FollowThroughOutages(address, after, cancellation)
            : new PaymentFollower(node, address, TimeProvider.System).Read(after, cancellation);

    /// <summary>
    /// Returns each row of the table of all final payments once (docs/books.md), oldest first, and waits for more. Continues after an
    /// outage of any length.
    /// </summary>
    /// <remarks>
    /// The rows come in bounded ranges of whole blocks. Each range ends with a row that has a <see cref="PaymentRow.Position"/>. Commit the
    /// rows together with that position.
    /// </remarks>
    /// <param name="node">The node.</param>
    /// <param name="after">The last position that was committed; null to begin with the first block.</param>
    /// <param name="cancellation">Ends the enumeration.</param>
    /// <exception cref="ChainReorganisedException">
    /// A current node has another final block in place of the position's, or has lacked that block for 160 s: it is on another network, or
    /// final blocks were lost or undone.
    /// </exception>
    public static IAsyncEnumerable<PaymentRow> FollowAllPayments(
        this IBloomClient node, TablePosition? after = null, CancellationToken cancellation = default) =>
        OrleansTableFeed.Read(node, after ?? TablePosition.Start, TimeProvider.System, cancellation);

    internal static IAsyncEnumerable<PaymentNews> FollowThroughOutages(
        this IBloomClient node, Hash256 address, PaymentPosition? after, CancellationToken cancellation) =>
        EventsClient.OutagesOf(node.Events).Follow(
            async stop => after ?? await PaymentPosition.Latest(node, stop),
            position => new PaymentFollower(node, address, TimeProvider.System).Read(position, default),
            news => news.Position,
            cancellation);
}
