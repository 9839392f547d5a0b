using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Limits;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Simulation.Network;

/// <summary>The options of all nodes of a simulated network, and the length of its blocks.</summary>
public sealed record NodeSettings
{
    /// <summary>The number of peers to which a node sends a new block, or a PHASE in an eager round.</summary>
    public int Fanout { get; init; } = GossipStrategies.DefaultFanout;

    /// <summary>The gossip strategy.</summary>
    public string Strategy { get; init; } = GossipStrategies.Eager;

    /// <summary>How often nodes share phases.</summary>
    public TimeSpan GossipInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The bytes that a node sends in a second to all peers together (spec/wire-protocol 6.4); 0 means unlimited.</summary>
    public int BandwidthLimit { get; init; } = 1_000_000;

    /// <summary>The length of the blocks in bytes. A block of 10 kB has about 50 payments.</summary>
    public int BlockLength { get; init; } = 10_000;

    /// <summary>The time that a packet takes between any two nodes; null for the latencies of the internet.</summary>
    public TimeSpan? Latency { get; init; }
}

/// <summary>What all nodes of a simulated network share: the clock, the rules, and the blocks that were mined.</summary>
internal class NetworkContext
{
    /// <summary>
    /// The time from the last byte of a block to its announcement: about the 99th percentile on SQLite. A
    /// batch of transactions takes as long here.
    /// </summary>
    public static readonly TimeSpan Validation = TimeSpan.FromMilliseconds(5.8);

    private readonly Dictionary<Hash256, SimulatedBlock> _blocks = [];
    private readonly FaultLog _log = new();

    /// <param name="parameters">The parameters of a sealed network.</param>
    /// <param name="settings">The options of the nodes.</param>
    /// <param name="seed">Determines everything random.</param>
    public NetworkContext(ChainParameters parameters, NodeSettings settings, int seed)
    {
        (Parameters, Settings, Random) = (parameters, settings, new Random(seed));
        Rules = (SealedRules)parameters.Rules;
        Rates = MessageRates.OfSealed(parameters.BlockTime);
        Time = new VirtualTime(DateTimeOffset.FromUnixTimeSeconds(Rules.Network.GenesisTime));
        Best = Genesis = SimulatedBlock.First(parameters);
        _blocks.Add(Genesis.Tip.Hash, Genesis);
    }

    public ChainParameters Parameters { get; }

    public SealedRules Rules { get; }

    public MessageRates Rates { get; }

    public NodeSettings Settings { get; }

    public VirtualTime Time { get; }

    public Random Random { get; }

    public ILogger Log => _log;

    public SimulatedBlock Genesis { get; }

    /// <summary>All mined blocks, whether they are on the best chain or not.</summary>
    public IEnumerable<SimulatedBlock> Blocks => _blocks.Values.Where(block => block.Parent is not null);

    /// <summary>The end of the best chain.</summary>
    public SimulatedBlock Best { get; private set; }

    /// <summary>Runs until the best chain has a height, or until a time span has passed; returns whether it has.</summary>
    /// <exception cref="InvalidOperationException">A miner failed or made a block that breaks a rule.</exception>
    public bool RunTo(int height, TimeSpan atMost, CancellationToken cancellation)
    {
        var isThere = Time.RunUntil(
            () =>
            {
                cancellation.ThrowIfCancellationRequested();
                return _log.Fault is not null || Best.Tip.Height >= height;
            },
            Time.Elapsed + atMost);
        return _log.Fault is null ? isThere : throw new InvalidOperationException(_log.Fault);
    }

    /// <summary>Adds a block after checking it.</summary>
    /// <param name="bytes">The block.</param>
    /// <param name="miner">The number of the node that mined it.</param>
    public ChainTip Add(ReadOnlyMemory<byte> bytes, int miner)
    {
        var candidate = CandidateBlock.Judge(bytes, Rules);
        var block = _blocks[candidate.Parent!.Value].Extend(candidate, Parameters, Time, miner);
        _blocks.Add(block.Tip.Hash, block);
        if (Rules.IsBetter(block.Tip, Best.Tip)) Best = block;
        return block.Tip;
    }

    /// <summary>Returns a mined block, or the genesis block.</summary>
    public SimulatedBlock BlockOf(ChainTip tip) => _blocks[tip.Hash];

    /// <summary>Keeps the first warning. Miners log one when they fail or when their block is refused, and go on.</summary>
    private sealed class FaultLog : ILogger
    {
        public string? Fault { get; private set; }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel)) Fault ??= $"{formatter(state, exception)}: {exception}";
        }
    }
}
