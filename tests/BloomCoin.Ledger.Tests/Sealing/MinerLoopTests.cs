using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Phases.Kuramoto;
using BloomCoin.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Ledger.Tests.Sealing;

/// <summary>The miner's loop with a scripted chain and mempool: its behaviour when they fail.</summary>
public sealed partial class MinerLoopTests
{
    private static readonly Owner Miner = new("miner");

    private static readonly ChainParameters Network = Owner.NetworkOf(Miner);

    private static readonly MinerSettings Settings = new(Miner.Key, KuramotoProfile.Standard, RoundsPerSecond: 100, TimeSpan.FromHours(1));

    [Fact]
    public async Task After_a_refused_block_the_next_one_is_empty_and_later_ones_are_full()
    {
        await using var miner = new SimulatedMiner(Network);
        miner.Chain.Waiting = [miner.Chain.Payment];
        miner.Chain.Verdict = block => block.Transactions.Count > 1 && miner.Chain.Blocks.Count == 0
            ? new BlockRefusal(1, 6, "a payment that the mempool should not have chosen", RefusalKind.Invalid, block.Hash)
            : null;
        miner.RunUntil(() => miner.Chain.Offered.Count >= 4);
        Assert.Equal([2, 1, 2, 2], miner.Chain.Offered.Take(4).Select(block => block.Transactions.Count));
    }

    [Fact]
    public async Task While_payments_wait_a_lone_sealer_needs_less_than_two_block_times_for_99_of_100_blocks()
    {
        await using var miner = new SimulatedMiner(ChainParameters.Sealed(Network.Definition! with { BlockTime = 2 }));
        miner.Chain.Waiting = [miner.Chain.Payment];
        miner.Run(TimeSpan.FromMinutes(10));

        var blocks = miner.Chain.Blocks;
        Assert.InRange(blocks.Count, 230, 320);
        var seconds = blocks.Zip(blocks.Skip(1), (last, next) => next.Header.Timestamp - last.Header.Timestamp).Order().ToList();
        Assert.InRange(seconds[seconds.Count * 99 / 100], 1u, 3u);
        Assert.InRange(seconds[^1], 1u, 4u);
    }

    // Gossip fails in every test of this class, as after the loss of the height's silo; here the chain fails too.
    [Fact]
    public async Task Mining_continues_after_a_temporary_failure_of_the_chain()
    {
        await using var miner = new SimulatedMiner(Network);
        var failures = 0;
        miner.Chain.Verdict = _ => ++failures <= 2 ? throw new TimeoutException("the chain is away") : null;
        miner.RunUntil(() => miner.Chain.Offered.Count >= 4);
        Assert.True(miner.Chain.Blocks.Count >= 1);
    }

    [Fact]
    public async Task The_mempool_is_asked_again_if_its_tip_differs()
    {
        await using var miner = new SimulatedMiner(Network);
        miner.Chain.MempoolTip = new Hash256(new byte[32]);
        miner.RunUntil(() => miner.Chain.Selections >= 3);
        Assert.Empty(miner.Chain.Offered);
        miner.Chain.MempoolTip = null;
        miner.RunUntil(() => miner.Chain.Offered.Count >= 1);
    }

    [Fact]   // else the sealer misses its turns for as long as the mempool recovers from an outage
    public async Task While_the_mempool_does_not_answer_blocks_are_empty_and_later_ones_are_full()
    {
        await using var miner = new SimulatedMiner(Network);
        miner.Chain.Waiting = [miner.Chain.Payment];
        miner.Chain.MempoolAnswers = new TaskCompletionSource();
        miner.RunUntil(() => miner.Chain.Offered.Count >= 1);
        await Task.Run(miner.Chain.MempoolAnswers.SetResult, TestContext.Current.CancellationToken);
        miner.RunUntil(() => miner.Chain.Offered[^1].Transactions.Count == 2);
        Assert.Single(miner.Chain.Offered[0].Transactions);
    }

    [Fact]
    public async Task Each_block_extends_the_previous_one()
    {
        await using var miner = new SimulatedMiner(Network);
        miner.RunUntil(() => miner.Chain.Offered.Count >= 5);
        Assert.Equal(
            miner.Chain.Blocks.Take(4).Select(block => block.Hash).Prepend(Network.GenesisHash),
            miner.Chain.Blocks.Take(5).Select(block => block.Header.PrevHash));
    }

    [Fact]   // spec/networks 2.9
    public async Task A_payment_that_arrives_while_the_oscillators_run_is_in_the_block_and_does_not_restart_them()
    {
        var (empty, first) = await SealOne(payAfter: null);
        var (full, second) = await SealOne(payAfter: first / 2);
        Assert.Equal((first, 1, 2), (second, empty.Transactions.Count, full.Transactions.Count));
        Assert.Equal(empty.Certificate.Bytes.ToArray(), full.Certificate.Bytes.ToArray());

        static async Task<(Block Block, TimeSpan Took)> SealOne(TimeSpan? payAfter)
        {
            await using var miner = new SimulatedMiner(Network);
            var took = TimeSpan.Zero;
            for (; miner.Chain.Blocks.Count == 0; took += RoundPacer.Tick)
            {
                if (took >= payAfter) miner.Chain.Waiting = [miner.Chain.Payment];
                miner.Time.Advance(RoundPacer.Tick);
            }

            return (miner.Chain.Blocks[0], took);
        }
    }

    [Fact]   // spec/networks 2.9
    public async Task On_a_network_that_pauses_it_keeps_its_bloom_until_a_payment_arrives_or_the_idle_time_has_passed()
    {
        var network = ChainParameters.Sealed(Network.Definition! with { IdleTime = 60 });
        await using var miner = new SimulatedMiner(network);
        miner.Run(TimeSpan.FromSeconds(50));
        Assert.Empty(miner.Chain.Blocks);

        miner.Chain.Waiting = [miner.Chain.Payment];
        miner.Run(RoundPacer.Tick);
        Assert.Equal(2, Assert.Single(miner.Chain.Blocks).Transactions.Count);

        miner.Chain.Waiting = [];
        miner.Run(TimeSpan.FromSeconds(59));
        Assert.Single(miner.Chain.Blocks);
        miner.Run(TimeSpan.FromSeconds(2));
        Assert.Equal(2, miner.Chain.Blocks.Count);
    }

    [Fact]
    public async Task While_nothing_changes_it_asks_nothing_and_a_payment_wakes_it_at_once()
    {
        await using var miner = new SimulatedMiner(ChainParameters.Sealed(Network.Definition! with { IdleTime = 600 }));
        miner.Run(TimeSpan.FromSeconds(100));
        Assert.Equal(2, miner.Chain.Questions);   // the first one, and the one that is open

        miner.Chain.Waiting = [miner.Chain.Payment];
        await miner.Chain.AwaitOffered(1);   // the clock stands still
    }

    [Fact]
    public async Task It_says_what_its_block_waits_for_and_counts_that_time()
    {
        await using var miner = new SimulatedMiner(WithOneOlderSealer(), height: 1);
        miner.Run(TimeSpan.FromSeconds(60));
        Assert.Equal(SealWait.Payments, miner.State.WaitsFor);

        miner.Chain.Waiting = [miner.Chain.Payment];
        await Eventually.True("it waits for the other sealer", () => miner.State.WaitsFor == SealWait.OlderSealer);
        miner.RunUntil(() => miner.Chain.Blocks.Count == 1);
        Assert.Equal(60, TimeSpan.FromTicks(miner.Figures.TicksOf(SealWait.Payments)).TotalSeconds, tolerance: 0.1);
        Assert.Equal(1, TimeSpan.FromTicks(miner.Figures.TicksOf(SealWait.OlderSealer)).TotalSeconds, tolerance: 0.1);
    }

    [Theory, InlineData(1, 1), InlineData(500, 1), InlineData(1_500, 3), InlineData(25_000, 16)]   // spec/networks 2.9
    public async Task It_waits_longer_for_an_older_sealer_when_many_payments_wait(int payments, int seconds)
    {
        await using var miner = new SimulatedMiner(WithOneOlderSealer(), height: 1);
        miner.Run(TimeSpan.FromSeconds(60));   // it has a bloom now
        miner.Chain.Waiting = [.. Enumerable.Repeat(miner.Chain.Payment, payments)];
        miner.Run(TimeSpan.FromSeconds(seconds - 0.1));
        Assert.Empty(miner.Chain.Blocks);
        miner.Run(TimeSpan.FromSeconds(0.2));
        Assert.Equal(payments + 1, Assert.Single(miner.Chain.Blocks).Transactions.Count);
    }

    [Theory, InlineData(0), InlineData(1_500)]   // spec/networks 2.9
    public async Task It_stops_waiting_for_an_older_sealer_that_leaves_before_or_during_the_wait(int earlierPayments)
    {
        var network = WithOneOlderSealer();
        await using var miner = new SimulatedMiner(network, height: 1);
        miner.Run(TimeSpan.FromSeconds(60));
        miner.Chain.Waiting = [.. Enumerable.Repeat(miner.Chain.Payment, earlierPayments)];
        miner.Run(TimeSpan.FromSeconds(1.5));
        Assert.Empty(miner.Chain.Blocks);
        miner.Chain.Absent = [.. network.Definition!.Sealers.Where(key => key < Miner.Key.Address)];
        miner.Chain.Waiting = [.. miner.Chain.Waiting, miner.Chain.Payment];
        miner.Run(TimeSpan.FromSeconds(0.2));
        Assert.Single(miner.Chain.Blocks);
    }

    [Fact]   // spec/networks 2.9
    public async Task With_a_lost_turn_it_waits_for_the_others_until_a_liar_has_taken_its_offer()
    {
        var network = WithOneOlderSealer();
        var others = network.Definition!.Sealers.Where(key => key != Miner.Key.Address).ToArray();
        await using var miner = new SimulatedMiner(network);
        miner.Chain.Absent = [];

        // The scripted chain takes the miner's blocks for those of the other two. The second of three keys has its offer at height 16.
        var isWaiting = new Dictionary<int, bool>();
        for (var height = 1; height <= 18; height++)
        {
            miner.Chain.Waiting = [];
            miner.Run(TimeSpan.FromSeconds(60));
            miner.Chain.Sealers = [.. Enumerable.Range(0, height).Select(block => others[block % 2])];
            miner.Chain.Waiting = [miner.Chain.Payment];
            miner.Run(RoundPacer.Tick);
            isWaiting[height] = miner.State.WaitsFor == SealWait.OlderSealer;
            miner.RunUntil(() => miner.Chain.Blocks.Count == height);
        }

        Assert.Equal([true, true, false, false, false], Enumerable.Range(14, 5).Select(height => isWaiting[height]));
    }

    [Theory, InlineData(200, 4), InlineData(1_500, 16)]   // spec/networks 2.9
    public async Task It_waits_longer_for_an_older_sealer_when_its_mempool_answers_late(int milliseconds, int seconds)
    {
        await using var miner = new SimulatedMiner(WithOneOlderSealer(), height: 1);
        miner.Run(TimeSpan.FromSeconds(60));
        (miner.Chain.MempoolAnswers, miner.Chain.Waiting) = (new TaskCompletionSource(), [miner.Chain.Payment]);
        miner.Run(TimeSpan.FromSeconds(1) + TimeSpan.FromMilliseconds(milliseconds));
        await Task.Run(miner.Chain.MempoolAnswers.SetResult, TestContext.Current.CancellationToken);
        miner.Run(TimeSpan.FromSeconds(seconds - 1.5) - TimeSpan.FromMilliseconds(milliseconds));
        Assert.Empty(miner.Chain.Blocks);
        miner.Run(TimeSpan.FromSeconds(1));
        Assert.Single(miner.Chain.Blocks);
    }

    [Fact]   // spec/finality 2.3
    public async Task While_no_block_becomes_final_each_takes_a_second_longer_and_a_held_sealer_seals_none()
    {
        await using var miner = new SimulatedMiner(ChainParameters.Sealed(Network.Definition! with { Quorum = 1 }));
        miner.Run(TimeSpan.FromSeconds(120));
        var times = miner.Chain.Blocks.Select(block => (int)block.Header.Timestamp).ToList();
        Assert.InRange(times.Count, 10, 16);
        Assert.All(Enumerable.Range(1, times.Count - 1), open => Assert.InRange(times[open] - times[open - 1], open, 120));

        var asked = miner.Chain.Questions;
        (miner.Chain.IsHeld, miner.Chain.Waiting) = (true, [miner.Chain.Payment]);
        await Eventually.True("it has read the news", () => miner.Chain.Questions > asked);
        var before = miner.Chain.Blocks.Count;
        miner.Run(TimeSpan.FromSeconds(100));
        Assert.Equal(before, miner.Chain.Blocks.Count);
    }

    [Fact]   // otherwise each block would come later by the time that the store takes for a full one
    public async Task The_time_in_which_its_block_is_stored_counts_for_the_next_bloom_but_a_pause_does_not()
    {
        await using var miner = new SimulatedMiner(ChainParameters.Sealed(Network.Definition! with { IdleTime = 600 }));
        miner.Run(TimeSpan.FromSeconds(100));
        miner.Chain.Verdict = _ =>
        {
            miner.Time.Advance(TimeSpan.FromSeconds(0.3));
            return null;
        };

        miner.Chain.Waiting = [miner.Chain.Payment];

        await Eventually.True("it has begun the next block", () => miner.State is { Height: 2, Round: > 0 });
        Assert.InRange(miner.State.Round, 30, 31);
    }

    [Theory, InlineData(2, 2), InlineData(5, 5), InlineData(3600, 8)]
    public void A_block_carries_what_the_others_can_take_in_the_block_time(uint blockTime, int mebibytes)
    {
        var network = ChainParameters.Sealed(Network.Definition! with { BlockTime = blockTime });
        var end = new ChainEnd(new ChainTip(network.GenesisHash, 0, new ChainWork(1)), network.Genesis.Header.Timestamp, network.Genesis.Header.Difficulty, []);
        Assert.Equal(mebibytes << 20, new BlockTemplate(end, (SealedRules)network.Rules, Miner.Key).Capacity);
    }

    private static ChainParameters WithOneOlderSealer()
    {
        var others = Enumerable.Range(0, 10_000).Select(number => new Owner($"sealer {number}"));   // the lowest key has the first turn
        var older = others.First(other => other.Key.Address < Miner.Key.Address);
        var newest = others.First(other => Miner.Key.Address < other.Key.Address);
        return ChainParameters.Sealed(Owner.NetworkOf(Miner, older, newest).Definition! with { IdleTime = 600, BlockTime = 5 });
    }

    /// <summary>A miner without peers on a simulated clock.</summary>
    private sealed class SimulatedMiner : IAsyncDisposable
    {
        private readonly CancellationTokenSource _stopping = new();
        private readonly MinerLoop _loop;
        private readonly Task _run;

        /// <param name="network">The network.</param>
        /// <param name="height">The height of the first tip. Several sealers pause only after block 1.</param>
        public SimulatedMiner(ChainParameters network, int height = 0)
        {
            Time = new FakeTimeProvider(DateTimeOffset.FromUnixTimeSeconds(network.Genesis.Header.Timestamp));
            Chain = new ScriptedChain(network, height);
            _loop = new MinerLoop(
                "miner:0", Settings, Chain, (SealedRules)network.Rules, Miner.Key,
                Figures, Time, NullLogger.Instance)
            {
                FirstAttempt = 0,
            };
            _run = _loop.Run(_stopping.Token);
        }

        public MinerState State => _loop.State();

        public MinerFigures Figures { get; } = new();

        public FakeTimeProvider Time { get; }

        public ScriptedChain Chain { get; }

        public void OnMerged(MergedPhases merged) => _loop.OnMerged(merged);

        public void Run(TimeSpan time)
        {
            for (var passed = TimeSpan.Zero; passed < time; passed += RoundPacer.Tick) Time.Advance(RoundPacer.Tick);
        }

        public void RunUntil(Func<bool> condition)
        {
            for (var end = Time.GetUtcNow().AddMinutes(10); !condition(); Time.Advance(RoundPacer.Tick))
                Assert.True(Time.GetUtcNow() < end, "the condition does not hold within ten simulated minutes");
        }

        public async ValueTask DisposeAsync()
        {
            await _stopping.CancelAsync();
            await _run;
            _stopping.Dispose();
        }
    }

    /// <summary>Accepts every block unless the test refuses it.</summary>
    private sealed class ScriptedChain(ChainParameters network, int firstHeight) : IMinerHost
    {
        private readonly Lock _lock = new();
        private readonly List<Block> _blocks = [], _offered = [];
        private TaskCompletionSource _changed = new();

        public Transaction Payment { get; } = new Owner("payer").Pay(1000, 10, [new OutPoint(network.GenesisHash, 0)]);

        public Transaction[] Waiting
        {
            get;
            set
            {
                field = value;
                Interlocked.Exchange(ref _changed, new TaskCompletionSource()).SetResult();
            }
        } = [];

        /// <summary>The number of calls that asked for the tip or for payments.</summary>
        public int Questions { get; private set; }

        /// <summary>The number of calls that asked for the payments of a block.</summary>
        public int Selections { get; private set; }

        public Hash256? MempoolTip { get; set; }

        public bool IsHeld { get; set; }

        public TimeSpan TipAge { get; set; }

        public Hash256[] Sealers { get; set; } = [];

        public Hash256[]? Absent { get; set; }

        /// <summary>Whether each block is final at once.</summary>
        public bool IsFinal { get; set; }

        /// <summary>The height of each contribution of phases.</summary>
        public List<int> Shared { get; } = [];

        /// <summary>The mempool answers when this has completed.</summary>
        public TaskCompletionSource MempoolAnswers { get; set; } = Completed();

        public Func<Block, BlockRefusal?> Verdict { get; set; } = _ => null;

        public IReadOnlyList<Block> Blocks
        {
            get { lock (_lock) return [.. _blocks]; }
        }

        public IReadOnlyList<Block> Offered
        {
            get { lock (_lock) return [.. _offered]; }
        }

        public Task AwaitOffered(int count) => Eventually.True($"{count} blocks are offered", () => Offered.Count >= count);

        private ChainTip Tip => new(Headers()[^1].Hash, firstHeight + Headers().Count - 1, new ChainWork(1));

        private Task<ChainTip> GetTip() => Task.FromResult(Tip);

        public Task<AppendReport> Append(BlockBatch blocks)
        {
            Assert.True(Block.TryParse(Assert.Single(blocks.Split()), out var block, out var violation), violation?.ToString());
            lock (_lock) _offered.Add(block);
            var refusal = Verdict(block);
            lock (_lock)
            {
                if (refusal is null) _blocks.Add(block);
            }

            return Task.FromResult(new AppendReport(refusal is null ? 1 : 0, Tip, refusal));
        }

        private async Task<ChainEnd> GetEnd() =>
            new(await GetTip(), Headers()[^1].Header.Timestamp, Headers()[^1].Header.Difficulty, Sealers)
            {
                Absent = Absent,
                FinalHeight = IsFinal ? Blocks.Count : null,
                BlocksSincePayment = IsFinal && Headers()[^1].Transactions.Count > 1 ? 0 : null,
            };

        public async Task<MiningWork> WaitForWork(MiningWork? known)
        {
            Questions++;

            // A task resumes only its first caller at once, and that could be a call that the miner has dropped.
            if (known is not null) await (_changed = new TaskCompletionSource()).Task;
            return new MiningWork(Guid.Empty, await GetEnd() with { IsSealingHeld = IsHeld }, Waiting.Length > 0) { TipAge = TipAge };
        }

        public Task<MergedPhases> Contribute(int height, string miner, float coherence, byte[] phases)
        {
            Shared.Add(height);
            throw new TimeoutException("no phases here");
        }

        public async Task<BlockSelection> SelectForBlock(int maxBytes)
        {
            Selections++;
            await MempoolAnswers.Task;
            return new BlockSelection(MempoolTip ?? Headers()[^1].Hash, 0, TransactionBatch.Of(Waiting.Select(one => one.Bytes)));
        }

        private static TaskCompletionSource Completed()
        {
            var completed = new TaskCompletionSource();
            completed.SetResult();
            return completed;
        }

        private IReadOnlyList<Block> Headers() => [network.Genesis, .. Blocks];
    }
}
