using CsCheck;

namespace BloomCoin.Peering.Tests;

/// <summary>Checks spec/wire-protocol 3 with random sequences of events. CsCheck prints the seed of a failure.</summary>
public sealed class HandshakeSequenceTests
{
    private const ulong Ours = 7;

    private enum Step
    {
        Version,
        OldVersion,
        OwnNonce,
        OtherNetwork,
        Verack,
    }

    private static readonly NetworkIdentity Here = new("here", new byte[32]);

    private static readonly Gen<Step[]> Sequences = Gen.Enum<Step>().Array[0, 8];

    [Fact]
    public void A_connection_is_established_only_after_one_valid_VERSION_and_one_VERACK() =>
        Gen.Select(Gen.Bool, Sequences).Seeded().Sample((outbound, steps) =>
        {
            var run = Play(outbound, steps);
            var established = run.Accepted.Contains(Step.Version) && run.Accepted.Contains(Step.Verack);
            Assert.Equal(established, run.Handshake.IsEstablished);
            Assert.DoesNotContain(Step.OldVersion, run.Accepted);
            Assert.DoesNotContain(Step.OwnNonce, run.Accepted);
            Assert.DoesNotContain(Step.OtherNetwork, run.Accepted);
        });

    [Fact]
    public void Nothing_is_sent_twice_and_VERACK_only_for_an_accepted_VERSION() =>
        Gen.Select(Gen.Bool, Sequences).Seeded().Sample((outbound, steps) =>
        {
            var run = Play(outbound, steps);
            var accepted = run.Accepted.Contains(Step.Version);
            var mustExplain = run.Replies.Exists(reply => reply.Refusal is DisconnectReason.SelfConnection or DisconnectReason.OtherNetwork);
            Assert.Equal(outbound || accepted || mustExplain ? 1 : 0, run.Replies.Count(reply => reply.SendVersion));
            Assert.Equal(accepted ? 1 : 0, run.Replies.Count(reply => reply.SendVerack));
        });

    [Fact]
    public void A_refusal_has_a_reason_and_sends_nothing_except_a_VERSION_that_explains_it() =>
        Gen.Select(Gen.Bool, Sequences).Seeded().Sample((outbound, steps) =>
            Assert.All(Play(outbound, steps).Replies.Where(reply => reply.Refusal is not null), reply =>
            {
                Assert.False(reply.SendVerack);
                Assert.True(!reply.SendVersion || (!outbound && reply.Refusal is DisconnectReason.SelfConnection or DisconnectReason.OtherNetwork));
                Assert.NotNull(reply.Detail);
            }));

    /// <summary>Applies every step, also after a refusal: even then the rules must hold.</summary>
    private static (Handshake Handshake, List<HandshakeReply> Replies, List<Step> Accepted) Play(bool outbound, Step[] steps)
    {
        var handshake = new Handshake(outbound, Here, nonce => nonce == Ours);
        var replies = new List<HandshakeReply> { handshake.Open() };
        var accepted = new List<Step>();
        foreach (var step in steps)
        {
            var reply = step switch
            {
                Step.Version => handshake.OnVersion(1, Ours + 1),
                Step.OldVersion => handshake.OnVersion(0, Ours + 1),
                Step.OwnNonce => handshake.OnVersion(1, Ours),
                Step.OtherNetwork => handshake.OnVersion(1, Ours + 1, [.. Enumerable.Repeat((byte)1, 32)]),
                _ => handshake.OnVerack(),
            };
            replies.Add(reply);
            if (reply.Refusal is null) accepted.Add(step);
        }

        return (handshake, replies, accepted);
    }
}
