using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Keys;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing;
using BloomCoin.Testing.Peers;
using static BloomCoin.Gateway.Tests.Members.KeyedNetwork;

namespace BloomCoin.Gateway.Tests.Members;

/// <summary>TLS and credentials on the port for peers of an open network (spec/members 2).</summary>
public sealed class EncryptedPeerTests : IAsyncLifetime
{
    private readonly KeyedNetwork _network = new();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _network.DisposeAsync();

    [Fact]
    public async Task Plain_and_encrypted_peers_share_the_port_and_only_TLS_carries_a_key()
    {
        var node = await _network.Start(Open, Sealers[0]);
        var plain = await _network.Connect(node);
        await plain.Send(Version(TestCertificate.Certify(Sealers[1], GenesisHash)), Wire.Verack());
        var told = Read(await plain.Expect(MessageType.Version));
        Assert.True(told is { Credential: null } && told.Services.HasFlag(NodeServices.Tls));
        await plain.ExpectAnswerAmongOthers();

        var sealer = await _network.Greet(node, [.. Version(TestCertificate.Certify(Sealers[1], GenesisHash)), .. Wire.Verack()]);
        var credential = Read(await sealer.Expect(MessageType.Version)).Credential!;
        Assert.True(credential.Key == Sealers[0].Address && SignatureCheck.Verifies(credential, sealer.GatewayCertificate, GenesisHash));
        Assert.InRange(
            DateTimeOffset.FromUnixTimeSeconds((long)credential.End) - node.Time.GetUtcNow(), TimeSpan.FromDays(6.9), TimeSpan.FromDays(7));
        await sealer.ExpectAnswerAmongOthers();

        var (keyless, outsider) = (await _network.Establish(node, key: null), await _network.Establish(node, Outsider));
        var devnet = await _network.Establish(node, PrivateKey.OfDevnet());
        var listed = (await node.Gateway.ListPeers(PeerOrder.Age, descending: true, 10)).Peers.ToDictionary(peer => $"peer:{peer.Address}");
        Assert.Equal(
            [(false, null, false), (true, Sealers[1].Address, true), (true, null, false), (true, Outsider.Address, false),
                (true, null, false)],
            new[] { plain, sealer, keyless, outsider, devnet }
                .Select(peer => (listed[peer.Key].IsEncrypted, listed[peer.Key].Key, node.Gateways[0].SessionOf(peer)!.Rank.IsTrusted())));
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task A_credential_for_another_certificate_or_network_is_a_violation_and_one_out_of_date_proves_nothing()
    {
        var node = await _network.Start(Open, Sealers[0]);
        var elsewhere = ChainParameters.Devnet.GenesisHash;
        foreach (var wrong in (byte[][])[new PeerCertificate().Certify(Sealers[1], GenesisHash),
            TestCertificate.Certify(Sealers[1], elsewhere)])
        {
            var peer = await _network.Greet(node, Version(wrong));
            Assert.False(await peer.IsAnswered());
            Assert.Equal(DisconnectReason.ProtocolViolation, await node.Events.EndOf(peer.Key));
        }

        var foreign = await _network.Greet(node, Version(TestCertificate.Certify(Sealers[1], elsewhere), genesis: elsewhere));
        await foreign.ExpectClose();
        foreign.Dispose();
        Assert.Equal(DisconnectReason.OtherNetwork, await node.Events.EndOf(foreign.Key));

        foreach (var left in (TimeSpan[])[TimeSpan.FromSeconds(-1), TimeSpan.FromDays(8.1)])
        {
            var credential = TestCertificate.Certify(Sealers[1], GenesisHash, left, node.Time);
            var peer = await Complete(await _network.Greet(node, Version(credential)));
            Assert.True(node.Gateways[0].SessionOf(peer) is { Rank: PeerRank.Stranger, Trust.Key: null });
        }

        Assert.Equal(2, node.Events.Clocks.Count);
        Assert.All(node.Events.Clocks, line => Assert.Matches("the clock of this machine shows 20.*, and that of the peer 1970-", line));
    }

    [Fact]
    public async Task A_node_with_a_key_dials_again_with_TLS_and_nobody_is_penalised()
    {
        var first = await _network.Start(Open, Sealers[0]);
        var second = await _network.Start(Open, Sealers[1], [$"{first.EndPoint}"]);
        Assert.True(await AwaitPeer(first, Sealers[1]) is { Outbound: false, Rank: PeerRank.Sealer, Connection.IsEncrypted: true });
        Assert.True(await AwaitPeer(second, Sealers[0]) is { Outbound: true, Rank: PeerRank.Sealer, Connection.IsEncrypted: true });
        Assert.Equal(DisconnectReason.Reconnecting, Assert.Single(second.Events.Ends).Reason);
        foreach (var node in new[] { first, second })
            Assert.True(
                (await node.Grains.GetGrain<IReputationGrain>(PeerAddress.ReputationKeyOf("127.0.0.1")).GetReputation()).Score >= 1);

        var reader = await _network.Start(Open, key: null, [$"{first.EndPoint}"]);
        await Eventually.True("the reader is connected", () => reader.Sessions.AllEstablished.Any());
        Assert.False(Assert.Single(reader.Sessions.All).Connection.IsEncrypted);
        Assert.Empty(reader.Events.Ends);
    }

    [Fact]   // a released node, and also a relay that clears the bit: only a private network prevents that
    [Trait("Needs", "Time")]
    public async Task A_peer_without_the_bit_is_never_sent_TLS_and_is_not_trusted()
    {
        using var old = new ScriptedListener();
        var node = await _network.Start(Open, Sealers[0], [old.EndPoint]);
        using var peer = await old.AcceptAndEstablish();
        node.Time.Advance(TimeSpan.FromSeconds(2));
        Assert.Single(node.Sessions.All).CheckDeadlines();
        await peer.ExpectAnswerAmongOthers();
        Assert.True(Assert.Single(node.Sessions.All) is { Rank: >= PeerRank.Outbound, Connection.IsEncrypted: false });
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task No_URL_in_a_certificate_is_fetched_by_the_side_that_accepts_or_dials()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        var naming = new PeerCertificate(new Uri($"http://{server.LocalEndpoint}/"));
        using var listener = new ScriptedListener();
        var node = await _network.Start(Private, Sealers[0], [listener.EndPoint]);

        using var dialled = await listener.Accept();
        await dialled.Encrypt(naming, isClient: false);
        await dialled.Expect(MessageType.Version);
        await Complete(await _network.Greet(node, Version(naming.Certify(Member, GenesisHash)), certificate: naming));
        Assert.False(server.Pending());
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task Older_TLS_no_certificate_a_long_certificate_and_random_bytes_end_in_a_refusal()
    {
        var node = await _network.Start(Open, Sealers[0]);
        await Refused(peer => peer.Encrypt(TestCertificate, protocol: SslProtocols.Tls12));
        await Refused(peer => peer.Encrypt(TestCertificate, isShown: false));
        await Refused(peer => peer.Encrypt(new PeerCertificate(padding: 3 * SocketStream.MaxOverhead)));

        var random = new Random(47);
        for (var i = 0; i < 100; i++)
        {
            var body = new byte[random.Next(4, 600)];
            random.NextBytes(body);
            if (i % 2 == 0)
                (body[0], body[1], body[2], body[3]) = (1, 0, (byte)((body.Length - 4) >> 8), (byte)(body.Length - 4));   // a ClientHello
            await Refused(async peer =>
            {
                await peer.Send([PeerTls.FirstByte, 3, 1, (byte)(body.Length >> 8), (byte)body.Length, .. body]);
                peer.EndSending();
            });
        }

        await _network.Establish(node, Sealers[1]);

        async Task Refused(Func<ScriptedPeer, Task> act)
        {
            _network.AllowHandshake();
            var peer = await _network.Connect(node);
            var key = peer.Key;
            await Record.ExceptionAsync(() => act(peer));   // a client of TLS 1.3 may not notice the refusal before it reads
            Assert.Equal(DisconnectReason.TlsFailed, await node.Events.EndOf(key));
        }
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task Long_frames_cross_TLS_also_when_their_receive_is_interrupted_and_an_idle_connection_holds_no_buffer()
    {
        var node = await _network.Start(Open, Sealers[0]);
        var peer = await _network.Establish(node, Sealers[1]);
        var connection = node.Gateways[0].SessionOf(peer)!.Connection;
        var frame = Wire.Frame((MessageType)0x7f, new byte[1 << 20]);
        var block = Wire.Block([.. ReferenceChain.Block(1), .. new byte[1 << 20]]);
        foreach (var piece in frame.Concat(block[..^1]).Chunk(100_001))
        {
            var expected = connection.BytesReceived + piece.Length;
            await peer.Send(piece);
            await Eventually.True("the piece has arrived", () => connection.BytesReceived == expected);
            connection.AskAgain();
        }

        Assert.True(connection.IsOpen, connection.Cause?.Detail);

        var reader = await _network.Establish(node, Sealers[2]);
        var sender = node.Gateways[0].SessionOf(reader)!;
        byte[] payload = [.. Enumerable.Range(0, 3 << 20).Select(index => (byte)(index % 251))];
        sender.Send(new BlockMessage(payload));
        (MessageType Type, byte[] Payload) next;
        do next = await node.Time.RunUntil(reader.Next());   // the bandwidth limit needs time
        while (next.Type != MessageType.Block);
        Assert.True(payload.AsSpan().SequenceEqual(next.Payload));
        await Eventually.True("the buffer is returned", () => sender.Connection.BufferedCapacity == 0);
    }

    private static (NodeServices Services, PeerCredential? Credential) Read(byte[] payload)
    {
        Assert.True(VersionMessage.TryRead(payload, out var version, out _));
        return (version.Services, PeerCredential.TryRead(version.Credential, out var credential) ? credential : null);
    }
}
