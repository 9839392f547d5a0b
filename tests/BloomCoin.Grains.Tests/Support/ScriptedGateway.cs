using System.Collections.Concurrent;
using BloomCoin.Abstractions;
using BloomCoin.Chain.Amendments;
using BloomCoin.Ledger.Tests.Support;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Grains.Tests.Support;

/// <summary>A gateway without sockets. A script answers for each peer.</summary>
internal sealed class ScriptedGateway(GrainId id, Silo silo, ILoggerFactory loggers, ScriptedPeers peers, IGrainFactory grains)
    : GrainService(id, silo, loggers), IGatewayService
{
    private readonly SiloAddress _address = silo.SiloAddress;

    public Task<HeaderRange> RequestHeaders(Guid connection, int start, int count) => peers.Find(connection).Headers(start, count);

    public Task<BlockBatch> RequestBlocks(Guid connection, BlockRequest request) => peers.Find(connection).Blocks(request);

    public Task OnTip(TipNews news)
    {
        peers.Tips.Enqueue(news);
        return Task.CompletedTask;
    }

    public Task SeekNodes() => Task.CompletedTask;

    public Task OnApprovals(Proposal proposal, Guid? source) => Task.CompletedTask;

    public Task OnVotes(VoteNews news)
    {
        peers.Votes.Enqueue(news);
        return Task.CompletedTask;
    }

    public Task OnTransactions(TransactionNews news)
    {
        peers.Transactions.Enqueue(news);
        return Task.CompletedTask;
    }

    public Task OnPhases(MergedPhases merged)
    {
        peers.Phases.Enqueue(merged);
        return Task.CompletedTask;
    }

    public Task OnBans(BanNews news)
    {
        peers.Bans.Enqueue(news);
        return Task.CompletedTask;
    }

    public Task OnCluster(ClusterView view)
    {
        peers.Views.Enqueue(view);
        return Task.CompletedTask;
    }

    public Task<GatewayPeerList> ListPeers(PeerOrder order, bool descending, int count) => _address.Equals(peers.Silent)
        ? Task.FromException<GatewayPeerList>(new TimeoutException("the gateway does not answer"))
        : Task.FromResult(new GatewayPeerList(PeerOrders.First(peers.Listed, order, descending, count), peers.Listed.Count));

    public Task<BloomCoin.Chain.Hash256?> GetCertificateHash(Guid secret) => throw new NotSupportedException();

    public Task<GatewayLoad> GetLoad() => _address.Equals(peers.Silent)
        ? Task.FromException<GatewayLoad>(new TimeoutException("the gateway does not answer"))
        : Task.FromResult(new GatewayLoad($"{_address}", peers.Listed.Count, 0, 0, 0, 0, 0));

    public Task<PhaseRound> DescribePhases(int height) => grains.GetGrain<IPhaseMergeGrain>(0).Describe(height);

    public Task<string> Connect(string host, int port) => Task.FromResult($"{host}:{port}");

    public Task<int> DisconnectAddress(string address) => Task.FromResult(peers.Listed.RemoveAll(peer => peer.Address == address));

    public Task<bool> Report(string peer)
    {
        peers.Searched.Enqueue(peer);
        return Task.FromResult(false);
    }

    public Task Disconnect(Guid connection, PeerFault fault, string detail)
    {
        peers.Find(connection).Ended.TrySetResult((fault, detail));
        return Task.CompletedTask;
    }
}

/// <summary>The scripted peers of a test by connection, and everything that was pushed to the gateways.</summary>
internal sealed class ScriptedPeers
{
    private readonly ConcurrentDictionary<Guid, ScriptedPeer> _peers = new();

    /// <summary>The keys of the peers whose connection was searched for.</summary>
    public ConcurrentQueue<string> Searched { get; } = new();

    /// <summary>The tips that were pushed.</summary>
    public ConcurrentQueue<TipNews> Tips { get; } = new();

    public ConcurrentQueue<VoteNews> Votes { get; } = new();

    /// <summary>The views of the cluster that were pushed.</summary>
    public ConcurrentQueue<ClusterView> Views { get; } = new();

    /// <summary>The transactions that were pushed.</summary>
    public ConcurrentQueue<TransactionNews> Transactions { get; } = new();

    /// <summary>The merges that were pushed.</summary>
    public ConcurrentQueue<MergedPhases> Phases { get; } = new();

    /// <summary>The changes of bans that were pushed.</summary>
    public ConcurrentQueue<BanNews> Bans { get; } = new();

    /// <summary>The connections that each gateway lists.</summary>
    public List<PeerView> Listed { get; } = [];

    /// <summary>The gateway that does not answer.</summary>
    public SiloAddress? Silent { get; set; }

    public void Add(ScriptedPeer peer) => _peers[peer.Connection] = peer;

    public ScriptedPeer Find(Guid connection) =>
        _peers.TryGetValue(connection, out var peer) ? peer : throw new PeerUnavailableException("no such connection");
}
