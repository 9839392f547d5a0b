using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using Orleans.Concurrency;

namespace BloomCoin.Client.Tests.Fakes;

/// <summary>The grains of a node. They return the data of the <see cref="FakeNode"/> in the silo's services.</summary>
[GrainType("chain")]
internal sealed class FakeChainGrain(FakeNode node) : Grain, IChainGrain
{
    public Task<ChainTip> GetTip() => node.GetTip(CancellationToken.None);

    public Task<ChainIdentity> GetIdentity() => node.GetIdentity(CancellationToken.None);

    public Task<AppendReport> Append(BlockBatch blocks) => node.Append(blocks, CancellationToken.None);

    public Task<AppendReport> Offer(BlockBatch block, Guid? source) => throw new NotSupportedException();

    public Task<int> FindCondemned(byte[] hashes) => throw new NotSupportedException();

    public Task<ChainEnd> GetEnd() => node.GetEnd(CancellationToken.None);

    public Task<Ancestry?> GetAncestors(Hash256 block, int count) => throw new NotSupportedException();
}

internal sealed class FakeFinalityGrain(FakeNode node) : Grain, IFinalityGrain
{
    public Task<bool> Resume() => node.Resume(CancellationToken.None);

    public Task<FirstStart> FindFirstStart() => node.FindFirstStart(CancellationToken.None);

    public Task<FirstStart> PermitFirstStart(Hash256 nodeId) => node.PermitFirstStart(nodeId, CancellationToken.None);

    public Task<LostReport> DeclareLost(string node) => Reply(new LostReport(IsLost: false, []));

    public Task<LostReport> DeclareAllLost(string host) => DeclareLost(host);

    public Task<KnownNodeList> ListKnownNodes() => Reply(new KnownNodeList([], IsFull: false));

    public Task<ForgetReport> ForgetNodes(string name) => Reply(new ForgetReport([name], null));

    public Task<bool> AddVotes(VoteSet votes, Guid? source) => throw new NotSupportedException();

    public Task<FinalityView> GetView() => throw new NotSupportedException();

    public Task<bool> IsFinal(int height, Hash256 block) => throw new NotSupportedException();

    public Task<int?> FindMissing(int from) => throw new NotSupportedException();

    private Task<T> Reply<T>(T answer) => node.Reply(answer);
}

internal sealed class FakeAmendmentGrain(FakeNode node) : Grain, IAmendmentGrain
{
    public Task<AmendmentView> GetAmendments() => node.Reply(new AmendmentView(null, [], [], null, "the network has no votes"));

    public Task<ApprovalReport> Approve(Amendment amendment) => node.Reply(new ApprovalReport(null, "the network has no votes"));

    public Task AddApprovals(Proposal proposal, Guid? source) => throw new NotSupportedException();

    public Task<bool> AddProof(AmendmentProof proof) => throw new NotSupportedException();
}

internal sealed class FakeSegmentGrain(FakeNode node) : Grain, IChainSegmentGrain
{
    public Task<HeaderRange> GetHeaders(int start, int count) =>
        start / IChainSegmentGrain.Heights == this.GetPrimaryKeyLong()
            ? node.GetHeaders(start, count, CancellationToken.None)
            : throw new ArgumentOutOfRangeException(nameof(start), start, "not of this segment");

    public Task<BlockAnswer> GetBlocks(BlockRequest request) => throw new NotSupportedException();

    public Task Invalidate(int fromHeight) => throw new NotSupportedException();
}

[StatelessWorker]
internal sealed class FakeReaderGrain(FakeNode node) : Grain, IBlockReaderGrain
{
    public Task<BlockAnswer> Read(BlockRequest request) =>
        node.GetBlocks([.. Enumerable.Range(0, request.Count).Select(i => request[i])], request.MaxBytes, CancellationToken.None);
}

[StatelessWorker]
internal sealed class FakeLedgerGrain(FakeNode node) : Grain, ILedgerGrain
{
    public Task<Balance> GetBalance(Hash256 address) => node.GetBalance(address, CancellationToken.None);

    public Task<Unspent[]> GetUnspent(Hash256 address, OutPoint? after, int count) =>
        node.GetUnspent(address, after, count, CancellationToken.None);

    public Task<AvailableFunds> GetAvailable(Hash256 address) => node.GetAvailable(address, CancellationToken.None);

    public Task<KnownOutput[]> FindOutputs(OutPoint[] outputs) => node.Reply<KnownOutput[]>([]);

    public Task<AddressPayments> GetHistory(Hash256 address, TransactionPlace? before, int count) => node.Reply<AddressPayments>(null!);

    public Task<BlockPayment[]> ListPayments(int start, int count, int perBlock) => node.Reply<BlockPayment[]>([]);

    public Task<Supply> GetSupply() => node.GetSupply(CancellationToken.None);

    public Task<FoundBlock?> FindBlock(Hash256 hash) => node.FindBlock(hash, CancellationToken.None);

    public Task<FoundBlock?> GetBlockAt(int height) => node.GetBlockAt(height, CancellationToken.None);

    public Task<BlockSummary[]> ListBlocks(int start, int count) => node.ListBlocks(start, count, CancellationToken.None);

    public Task<FoundBlock?> FindBlockOf(Hash256 txid) => node.FindBlockOf(txid, CancellationToken.None);

    public Task<FoundTransaction?> FindTransaction(Hash256 txid) => ((IChainClient)node).FindTransaction(txid, CancellationToken.None);

    public Task<FinalTransaction?> FindWhenFinal(Hash256 txid, TimeSpan longest) =>
        ((IChainClient)node).FindWhenFinal(txid, longest, CancellationToken.None);

    public Task<VoteSet?> FindCommits(int height) => ((IChainClient)node).FindCommits(height, CancellationToken.None);

    public Task<ReceiptVotes?> FindReceiptVotes(int height) => ((IChainClient)node).FindReceiptVotes(height, CancellationToken.None);
}

[StatelessWorker]
internal sealed class FakeClaimsGrain(FakeNode node) : Grain, IClaimsGrain
{
    public Task<FoundClaim[]> FindClaims(Hash256 payer, UInt128[] names) => node.FindClaims(payer, names, CancellationToken.None);

    public Task<OrderFunds> GetOrderFunds(Hash256 payer, UInt128[] names) => node.GetOrderFunds(payer, names, CancellationToken.None);
}

internal sealed class FakeAddressBookGrain(FakeNode node) : Grain, IAddressBookGrain
{
    public Task<AddressPage> List(int offset, int count) => node.GetAddresses(offset, count, CancellationToken.None);

    public Task<AddressStatistics> GetStatistics() => throw new NotSupportedException();

    public Task<int> Add(AddressBatch addresses) => throw new NotSupportedException();

    public Task<byte[]> Sample() => throw new NotSupportedException();

    public Task<IPEndPoint[]> Select(AddressQuery query) => throw new NotSupportedException();

    public Task<IPEndPoint?> SelectForTest(AddressQuery query) => throw new NotSupportedException();

    public Task<IPEndPoint[]> SelectAnchors(int count) => throw new NotSupportedException();

    public Task Trying(IPEndPoint address) => throw new NotSupportedException();

    public Task Good(IPEndPoint address, ulong services, bool isHeld) => throw new NotSupportedException();

    public Task Failed(IPEndPoint address) => throw new NotSupportedException();

    public Task Left(IPEndPoint address) => throw new NotSupportedException();

    public Task MarkOwn(IPEndPoint address) => throw new NotSupportedException();

    public Task Scored(string account, double score) => throw new NotSupportedException();
}

internal sealed class FakeMempoolGrain(FakeNode node) : Grain, IMempoolGrain
{
    public Task<SubmitReport> Submit(TransactionBatch transactions, Guid? source) =>
        source is null
            ? node.Submit(transactions, CancellationToken.None)
            : throw new ArgumentException("a client is no connection", nameof(source));

    public Task<TransactionAnswer> Find(byte[] txids, int maxBytes) =>
        node.FindTransactions([.. txids.Chunk(Hash256.Length).Select(txid => new Hash256(txid))], maxBytes, CancellationToken.None);

    public Task<MempoolView> List(int count) => node.GetMempool(count, CancellationToken.None);

    public Task<bool[]> FindSpent(OutPoint[] outputs) => node.Reply<bool[]>([]);

    public Task<bool[]> FindContested(Hash256[] txids) => node.FindContested(txids, CancellationToken.None);

    public Task<Hash256[]> FindPaying(Hash256 address) => node.FindPaying(address, CancellationToken.None);

    public Task<PendingFunds> GetFunds(Hash256 address, OutPoint[] outputs) => throw new NotSupportedException();

    public Task<byte[]> FindUnknown(byte[] txids) => throw new NotSupportedException();

    public Task<byte[]> GetInventory(int count) => throw new NotSupportedException();

    public Task<BlockSelection> SelectForBlock(int maxBytes) => throw new NotSupportedException();

    public Task OnTip() => throw new NotSupportedException();
}
