using System.Text;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Keys;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Simulation.Finality;
using BloomCoin.Simulation.Finality.Nodes;
using BloomCoin.Simulation.Finality.Stores;

namespace BloomCoin.Simulation.Tests;

/// <summary>Situations that random schedules rarely meet. Each test sets one up, asserts it, and then waits for a good end.</summary>
public sealed class RareSituationsTests : IDisposable
{
    private readonly World _world = new(seed: 1, tellsStory: true);
    private readonly Links _links = new() { Delay = (_, _, _) => TimeSpan.FromMilliseconds(20) };
    private readonly List<Machine> _nodes = [];
    private readonly PrivateKey _payer;
    private Payers _payers = null!;

    public RareSituationsTests() => _payer = _world.NewKey();

    private Machine A => _nodes[0];

    private Machine B => _nodes[1];

    private Machine C => _nodes[2];

    private Machine Hub => _nodes[^1];

    public void Dispose()
    {
        _payer.Dispose();
        _nodes.ForEach(node => node.Key.Dispose());
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_successor_gets_the_stop_block_and_the_proof_that_only_the_retired_sealer_has(bool hasExport)
    {
        Create(sealers: 1, others: 1, isPrivate: true);
        B.Stop();
        Pay(A);
        Amend(new NetworkChange { Sealers = [B.Key.Address], Quorum = 1 }, A);
        var stop = A.Database.State.Tip!.Hash;
        Assert.NotNull(A.ShutOutAt);
        Assert.Null(B.Database.State.Tip);

        if (hasExport) B.Redefine(NetworkDefinition.Parse(Encoding.UTF8.GetBytes(A.Running!.Parameters.Definition!.ToJson())));
        B.Start();
        Await("B waits at the stop block", () => B.Stored.Final.Hash == stop && B.Running?.Votes.Recovery.Status.NeedsResume == true);
        Resume(B);

        Pay(B);
        Await("B has the proof", () => B.Database.State.Amendments.Any(proof => proof.Block == stop));
        Assert.Equal(stop, A.Database.State.Tip!.Hash);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_restored_sealer_does_not_wait_for_a_known_node_that_is_shut_out(bool wasSealer)
    {
        Create(sealers: wasSealer ? 3 : 2, others: wasSealer ? 0 : 1, isPrivate: true);
        Pay(A, B, C);
        Await("A knows both other nodes", () => A.Stored.KnownNodes?.Count == 2);
        var backup = A.Database.State;
        Amend(new NetworkChange { Sealers = [A.Key.Address, B.Key.Address], Quorum = 2, Members = [] }, A, B);
        Assert.NotNull(C.ShutOutAt);
        C.Stop();

        Restore(A, backup);

        Pay(A, B);
    }

    [Theory, InlineData(2, 2), InlineData(3, 2), InlineData(3, 3), InlineData(4, 3), InlineData(7, 5)]
    public void A_quorum_on_empty_stores_makes_no_block_whatever_its_operators_resume(int sealers, int emptied)
    {
        Create(sealers, others: 0);
        Await("block 1 is final without a payment", () => _nodes.TrueForAll(node => node.Database.State.FinalHeight > 0));
        _nodes.ForEach(node => node.Stop());
        var empty = _nodes[..emptied];
        empty.ForEach(node => node.Database.Replace(new StoreState()));
        empty.ForEach(node => node.Start());
        Await("they run", () => empty.TrueForAll(node => node.Running is not null));

        _payers.PayNew(A);
        empty.ForEach(node => node.Running!.Every(TimeSpan.FromSeconds(10), node.Running.Voting.Resume));
        _world.Time.RunUntil(() => false, _world.Time.Elapsed + TimeSpan.FromMinutes(1));

        Assert.All(empty, node => Assert.Equal(0, node.Database.State.Tip!.Height));
        Assert.All(empty, node => Assert.Contains(node.Running!.Conditions.Active, one => one.Kind == ConditionKind.SealerWaits));
    }

    [Fact]
    public void Sealers_that_start_long_before_and_after_the_one_with_the_file_go_on_with_its_block()
    {
        Create(sealers: 3, others: 0);
        A.Stop();
        Await("B runs", () => B.Running is not null);
        var payment = _payers.PayNew(B);
        AssertWaits(payment);
        C.Stop();

        A.Start();
        Resume(B);
        AwaitFinal(payment, A, B);
        C.Start();
        Await("C votes", () => C.Running?.Writer.End.IsSealingHeld == false);
        A.Stop();

        Pay(B, C);
    }

    [Fact]
    public void New_sealers_on_the_backup_of_the_founder_make_the_next_block_final()
    {
        Create(sealers: 1, others: 2);
        var newcomers = _nodes[1..];
        newcomers.ForEach(node => node.Stop());
        Pay(A);
        newcomers.ForEach(node => node.Database.FillFrom(A.Database));
        Amend(new NetworkChange { Sealers = _nodes.ConvertAll(node => node.Key.Address), Quorum = 2 }, A);
        var payment = _payers.PayNew(A);
        AssertWaits(payment);
        Assert.All(newcomers, node => Assert.Equal(A.Key.Address, node.Stored.Key));

        newcomers.ForEach(node => node.Start());

        AwaitFinal(payment, A, B, C);
    }

    [Fact]
    public void A_restored_sealer_that_reaches_the_others_only_through_a_hub_ends_its_wait_without_a_payment()
    {
        Create(sealers: 3, others: 1, Shape.Star);
        (Hub.NodeKey, Hub.Seals) = (null, false);
        Resume(B);
        Await("a new final block ends the wait of C", () => C.Database.State.FinalHeight > 0 && C.Stored.Wait is null);
        Pay(A, B, C);
        var height = A.Database.State.FinalHeight;

        Restore(A, A.Database.State);

        Await("the wait ends", () => A.Stored.Wait is null);
        Assert.True(A.Database.State.FinalHeight > height);
        Assert.Equal([Hub], PeersOf(A));
    }

    [Fact]
    public void An_accepted_payment_becomes_final_although_the_fee_rate_has_risen_above_it()
    {
        Create(sealers: 1, others: 1);
        Pay(A, B);
        var connected = _links.Delay;
        _links.Delay = (_, _, _) => null;
        Amend(new NetworkChange { FeeRate = 100 }, A);
        var payment = _payers.Submit(A, _payers.PayNew(B));
        AssertWaits(payment);
        Assert.Empty(A.Database.State.Pool);
        Assert.Equal(payment.Id, Assert.Single(B.Database.State.Pool).Id);

        _links.Delay = connected;

        AwaitFinal(payment, A, B);
    }

    [Fact]
    public void Honest_sealers_whose_only_link_is_a_liar_report_the_stall_and_go_on_when_they_are_connected()
    {
        Create(sealers: 4, others: 0, Shape.Star);
        Pay(A, B, C);
        _links.OnMessage = (from, _, type) => from != Hub.Number || type != MessageType.Votes;
        var payment = _payers.PayNew(A);
        Await("A reports the stall", () => A.Running!.Conditions.Active.Any(one => one.Kind == ConditionKind.FinalityStalled));
        Assert.False(Payers.IsFinal(payment, A));
        Assert.All([A, B, C], node => Assert.Equal([Hub], PeersOf(node)));

        A.Dials.AddRange([B, C]);

        AwaitFinal(payment, A, B, C);
    }

    private static IEnumerable<Machine> PeersOf(Machine node) => node.Running!.Connections.Select(one => one.Remote).Distinct();

    /// <summary>Creates the nodes, sealers first. An idle network makes no block in time, so none ends a wait by chance.</summary>
    private void Create(int sealers, int others, Shape shape = Shape.Mesh, bool isPrivate = false)
    {
        var keys = Enumerable.Range(0, sealers + others).Select(_ => _world.NewKey()).ToList();
        var addresses = keys.ConvertAll(key => key.Address);
        var file = new NetworkDefinition("rare", (uint)World.Start.ToUnixTimeSeconds() - 60, 2, addresses[..sealers], [], [])
        {
            Allocations = [.. Enumerable.Repeat(new TransactionOutput(Payers.Coin, _payer.Address), Payers.Coins)],
            Quorum = NetworkDefinition.SmallestQuorum(sealers),
            Members = isPrivate ? addresses[sealers..] : null,
            Reward = 0,
            IdleTime = 300,
        };
        _nodes.AddRange(keys.Select((key, number) => new Machine(_world, _links, number, key, file)));
        _payers = new Payers(_world, _payer, file.CreateGenesisTransaction()!);
        Topology.Connect(shape, _world, _nodes);
        var judge = new Judge(new FinalitySetting("rare", Faults.Amendments | Faults.Members), _world, _nodes);
        _links.OnVote = (silo, vote) => judge.CheckVote(silo.Machine, silo.Parameters.Definition!, vote);
    }

    /// <summary>Pays at the first of the nodes, and waits until the payment is final at all of them.</summary>
    private void Pay(params Machine[] nodes)
    {
        Await($"{nodes[0].Name} runs", () => nodes[0].Running is not null);
        AwaitFinal(_payers.PayNew(nodes[0]), nodes);
    }

    private void Amend(NetworkChange change, params Machine[] approvers)
    {
        var end = (uint)World.Start.AddDays(1).ToUnixTimeSeconds();
        var amendment = new Amendment(A.Genesis, AmendmentRules.FindList(A.File)!.Hash, end, change);
        foreach (var silo in approvers.Select(node => node.Running!)) silo.Approve(amendment);
        Await("the amendment is adopted", () => approvers.All(node => node.Running!.Parameters.Definition!.Amendments.Count == 1));
    }

    private void Restore(Machine node, StoreState backup)
    {
        Await($"{node.Name} votes", () => node.Stored.Wait is null);
        node.Crash(TimeSpan.Zero);
        node.Database.Replace(backup with { IsRestored = true });
        Await($"{node.Name} waits", () => node.Stored.Wait is not null);
    }

    /// <summary>Repeats <c>bloom lost</c> for each awaited node and <c>bloom resume</c>, until the sealer votes.</summary>
    private void Resume(Machine node)
    {
        Await($"{node.Name} runs", () => node.Running is not null);
        var silo = node.Running!;
        silo.Every(TimeSpan.FromSeconds(1), async () =>
        {
            foreach (var entry in silo.Votes.Recovery.Status.Awaited) await silo.Voting.DeclareLost(entry);
            await silo.Voting.Resume();
        });
        Await($"{node.Name} votes", () => silo.Votes.Recovery.Status.Standing == Standing.Votes);
    }

    private void AssertWaits(Transaction payment)
    {
        _world.Time.RunUntil(() => false, _world.Time.Elapsed + TimeSpan.FromSeconds(10));
        Assert.DoesNotContain(_nodes, node => Payers.IsFinal(payment, node));
    }

    private void AwaitFinal(Transaction payment, params Machine[] nodes) =>
        Await("the payment is final", () => nodes.All(node => Payers.IsFinal(payment, node)));

    private void Await(string what, Func<bool> holds)
    {
        _world.Time.RunUntil(() => _world.Fault is not null || holds(), _world.Time.Elapsed + NodeSchedule.LongestRecovery);
        if (_world.Fault is not null || !holds()) Assert.Fail($"Expected that {what}:\n{_world.Story}");
    }
}
