using System.Net;
using BloomCoin.Abstractions;
using Microsoft.Extensions.Options;

namespace BloomCoin.Client.Connection;

/// <summary>
/// Keeps a client to one network: that of <see cref="BloomClientOptions.Network"/>, or else the first that it reaches. Thread-safe.
/// </summary>
/// <remarks>The client keeps its network for life, because followers and wallets remember what that network has answered.</remarks>
internal sealed class NetworkGuard(IOptions<BloomClientOptions> options)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<EndPoint, ChainIdentity> _foreign = [];
    private (EndPoint Gateway, ChainIdentity Network)? _own;
    private volatile string? _conflict;

    /// <summary>Why the client answers nothing; null while no gateway is known to belong to another network.</summary>
    public string? Conflict => _conflict;

    /// <summary>Records the network that has answered on a new connection.</summary>
    /// <exception cref="NodeUnreachableException">It is another network, so the connection must carry no call.</exception>
    public void Admit(EndPoint gateway, ChainIdentity network)
    {
        lock (_lock)
        {
            var isOwn = _own is { } own
                ? own.Network.Genesis == network.Genesis
                : network.Genesis.ToString().StartsWith(options.Value.Network ?? "", StringComparison.OrdinalIgnoreCase);
            if (isOwn)
            {
                _own = (gateway, network);
                _foreign.Remove(gateway);
            }
            else
            {
                _foreign[gateway] = network;
            }

            _conflict = Describe();
            if (!isOwn) throw new NodeUnreachableException(_conflict!);
        }
    }

    /// <summary>Forgets the gateways that are no longer listed. One that is only down may be the one that the application means.</summary>
    public void KeepOnly(IEnumerable<EndPoint> listed)
    {
        lock (_lock)
        {
            foreach (var gateway in _foreign.Keys.Except(listed).ToList()) _foreign.Remove(gateway);
            _conflict = Describe();
        }
    }

    /// <exception cref="NodeUnreachableException">A gateway belongs to another network.</exception>
    public void ThrowIfConflict()
    {
        if (_conflict is { } conflict) throw new NodeUnreachableException(conflict);
    }

    private string? Describe()
    {
        if (_foreign.Count == 0) return null;
        var places = _foreign.Select(foreign => Place(foreign.Key, foreign.Value));
        if (_own is { } own) places = places.Prepend(Place(own.Gateway, own.Network));
        return options.Value.Network is { } expected
            ? $"{BloomClientOptions.NetworkKey} is {expected}, but the client has reached {string.Join(", and ", places)}"
            : $"the client has reached different networks: {string.Join(", and ", places)}";

        static string Place(EndPoint gateway, ChainIdentity network) => $"{network.Network} ({network.Genesis}) at {gateway}";
    }
}
