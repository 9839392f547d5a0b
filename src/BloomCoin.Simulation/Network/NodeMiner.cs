using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Mining;
using BloomCoin.Keys;
using BloomCoin.Phases.Kuramoto;

namespace BloomCoin.Simulation.Network;

/// <summary>The miner of a node. It runs the product's <see cref="MinerLoop"/>, and answers for the grains that the loop calls.</summary>
/// <param name="node">The node.</param>
/// <param name="network">The network.</param>
/// <param name="key">The key that the miner seals with. The miner disposes it.</param>
internal sealed partial class NodeMiner(SimulatedNode node, NetworkContext network, PrivateKey key) : IDisposable
{
    private CancellationTokenSource? _stopping;
    private MinerLoop? _loop;
    private (Hash256 Tip, int Accepted) _waitingAt;
    private List<int> _waiting = [];

    /// <summary>The largest number of blocks that the node has undone at once.</summary>
    public int DeepestReorganisation { get; private set; }

    public void Start()
    {
        _stopping = new CancellationTokenSource();
        var settings = new MinerSettings(key, KuramotoProfile.Standard, RoundsPerSecond: 100, network.Settings.GossipInterval);
        _loop = new MinerLoop(
            "miner:0", settings, this, this, end => new BlockTemplate(end, network.Rules, key), node.Phases.Of, new MinerFigures(), network.Time, network.Log)
        {
            FirstAttempt = network.Random.Next(MiningRun.MaxFirst),
        };
        _ = _loop.Run(_stopping.Token);
    }

    public void Stop()
    {
        _stopping?.Cancel();
        _stopping?.Dispose();
        (_stopping, _loop) = (null, null);
    }

    public void Dispose()
    {
        Stop();
        key.Dispose();
    }

    /// <summary>Informs the miner that the merge of a height crossed a threshold.</summary>
    public void OnMerged(MergedPhases merged) => _loop?.OnMerged(merged);

    /// <summary>Measures the reorganisation when the node adopts another chain.</summary>
    public void OnTip(ChainTip old, ChainTip next) => DeepestReorganisation = Math.Max(
        DeepestReorganisation, old.Height - network.BlockOf(next).ForkFrom(network.BlockOf(old)).Tip.Height);

    public Task<ChainTip> GetTip() => Task.FromResult(node.Tip);

    public Task<ChainEnd> GetEnd() => Task.FromResult(network.BlockOf(node.Tip).End);

    public Task<AppendReport> Append(BlockBatch blocks)
    {
        node.Accept(network.Add(blocks.Split()[0], node.Number), source: null);
        return Task.FromResult(new AppendReport(Accepted: 1, node.Tip, Refusal: null));
    }

    public Task<BlockSelection> SelectForBlock(int maxBytes) =>
        Task.FromResult(new BlockSelection(node.Tip.Hash, 0, TransactionBatch.Of(Waiting().Select(payment => NodeTransactions.Write(payment).Bytes))));

    public Task<MempoolView> List(int count) => Task.FromResult(new MempoolView(Waiting().Count, 0, 0, []));

    /// <summary>Returns the accepted payments that are in no block. The miner asks twenty times a second, so the answer is kept until one of them changes.</summary>
    private List<int> Waiting()
    {
        var (state, confirmed) = ((node.Tip.Hash, node.Transactions.Accepted.Count), network.BlockOf(node.Tip).Payments);
        if (state != _waitingAt) (_waitingAt, _waiting) = (state, [.. node.Transactions.Accepted.Where(payment => !confirmed.Contains(payment))]);
        return _waiting;
    }
}

/// <summary>The calls that miners do not make.</summary>
internal sealed partial class NodeMiner : IChainGrain, IMempoolGrain
{
    public Task<ChainIdentity> GetIdentity() => throw new NotSupportedException();

    public Task<AppendReport> Offer(BlockBatch block, Guid? source) => throw new NotSupportedException();

    public Task<int> FindCondemned(byte[] hashes) => throw new NotSupportedException();

    public Task<Ancestry?> GetAncestors(Hash256 block, int count) => throw new NotSupportedException();

    public Task<SubmitReport> Submit(TransactionBatch transactions, Guid? source) => throw new NotSupportedException();

    public Task<byte[]> FindUnknown(byte[] txids) => throw new NotSupportedException();

    public Task<bool[]> FindSpent(OutPoint[] outputs) => throw new NotSupportedException();

    public Task<bool[]> FindContested(Hash256[] txids) => throw new NotSupportedException();

    public Task<Hash256[]> FindPaying(Hash256 address) => throw new NotSupportedException();

    public Task<PendingFunds> GetFunds(Hash256 address, OutPoint[] outputs) => throw new NotSupportedException();

    public Task<TransactionAnswer> Find(byte[] txids, int maxBytes) => throw new NotSupportedException();

    public Task<byte[]> GetInventory(int count) => throw new NotSupportedException();

    public Task OnTip() => throw new NotSupportedException();
}
