using BloomCoin.Chain;
using BloomCoin.Gateway.Connections;

namespace BloomCoin.Gateway.Sessions;

/// <summary>Who this node is to its peers, and whose keys count in its network (spec/members 1 and 3). Thread-safe.</summary>
/// <param name="network">The network, whose definition can change.</param>
/// <param name="finalHeight">Returns the height that decides which sealers are in charge.</param>
/// <param name="tls">Has the gateway's certificate.</param>
internal sealed class Membership(ChainParameters network, Func<int> finalHeight, TlsSupport tls)
{
    private volatile NetworkKeys _keys = new(network.Definition, 0);
    private volatile PeerCredential? _credential;

    public PeerTls Tls => tls.Tls;

    public bool OffersTls => tls.IsOffered;

    /// <summary>
    /// What this gateway adds to its VERSION inside TLS; null if the node has no key, or until a compute silo has answered.
    /// </summary>
    public PeerCredential? Credential
    {
        get => _credential;
        set => _credential = value;
    }

    /// <summary>The keys of the network now.</summary>
    public NetworkKeys Keys
    {
        get
        {
            var (keys, definition, height) = (_keys, network.Definition, finalHeight());
            var isCurrent = ReferenceEquals(keys.Network, definition) && keys.FinalHeight == height;
            return isCurrent ? keys : _keys = new NetworkKeys(definition, height);
        }
    }
}
