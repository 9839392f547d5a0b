using System.Net;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Outbound;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Outbound;

/// <summary>An address that this gateway chose and dials, from the attempt to the end of the connection.</summary>
internal sealed class OutboundDial(IPEndPoint endpoint, OutboundKind kind)
{
    public IPEndPoint EndPoint { get; } = endpoint;

    public NetworkAddress Address { get; } = NetworkAddress.From(endpoint);

    public OutboundKind Kind { get; } = kind;

    /// <summary>Complete if the definition of the network has changed since the dial began.</summary>
    public required Task Redefined { get; init; }

    /// <summary>The session; null until the connection is open.</summary>
    public PeerSession? Session { get; set; }

    /// <summary>The timestamp of the last report to the address book; null before the first.</summary>
    public long? Reported { get; set; }

    /// <summary>True if the last report named the peer as an anchor.</summary>
    public bool IsKnownAsHeld { get; set; }

    /// <summary>Completes when the attempt has failed or the connection has ended.</summary>
    public Task Ended { get; set; } = Task.CompletedTask;

    /// <summary>Closes the connection. Does nothing while it is being opened, because the attempt is cancelled separately.</summary>
    public void Close(DisconnectReason reason, string detail) => Session?.Connection.Close(reason, detail);

    /// <summary>Returns the data that the policy considers.</summary>
    public OutboundConnection View(TimeProvider time) => new(
        Address,
        Kind,
        Session?.EstablishedAt is { } established ? time.GetElapsedTime(established) : null,
        Session?.Merits.LastAnnouncement is { } announced and not 0 ? time.GetElapsedTime(announced) : null,
        Session?.Merits.LastBlock is { } delivered and not 0 ? time.GetElapsedTime(delivered) : null);
}
