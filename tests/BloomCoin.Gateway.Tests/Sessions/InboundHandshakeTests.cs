using BloomCoin.Abstractions;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using Orleans.Core.Internal;

namespace BloomCoin.Gateway.Tests.Sessions;

/// <summary>spec/wire-protocol 3, tested by a peer that connects to the gateway. internals/scenarios 6 to 9.</summary>
public sealed class InboundHandshakeTests(ReferenceGateway gateway) : BesideAWitness(gateway)
{
    public static TheoryData<MessageType> TypesOutOfTurn =>
        [.. Enum.GetValues<MessageType>().Where(type => type is not (MessageType.None or MessageType.Version or MessageType.Verack))];

    [Fact]   // spec/wire-protocol 3.1 and 3.5
    public async Task A_VERSION_is_answered_with_VERSION_then_VERACK()
    {
        using var peer = await ScriptedPeer.Connect(Gateway.EndPoint);
        await peer.Send(Wire.Version());

        var payload = await peer.Expect(MessageType.Version);
        Assert.True(VersionMessage.TryRead(payload, out var version, out _));
        Assert.Equal(1u, version.Version);
        Assert.Equal(
            NodeServices.Blocks | NodeServices.Phases | NodeServices.Mempool | NodeServices.Votes | NodeServices.Tls
                | NodeServices.Amendments,
            version.Services);
        Assert.Equal((uint)ReferenceChain.TipHeight, version.StartHeight);
        Assert.Matches(@"^/BloomCoin\.Orleans:\d+\.\d+\.\d+/$", version.PrintableUserAgent());
        Assert.Equal(peer.Key, "peer:" + version.Receiver);
        Assert.Empty(await peer.Expect(MessageType.Verack));
    }

    [Fact]   // spec/wire-protocol 3.2
    public async Task A_VERACK_after_the_VERSION_establishes_the_connection()
    {
        using var peer = await ScriptedPeer.Establish(Gateway.EndPoint);
        await peer.ExpectAnswerToPing();
        var state = await (await Gateway.GrainOf(peer)).GetState();
        Assert.Equal("/scripted:1/", state.UserAgent);
        Assert.False(state.Connection!.Outbound);
    }

    [Fact]   // a grain is lost with its silo
    public async Task A_lost_grain_knows_the_connection_again_when_its_state_is_read()
    {
        using var peer = await ScriptedPeer.Establish(Gateway.EndPoint);
        var grain = await Gateway.GrainOf(peer);
        await grain.Note(PeerEvent.SlowResponse, 1);
        await Eventually.True("the event is counted", async () => (await grain.GetState()).CountOf(PeerEvent.SlowResponse) == 1);
        await grain.AsReference<IGrainManagementExtension>().DeactivateOnIdle();
        await Eventually.True("the grain is lost", async () => (await grain.GetState()).CountOf(PeerEvent.SlowResponse) == 0);
        Assert.NotNull((await grain.GetState()).Connection);
    }

    [Fact]   // spec/wire-protocol 3.2: VERSION and VERACK may arrive in one segment or in several
    public async Task VERSION_and_VERACK_in_one_segment_establish_the_connection()
    {
        using var peer = await ScriptedPeer.Connect(Gateway.EndPoint);
        await peer.Send(Wire.Version(), Wire.Verack(), Wire.Ping(5));
        await peer.Expect(MessageType.Version);
        await peer.Expect(MessageType.Verack);
        Assert.Equal(Wire.Ping(5)[17..], await peer.Expect(MessageType.Pong));
    }

    [Fact]   // spec/wire-protocol 3: a later version may add fields after start_height
    public async Task A_VERSION_with_bytes_after_its_fields_is_accepted()
    {
        using var peer = await ScriptedPeer.Connect(Gateway.EndPoint);
        await peer.Send(Wire.Frame(MessageType.Version, [.. Wire.Version()[17..], 1, 2, 3]));
        await peer.Expect(MessageType.Version);
        await peer.Expect(MessageType.Verack);
    }

    [Fact]   // spec/wire-protocol 3.4
    public async Task Version_0_is_refused()
    {
        using var peer = await ScriptedPeer.Connect(Gateway.EndPoint);
        await peer.Send(Wire.Version(version: 0));
        await ExpectEnd(peer, DisconnectReason.VersionTooOld);
    }

    [Fact]   // spec/wire-protocol 3.4
    public async Task A_second_VERSION_is_refused_before_and_after_the_handshake()
    {
        using var early = await ScriptedPeer.Connect(Gateway.EndPoint);
        await early.Send(Wire.Version(), Wire.Version());
        await ExpectEnd(early, DisconnectReason.ProtocolViolation);

        using var late = await ScriptedPeer.Establish(Gateway.EndPoint);
        await late.Send(Wire.Version());
        await ExpectEnd(late, DisconnectReason.ProtocolViolation);
    }

    [Fact]   // spec/wire-protocol 3.4
    public async Task A_second_VERACK_is_refused()
    {
        using var peer = await ScriptedPeer.Establish(Gateway.EndPoint);
        await peer.Send(Wire.Verack());
        await ExpectEnd(peer, DisconnectReason.ProtocolViolation);
    }

    [Fact]   // spec/wire-protocol 3.4
    public async Task A_VERACK_before_any_VERSION_is_refused()
    {
        using var peer = await ScriptedPeer.Connect(Gateway.EndPoint);
        await peer.Send(Wire.Verack());
        await ExpectEnd(peer, DisconnectReason.ProtocolViolation);
    }

    [Theory, MemberData(nameof(TypesOutOfTurn))]   // spec/wire-protocol 3.4
    public async Task Any_other_message_before_the_handshake_is_complete_is_refused(MessageType type)
    {
        using var first = await ScriptedPeer.Connect(Gateway.EndPoint);
        await first.Send(Wire.Sample(type));
        await ExpectEnd(first, DisconnectReason.ProtocolViolation);

        using var second = await ScriptedPeer.Connect(Gateway.EndPoint);
        await second.Send(Wire.Version(), Wire.Sample(type));
        await ExpectEnd(second, DisconnectReason.ProtocolViolation);
    }

    [Fact]   // spec/wire-protocol 3.4: detected from the header alone
    public async Task A_block_announced_before_the_handshake_is_refused_before_its_payload()
    {
        using var peer = await ScriptedPeer.Connect(Gateway.EndPoint);
        await peer.Send(Wire.Header(MessageType.Block, 32 << 20));
        await ExpectEnd(peer, DisconnectReason.ProtocolViolation);
    }

    [Fact]   // spec/wire-protocol 3.4: a self-connection; the VERSION shows the dialling side that it dialled itself (internals/scenarios 6)
    public async Task A_VERSION_with_this_nodes_nonce_is_answered_and_then_refused()
    {
        ulong nonce;
        using (var listener = await ScriptedPeer.Connect(Gateway.EndPoint))
        {
            await listener.Send(Wire.Version());
            Assert.True(VersionMessage.TryRead(await listener.Expect(MessageType.Version), out var version, out _));
            nonce = version.Nonce;
        }

        using var self = await ScriptedPeer.Connect(Gateway.EndPoint);
        var key = self.Key;
        await self.Send(Wire.Version(nonce: nonce));
        Assert.True(VersionMessage.TryRead(await self.Expect(MessageType.Version), out var ours, out _));
        Assert.Equal(nonce, ours.Nonce);
        await self.ExpectClose();
        self.Dispose();
        Assert.Equal(DisconnectReason.SelfConnection, await Gateway.Events.EndOf(key));
    }

    private async Task ExpectEnd(ScriptedPeer peer, DisconnectReason reason)
    {
        await peer.ExpectClose();
        Assert.Equal(reason, await Gateway.Events.EndOf(peer.Key));
    }
}
