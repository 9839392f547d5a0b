using BloomCoin.Abstractions;
using BloomCoin.Grains.Hosting;
using BloomCoin.Grains.Peers;
using BloomCoin.Peering;
using Orleans.Concurrency;

namespace BloomCoin.Grains.Workers;

/// <inheritdoc cref="IPeersGrain"/>
/// <remarks>Reentrant, because <see cref="Connect"/> waits for a remote machine.</remarks>
[StatelessWorker, Reentrant]
internal sealed class PeersGrain(GatewayClient gateways, StoredScores stored) : Grain, IPeersGrain, IPeerPagesGrain, IPeerSearchGrain
{
    private static readonly PeerFilter All = new();

    public Task<PeerList> List(PeerOrder order, bool descending, int count) => ListPage(order, descending, offset: 0, count);

    public Task<PeerList> ListPage(PeerOrder order, bool descending, int offset, int count) => Find(All, order, descending, offset, count);

    public async Task<PeerList> Find(PeerFilter filter, PeerOrder order, bool descending, int offset, int count)
    {
        CheckPage(offset, count);
        var end = int.CreateSaturating((long)offset + count);

        // Gateways know neither scores nor filters.
        var (byGateway, wanted) = order == PeerOrder.Score || filter != All ? (PeerOrder.Age, int.MaxValue) : (order, end);
        var answers = await gateways.Ask(gateways.All, gateway => gateway.ListPeers(byGateway, descending, wanted));
        var lists = answers.OfType<GatewayPeerList>().ToList();
        PeerView[] peers = [.. filter.Apply(lists.SelectMany(list => list.Peers))];
        var page = order != PeerOrder.Score ? await WithScores(PageOf(peers))
            : peers.Length <= IPeersGrain.Limit ? PageOf(await WithScores(peers))
            : PeerOrders.First(await WithScores(PageOf(await WithStoredScores(peers))), order, descending, count);
        return new PeerList(page, filter == All ? lists.Sum(list => list.Total) : peers.Length, answers.Length - lists.Count);

        PeerView[] PageOf(IEnumerable<PeerView> all) => [.. PeerOrders.First(all, order, descending, end).Skip(offset)];

        Task<PeerView[]> WithScores(PeerView[] some) => Task.WhenAll(some.Select(Scored));
    }

    public async Task<ReputationList> ListScores(bool descending, int offset, int count)
    {
        CheckPage(offset, count);
        var scores = await stored.Read();
        var news = await GrainFactory.GetGrain<IBanListGrain>(IBanListGrain.Key).GetNews(known: null);
        var bans = news!.Bans.ToDictionary(ban => ban.Address, StringComparer.Ordinal);
        List<string> all = [.. scores.Keys, .. bans.Keys.Where(address => !scores.ContainsKey(address))];
        var page = (descending ? all.OrderByDescending(ScoreOf) : all.OrderBy(ScoreOf))
            .ThenBy(address => address, StringComparer.Ordinal).Skip(offset).Take(count);
        return new([.. page.Select(one => new AddressReputation(one, ScoreOf(one), bans.GetValueOrDefault(one)))], all.Count);

        double ScoreOf(string address) => scores.GetValueOrDefault(address, AddressReputation.UnknownScore);
    }

    public async Task<GatewayLoad[]> GetLoads() =>
        [.. (await gateways.Ask(gateways.All, gateway => gateway.GetLoad())).OfType<GatewayLoad>().OrderBy(load => load.Gateway, StringComparer.Ordinal)];

    public async Task<string> Connect(string host, int port)
    {
        ArgumentException.ThrowIfNullOrEmpty(host);
        var all = gateways.All.ToList();
        if (all.Count == 0) throw new PeerUnavailableException("no gateway is running that could dial the address");

        // Every silo chooses the same gateway for a host, so a repeated request finds the connection of the first.
        return await all[(int)(StableHash.ComputeHash(host) % (uint)all.Count)].Connect(host, port);
    }

    public async Task<int> Disconnect(string address) => (await gateways.Ask(gateways.All, gateway => gateway.DisconnectAddress(address))).Sum();

    private static void CheckPage(int offset, int count)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, IPeersGrain.Limit);
    }

    /// <summary>Adds the scores that the store has. The current one of each peer would cost a call.</summary>
    private async Task<IEnumerable<PeerView>> WithStoredScores(PeerView[] peers)
    {
        var scores = await stored.Read();
        return peers.Select(peer =>
            PeerAddress.TryParseAccount(peer.Address, out var account) && scores.TryGetValue(account, out var score)
                ? peer with { Score = score }
                : peer);
    }

    private async Task<PeerView> Scored(PeerView peer)
    {
        if (!PeerAddress.TryParseAccount(peer.Address, out var account)) return peer;
        var reputation = await GrainFactory.GetGrain<IReputationGrain>(PeerAddress.ReputationKeyOf(account)).GetReputation();
        return peer with { Score = reputation.Score };
    }
}
