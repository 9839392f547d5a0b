using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Phases.Kuramoto;

namespace BloomCoin.Simulation.Network;

/// <summary>The miner of a node. It runs the product's <see cref="MinerLoop"/>.</summary>
/// <param name="node">The node.</param>
/// <param name="network">The network.</param>
/// <param name="key">The key that the miner seals with. The miner disposes it.</param>
internal sealed class NodeMiner(SimulatedNode node, NetworkContext network, PrivateKey key) : IMinerHost, IDisposable
{
    private CancellationTokenSource? _stopping;
    private MinerLoop? _loop;
    private (Hash256 Tip, int Accepted) _waitingAt;
    private List<int> _waiting = [];
    private TaskCompletionSource? _news;

    /// <summary>The largest number of blocks that the node has undone at once.</summary>
    public int DeepestReorganisation { get; private set; }

    /// <summary>The counters that a real node reports as metrics.</summary>
    public MinerFigures Figures { get; } = new();

    public void Start()
    {
        _stopping = new CancellationTokenSource();
        var settings = new MinerSettings(key, KuramotoProfile.Standard, RoundsPerSecond: 100, network.Settings.GossipInterval);
        _loop = new MinerLoop(
            "miner:0", settings, this, network.Rules, key, Figures, network.Time, network.Log)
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
    public void OnTip(ChainTip old, ChainTip next)
    {
        var undone = old.Height - network.BlockOf(next).ForkFrom(network.BlockOf(old)).Tip.Height;
        DeepestReorganisation = Math.Max(DeepestReorganisation, undone);
        Wake();
    }

    /// <summary>Answers the miner's open call for work after the current event.</summary>
    public void Wake()
    {
        if (_news is { } news) network.Time.Schedule(TimeSpan.Zero, news.SetResult);
        _news = null;
    }

    public async Task<MiningWork> WaitForWork(MiningWork? known)
    {
        if (known is not null) await (_news = new TaskCompletionSource()).Task;
        return new MiningWork(null, network.BlockOf(node.Tip).End, Waiting().Count > 0);
    }

    public Task<AppendReport> Append(BlockBatch blocks)
    {
        node.Accept(network.Add(blocks.Split()[0], node.Number), source: null);
        return Task.FromResult(new AppendReport(Accepted: 1, node.Tip, Refusal: null));
    }

    public Task<BlockSelection> SelectForBlock(int maxBytes) =>
        Task.FromResult(new BlockSelection(node.Tip.Hash, 0, TransactionBatch.Of(Waiting().Select(payment => NodeTransactions.Write(payment).Bytes))));

    public Task<MergedPhases> Contribute(int height, string miner, float coherence, byte[] phases) =>
        node.Phases.ContributeOwn(height, miner, coherence, phases);

    /// <summary>Returns the accepted payments that are in no block. The answer is cached until one of them changes.</summary>
    private List<int> Waiting()
    {
        var (state, confirmed) = ((node.Tip.Hash, node.Transactions.Accepted.Count), network.BlockOf(node.Tip).Payments);
        if (state != _waitingAt) (_waitingAt, _waiting) = (state, [.. node.Transactions.Accepted.Where(payment => !confirmed.Contains(payment))]);
        return _waiting;
    }
}
