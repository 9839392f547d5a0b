using BloomCoin.Abstractions;
using Orleans.Concurrency;

namespace BloomCoin.Client.Tests.Fakes;

[StatelessWorker]
internal sealed class FakePeersGrain(FakeNode node) : Grain, IPeersGrain, IPeerPagesGrain
{
    public Task<PeerList> List(PeerOrder order, bool descending, int count) => node.GetPeers(order, descending, count, CancellationToken.None);

    public async Task<PeerList> ListPage(PeerOrder order, bool descending, int offset, int count)
    {
        var first = await List(order, descending, offset + count);
        return first with { Peers = [.. first.Peers.Skip(offset)] };
    }

    public async Task<ReputationList> ListScores(bool descending, int offset, int count) =>
        new([.. (await node.GetBans(offset, count)).Select(ban => new AddressReputation(ban.Address, 0, ban))], node.Bans.Count);

    public Task<GatewayLoad[]> GetLoads() => node.GetLoads();

    public Task<string> Connect(string host, int port) => node.Connect(host, port, CancellationToken.None);

    public Task<int> Disconnect(string address) => node.Disconnect(address, CancellationToken.None);
}

internal sealed class FakePeerGrain(FakeNode node) : Grain, IPeerGrain
{
    public Task<PeerState> GetState() => node.GetPeer(PeerAddress.Display(this.GetPrimaryKeyString()), CancellationToken.None);

    public Task<PeerState> GetRecord() => throw new NotSupportedException();

    public Task Connected(PeerConnected connection) => throw new NotSupportedException();

    public Task Disconnected(Guid connection, string reason) => throw new NotSupportedException();

    public Task<HeaderRange> RequestHeaders(PeerSocket socket, int start, int count) => throw new NotSupportedException();

    public Task<BlockBatch> RequestBlocks(PeerSocket socket, BlockRequest request) => throw new NotSupportedException();

    public Task Note(PeerEvent what, int count) => throw new NotSupportedException();

    public Task NoteViolation(PeerEvent what, string detail) => throw new NotSupportedException();

    public Task Disconnect(PeerSocket socket, PeerFault fault, string detail) => throw new NotSupportedException();
}

internal sealed class FakeBanListGrain(FakeNode node) : Grain, IBanListGrain
{
    public Task<AddressBan[]> List(int skip, int count) => this.GetPrimaryKeyString() == IBanListGrain.Key
        ? node.GetBans(skip, count, CancellationToken.None)
        : throw new NotSupportedException("there is one list");

    public Task Add(AddressBan ban) => throw new NotSupportedException();

    public Task<bool> Lift(string address) => throw new NotSupportedException();

    public Task<AddressBan?> Find(string address) => throw new NotSupportedException();

    public Task<BanNews?> GetNews(BanVersion? known) => throw new NotSupportedException();
}

internal sealed class FakeReputationGrain(FakeNode node) : Grain, IReputationGrain
{
    private string Address => PeerAddress.AccountOfReputation(this.GetPrimaryKeyString());

    public Task<AddressReputation> GetReputation() =>
        Task.FromResult(new AddressReputation(Address, AddressReputation.UnknownScore, node.Bans.SingleOrDefault(ban => ban.Address == Address)));

    public Task Ban(TimeSpan length, string reason) => node.Ban(Address, length, reason, CancellationToken.None);

    public Task<bool> Unban() => node.Unban(Address, CancellationToken.None);

    public Task Note(PeerEvent what, int count) => throw new NotSupportedException();

    public Task NoteViolation(PeerEvent what, string detail) => throw new NotSupportedException();

    public Task<MessageBudget[]> Lease(SiloAddress gateway, SpentBudget[] spent) => throw new NotSupportedException();

    public Task EndLease(SiloAddress gateway, SpentBudget[] spent) => throw new NotSupportedException();
}
