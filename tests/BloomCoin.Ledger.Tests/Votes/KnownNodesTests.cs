using System.Text.Json.Nodes;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Replica;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Ledger.Votes;
using BloomCoin.Peering;
using static BloomCoin.Ledger.Tests.Support.Connected;

namespace BloomCoin.Ledger.Tests.Votes;

/// <summary>The only sealer's known nodes, as its operator sees and changes them (spec/finality 4.3). The sealer has the key a.</summary>
public sealed class KnownNodesTests : IAsyncLifetime
{
    private const string First = $"1111111111111111@{Router}", Second = $"2222222222222222@{Router}", Third = $"3333333333333333@{Router}";
    private const string Standby = "standby:8333";

    private VotingScene _node = null!;

    private bool Waits => _node.Writer.End.IsSealingHeld;

    private IReadOnlyList<string> Awaited => _node.Votes.Recovery.Status.Awaited;

    private KnownNodeEntry[] Listed => _node.Voting.ListKnownNodes().Nodes;

    public async ValueTask InitializeAsync()
    {
        _node = await VotingScene.Start("a", quorum: 1);
        await _node.Seal(_node.Make(_node.Genesis, "a")[0]);   // without a block, no operator can resume it
        await _node.Writer.Settle();
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task The_list_has_the_id_the_address_and_the_last_day_of_each_node_and_the_dialled_addresses()
    {
        await Hear(Peer('1'), Peer('2'));
        var then = _node.Time.GetUtcNow();
        _node.Time.Advance(TimeSpan.FromDays(2));
        await Hear(new PeerNews { Nodes = [Peer('2')], Dialled = [new(Standby, null)] });

        KnownNodeEntry[] expected =
        [
            new(Standby, IsConnected: false) { Address = Standby },
            new(First, IsConnected: false) { Id = HashOf('1'), Address = Router, Seen = then },
            new(Second, IsConnected: true) { Id = HashOf('2'), Address = Router, Seen = _node.Time.GetUtcNow() },
        ];
        Assert.Equal(expected, Listed);
    }

    [Fact]
    public async Task The_operator_forgets_absent_nodes_but_no_connected_or_dialled_one_and_none_during_a_wait()
    {
        await Hear(Peer('1'), Peer('2'), Peer('3'), Peer('4', at: Standby), Peer('5'));
        await Hear(new PeerNews { Nodes = [Peer('3')], Dialled = [new(Standby, null)] });
        Assert.Equal([First], (await _node.Voting.ForgetNodes("1111111111111111")).Forgotten);
        Assert.Equal(2, (await _node.Voting.ForgetNodes(Router)).Forgotten.Length);
        Assert.Equal("that node is connected", (await _node.Voting.ForgetNodes(Third)).Refusal);
        Assert.Contains("first remove the address", (await _node.Voting.ForgetNodes(Standby)).Refusal);
        Assert.Contains("no node of that name", (await _node.Voting.ForgetNodes("")).Refusal);

        await Restore();
        Assert.Contains("use bloom lost", (await _node.Voting.ForgetNodes(Third)).Refusal);
        Assert.Equal([Third, Standby], Awaited);
    }

    [Fact]
    public async Task Each_node_must_answer_or_be_declared_lost_and_a_declaration_outlasts_a_restart()
    {
        await Hear(Peer('1'), Peer('2'), Peer('3'));
        await Restore();
        await _node.Voting.DeclareLost(First);
        await _node.Restart();
        await Hear(Peer('2'), Peer('4'));
        Assert.True(Waits);
        Assert.Equal([Third], Awaited);
        Assert.Equal([(true, false), (false, false), (false, true)], Listed.Select(node => (node.IsLost, node.IsAwaited)));

        await Hear(Peer('2'), Peer('3'));
        await ResumeWithAllAnswers();
        Assert.Equal([Second, Third], Listed.Select(node => node.Name));
        Assert.Null(_node.State.Lost);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_declaration_ends_with_a_further_restore_or_a_start_without_the_key(bool isRestored)
    {
        await Hear(Peer('1'), Peer('2'));
        await Restore();
        await _node.Voting.DeclareLost(First);
        if (isRestored) await _node.Open(await _node.BackUp());
        else await _node.Restart(key: null);
        await _node.Restart();

        Assert.Contains(First, Awaited);
    }

    [Fact]
    public async Task A_start_without_the_key_begins_a_wait_for_all_known_nodes()
    {
        await Hear(Peer('1'));
        await _node.Restart(key: null);
        await _node.Restart();
        await Hear();

        Assert.True(Waits);
        Assert.Equal([First], Awaited);
    }

    [Theory, InlineData(25, true), InlineData((7 * 24) - 1, true), InlineData(7 * 24, false)]
    public async Task An_absent_node_is_known_for_a_week(int hours, bool isKnown)
    {
        await Hear(Peer('1'), Peer('2'));
        _node.Time.Advance(TimeSpan.FromHours(hours));
        await Hear(Peer('2'));
        await Restore();
        await Hear(Peer('2'));

        Assert.Equal(isKnown ? [First] : [], Awaited);
    }

    [Fact]
    public async Task An_old_backup_keeps_its_nodes_until_the_wait_has_ended_also_if_it_first_runs_without_the_key()
    {
        await Hear(Peer('1'), Peer('2'));
        await _node.Open(await _node.BackUp());
        foreach (var _ in Enumerable.Range(0, 2))
        {
            _node.Time.Advance(TimeSpan.FromDays(8));
            await _node.Restart(key: null);
            await Hear(Peer('2'));
        }

        await _node.Restart();
        await Hear(Peer('2'));
        Assert.Equal([First], Awaited);
        Assert.False(await _node.Voting.Resume());

        await _node.Voting.DeclareLost(First);
        Assert.True(await _node.Voting.Resume());
        Assert.Equal([Second], Listed.Select(node => node.Name));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_sealer_waits_for_the_node_whose_backup_it_has_and_gets_an_id_of_its_own(bool startsWithoutKey)
    {
        await _node.Restart(key: null);
        var shop = _node.Voting.GetView().NodeId!.Value;
        await _node.Open(await _node.BackUp());
        if (startsWithoutKey) await _node.Restart(key: null);
        await _node.Restart();
        await Hear(Peer('1'));
        Assert.NotEqual(shop, _node.Voting.GetView().NodeId);
        Assert.Matches($"No answer from: {ListedNode.Shorten(shop)}@backup. .*comes from", await _node.Read(ConditionKind.SealerWaits));

        await Hear(Peer('1') with { Id = shop });
        await ResumeWithAllAnswers();
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_sealer_does_not_wait_for_itself_after_a_restore_of_its_own_backup(bool startsWithoutKey)
    {
        await _node.Open(await _node.BackUp());
        if (startsWithoutKey) await _node.Restart(key: null);
        await _node.Restart();
        await Hear();

        await ResumeWithAllAnswers();
    }

    [Fact]
    public async Task A_former_database_is_lost_without_its_address()
    {
        await Hear(Peer('1', at: Standby));
        await Restore();
        await _node.Meet(PeerContact.Partial, new PeerNews { Dialled = [new(Standby, null)] });
        Assert.Contains($"No answer from: {Standby}. ", await _node.Read(ConditionKind.SealerWaits));
        Assert.Contains("do so only once the new one is connected", KnownNodesReport.DescribeAwaited(_node.Votes.Recovery.Status.Nodes));

        Assert.Equal([Standby], (await _node.Voting.DeclareLost("1111111111111111")).Awaited);
        Assert.True(Waits);
    }

    [Fact]
    public async Task Absent_strangers_give_way_and_a_full_list_is_a_condition_until_the_operator_prunes_it()
    {
        var away = Peer('2') with { Name = "10.0.0.2", Host = "10.0.0.2" };
        await Hear(Strangers(0, 63));
        Assert.Null(await _node.Read(ConditionKind.KnownNodesFull));
        await Hear(away);
        await Hear(Strangers(63, 7));
        await Hear(Peer('1'));
        Assert.Equal(KnownNode.Limit, Listed.Length);
        Assert.Equal([away.Id, HashOf('1')], Listed.Select(node => node.Id).Intersect([away.Id, HashOf('1')]));
        Assert.EndsWith($"62 absent ones were at {Router}", await _node.Read(ConditionKind.KnownNodesFull));

        await _node.Voting.ForgetNodes(Router);
        Assert.Null(await _node.Read(ConditionKind.KnownNodesFull));
        Assert.Equal([away.Id, HashOf('1')], Listed.Select(node => node.Id));
    }

    [Fact]
    public async Task Connected_strangers_displace_no_dialled_node_and_a_full_list_is_not_written_again_and_again()
    {
        await Hear(Peer('1', at: Standby));
        await Hear(Strangers(0, 70));
        var stored = _node.State;
        await Hear([.. Strangers(0, 70).Reverse()]);

        Assert.Same(stored, _node.State);
        Assert.Equal(Standby, Listed[0].Name);
    }

    [Fact]
    public async Task The_status_sums_a_long_list_up_and_one_declaration_drops_the_absent_nodes_of_an_address()
    {
        await Hear(Strangers(0, 70));
        await Hear(Peer('1'), Peer('2', at: Standby));
        await Restore();
        await Hear(Peer('1') with { IsExamined = false });
        var status = await _node.Read(ConditionKind.SealerWaits);
        Assert.Contains($"No answer from: {First}, {Standby}, 62 nodes at {Router}. bloom nodes lists all", status);
        Assert.EndsWith("--all takes an IP address", KnownNodesReport.DescribeAwaited(_node.Votes.Recovery.Status.Nodes));

        Assert.False((await _node.Voting.DeclareAllLost("10.0.0.2")).IsLost);
        Assert.Equal([First, Standby], (await _node.Voting.DeclareAllLost(Router)).Awaited);
        await Hear(Peer('1'), Peer('2', at: Standby));
        await ResumeWithAllAnswers();
    }

    [Fact]
    public async Task The_longest_status_is_not_cut_off()
    {
        await _node.Restart(key: null);
        await Hear(Copies([.. Strangers(0, 60).Select((peer, number) => peer with { Host = $"2001:db8:aaaa:{number}::/64" })]));
        await Restore();
        await _node.Restart(key: null);
        await _node.Restart();

        Assert.Matches(" and 5. more. .*and each must answer.* run bloom resume$", await _node.Read(ConditionKind.SealerWaits));
    }

    [Fact]
    public async Task Two_nodes_with_one_id_are_a_condition_and_neither_answers_for_the_other()
    {
        var both = Copies();
        await Hear(both);
        Assert.Matches(
            @"^2 running nodes have the node ID 1{16}: 10.0.0.1:1 \(.*\) and 10.0.0.1:2 \(.*--mark-restored",
            await _node.Read(ConditionKind.NodeIdTwice));
        await Hear(both.Nodes[0]);
        Assert.Null(await _node.Read(ConditionKind.NodeIdTwice));

        await Restore();
        await Hear(both with { SharedIds = [] });   // one node that has restarted
        Assert.Equal([First], Awaited);
        await Hear(both with { Nodes = [both.Nodes[0], both.Nodes[1] with { FinalHeight = 2 }] });
        Assert.Equal([First], Awaited);
        await Hear(both);
        await ResumeWithAllAnswers();
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_copy_is_forgotten_on_request_or_after_a_week(bool isRequested)
    {
        await Hear(Copies());
        await Hear(Peer('1'));
        Assert.NotNull((await _node.Voting.ForgetNodes(Router)).Refusal);
        Assert.Equal(2, Assert.Single(Listed).Copies);

        if (isRequested) await _node.Voting.ForgetNodes("1111111111111111");
        else _node.Time.Advance(KnownNode.Lifetime);
        await Hear(Peer('1'));
        Assert.Equal(1, Assert.Single(Listed).Copies);
    }

    [Theory]
    [InlineData(2, true, true)]
    [InlineData(1, true, false)]    // the gateways of a cluster
    [InlineData(2, false, false)]   // a restarted node, whose old connection seems open
    public void One_id_is_two_nodes_if_two_nonces_go_on_sending(ulong secondNonce, bool firstSends, bool isShared)
    {
        var watch = new SharedIdWatch(_node.Time);
        for (var second = 0; second < 60; second++)
        {
            var first = Peer('1') with { Nonce = 1, Endpoint = "first", BytesReceived = firstSends ? second : Math.Min(second, 5) };
            var shared = watch.Observe([first, first with { Nonce = secondNonce, Endpoint = "second", BytesReceived = second }], own: null);
            Assert.Equal(isShared && second > SharedIdWatch.Overlap.TotalSeconds, shared is [{ Peers.Count: 2, IsOwn: false }]);
            _node.Time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.True(Assert.Single(watch.Observe([Peer('2') with { Nonce = 1 }], own: HashOf('2'))).IsOwn);
    }

    [Fact]
    public async Task A_restored_sealer_that_knows_nobody_says_for_the_longest_pause_of_a_dialling_node_that_nodes_may_come()
    {
        await Hear(Peer('1'));
        await Hear();
        await _node.Voting.ForgetNodes(First);
        await Restore();
        (_node.Sync, _node.HasAddresses) = (new(false, null, 0, 0, Peers: 0) { HasTriedPeers = true, HasAllChains = true }, true);
        var survey = new PeerSurvey(_node.Voting, _node, _node.Time);
        await survey.Run();
        _node.Time.Advance(Peering.Outbound.ReconnectBackoff.LongestForConfigured + TimeSpan.FromSeconds(1));
        await survey.Run();
        Assert.Contains("Nodes may still be connecting", await _node.Read(ConditionKind.SealerWaits));

        _node.Time.Advance(TimeSpan.FromSeconds(2));
        await survey.Run();
        await ResumeWithAllAnswers();
    }

    [Fact]
    public async Task An_ordinary_record_is_stored_as_version_0_9_has_stored_it()
    {
        await Hear(Peer('1', at: Standby));
        var stored = JsonNode.Parse((await _node.Storage.Votes.ReadState()).State!)!["KnownNodes"]![0]!.AsObject();
        Assert.Equal(["Name", "Seen", "Id", "Host", "Address"], stored.Select(property => property.Key));
    }

    private static ConnectedNode[] Strangers(int first, int count) =>
        [.. Enumerable.Range(first, count).Select(number => Peer(null) with { Id = Hash256.Parse($"{number:x8}".PadRight(64, 'e')) })];

    private static PeerNews Copies(params ConnectedNode[] others)
    {
        var both = Array.ConvertAll([1UL, 2UL], nonce => Peer('1') with { Nonce = nonce, Endpoint = $"{Router}:{nonce}" });
        return new PeerNews { Nodes = [.. both, .. others], SharedIds = [new(HashOf('1'), both, IsOwn: false)] };
    }

    private Task Hear(params ConnectedNode[] peers) => Hear(new PeerNews { Nodes = peers });

    private Task Hear(PeerNews news) => _node.Meet(PeerContact.Complete, news);

    /// <summary>No answer ends the wait of an only sealer, but its status says when none is missing.</summary>
    private async Task ResumeWithAllAnswers()
    {
        Assert.True(Waits);
        Assert.Contains("No node that it knows is missing", await _node.Read(ConditionKind.SealerWaits));
        await _node.Voting.Resume();
        Assert.False(Waits);
    }

    private async Task Restore()
    {
        await _node.Open(await _node.BackUp());
        await _node.Restart();
    }
}
