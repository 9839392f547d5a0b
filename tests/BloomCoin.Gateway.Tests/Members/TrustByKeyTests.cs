using BloomCoin.Abstractions;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Listening;
using BloomCoin.Gateway.Tests.Phases;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Gateway.Transactions;
using BloomCoin.Peering;
using BloomCoin.Peering.Admission;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Transactions;
using BloomCoin.Testing;
using static BloomCoin.Gateway.Tests.Members.KeyedNetwork;

namespace BloomCoin.Gateway.Tests.Members;

/// <summary>What a peer gets for a key of the network, wherever it comes from (spec/members 3).</summary>
public sealed class TrustByKeyTests : IAsyncLifetime
{
    /// <summary>The start of a record that announces a ClientHello of 512 bytes.</summary>
    private static readonly byte[] HalfHello = [PeerTls.FirstByte, 3, 1, 2, 0, 1, 0, 1, 252, 3, 3];

    private readonly KeyedNetwork _network = new();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _network.DisposeAsync();

    [Fact]
    [Trait("Needs", "Time")]
    public async Task The_phases_of_a_sealer_are_merged_without_any_setting_and_those_of_a_member_are_not()
    {
        var node = await _network.Start(Private, Sealers[0]);
        var member = await _network.Establish(node, Member);
        var (own, other) = (TestPhases.Make(1), TestPhases.Make(2));
        await member.Send(Wire.Phase(1, other.Coherence, other.Phases));
        var height = node.Grains.GetGrain<IPhaseHeightGrain>(1);
        await node.Time.RunUntil("the member's phases are shown", async () => (await height.Describe())?.Contributors.Length == 1);

        var sealer = await _network.Start(Private, Sealers[1], [$"{node.EndPoint}"]);
        await AwaitPeer(node, Sealers[1]);
        await node.Time.RunUntil("only the sealer is merged", async () =>
        {
            // A miner repeats its phases too: the push to its gateway may be lost.
            await sealer.Grains.GetGrain<IPhaseHeightGrain>(1).ContributeOwn(MinerName.Of(0), own.Coherence, own.Phases);
            return (await height.GetMerged())?.Phases.SequenceEqual(own.Phases) == true;
        });
        Assert.Equal(PeerRank.Member, node.Gateways[0].SessionOf(member)!.Rank);
    }

    [Fact]   // spec/networks 5
    [Trait("Needs", "Time")]
    public async Task Two_sealers_relay_transactions_at_the_fast_rate_in_both_directions()
    {
        var network = Open with { Quorum = 2 };
        var first = await _network.Start(network, Sealers[0]);
        var second = await _network.Start(network, Sealers[1], [$"{first.EndPoint}"]);
        foreach (var session in new[] { await AwaitPeer(first, Sealers[1]), await AwaitPeer(second, Sealers[0]) })
        {
            Assert.Equal(RelayRates.WithWindow(PeerRank.Sealer), new PeerTransactions(session).Pace);
            Assert.Equal(1000, Enumerable.Range(0, 1000).Count(_ => session.Limits.Admits(MessageType.Mempool)));
        }
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task An_automatic_ban_keeps_out_everybody_of_an_address_but_a_sealer_and_a_manual_one_everybody()
    {
        var node = await _network.Start(Open, Sealers[0]);
        var (before, stranger) =
            (await _network.Establish(node, Sealers[2], "127.0.0.1"), await _network.Establish(node, Outsider, "127.0.0.1"));
        var reputation = node.Grains.GetGrain<IReputationGrain>(PeerAddress.ReputationKeyOf("127.0.0.1"));
        await reputation.Note(PeerEvent.InvalidBlock, 5);
        Assert.Equal(DisconnectReason.Banned, await node.Events.EndOf(stranger.Key));
        await before.ExpectAnswerAmongOthers();

        var released = await _network.Connect(node, "127.0.0.1");
        await released.Send(Wire.Version());
        Assert.False(await released.IsAnswered());
        Assert.False(await (await _network.Greet(node, Version(TestCertificate.Certify(Outsider, GenesisHash)), "127.0.0.1")).IsAnswered());
        await Eventually.True("both are counted", () => node.Gateways[0].Admission.Refusals[AdmissionRefusal.Banned] == 2);

        await _network.Start(Open, Sealers[1], [$"{node.EndPoint}"]);   // it dials plain first
        var sealer = await AwaitPeer(node, Sealers[1]);

        await reputation.Ban(TimeSpan.FromHours(1), "the operator wants it");
        Assert.Equal(
            (DisconnectReason.Banned, DisconnectReason.Banned), (await node.Events.EndOf(sealer.Key), await node.Events.EndOf(before.Key)));
        Assert.NotNull(await Record.ExceptionAsync(() => _network.Establish(node, Sealers[2], "127.0.0.1")));
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task A_full_gateway_admits_a_sealer_and_no_stranger()
    {
        var node = await _network.Start(Open, Sealers[0], maxConnections: 2);
        ScriptedPeer[] readers = [await _network.Establish(node, key: null), await _network.Establish(node, key: null)];
        Assert.False(await (await _network.Greet(node, Version(TestCertificate.Certify(Outsider, GenesisHash)))).IsAnswered());

        await _network.Start(Open, Sealers[1], [$"{node.EndPoint}"]);
        await AwaitPeer(node, Sealers[1]);
        foreach (var reader in readers) await reader.ExpectAnswerAmongOthers();
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task Any_number_of_one_network_may_connect_with_keys_but_only_32_with_one_key()
    {
        var node = await _network.Start(Open, Sealers[0]);
        var peers = new List<ScriptedPeer>();
        for (var i = 0; i <= Bounds.ConnectionsPerKey; i++) peers.Add(await _network.Establish(node, Sealers[1], "127.7.0.1", nonce: 7));
        Assert.Equal(DisconnectReason.Evicted, await node.Events.EndOf(peers[0].Key));
        Assert.Equal(Bounds.ConnectionsPerKey, node.Gateways[0].Admission.Connections);

        // The same key and nonce are one peer. A stranger who copies the nonce is another one.
        await _network.Establish(node, Outsider, nonce: 7);
        Assert.Equal(2, node.Sessions.Nodes.Count());
    }

    [Theory, InlineData(false), InlineData(true)]
    [Trait("Needs", "Time")]
    public async Task Two_thousand_half_sent_handshakes_stay_bounded_and_keep_no_sealer_out(bool isPrivate)
    {
        const int Places = 20;
        var node = await _network.Start(isPrivate ? Private : Open, Sealers[0], maxConnections: Places);
        var (admission, honest) = (node.Gateways[0].Admission, await _network.Establish(node, Sealers[1]));
        for (var i = 0; i < 2000; i++)
        {
            await (await _network.Connect(node, $"127.{10 + (i % 100)}.0.{1 + (i / 100)}")).SendInVain(HalfHello);
            Assert.InRange(admission.Handshakes, 0, Places + Bounds.Lobby);
            if (i % 250 != 249) continue;

            // The sealer's handshake overlaps with more of the flood than there are places.
            var late = await _network.Connect(node);
            for (var more = 0; more < 2 * Places; more++) await (await _network.Connect(node, $"127.{200 + more}.0.1"))
                .SendInVain(HalfHello);
            await _network.AllowHandshakesUntil(late.Encrypt(TestCertificate));
            await late.Send(Version(TestCertificate.Certify(Sealers[2], GenesisHash), nonce: 2));
            await Complete(late);
            await honest.ExpectAnswerAmongOthers();
        }

        await Eventually.Passes(() =>
        {
            node.Time.Advance(Handshake.Timeout);
            Assert.Equal(0, admission.Handshakes);
            Assert.Contains(node.Events.Ends, end => end.Reason == DisconnectReason.HandshakeTimeout);
        });
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task One_network_has_8_pending_TLS_handshakes_at_most()
    {
        var node = await _network.Start(Private, Sealers[0]);
        for (var host = 1; host <= 50; host++) await (await _network.Connect(node, $"127.9.0.{host}")).SendInVain(HalfHello);
        await _network.Establish(node, Member);   // the listener accepts in order, so it has seen the others
        Assert.InRange(node.Gateways[0].Admission.Handshakes, 0, PendingHandshakes.MaxPerNetwork);
        Assert.NotEqual(0, node.Gateways[0].Admission.Refusals[AdmissionRefusal.PendingHandshakes]);
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task A_sealers_key_with_two_nonces_is_reported_only_while_both_answer()
    {
        var node = await _network.Start(Open, Sealers[0]);
        var (before, after) = (await _network.Establish(node, Sealers[1], nonce: 1), await _network.Establish(node, Sealers[1], nonce: 2));

        // After a restart, the connection from before is silent.
        node.Time.Advance(DuplicateKey.Overlap);
        await node.Time.RunUntil(AnswerPing(after));
        node.Time.Advance(TimeSpan.FromSeconds(6));
        await AnswerPing(after);
        Assert.Null(ConditionOf(node, ConditionKind.SealerKeyTwice));

        await AnswerPing(before);
        Assert.Equal(
            $"Two nodes are connected with the key of the sealer {Sealers[1].Address}. Ask its owner to stop one of them",
            await AwaitDuplicate());
        before.Dispose();
        await node.Time.RunUntil("the condition ends", () => ConditionOf(node, ConditionKind.SealerKeyTwice) is null);

        var twin = await _network.Establish(node, Sealers[0]);
        node.Time.Advance(DuplicateKey.Overlap);
        await AnswerPing(twin);
        Assert.StartsWith("Another node is connected with this node's key", await AwaitDuplicate(),
            StringComparison.Ordinal);

        // One beat, and no more: a peer that is silent for long does not count.
        async Task<string> AwaitDuplicate()
        {
            node.Time.Advance(TimeSpan.FromSeconds(1));
            await Eventually.Passes(() => Assert.NotNull(ConditionOf(node, ConditionKind.SealerKeyTwice)));
            return ConditionOf(node, ConditionKind.SealerKeyTwice)!;
        }
    }

    [Fact]
    public async Task A_key_that_becomes_a_sealers_gets_a_new_connection_with_its_new_role()
    {
        var node = await _network.Start(Open, Sealers[0]);
        var peer = await _network.Establish(node, Outsider);
        node.Network.Redefine(Open with { Changes = [new(1000, [Outsider.Address])] });
        Assert.Equal(DisconnectReason.Reconnecting, await node.Time.RunUntil(node.Events.EndOf(peer.Key)));
        Assert.True(node.Gateways[0].SessionOf(await _network.Establish(node, Outsider))!.Rank.MergesPhases());
    }

    private static async Task AnswerPing(ScriptedPeer peer)
    {
        (MessageType Type, byte[] Payload) next;
        do next = await peer.Next();
        while (next.Type != MessageType.Ping);
        await peer.Send(Wire.Frame(MessageType.Pong, next.Payload));
        await peer.ExpectAnswerAmongOthers();
    }
}
