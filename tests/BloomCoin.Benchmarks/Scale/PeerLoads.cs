using System.Collections.Concurrent;
using System.Diagnostics;
using BloomCoin.Chain;
using BloomCoin.Crowd;
using BloomCoin.Testing;

namespace BloomCoin.Benchmarks.Scale;

/// <summary>A load with the same number of peers at each of its gateways.</summary>
internal abstract class PeerLoad(ScaledCluster cluster, int peersOfAGateway) : IGatewayLoad
{
    private const int HandshakesAtOnce = 50;

    protected ScaledCluster Cluster => cluster;

    protected Stack<DrivenPeer> Peers { get; } = [];

    public virtual async Task Connect(int gateways)
    {
        var wanted = gateways * peersOfAGateway;
        if (Peers.Count == wanted) return;
        while (Peers.Count > wanted) Peers.Pop().Dispose();

        DrivenPeer[] added = [.. Enumerable.Range(Peers.Count, wanted - Peers.Count)
            .Select(number => new DrivenPeer(number, cluster.Gateways[number / peersOfAGateway].PeerPort))];
        Array.ForEach(added, Peers.Push);
        foreach (var some in added.Chunk(HandshakesAtOnce))
            await Task.WhenAll(some.Select(peer => peer.Start())).WaitAsync(Eventually.Limit, TimeProvider.System);

        // The silos record in the background who came and went.
        await Task.Delay(TimeSpan.FromSeconds(peersOfAGateway / 1000.0), TimeProvider.System);
    }

    public abstract Task<CompletedWork> Run(TimeSpan duration);

    public void Dispose()
    {
        while (Peers.TryPop(out var peer)) peer.Dispose();
    }
}

/// <summary>Strangers that send PHASEs. A gateway acknowledges a PHASE only after it has verified it.</summary>
internal sealed class PhaseLoad(ScaledCluster cluster) : PeerLoad(cluster, PeersOfAGateway)
{
    private const int PeersOfAGateway = 300;

    private readonly ConcurrentDictionary<uint, byte[]> _frames = [];
    private int _senders;

    /// <remarks>Peers that do not send stay connected. The first report of a new peer would otherwise count as a cost of PHASEs.</remarks>
    public override Task Connect(int gateways)
    {
        _senders = gateways * PeersOfAGateway;
        return base.Connect(Cluster.Gateways.Count);
    }

    public override Task<CompletedWork> Run(TimeSpan duration) => CompletedWork.Repeat(Peers.TakeLast(_senders), Send, duration);

    private async Task Send(DrivenPeer peer)
    {
        var height = peer.NextHeight;
        var acknowledged = await peer.SendPhase(_frames.GetOrAdd(height, next => LightPeer.PhaseAt(next, seed: (int)next)));
        if (acknowledged != height) throw new InvalidOperationException($"a PHASE of height {height} was acknowledged for {acknowledged}");
    }
}

/// <summary>Strangers that only listen. Each must get the header of each block; the time counts from the sealer's event.</summary>
internal sealed class BlockLoad(ScaledCluster cluster) : PeerLoad(cluster, PeersOfAGateway)
{
    public const int PeersOfAGateway = 3000;

    /// <summary>Under a small quota, one pause of a gateway can use up the time of a block. So a turn needs several blocks.</summary>
    private const int BlocksOfATurn = 6;

    public override async Task<CompletedWork> Run(TimeSpan duration)
    {
        var (chain, latencies, blocks, start) = (Cluster.Chain, new List<TimeSpan>(), 0, Stopwatch.GetTimestamp());
        for (var height = chain.Height + 1; blocks < BlocksOfATurn || Stopwatch.GetElapsedTime(start) < duration; height++)
        {
            await Eventually.True($"block {height} is sealed", () => chain.Height >= height);
            var hash = BlockHeader.HashOf(chain.From(height, 1));
            await Eventually.True($"all peers have heard of block {height}", () => Peers.All(peer => peer.HeardAt(hash) is not null));
            if (Cluster.SealedAt(height) is not { } sealedAt || sealedAt < start) continue;
            latencies.AddRange(Peers.Select(peer => Stopwatch.GetElapsedTime(sealedAt, peer.HeardAt(hash)!.Value)));
            blocks++;
        }

        return new(latencies, blocks);
    }
}
