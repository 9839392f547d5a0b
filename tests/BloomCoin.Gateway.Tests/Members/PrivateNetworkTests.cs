using System.Net;
using System.Net.Sockets;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing;
using BloomCoin.Testing.Peers;
using static BloomCoin.Gateway.Tests.Members.KeyedNetwork;

namespace BloomCoin.Gateway.Tests.Members;

/// <summary>What a node of a network with <c>members</c> tells to whom (spec/members 4).</summary>
public sealed class PrivateNetworkTests : IAsyncLifetime
{
    private readonly KeyedNetwork _network = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _network.DisposeAsync();

    [Fact]
    public async Task Whoever_proves_no_key_of_the_network_gets_no_byte_even_from_a_trusted_address()
    {
        var node = await _network.Start(Private, Sealers[0], trusted: TrustedNetworks.LoopbackText);
        var plain = await _network.Connect(node);
        await plain.Send(Version(TestCertificate.Certify(Member, GenesisHash)), Wire.Verack(), Wire.GetHeaders(0, 1));
        await ExpectSilence(plain, DisconnectReason.NotAdmitted);

        var elsewhere = ChainParameters.Devnet.GenesisHash;
        (byte[] Sent, DisconnectReason Reason)[] strangers =
        [
            (Version(), DisconnectReason.NotAdmitted),
            (Version(nonce: node.Gateways[0].Nonce), DisconnectReason.NotAdmitted),
            (Version(TestCertificate.Certify(Outsider, GenesisHash)), DisconnectReason.NotAdmitted),
            (Version(TestCertificate.Certify(Member, GenesisHash, TimeSpan.FromSeconds(-1), node.Time)), DisconnectReason.NotAdmitted),
            (Version(TestCertificate.Certify(Member, elsewhere), genesis: elsewhere), DisconnectReason.NotAdmitted),
            (Version(TestCertificate.Certify(Member, elsewhere)), DisconnectReason.ProtocolViolation),
            (Version(new PeerCertificate().Certify(Member, GenesisHash)), DisconnectReason.ProtocolViolation),
            (Wire.Verack(), DisconnectReason.ProtocolViolation),
            (Wire.Ping(1), DisconnectReason.ProtocolViolation),
        ];
        foreach (var (sent, reason) in strangers)
            await ExpectSilence(await _network.Greet(node, [.. sent, .. Wire.Verack(), .. Wire.Ping(2)]), reason);
        Assert.Contains(node.Events.Lines, line => line.Contains($"its key {Outsider.Address} is no member", StringComparison.Ordinal));

        await _network.Establish(node, Member);
        await _network.Establish(node, Sealers[1]);

        async Task ExpectSilence(ScriptedPeer peer, DisconnectReason reason)
        {
            Assert.False(await peer.IsAnswered());
            Assert.Equal(reason, await node.Events.EndOf(peer.Key));
        }
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task A_stranger_at_a_dialled_address_gets_only_TLS_and_in_it_only_the_VERSION()
    {
        using var listener = new ScriptedListener();
        var node = await _network.Start(Private, Sealers[0], [listener.EndPoint]);
        using (var stranger = await listener.Accept())
        {
            await stranger.Encrypt(TestCertificate, isClient: false);
            await stranger.Expect(MessageType.Version);
            await stranger.SendInVain(Version(TestCertificate.Certify(Outsider, GenesisHash)), Wire.Verack(), Wire.GetHeaders(0, 1));
            Assert.False(await stranger.IsAnswered());
            await node.Events.FirstToEnd(DisconnectReason.NotAdmitted);
        }

        // A relay that answers plain, without the bit, cannot talk the node out of TLS.
        for (var attempt = 0; attempt < 2; attempt++)
        {
            using var relay = await node.Time.RunUntil(listener.Accept());
            Assert.Equal(PeerTls.FirstByte, await relay.PeekFirstByte());
            await relay.SendInVain(Wire.Version(), Wire.Verack());
            relay.EndSending();
            await relay.ExpectClose();
        }

        await node.Events.FirstToEnd(DisconnectReason.TlsFailed);
        Assert.Empty(node.Sessions.AllEstablished);
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task A_relay_in_the_middle_that_ends_TLS_cannot_pass_a_credential_on()
    {
        using var relay = new TcpListener(IPAddress.Loopback, 0);
        relay.Start();
        var (sealer, member) =
            (await _network.Start(Private, Sealers[0]), await _network.Start(Private, Member, [$"{relay.LocalEndpoint}"]));
        await using var near = await TestCertificate.Open(await relay.AcceptSocketAsync(Cancellation), isClient: false);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(sealer.EndPoint, Cancellation);
        await using var far = await TestCertificate.Open(socket, isClient: true);

        var version = new byte[2048];
        await far.WriteAsync(version.AsMemory(0, await near.ReadAsync(version, Cancellation)), Cancellation);
        using var overheard = new MemoryStream();
        await Record.ExceptionAsync(() => far.CopyToAsync(overheard, Cancellation));
        Assert.Equal(0, overheard.Length);
        await sealer.Events.FirstToEnd(DisconnectReason.ProtocolViolation);
        Assert.Empty(member.Sessions.AllEstablished);
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task Connections_end_when_the_network_becomes_private_a_member_leaves_and_a_sealer_has_handed_over()
    {
        var node = await _network.Start(Open, Sealers[0]);
        using var plain = await ScriptedPeer.Establish(node.EndPoint);
        var (keyless, outsider) = (await _network.Establish(node, key: null), await _network.Establish(node, Outsider));
        var (staying, leaving) = (await _network.Establish(node, Sealers[1]), await _network.Establish(node, Sealers[2]));
        node.Network.Redefine(Private);
        foreach (var peer in new[] { plain, keyless, outsider })
            await ExpectDismissal(node, peer);

        var member = await _network.Establish(node, Member);
        node.Network.Redefine(Open with { Members = [], Changes = [new(2, [Sealers[1].Address])] });
        await ExpectDismissal(node, member);
        await leaving.ExpectAnswerAmongOthers();   // it is in charge until the change

        await AppendTwoBlocks(node);
        await ExpectDismissal(node, leaving);
        Assert.False(await (await _network.Greet(node, Version(TestCertificate.Certify(Sealers[2], GenesisHash)))).IsAnswered());
        await staying.ExpectAnswerAmongOthers();
    }

    [Fact]   // the handover needs the votes of the old sealers
    [Trait("Needs", "Time")]
    public async Task With_votes_a_sealer_stays_until_a_block_of_its_successors_is_final()
    {
        var definition = Private with { Quorum = 2, Changes = [new(2, [Sealers[1].Address]) { Quorum = 1 }] };
        var node = await _network.Start(definition, Member);
        var leaving = await _network.Establish(node, Sealers[2]);
        var session = node.Gateways[0].SessionOf(leaving)!;
        await _network.Time.RunUntil("the gateway knows the final block", () => session.Context.Finality is not null);
        var tip = await AppendTwoBlocks(node);
        await _network.Time.RunUntil("the gateway knows the tip", () => session.Context.Tip.Height == 2);
        session.CheckDeadlines();
        await leaving.ExpectAnswerAmongOthers();

        var ballot = new Ballot(VoteKind.Commit, 2, tip, SealerList.At(definition, 2)!.Hash);
        await node.Grains.GetGrain<IFinalityGrain>(0).AddVotes(new VoteSet(ballot, [Sealers[1].Vote(ballot, GenesisHash)]), source: null);
        await ExpectDismissal(node, leaving);
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task A_node_that_is_not_admitted_names_the_key_that_the_others_must_add()
    {
        var sealer = await _network.Start(Private, Sealers[0]);
        var keyless = await _network.Start(Private, key: null);
        Assert.Contains("Bloom:NodeKeyFile", await AwaitCondition(keyless, ConditionKind.NotAdmitted), StringComparison.Ordinal);

        var newcomer = await _network.Start(Private, Outsider, [$"{sealer.EndPoint}"]);
        var remedy = $"send this node's key {Outsider.Address} to the others, who add it with bloom network change --add-member";
        Assert.Contains($"is no member: {remedy}", await AwaitCondition(newcomer, ConditionKind.NotAdmitted), StringComparison.Ordinal);

        // Its own file has the key now, and that of the sealer not yet.
        var changed = Private with { Members = [Member.Address, Outsider.Address] };
        newcomer.Network.Redefine(changed);
        Assert.Contains($"lacks the key, {remedy}", await AwaitRefusals(newcomer), StringComparison.Ordinal);

        sealer.Network.Redefine(changed);
        await AwaitPeer(sealer, Outsider);
        await _network.Time.RunUntil("the condition ends", () => ConditionOf(newcomer, ConditionKind.NotAdmitted) is null);
        Assert.Null(ConditionOf(sealer, ConditionKind.NotAdmitted));
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task A_listed_sealer_whose_peer_closes_its_connections_waits_half_a_minute_and_asks_for_no_membership()
    {
        var other = await _network.Start(Private, Sealers[0]);
        var start = _network.Time.GetUtcNow();
        var sealer = await _network.Start(Private with { Changes = [new(2, [Outsider.Address])] }, Outsider, [$"{other.EndPoint}"]);

        var text = await AwaitRefusals(sealer);

        Assert.True(_network.Time.GetUtcNow() - start >= PeerConditions.MissingTimeout);
        Assert.Contains("have finished starting", text, StringComparison.Ordinal);
        Assert.DoesNotContain("member", text, StringComparison.Ordinal);
    }

    /// <summary>Takes long steps, because the condition needs several dials.</summary>
    private static async Task<string> AwaitRefusals(GatewayCluster node)
    {
        var text = "";
        await node.Time.RunUntil(
            "it says that it is refused",
            () => (text = ConditionOf(node, ConditionKind.NotAdmitted) ?? "").Contains("keep closing", StringComparison.Ordinal),
            step: TimeSpan.FromSeconds(2));
        return text;
    }

    private static async Task ExpectDismissal(GatewayCluster node, ScriptedPeer peer) =>
        Assert.Equal(DisconnectReason.NotAdmitted, await node.Time.RunUntil(node.Events.EndOf(peer.Key)));

    /// <summary>Appends a block of each of the first two sealers, and returns the hash of the second.</summary>
    private static async Task<Hash256> AppendTwoBlocks(GatewayCluster node)
    {
        var (genesis, batch) = (node.Network.Genesis, new BlockBatchBuilder());
        var end = new SealedBlocks.ChainEnd(genesis.Hash, 0, genesis.Header.Timestamp, genesis.Header.Difficulty);
        foreach (var key in Sealers[..2])
        {
            var block = SealedBlocks.Next(node.Network, end, key, end.Timestamp + 2);
            batch.Add(block.Bytes.Span);
            end = end.After(block);
        }

        Assert.Null((await node.Chain.Append(batch.Build())).Refusal);
        return end.Hash;
    }
}
