using System.Text;
using BloomCoin.Chain;
using BloomCoin.Gateway.Connections;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Sessions;

/// <summary>Sends this node's VERSION, and remembers the key and the nonce that it has shown on the connection.</summary>
/// <param name="Key">The key of the credential.</param>
/// <param name="Nonce">The nonce.</param>
/// <param name="OffersNodeId">Whether it has <see cref="NodeServices.NodeId"/>.</param>
internal sealed record OwnVersion(Hash256? Key, ulong Nonce, bool OffersNodeId)
{
    /// <summary>The services that this node offers (spec/wire-protocol 3).</summary>
    public const NodeServices Services =
        NodeServices.Blocks | NodeServices.Phases | NodeServices.Mempool | NodeServices.Votes | NodeServices.Amendments;

    /// <summary>The user agent that this node sends in VERSION (spec/wire-protocol 3.5).</summary>
    private static readonly byte[] UserAgent =
        Encoding.ASCII.GetBytes($"/BloomCoin.Orleans:{typeof(OwnVersion).Assembly.GetName().Version!.ToString(3)}/");

    public static OwnVersion Send(PeerConnection connection, GatewayContext context)
    {
        var (credential, nonce) = (connection.IsEncrypted ? context.Membership.Credential : null, context.Nonce);
        var hasVotes = context.Network.Definition?.HasVotes == true;
        connection.Send(new VersionMessage
        {
            Version = VersionMessage.CurrentVersion,
            Services = Services | (context.Rates.AllowFastSync ? NodeServices.FastSync : NodeServices.None)
                | (context.FastRates is null ? NodeServices.None : NodeServices.FastRelay | NodeServices.FlowControl)
                | (context.Membership.OffersTls ? NodeServices.Tls : NodeServices.None)
                | (hasVotes ? NodeServices.NodeId : NodeServices.None),
            Timestamp = (ulong)context.Time.GetUtcNow().ToUnixTimeSeconds(),
            Receiver = NetworkAddress.From(connection.Remote),
            Sender = context.ExternalAddress,
            Nonce = nonce,
            UserAgent = UserAgent,
            StartHeight = (uint)context.Tip.Height,
            GenesisHash = context.Identity.GenesisHash.Span,
            Credential = credential?.ToArray(),
        });
        return new OwnVersion(credential?.Key, nonce, hasVotes);
    }

    /// <summary>
    /// Returns whether a new connection of the same kind would show another key. The same holds for the nonce beside a key or a node ID,
    /// because peers take either with two nonces for two nodes.
    /// </summary>
    public bool IsOutdated(GatewayContext context, bool isEncrypted, bool provesId) =>
        (isEncrypted && Key != context.Membership.Credential?.Key) || ((Key is not null || provesId) && Nonce != context.Nonce);
}
