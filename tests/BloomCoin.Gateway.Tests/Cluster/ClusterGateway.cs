using System.Net;
using BloomCoin.Gateway.Blocks;
using BloomCoin.Gateway.Listening;
using BloomCoin.Gateway.Phases;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Relay;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace BloomCoin.Gateway.Tests.Cluster;

/// <summary>One gateway of a test cluster, with access to its services.</summary>
internal sealed class ClusterGateway(IServiceProvider services, SiloAddress silo)
{
    /// <summary>The endpoint on which the gateway accepts peers.</summary>
    public IPEndPoint EndPoint => services.GetRequiredService<GatewayHost>().LocalEndPoint!;

    public SiloAddress Silo => silo;

    public IGrainFactory Grains { get; } = services.GetRequiredService<IGrainFactory>();

    public GatewayOptions Options => services.GetRequiredService<IOptions<GatewayOptions>>().Value;

    public BlockFeature Blocks => services.GetRequiredService<BlockFeature>();

    public PhaseGossip Phases => services.GetRequiredService<PhaseGossip>();

    public SessionRegistry Sessions { get; } = services.GetRequiredService<SessionRegistry>();

    public Admission Admission => services.GetRequiredService<Admission>();

    public OtherGateways Members => services.GetRequiredService<GatewayContext>().Cluster;

    public GatewayContext Context => services.GetRequiredService<GatewayContext>();

    /// <summary>The tip as this gateway knows it.</summary>
    public TipView Tip => services.GetRequiredService<GatewayContext>().Tip;

    public ulong Nonce => services.GetRequiredService<GatewayContext>().Nonce;

    /// <summary>The number of PHASE batches that are being collected, are queued, or are being merged.</summary>
    public int PhaseBatches => Phases.Inbox.Batches;

    /// <summary>Returns how many messages of a type this gateway accepted from an address.</summary>
    public long SpentBy(string account, MessageType type) =>
        services.GetRequiredService<GatewayContext>().Budgets.Find(account)?.TakenOf(type) ?? 0;

    /// <summary>What the operator is told about this silo.</summary>
    public SiloConditions Conditions => services.GetRequiredService<SiloConditions>();

    /// <summary>Whether the gateway accepts peers, and knows whether it has a key.</summary>
    public bool IsReady =>
        services.GetRequiredService<GatewayState>().IsOpen && services.GetRequiredService<CredentialRenewal>().IsAnswered;

    /// <summary>Whether frames wait for the bandwidth limit.</summary>
    public bool AwaitsBandwidth => services.GetRequiredService<GatewayContext>().Capacity.Bandwidth.AllWaiting > 0;

    /// <summary>The gateway's grain service, as grains call it.</summary>
    public IGatewayService Service => new GatewayCaller(services).At(silo);

    /// <summary>Connects a peer and waits until this gateway also regards it as established.</summary>
    /// <param name="from">See <see cref="Scripted.ScriptedPeer.Connect"/>.</param>
    public async Task<Scripted.ScriptedPeer> Establish(string from)
    {
        var peer = await Scripted.ScriptedPeer.Establish(EndPoint, from: from);
        await peer.ExpectAnswerAmongOthers();
        return peer;
    }

    /// <summary>Returns the session of a peer, or null when it has ended.</summary>
    public PeerSession? SessionOf(Scripted.ScriptedPeer peer) => Sessions.All.SingleOrDefault(session => session.Key == peer.Key);
}
