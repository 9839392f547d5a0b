using System.Runtime.CompilerServices;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;

namespace BloomCoin.Client.Tests.Fakes;

/// <summary>The interfaces of the client library.</summary>
internal sealed partial class FakeNode :
    IBloomClient, IChainClient, ILedgerClient, IMempoolClient, ITransactionsClient, IPhasesClient, IMinersClient, IPeersClient,
    IReputationClient, IAddressesClient, ISyncClient, ISilosClient, IEventsClient
{
    /// <summary>The event log. Reading ends at its end instead of waiting.</summary>
    public List<NodeEvent> Events { get; } = [];

    /// <summary>Replaces <see cref="Events"/>, for a test whose readers must wait.</summary>
    public IEventsClient? LiveEvents { get; set; }

    /// <summary>The load of the gateways.</summary>
    public List<GatewayLoad> Loads { get; } = [new("gateway-1", 3, 1, 1000, 500, 20_000, 10_000)];

    ISilosClient IBloomClient.Silos => this;

    Task<IReadOnlyList<GatewayLoad>> ISilosClient.ListGateways(CancellationToken cancellation) => Answer<IReadOnlyList<GatewayLoad>>(() => [.. Loads], cancellation);

    Task<IReadOnlyList<SiloView>> ISilosClient.List(CancellationToken cancellation) => Answer<IReadOnlyList<SiloView>>(
        () => [new SiloView("compute-1", "10.0.0.1:11111", DateTimeOffset.UnixEpoch, 42, 0.25, 300_000_000), new SiloView("gateway-1", "10.0.0.2:11111", DateTimeOffset.UnixEpoch, null, null, null)],
        cancellation);

    public Task<GatewayLoad[]> GetLoads() => Answer(() => Loads.ToArray(), CancellationToken.None);

    IChainClient IBloomClient.Chain => this;

    ILedgerClient IBloomClient.Ledger => this;

    IMempoolClient IBloomClient.Mempool => this;

    ITransactionsClient IBloomClient.Transactions => this;

    IPhasesClient IBloomClient.Phases => this;

    IMinersClient IBloomClient.Miners => this;

    IPeersClient IBloomClient.Peers => this;

    IReputationClient IBloomClient.Reputation => this;

    IAddressesClient IBloomClient.Addresses => this;

    ISyncClient IBloomClient.Sync => this;

    IEventsClient IBloomClient.Events => LiveEvents ?? this;

    Task<MempoolView> IMempoolClient.List(int count, CancellationToken cancellation) => GetMempool(count, cancellation);

    Task<TransactionAnswer> IMempoolClient.Find(IReadOnlyList<Hash256> txids, int maxBytes, CancellationToken cancellation) =>
        FindTransactions(txids, maxBytes, cancellation);

    Task<bool[]> IMempoolClient.FindSpent(OutPoint[] outputs, CancellationToken cancellation) => FindSpent(outputs, cancellation);

    Task<Hash256[]> IMempoolClient.FindPaying(Hash256 address, CancellationToken cancellation) => FindPaying(address, cancellation);

    Task<KnownOutput[]> ILedgerClient.FindOutputs(OutPoint[] outputs, CancellationToken cancellation) => FindOutputs(outputs, cancellation);

    Task<AddressPayments> ILedgerClient.GetHistory(Hash256 address, TransactionPlace? before, int count, CancellationToken cancellation) => GetHistory(address, before, count, cancellation);

    Task<BlockPayment[]> ILedgerClient.ListPayments(int start, int count, int perBlock, CancellationToken cancellation) => Answer<BlockPayment[]>(() => [], cancellation);

    Task<MergedPhases?> IPhasesClient.GetMerged(CancellationToken cancellation) => throw new NotSupportedException();

    Task<PhaseRound?> IPhasesClient.GetRound(int? height, CancellationToken cancellation) => GetPhases(height, cancellation);

    Task<MinerState?> IMinersClient.GetState(int number, CancellationToken cancellation) => GetMiner(number, cancellation);

    async Task<FinalTransaction?> IChainClient.FindWhenFinal(Hash256 txid, TimeSpan longest, CancellationToken cancellation) =>
        await ((IChainClient)this).FindTransaction(txid, cancellation) is { Confirmations: null or { IsFinal: true } } found
            ? new(found, Receipt: null)
            : null;

    async Task<ReceiptVotes?> IChainClient.FindReceiptVotes(int height, CancellationToken cancellation) =>
        await ((IChainClient)this).FindCommits(height, cancellation) is { } commits
            ? new ReceiptVotes(commits, []) { IsPublic = !IsPrivate }
            : null;

    /// <summary>Whether the network has a list of members.</summary>
    public bool IsPrivate { get; set; }

    Task<PeerList> IPeersClient.ListPage(PeerOrder order, bool descending, int offset, int count, CancellationToken cancellation) =>
        offset == 0 ? GetPeers(order, descending, count, cancellation) : throw new NotSupportedException();

    Task<PeerList> IPeersClient.List(PeerOrder order, bool descending, int count, CancellationToken cancellation) =>
        GetPeers(order, descending, count, cancellation);

    async Task<PeerState?> IPeersClient.GetState(System.Net.IPEndPoint peer, CancellationToken cancellation) =>
        await GetPeer(peer.ToString(), cancellation) is { IsKnown: true } state ? state : null;

    Task<AddressPage> IAddressesClient.List(int offset, int count, CancellationToken cancellation) => GetAddresses(offset, count, cancellation);

    Task<SyncStatus> ISyncClient.GetStatus(CancellationToken cancellation) => GetSyncStatus(cancellation);

    Task<EventPosition> IEventsClient.GetPosition(CancellationToken cancellation) => Answer(() => new EventPosition(Guid.Empty, Events.Count), cancellation);

    async IAsyncEnumerable<NodeEvent> IEventsClient.Read(EventPosition? after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        for (var next = (int)(after?.Sequence ?? Events.Count); next < Events.Count; next++) yield return await Answer(() => Events[next], cancellation);
    }

    IGrainFactory IBloomClient.GetGrainFactory() => throw new NotSupportedException();

    Task<ReputationList> IReputationClient.List(bool descending, int offset, int count, CancellationToken cancellation) =>
        Answer(() => new ReputationList([.. Bans.Select(ban => new AddressReputation(ban.Address, 0, ban))], Bans.Count), cancellation);

    /// <summary>The definition and one open proposal, if the test sets them.</summary>
    public AmendmentView? Amendments { get; set; }

    Task<ApprovalReport> IChainClient.Approve(Amendment amendment, CancellationToken cancellation) =>
        Answer(() => new ApprovalReport(Amendments!.Open[0], null), cancellation);

    Task<AmendmentView> IChainClient.GetAmendments(CancellationToken cancellation) =>
        Task.FromResult(Amendments ?? throw new NotSupportedException("the test has set no amendments"));
}
