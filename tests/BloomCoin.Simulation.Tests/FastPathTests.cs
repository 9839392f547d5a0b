using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Peering.Protocol;
using BloomCoin.Simulation.Finality;
using BloomCoin.Simulation.Finality.Nodes;

namespace BloomCoin.Simulation.Tests;

/// <summary>Counts what four sealers send and write for fast blocks. The time is virtual, so the counts are the same on every machine.</summary>
public sealed class FastPathTests : IDisposable
{
    private const int Sealers = 4, Others = Sealers - 1, Seconds = 6, PerSecond = 20, Payments = Seconds * PerSecond;

    private readonly World _world = new(seed: 1, tellsStory: false);
    private readonly Links _links = new() { Delay = (_, _, _) => TimeSpan.FromMilliseconds(2) };
    private readonly List<(int From, int To, MessageType Type)> _sent = [];
    private readonly PrivateKey _payer;
    private readonly List<Machine> _nodes;
    private readonly Payers _payers;
    private Func<int, int, MessageType, bool> _arrives = (_, _, _) => true;

    public FastPathTests()
    {
        _payer = _world.NewKey();
        var keys = Enumerable.Range(0, Sealers).Select(_ => _world.NewKey()).ToList();
        var file = new NetworkDefinition(
            "fast", (uint)World.Start.ToUnixTimeSeconds() - 60, 2, [.. keys.Select(key => key.Address)], [], [])
        {
            Allocations = [.. Enumerable.Repeat(new TransactionOutput(Payers.Coin, _payer.Address), 2 * Payments)],
            Quorum = 3,
            MinBlockTimeMs = 200,
            IdleTime = 300,
        };
        _nodes = [.. keys.Select((key, number) => new Machine(_world, _links, number, key, file))];
        _payers = new Payers(_world, _payer, file.CreateGenesisTransaction()!);
        Topology.Connect(Shape.Mesh, _world, _nodes);
        _links.OnMessage = (from, to, type) =>
        {
            _sent.Add((from, to, type));
            return _arrives(from, to, type);
        };
    }

    private int FinalHeight => _nodes.Min(node => node.Database.State.FinalHeight);

    public void Dispose()
    {
        _payer.Dispose();
        _nodes.ForEach(node => node.Key.Dispose());
    }

    [Fact]
    public void A_block_a_vote_and_a_payment_reach_each_sealer_once_and_only_the_first_node_writes_a_payment()
    {
        WarmUp();
        var writes = _nodes.Sum(node => node.Database.Writes);
        var blocks = PaySteadily();

        Assert.InRange(blocks, 4 * Seconds, (5 * Seconds) + 2);
        Assert.Equal((Others * blocks, Others * Payments), (Count(MessageType.Block), Count(MessageType.Tx)));
        Assert.Equal((0, 0, 0), (Count(MessageType.Mempool), Count(MessageType.GetTx), Count(MessageType.GetBlocks)));

        // Each connection also carries the newest commits once a second, and up to three sets of votes with a heartbeat.
        const int Connections = Sealers * Others, Repeated = (Seconds + 1) + (3 * Seconds / 2);
        Assert.InRange(Count(MessageType.Votes), 2 * blocks * Connections, ((2 * blocks) + Repeated) * Connections);

        // The block, the prepare, the commit and finality. The mempool also makes its deferred writes once in a block time.
        const int OfBlock = 4, Deferred = (Seconds / 2) + 1;
        Assert.InRange(_nodes.Sum(node => node.Database.Writes) - writes, Payments, Payments + (Sealers * ((OfBlock * blocks) + Deferred)));
    }

    [Fact]
    public void Every_sealer_takes_the_payment_of_another_sealer_at_once_whoever_seals_next()
    {
        WarmUp();
        _payers.PayNew(_nodes[0]);
        AwaitBlock();
        for (var turn = 0; turn < Sealers; turn++)
        {
            var last = _nodes.Single(node => node.Key.Address == TipSealer);
            Run(0.07);   // no block can be due before that
            _payers.PayNew(last);
            Run(0.03);
            Assert.All(_nodes, node => Assert.True(node.Running!.Pool.HasPayments));
            AwaitBlock();
        }

        void AwaitBlock()
        {
            var before = FinalHeight;
            _world.Time.RunUntil(() => FinalHeight > before, _world.Time.Elapsed + TimeSpan.FromSeconds(1));
        }
    }

    [Fact]
    public void A_sealer_with_three_linked_gateways_gets_a_payment_on_each_link_and_no_gateway_passes_it_on()
    {
        _nodes[0].Gateways = 3;
        _nodes.ForEach(node => node.Dials.Remove(_nodes[0]));
        _nodes[0].Dials.AddRange([.. _nodes.Skip(1).Except(_nodes[0].Dials)]);
        WarmUp();
        var payment = _payers.PayNew(_nodes[1]);
        Run(1);
        Assert.All(_nodes, node => Assert.True(Payers.IsFinal(payment, node)));
        var copies = _sent.Where(one => one.Type == MessageType.Tx).Select(one => (one.From, one.To)).Order();
        Assert.Equal([(1, 0), (1, 0), (1, 0), (1, 2), (1, 3)], copies);
    }

    [Fact]
    public void Sealers_without_a_link_get_everything_forwarded_at_the_same_pace()
    {
        _nodes[0].Dials.Remove(_nodes[1]);
        _nodes[1].Dials.Remove(_nodes[0]);
        WarmUp();
        var blocks = PaySteadily();
        Assert.InRange(blocks, 4 * Seconds, (5 * Seconds) + 2);
        AssertAllSeal(blocks);
    }

    [Fact]
    public void A_sealer_from_which_another_one_withholds_everything_gets_late_copies_and_keeps_its_turns()
    {
        WarmUp();
        _arrives = (from, to, _) => (from, to) != (0, 1);
        var blocks = PaySteadily();
        Assert.InRange(blocks, 3 * Seconds, (5 * Seconds) + 2);
        AssertAllSeal(blocks);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_relayed_payment_is_stored_when_a_client_submits_it_or_its_child(bool isChild)
    {
        WarmUp();
        _arrives = (_, _, type) => type != MessageType.Block;
        var relayed = _payers.PayNew(_nodes.Find(node => node.Key.Address != TipSealer)!);
        var second = _nodes.Find(node => node.Key.Address == TipSealer)!;   // it may not seal the next block
        Run(0.1);
        Assert.Equal(Others, Count(MessageType.Tx));
        Assert.Empty(second.Database.State.Pool);

        var child = _payer.Sign(Transaction.Create([new(new OutPoint(relayed.Id, 0), default)], [new(1_000, _payer.Address)]));
        _payers.Submit(second, isChild ? child : relayed);
        Run(0.1);
        Assert.Equal(isChild ? [relayed.Id, child.Id] : [relayed.Id], second.Database.State.Pool.Select(row => row.Id));
    }

    private Hash256 TipSealer => _nodes[0].Database.State.Tip!.Stored.Block.Sealer;

    private int Count(MessageType type) => _sent.Count(one => one.Type == type);

    private void AssertAllSeal(int blocks) => Assert.All(_nodes, node => Assert.InRange(
        node.Database.State.Best.TakeLast(blocks).Count(block => block.Stored.Block.Sealer == node.Key.Address), (blocks / Sealers) - 1, blocks));

    private void WarmUp()
    {
        Run(10);
        for (var count = 0; count < 2 * Sealers; count++)
        {
            _payers.PayNew(_nodes[count % Sealers]);
            Run(0.5);
        }

        Run(3);
        _sent.Clear();
    }

    /// <summary>Pays at each node in turn until all payments are final everywhere, and returns the number of their blocks.</summary>
    private int PaySteadily()
    {
        var (start, payments) = (FinalHeight, new List<Transaction>());
        while (payments.Count < Payments)
        {
            payments.Add(_payers.PayNew(_nodes[payments.Count % Sealers]));
            Run(1.0 / PerSecond);
        }

        Run(1.5);
        Assert.All(_nodes, node => Assert.All(payments, payment => Assert.True(Payers.IsFinal(payment, node))));
        return FinalHeight - start;
    }

    private void Run(double seconds)
    {
        _world.Time.RunUntil(() => _world.Fault is not null, _world.Time.Elapsed + TimeSpan.FromSeconds(seconds));
        Assert.Null(_world.Fault);
    }
}
