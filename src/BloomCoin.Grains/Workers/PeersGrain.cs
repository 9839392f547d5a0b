using BloomCoin.Abstractions;
using BloomCoin.Grains.Hosting;
using BloomCoin.Grains.Peers;
using BloomCoin.Peering;
using Orleans.Concurrency;

namespace BloomCoin.Grains.Workers;

/// <inheritdoc cref="IPeersGrain"/>
[StatelessWorker]
internal sealed class PeersGrain(GatewayClient gateways, StoredScores stored) : Grain, IPeersGrain
{
    public async Task<PeerList> List(PeerOrder order, bool descending, int count)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, IPeersGrain.Limit);

        // Gateways do not know the scores.
        var (byGateway, wanted) = order == PeerOrder.Score ? (PeerOrder.Age, int.MaxValue) : (order, count);
        var answers = await gateways.Ask(gateways.All, gateway => gateway.ListPeers(byGateway, descending, wanted));
        var lists = answers.OfType<GatewayPeerList>().ToList();
        PeerView[] peers = [.. lists.SelectMany(list => list.Peers)];
        if (order != PeerOrder.Score) peers = PeerOrders.First(peers, order, descending, count);
        else if (peers.Length > IPeersGrain.Limit) peers = PeerOrders.First(await WithStoredScores(peers), order, descending, count);

        var sorted = PeerOrders.First(await Task.WhenAll(peers.Select(Scored)), order, descending, count);
        return new PeerList(sorted, lists.Sum(list => list.Total), answers.Length - lists.Count);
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
