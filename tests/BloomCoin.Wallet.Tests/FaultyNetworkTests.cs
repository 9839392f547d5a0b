using BloomCoin.Keys;
using static BloomCoin.Wallet.Tests.Searches;

namespace BloomCoin.Wallet.Tests;

/// <summary>The wallet while requests are lost, delayed and repeated, and nodes stay behind (spec/payments 4).</summary>
public sealed class FaultyNetworkTests : IDisposable
{
    private const ulong Coin = 100_000_000;

    private readonly PrivateKey _key = TestBlocks.VectorKey(0);

    /// <summary>Each fault that freezes a node, with each position of a strict rotation over three nodes.</summary>
    public static MatrixTheoryData<string, int> Rotations =>
        new([$"{NodeFault.CutOff}", $"{NodeFault.KnowsCutOff}", $"{NodeFault.FullDisk}", $"{NodeFault.Hangs}"], [0, 1, 2]);

    public void Dispose() => _key.Dispose();

    [Theory, InlineData(false), InlineData(true)]   // a caller believes each refusal, and repeats the id after any other failure
    public void No_id_is_paid_twice_no_refused_order_is_paid_and_each_order_ends_once_the_faults_end(bool isCrowded) =>
        Search((random, time) => PayThroughFaults(random, time, isCrowded), seeds: isCrowded ? 24 : 200);

    [Theory, MemberData(nameof(Rotations))]   // the faulty node lists a coin that is spent, and lacks the money for the last order
    public void With_one_faulty_node_of_three_a_new_wallet_pays_within_10_s_or_later_if_that_node_hangs(string name, int turn) =>
        Search((random, time) =>
        {
            var fault = Enum.Parse<NodeFault>(name);
            var network = new LaggingNetwork(random, time, _key.Address, [Coin]) { LongestLag = 10 };
            time.Run(async () =>
            {
                network.Nodes[0].Suffer(fault);
                await PayAtCurrentNode(network, _key, new Payee(TestBlocks.Alice, Coin / 2));
                using var late = TestBlocks.VectorKey(5);
                await PayAtCurrentNode(network, _key, new Payee(late.Address, Coin / 4));
                foreach (var (key, amount) in ((PrivateKey, ulong)[])[(_key, 1), (late, 2)])
                {
                    using var node = network.Connect();
                    using var wallet = new BloomWallet(node, key) { Random = random };
                    (network.Balancer.Turn, var begun) = (turn, time.GetTimestamp());
                    Assert.NotNull((await wallet.Pay("x", new Payee(TestBlocks.Bob, amount))).Receipt);
                    Assert.InRange(time.GetElapsedTime(begun).TotalSeconds, 0, fault == NodeFault.Hangs ? 600 : 10);
                    using var fresh = new BloomWallet(node, key);
                    network.Balancer.Turn = turn;
                    Assert.Null((await fresh.Estimate("y", new WalletOrder(new Payee(TestBlocks.Bob, 1)))).Refusal);
                }
            });
            Assert.Equal(Amounts(2), network.PaidTo(TestBlocks.Bob));
        }, seeds: 4);

    [Theory, InlineData(2), InlineData(3), InlineData(4), InlineData(5), InlineData(6)]
    public void One_current_node_is_enough_in_any_strict_rotation(int nodes)
    {
        for (var turn = 0; turn < nodes; turn++)
        {
            var time = new SimulatedTime();
            var network = new LaggingNetwork(new(turn), time, _key.Address, [Coin], nodes);
            using var node = network.Connect();
            using var wallet = new BloomWallet(node, _key) { Random = new Random(turn) };
            time.Run(async () =>
            {
                foreach (var one in network.Nodes.SkipLast(1)) one.Suffer(NodeFault.CutOff);
                await PayAtCurrentNode(network, _key, new Payee(TestBlocks.Alice, Coin / 2));
                network.Balancer.Turn = turn;
                await wallet.Pay("x", new Payee(TestBlocks.Bob, 1));
            });
            Assert.Equal(Amounts(1), network.PaidTo(TestBlocks.Bob));
        }
    }

    [Theory, MemberData(nameof(Rotations))]   // the faulty node lists a coin that is spent
    public void A_balancer_that_alternates_between_a_current_and_a_faulty_node_delays_a_payment_only_briefly(string name, int turn) =>
        Search((random, time) =>
        {
            var fault = Enum.Parse<NodeFault>(name);
            var network = new LaggingNetwork(random, time, _key.Address, [Coin], nodes: 2) { LongestLag = 10 };
            using var node = network.Connect();
            using var wallet = new BloomWallet(node, _key) { Random = random };
            time.Run(async () =>
            {
                network.Nodes[0].Suffer(fault);
                await PayAtCurrentNode(network, _key, new Payee(TestBlocks.Alice, Coin / 2));
                (network.Balancer.Turn, var begun) = (turn, time.GetTimestamp());
                Assert.NotNull((await wallet.Pay("x", new Payee(TestBlocks.Bob, 1))).Receipt);
                Assert.InRange(time.GetElapsedTime(begun).TotalSeconds, 0, fault == NodeFault.Hangs ? 600 : 3);
            });
            Assert.Equal(Amounts(1), network.PaidTo(TestBlocks.Bob));
        }, seeds: 4);

    [Fact]
    public void An_order_that_spends_a_coin_of_a_block_which_only_a_cut_off_sealer_has_is_paid_with_other_coins()
    {
        var time = new SimulatedTime();
        var network = new LaggingNetwork(new(1), time, _key.Address, [Coin]);
        var (alone, payee) = (network.Nodes[0], new Payee(TestBlocks.Bob, 1));
        using NodeApi direct = network.Connect(alone), balanced = network.Connect();
        time.Run(async () =>
        {
            alone.Suffer(NodeFault.CutOff);
            using BloomWallet other = new(direct, _key), before = new(direct, _key);
            await other.Send("lost", new WalletOrder(new Payee(TestBlocks.Alice, 1)), TimeSpan.Zero);
            alone.SealAlone();
            await before.Send("x", new WalletOrder(payee), TimeSpan.Zero);
            await PayAtCurrentNode(network, _key, new Payee(TestBlocks.Alice, 2));
            using var after = new BloomWallet(balanced, _key);
            await after.Pay("x", payee);
        });
        Assert.Equal(Amounts(1), network.PaidTo(TestBlocks.Bob));
    }

    [Fact]
    public void A_large_order_is_paid_while_small_ones_flow() => Search((random, time) =>
    {
        var network = new LaggingNetwork(random, time, _key.Address, Enumerable.Repeat(Coin, 900)) { LongestLag = 500 };
        using var node = network.Connect();
        using var wallet = new BloomWallet(node, _key);
        time.Run(async () =>
        {
            var small = new List<Task>();
            Task? large = null;
            for (var number = 0; number < 500 && large?.IsCompleted != true; number++)
            {
                small.Add(wallet.Pay($"{number}", new Payee(TestBlocks.Alice, 1)));
                if (number == 50) large = wallet.Pay("large", new Payee(TestBlocks.Bob, 30 * Coin));
                await Task.Delay(TimeSpan.FromMilliseconds(10), time);
            }

            Assert.True(large!.IsCompletedSuccessfully, "the large order starves");
            await Task.WhenAll(small);
        });
    }, seeds: 3);

    [Fact]
    public void Orders_that_have_waited_a_minute_for_a_block_outlast_a_lost_answer()
    {
        var (time, chain) = (new SimulatedTime(), new ModelChain());
        var node = new ModelNode(chain) { IsChainFull = true };
        chain.Fund(_key.Address, Coin);
        using var wallet = new BloomWallet(node, _key) { Time = time };
        var isLost = false;
        node.Disturb = () =>
        {
            if (Interlocked.Exchange(ref isLost, false)) throw new NodeException("no answer");
        };
        time.After(TimeSpan.FromSeconds(70), () => isLost = true);
        time.After(TimeSpan.FromSeconds(80), () => node.Seals = true);
        time.Run(async () =>
        {
            await wallet.Send("1", new WalletOrder(new Payee(TestBlocks.Bob, 1)), TimeSpan.Zero);
            time.After(TimeSpan.FromSeconds(80), node.Seal);
            await Task.WhenAll(Amounts(4).Skip(1).Select(amount => wallet.Pay($"{amount}", new Payee(TestBlocks.Bob, amount))));
        });
        Assert.Equal(Amounts(4), chain.PaidTo(TestBlocks.Bob).Order());
    }

    private static async Task PayAtCurrentNode(LaggingNetwork network, PrivateKey key, Payee payee)
    {
        using var node = network.Connect(network.Nodes[^1]);
        using var wallet = new BloomWallet(node, key);
        await wallet.Pay($"other {payee.Amount}", payee);
    }

    /// <summary>In a crowded run, so many calls begin together that they share their requests.</summary>
    private void PayThroughFaults(Random random, SimulatedTime time, bool isCrowded)
    {
        var coins = Enumerable.Repeat(Coin, isCrowded ? Draw(20, 100) : Draw(1, 1, 3, 20));
        var network = new LaggingNetwork(random, time, _key.Address, coins, nodes: Draw(2, 3, 3, 5))
        {
            LongestLag = Draw(10, 80, 500),
            BlockMilliseconds = Draw(200, 2000),
            LosesPayments = Draw(false, true),
            Balancer = { Turn = Draw<int?>(null, 0), Failures = Draw(0, 8, 20), Repeats = Draw(10, 50), Delays = Draw(0, 2, 10) },
        };
        network.Balancer.Waits = isCrowded;
        var (refused, orders) = (new HashSet<ulong>(), isCrowded ? 48 : 12);
        using var node = network.Connect();
        var programs = Enumerable.Range(0, isCrowded ? Draw(1, 2) : Draw(1, 2, 4)).Select(_ => new Program(node, _key, random)).ToList();
        var (all, areFaultsOver) = (programs.ToList(), false);
        for (var second = 0; second < 60; second += 1 + random.Next(4)) time.After(TimeSpan.FromSeconds(second), Disturb);
        time.After(TimeSpan.FromSeconds(60), EndFaults);
        time.Run(async () =>
        {
            await ForEach(orders, atOnce: isCrowded ? orders : Draw(1, 4, 12), async number =>
            {
                await Task.Delay(TimeSpan.FromMilliseconds(isCrowded ? 3000 : random.Next(3000)), time);
                var (payee, wasCalm) = (new Payee(TestBlocks.Bob, (ulong)number), areFaultsOver);
                while (await Record.ExceptionAsync(() => Pay(number, payee)) is { } failure)
                {
                    Assert.True(failure is NodeException or PaymentException or OperationCanceledException, $"{failure}");
                    if (failure is not PaymentException { Failure: PaymentFailure.Refused }) continue;
                    Assert.False(wasCalm, $"an affordable order is refused: {failure.Message}");
                    refused.Add(payee.Amount);
                    return;
                }
            });
            await Task.Delay(TimeSpan.FromSeconds(120), time);   // the last copies arrive, and nodes that were cut off pass them on
        });
        var paid = network.PaidTo(TestBlocks.Bob).ToList();
        Assert.True(paid.Distinct().Count() == paid.Count, "an id is paid twice");
        Assert.False(paid.Exists(refused.Contains), "a refused order is paid");
        Assert.Equal(Amounts(orders).Except(refused), paid);
        all.ForEach(program => program.Dispose());

        T Draw<T>(params T[] choices) => choices[random.Next(choices.Length)];

        async Task Pay(int number, Payee payee)
        {
            var payout = await Draw([.. programs]).Pay($"{number}", payee);
            Assert.Contains(payee.Amount, network.PaidTo(TestBlocks.Bob));
            if (payout.Receipt is not null) network.AssertReceipt(payout);
        }

        // The first node stays current.
        void Disturb()
        {
            var (other, at) = (network.Nodes[random.Next(1, network.Nodes.Count)], random.Next(programs.Count));
            other.SealAlone();
            if (random.Next(2) == 0) other.Suffer(Draw([.. Enum.GetValues<NodeFault>(), NodeFault.CutOff, NodeFault.None]));
            if (random.Next(2) == 0) other.AcceptRivals(_key.Address);
            if (random.Next(6) > 0) return;
            var killed = programs[at];
            all.Add(programs[at] = new Program(node, _key, random));
            killed.Kill();
        }

        void EndFaults()
        {
            (network.Balancer.Failures, network.Balancer.Repeats, network.Balancer.Delays, areFaultsOver) = (0, 0, 0, true);
            foreach (var one in network.Nodes) one.Suffer(NodeFault.None);
        }
    }

    /// <summary>A wallet whose calls all end when its program is killed.</summary>
    private sealed class Program(NodeApi node, PrivateKey key, Random random) : IDisposable
    {
        private readonly CancellationTokenSource _life = new();
        private readonly BloomWallet _wallet = new(node, key) { Random = random };

        public Task<Payout> Pay(string id, Payee payee) => _wallet.Pay(id, payee, _life.Token);

        public void Kill() => _life.Cancel();

        public void Dispose()
        {
            _wallet.Dispose();
            _life.Dispose();
        }
    }
}
