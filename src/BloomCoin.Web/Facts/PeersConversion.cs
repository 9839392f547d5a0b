using System.Net;
using BloomCoin.Abstractions;

namespace BloomCoin.Web.Facts;

/// <summary>Converts peers and bans.</summary>
internal static class PeersConversion
{
    extension(PeersFacts)
    {
        public static PeersFacts Of(PeerList list) => new(list.Total, list.SilentGateways, [.. list.Peers.Select(Convert)]);
    }

    extension(KnownPeerFacts)
    {
        public static KnownPeerFacts Of(IPEndPoint peer, PeerState state) => new(
            PeerAddress.Display(PeerAddress.KeyOf(peer)),
            state.Connection switch { null => "none", { Outbound: true } => "outbound", _ => "inbound" },
            state.UserAgent,
            state.FirstSeen is { } first ? UtcTime.Format(first) : null,
            state.LastSeen is { } last ? UtcTime.Format(last) : null,
            state.Connections,
            state.Latency is { } latency ? Math.Round(latency.TotalSeconds, 6) : null,
            state.BestHeight < 0 ? null : state.BestHeight,
            state.CountOf(PeerEvent.ValidBlock),
            state.Transactions,
            state.CountOf(PeerEvent.InvalidBlock) + state.CountOf(PeerEvent.InvalidHeader) + state.CountOf(PeerEvent.InvalidPhase)
                + state.CountOf(PeerEvent.ProtocolViolation),
            state.LastDisconnect);
    }

    extension(BanFacts)
    {
        public static BanFacts Of(AddressBan ban) =>
            new(ban.Address, UtcTime.Format(ban.Until), UtcTime.Format(ban.Since), ban.IsManual ? "manual" : "score", ban.Reason);
    }

    private static PeerFacts Convert(PeerView peer) => new(
        peer.Address,
        peer.Outbound ? "outbound" : "inbound",
        peer.UserAgent,
        peer.Version,
        peer.Services,
        peer.Height,
        peer.Coherence is >= 0 and <= 1 ? peer.Coherence : null,   // JSON cannot hold NaN
        Math.Round(peer.Score, 3),
        peer.Ping is { } ping ? Math.Round(ping.TotalSeconds, 6) : null,
        peer.BytesReceived,
        peer.BytesSent,
        Math.Round(peer.Age.TotalSeconds, 1),
        peer.Gateway)
    {
        Key = peer.Key?.ToString(),
        Encrypted = peer.IsEncrypted,
        Rank = peer.Rank,
        HeightAt = peer.HeightAt is { } at ? UtcTime.Format(at) : null,
    };
}
