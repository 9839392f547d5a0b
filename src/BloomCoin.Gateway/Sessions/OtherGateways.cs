using System.Collections.Frozen;
using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Peering;

namespace BloomCoin.Gateway.Sessions;

/// <summary>
/// The other gateways of this node's cluster: the nonces in their VERSIONs and their addresses. A connection to one of them is a connection to
/// this node itself.
/// </summary>
/// <remarks>Its size is limited by the number of gateways; see also <see cref="OwnAddresses"/>. Every handshake reads it, so reading takes no lock.</remarks>
internal sealed class OtherGateways
{
    private readonly Lock _lock = new();
    private volatile FrozenSet<ulong> _nonces = FrozenSet<ulong>.Empty;
    private Guid _activation;
    private long _sequence;
    private int _gateways;
    private volatile IPEndPoint[] _outbound = [];
    private volatile bool _hasContact;

    /// <summary>The number of gateways, this one included; 0 before the directory has answered.</summary>
    public int Gateways => Volatile.Read(ref _gateways);

    /// <summary>The nonce that all gateways send, from the newest view; 0 if that view names none.</summary>
    public ulong Nonce { get; private set; }

    /// <summary>The addresses to which the other gateways have outbound connections.</summary>
    public IReadOnlyList<IPEndPoint> Outbound => _outbound;

    /// <summary>Whether another gateway has a peer that is no stranger.</summary>
    public bool HasContact => _hasContact;

    /// <summary>Addresses that lead to this cluster.</summary>
    public OwnAddresses Addresses { get; } = new();

    /// <summary>Returns whether a gateway of the cluster sends this nonce in its VERSION (spec/wire-protocol 3.4).</summary>
    public bool Holds(ulong nonce) => _nonces.Contains(nonce);

    /// <summary>
    /// Applies a view of the directory, unless a newer one of the same activation was applied before: an answer and a push can overtake each
    /// other.
    /// </summary>
    /// <remarks>A directory that was activated again has not heard from all gateways yet. Until its view is settled, known nonces and addresses are kept.</remarks>
    /// <returns>True if the view's number of connections is complete enough to use.</returns>
    public bool Learn(ClusterView view)
    {
        lock (_lock)
        {
            if (view.Activation == _activation && view.Sequence <= _sequence) return false;
            (_activation, _sequence, Nonce) = (view.Activation, view.Sequence, view.Node);
            _nonces = view.IsSettled ? view.Nonces.ToFrozenSet() : _nonces.Union(view.Nonces).ToFrozenSet();
            Addresses.Learn(view.Addresses, andKeep: !view.IsSettled);
            if (!view.IsSettled && view.Gateways < _gateways) return false;
            (_gateways, _outbound, _hasContact) = (view.Gateways, view.OtherOutbound ?? [], view.OthersHaveContact);
            return true;
        }
    }
}

/// <summary>
/// Addresses that lead to this cluster: those that its gateways report, and those that answered with a nonce of the cluster when they were
/// dialled.
/// </summary>
/// <remarks>
/// The last 1024 dialled addresses are kept. A balancer, a floating address or an attacker who copies a nonce can lead to this cluster
/// once and to another node the next time, so such an answer holds only until the next one.
/// </remarks>
internal sealed class OwnAddresses
{
    /// <summary>The number of dialled addresses that are remembered.</summary>
    // Memory: 100 KB of a gateway. Tests: OtherGatewaysTests.
    public const int MaxMet = 1024;

    private readonly Lock _lock = new();
    private readonly RecentMap<IPEndPoint, bool> _met = new(MaxMet);
    private FrozenSet<IPEndPoint> _told = FrozenSet<IPEndPoint>.Empty;

    /// <summary>Returns whether a gateway reports an address, or the last answer there came from this cluster.</summary>
    public bool Contains(IPEndPoint address)
    {
        var plain = Plain(address);
        lock (_lock) return _told.Contains(plain) || (_met.TryGetValue(plain, out var isOwn) && isOwn);
    }

    /// <summary>Returns whether a gateway reports an address. Only such an address is never dialled.</summary>
    public bool IsReported(IPEndPoint address)
    {
        var plain = Plain(address);
        lock (_lock) return _told.Contains(plain);
    }

    /// <summary>Adds an address whose connection ended at this cluster.</summary>
    public void Meet(IPEndPoint address)
    {
        var plain = Plain(address);
        lock (_lock) _met.Set(plain, true);
    }

    /// <summary>Records that another node has answered at an address.</summary>
    public void MeetOther(IPEndPoint address)
    {
        var plain = Plain(address);
        lock (_lock)
        {
            if (_met.ContainsKey(plain)) _met.Set(plain, false);
        }
    }

    /// <summary>Sets the addresses that the cluster's gateways report.</summary>
    /// <param name="addresses">The addresses in the form address:port.</param>
    /// <param name="andKeep">True to keep those reported before.</param>
    public void Learn(IEnumerable<string> addresses, bool andKeep)
    {
        var told = addresses.Select(text => EndpointAttribute.TryParse(text, out var address) ? Plain(address) : null).OfType<IPEndPoint>();
        lock (_lock) _told = (andKeep ? told.Union(_told) : told).ToFrozenSet();
    }

    private static IPEndPoint Plain(IPEndPoint address) =>
        address.Address.IsIPv4MappedToIPv6 ? new IPEndPoint(address.Address.MapToIPv4(), address.Port) : address;
}
