using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Tests;

/// <summary>spec/wire-protocol 3, rule by rule.</summary>
public sealed class HandshakeTests
{
    private const ulong Ours = 7;
    private const ulong Theirs = 8;
    private const ulong OtherGateways = 9;

    private static readonly byte[] Genesis = [.. Enumerable.Repeat((byte)0xaa, 32)], OtherGenesis = [.. Enumerable.Repeat((byte)0xbb, 32)];

    private static readonly NetworkIdentity Here = new("here", Genesis);

    public static TheoryData<bool> Roles => [true, false];

    // Rule 1.
    [Fact]
    public void The_connecting_side_sends_VERSION_at_once() => Assert.Equal(HandshakeReply.Version, new Handshake(outbound: true, Here, IsOurs).Open());

    // Rule 1.
    [Fact]
    public void The_accepting_side_waits_for_VERSION() => Assert.Equal(HandshakeReply.Nothing, new Handshake(outbound: false, Here, IsOurs).Open());

    // Rules 1 and 2.
    [Fact]
    public void The_accepting_side_answers_VERSION_with_VERSION_and_VERACK() =>
        Assert.Equal(HandshakeReply.VersionAndVerack, Opened(outbound: false).OnVersion(1, Theirs));

    // Rule 2.
    [Fact]
    public void The_connecting_side_answers_VERSION_with_VERACK() =>
        Assert.Equal(HandshakeReply.Verack, Opened(outbound: true).OnVersion(1, Theirs));

    // Rule 2.
    [Theory, MemberData(nameof(Roles))]
    public void A_side_that_received_VERSION_and_VERACK_is_established(bool outbound)
    {
        var handshake = Opened(outbound);
        handshake.OnVersion(1, Theirs);
        Assert.False(handshake.IsEstablished);
        Assert.Equal(HandshakeReply.Nothing, handshake.OnVerack());
        Assert.True(handshake.IsEstablished);
    }

    // Rule 1: either order is accepted from an accepting side.
    [Fact]
    public void VERACK_may_arrive_before_VERSION()
    {
        var handshake = Opened(outbound: true);
        Assert.Equal(HandshakeReply.Nothing, handshake.OnVerack());
        Assert.False(handshake.IsEstablished);
        Assert.Equal(HandshakeReply.Verack, handshake.OnVersion(1, Theirs));
        Assert.True(handshake.IsEstablished);
    }

    // Rule 4.
    [Theory, MemberData(nameof(Roles))]
    public void A_version_below_1_is_refused(bool outbound) =>
        Assert.Equal(DisconnectReason.VersionTooOld, Opened(outbound).OnVersion(0, Theirs).Refusal);

    // Later versions are accepted, because they may only add messages.
    [Theory, MemberData(nameof(Roles))]
    public void A_later_version_is_accepted(bool outbound) => Assert.Null(Opened(outbound).OnVersion(uint.MaxValue, Theirs).Refusal);

    // Rule 4.
    [Theory, MemberData(nameof(Roles))]
    public void This_nodes_nonce_means_a_connection_to_itself(bool outbound) =>
        Assert.Equal(DisconnectReason.SelfConnection, Opened(outbound).OnVersion(1, Ours).Refusal);

    // Rule 4: any gateway of its cluster.
    [Theory, MemberData(nameof(Roles))]
    public void The_nonce_of_another_gateway_also_means_a_connection_to_itself(bool outbound) =>
        Assert.Equal(DisconnectReason.SelfConnection, Opened(outbound).OnVersion(1, OtherGateways).Refusal);

    // internals/scenarios 6: the dialling side must receive the nonce to recognise its own address; the accepting side has not sent it yet.
    [Theory, MemberData(nameof(Roles))]
    public void The_accepting_side_sends_VERSION_even_if_the_node_connected_to_itself(bool outbound)
    {
        var handshake = Opened(outbound);
        Assert.Equal((!outbound, false), (handshake.OnVersion(1, Ours) is var reply && reply.SendVersion, reply.SendVerack));
        Assert.False(handshake.OnVersion(1, Ours).SendVersion);
    }

    // Rule 4: this node's own address never gets a penalty, whatever else is wrong with the VERSION.
    [Fact]
    public void This_nodes_nonce_is_recognised_before_the_version_is_checked() =>
        Assert.Equal(DisconnectReason.SelfConnection, Opened(outbound: false).OnVersion(0, Ours).Refusal);

    // spec/networks 1.3: both sides must see the other's VERSION, so that both can log the two networks.
    [Theory, MemberData(nameof(Roles))]
    public void A_peer_of_another_network_is_refused_but_gets_a_VERSION(bool outbound)
    {
        var reply = Opened(outbound).OnVersion(1, Theirs, OtherGenesis);
        Assert.Equal((DisconnectReason.OtherNetwork, !outbound, false), (reply.Refusal, reply.SendVersion, reply.SendVerack));
        Assert.Contains($"here with the genesis hash {Convert.ToHexStringLower(Genesis)}", reply.Detail, StringComparison.Ordinal);
        Assert.Contains(Convert.ToHexStringLower(OtherGenesis), reply.Detail, StringComparison.Ordinal);
    }

    // spec/networks 1.3
    [Theory, MemberData(nameof(Roles))]
    public void A_peer_that_names_this_network_or_none_is_accepted(bool outbound)
    {
        Assert.Null(Opened(outbound).OnVersion(1, Theirs, Genesis).Refusal);
        Assert.Null(Opened(outbound).OnVersion(1, Theirs).Refusal);
    }

    // Rule 4.
    [Theory, MemberData(nameof(Roles))]
    public void A_second_VERSION_is_refused(bool outbound)
    {
        var handshake = Opened(outbound);
        handshake.OnVersion(1, Theirs);
        Assert.Equal(DisconnectReason.ProtocolViolation, handshake.OnVersion(1, Theirs).Refusal);
    }

    // Rule 4, also once the connection is established.
    [Theory, MemberData(nameof(Roles))]
    public void A_VERSION_or_VERACK_after_the_handshake_is_refused(bool outbound)
    {
        var handshake = Opened(outbound);
        handshake.OnVersion(1, Theirs);
        handshake.OnVerack();
        Assert.Equal(DisconnectReason.ProtocolViolation, handshake.OnVersion(1, Theirs).Refusal);
        Assert.Equal(DisconnectReason.ProtocolViolation, handshake.OnVerack().Refusal);
    }

    // Rule 4: it accepts what was never sent.
    [Fact]
    public void A_VERACK_for_a_VERSION_that_was_not_sent_is_refused() =>
        Assert.Equal(DisconnectReason.ProtocolViolation, Opened(outbound: false).OnVerack().Refusal);

    // Rule 4.
    [Fact]
    public void Only_VERSION_and_VERACK_are_allowed_before_the_end_of_the_handshake()
    {
        var handshake = Opened(outbound: false);
        var admitted = Enum.GetValues<MessageType>().Where(handshake.Admits);
        Assert.Equal([MessageType.Version, MessageType.Verack], admitted);

        handshake.OnVersion(1, Theirs);
        Assert.False(handshake.Admits(MessageType.Ping));
        handshake.OnVerack();
        Assert.All(Enum.GetValues<MessageType>(), type => Assert.True(handshake.Admits(type)));
    }

    // Rule 3.
    [Fact]
    public void The_handshake_may_take_10_seconds() => Assert.Equal(TimeSpan.FromSeconds(10), Handshake.Timeout);

    private static bool IsOurs(ulong nonce) => nonce is Ours or OtherGateways;

    private static Handshake Opened(bool outbound)
    {
        var handshake = new Handshake(outbound, Here, IsOurs);
        handshake.Open();
        return handshake;
    }
}
