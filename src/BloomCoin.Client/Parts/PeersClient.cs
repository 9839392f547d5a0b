using System.ComponentModel;
using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Client.Connection;

namespace BloomCoin.Client;

/// <summary>Lists, opens and closes connections to peers, on all gateways of the node.</summary>
public interface IPeersClient
{
    /// <summary>Returns the connected peers of all gateways.</summary>
    /// <param name="order">The property to sort by.</param>
    /// <param name="descending">True to sort the largest first.</param>
    /// <param name="count">The number of peers to return, 1 to 1000.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task<PeerList> List(PeerOrder order, bool descending, int count, CancellationToken cancellation = default);

    /// <summary>Returns up to 1000 peers after the first <paramref name="offset"/> ones.</summary>
    /// <remarks>The pages are not one snapshot: when the order changes between two calls, a peer may be skipped or come twice.</remarks>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<PeerList> ListPage(PeerOrder order, bool descending, int offset, int count, CancellationToken cancellation = default);

    /// <summary>
    /// Returns the state of one peer: its open connection, and what it has delivered. Null if the node knows nothing of it. The node remembers peers that
    /// it dialled and that stayed for some minutes, and any other peer that did something until two minutes after its connection.
    /// </summary>
    /// <param name="peer">The address and port, as in <see cref="List"/>.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task<PeerState?> GetState(IPEndPoint peer, CancellationToken cancellation = default);

    /// <summary>
    /// Connects to a peer, even if it is banned. Throws <see cref="PeerUnavailableException"/> with the reason if that fails. A lost call is not
    /// retried.
    /// </summary>
    /// <returns>The peer's address, as address:port.</returns>
    Task<string> Connect(string host, int port, CancellationToken cancellation = default);

    /// <summary>Closes the connections of an address without banning it. A lost call is not retried.</summary>
    /// <param name="address">address:port, an IPv4 address, or an IPv6 /64.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <returns>The number of closed connections.</returns>
    Task<int> Disconnect(string address, CancellationToken cancellation = default);
}

/// <inheritdoc cref="IPeersClient"/>
internal sealed class PeersClient(IGrainFactory grains, NodeCalls calls) : IPeersClient
{
    private IPeersGrain Peers => grains.GetGrain<IPeersGrain>(0);

    public Task<PeerList> List(PeerOrder order, bool descending, int count, CancellationToken cancellation = default) =>
        calls.Retry(() => Peers.List(order, descending, count), cancellation);

    public Task<PeerList> ListPage(PeerOrder order, bool descending, int offset, int count, CancellationToken cancellation = default) =>
        calls.Retry(() => grains.GetGrain<IPeerPagesGrain>(0).ListPage(order, descending, offset, count), cancellation);

    public async Task<PeerState?> GetState(IPEndPoint peer, CancellationToken cancellation = default) =>
        await calls.Retry(() => grains.GetGrain<IPeerGrain>(PeerAddress.KeyOf(peer)).GetState(), cancellation) is { IsKnown: true } state ? state : null;

    public Task<string> Connect(string host, int port, CancellationToken cancellation = default) =>
        calls.Once(() => Peers.Connect(host, port), cancellation);

    public Task<int> Disconnect(string address, CancellationToken cancellation = default) =>
        calls.Once(() => Peers.Disconnect(address), cancellation);
}

/// <summary>Queries the address book: the known addresses of other nodes.</summary>
public interface IAddressesClient
{
    /// <summary>Returns the size of the address book and a page of its addresses, most recent answer first.</summary>
    /// <param name="offset">The number of addresses to skip.</param>
    /// <param name="count">The number of addresses to return, 1 to 1000.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task<AddressPage> List(int offset, int count, CancellationToken cancellation = default);
}

/// <inheritdoc cref="IAddressesClient"/>
internal sealed class AddressesClient(IGrainFactory grains, NodeCalls calls) : IAddressesClient
{
    public Task<AddressPage> List(int offset, int count, CancellationToken cancellation = default) =>
        calls.Retry(() => grains.GetGrain<IAddressBookGrain>(IAddressBookGrain.Key).List(offset, count), cancellation);
}
