using System.Diagnostics.Metrics;
using BloomCoin.Gateway.Connections;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Sessions;

/// <summary>
/// The counters that sessions and their connections write. Every label has a fixed set of values. None contains an address, because peers can use
/// any number of addresses.
/// </summary>
internal sealed class SessionMetrics
{
    private static readonly MessageType[] Types = Enum.GetValues<MessageType>();

    private readonly KindCounts<DisconnectReason> _inboundEnds = new("reason"), _outboundEnds = new("reason");
    private readonly KindCounts<MessageType> _dropped = new("type", MessageType.None);
    private readonly KindCounts<ViolationKind> _violations = new("kind");

    public SessionMetrics(IMeterFactory meters)
    {
        var meter = meters.CreateBloomMeter();
        meter.CreateObservableCounter(
            "bloom.gateway.disconnects",
            () => _inboundEnds.Measure(DirectionLabel(outbound: false)).Concat(_outboundEnds.Measure(DirectionLabel(outbound: true))),
            "{connection}",
            "Connections that ended. Labels: reason, direction.");
        meter.CreateObservableCounter("bloom.gateway.dropped_messages", () => _dropped.Measure(), "{message}",
            "Messages over the limit of a peer or an address. Labels: type.");
        meter.CreateObservableCounter("bloom.gateway.violations", () => _violations.Measure(), "{violation}",
            "Protocol violations by peers. Each ends the connection. Labels: kind.");
        meter.CreateObservableCounter("bloom.gateway.received_messages", () => ByType(Traffic.ReceivedOf), "{message}",
            "Messages received, including dropped and skipped ones. None stands for all unknown types. Labels: type.");
        meter.CreateObservableCounter("bloom.gateway.sent_messages", () => ByType(Traffic.SentOf), "{message}",
            "Messages whose first byte was sent. Labels: type.");
        meter.CreateObservableCounter("bloom.gateway.received", () => Traffic.BytesReceived, "By", "Bytes received from peers.");
        meter.CreateObservableCounter("bloom.gateway.sent", () => Traffic.BytesSent, "By", "Bytes sent to peers.");
    }

    /// <summary>The messages and bytes of all connections.</summary>
    public TrafficCounts Traffic { get; } = new();

    /// <summary>Returns the value of the label <c>direction</c>.</summary>
    public static string DirectionOf(bool outbound) => outbound ? "outbound" : "inbound";

    /// <summary>Returns the label <c>direction</c>.</summary>
    public static KeyValuePair<string, object?> DirectionLabel(bool outbound) => new("direction", DirectionOf(outbound));

    public void Disconnected(DisconnectReason reason, bool outbound) => (outbound ? _outboundEnds : _inboundEnds).Add(reason);

    public void Dropped(MessageType type) => _dropped.Add(type);

    public void Violated(ViolationKind kind) => _violations.Add(kind);

    private static IEnumerable<Measurement<long>> ByType(Func<MessageType, long> countOf) =>
        Types.Select(type => new Measurement<long>(countOf(type), new KeyValuePair<string, object?>("type", type.ToString())));
}

/// <summary>The protocol rules that a peer can break, as they are counted: those that the bytes show, and those that only a session can check.</summary>
internal enum ViolationKind
{
    WrongMagic = ProtocolViolation.WrongMagic,
    LengthOverCap = ProtocolViolation.LengthOverCap,
    BadChecksum = ProtocolViolation.BadChecksum,
    LengthMismatch = ProtocolViolation.LengthMismatch,
    CountOutOfRange = ProtocolViolation.CountOutOfRange,
    InvalidUserAgent = ProtocolViolation.InvalidUserAgent,
    InvalidNotFoundType = ProtocolViolation.InvalidNotFoundType,
    CoherenceOutOfRange = ProtocolViolation.CoherenceOutOfRange,

    /// <summary>The peer sent another message before the handshake was complete.</summary>
    BeforeHandshake = 100,

    /// <summary>The peer sent more than three times as many messages as its limit allows.</summary>
    Flood,

    /// <summary>The peer answered with more headers than were requested.</summary>
    TooManyHeaders,

    /// <summary>The peer sent headers without a request, and not the 1 to 8 that announce a block.</summary>
    UnaskedHeaders,

    /// <summary>The signature of the peer's credential is wrong for its certificate or for this network.</summary>
    WrongCredential,

    /// <summary>The peer sent votes of an unknown kind, with a key twice, or with a wrong signature.</summary>
    InvalidVotes,

    /// <summary>The peer sent approvals or a proof that are malformed, or have a wrong signature.</summary>
    InvalidAmendment,
}
