using BloomCoin.Gateway.Connections;
using BloomCoin.Peering;

namespace BloomCoin.Gateway.Listening;

/// <summary>Why an inbound connection is refused. <see cref="Admission"/> checks the reasons in this order. None of them lowers the address's score.</summary>
internal enum AdmissionRefusal
{
    /// <summary>The address is banned (spec/wire-protocol 7.2).</summary>
    Banned,

    /// <summary>The network has 8 pending handshakes (internals/scenarios 24).</summary>
    PendingHandshakes,

    /// <summary>The network would have more than a quarter of the cluster's connections (spec/wire-protocol 6.5).</summary>
    NetworkShare,

    /// <summary>All places are taken, and every connection is more useful than a new one (spec/wire-protocol 6).</summary>
    Full,
}

/// <summary>Explains refusals.</summary>
internal static class AdmissionRefusals
{
    /// <summary>Returns how a connection ends that was refused, but had the chance to prove a key of the network.</summary>
    public static CloseCause ToCause(this AdmissionRefusal refusal) => refusal switch
    {
        AdmissionRefusal.Banned => new(DisconnectReason.Banned, "its address is banned"),
        AdmissionRefusal.NetworkShare => new(DisconnectReason.OverNetworkShare, "its network has a quarter of all connections"),
        _ => new(DisconnectReason.Evicted, "all places are taken"),
    };
}
