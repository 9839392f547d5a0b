using BloomCoin.Chain;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Peering.Tests;

/// <summary>Whose word about the clock stops a sealer (spec/finality 2.3).</summary>
/// <remarks>
/// A letter stands for a connection: a to f have the keys of the other sealers, m and n those of members, and t is trusted without a key.
/// The clock of a capital letter is a minute behind.
/// </remarks>
public sealed class ClockVoiceTests
{
    private static readonly TimeSpan Allowed = TimeSpan.FromSeconds(15);

    [Theory]
    [InlineData(4, "ABC", true)]
    [InlineData(4, "ABc", true)]
    [InlineData(4, "AAAbc", false)]   // one key with three connections
    [InlineData(4, "AAA", false)]
    [InlineData(4, "AaB", false)]
    [InlineData(4, "ATTTbc", false)]   // a liar's further connections from a trusted address
    [InlineData(4, "AMNbc", false)]
    [InlineData(7, "ABc", false)]   // two liars, while three sealers are not connected
    [InlineData(7, "ABCde", true)]
    [InlineData(3, "AB", true)]
    [InlineData(3, "MNTab", false)]
    [InlineData(2, "AM", true)]
    [InlineData(1, "MT", true)]
    [InlineData(1, "MM", false)]
    [InlineData(0, "TT", true)]   // a network without votes
    public void More_sealers_than_may_lie_must_say_that_the_clock_is_ahead(int sealers, string peers, bool stops)
    {
        var list = sealers == 0 ? null : new SealerList((2 * sealers / 3) + (sealers == 3 ? 0 : 1), "zabcdef"[..sealers].Select(KeyOf));
        Assert.Equal(stops, ClockDifference.StopsSealer(Connect(peers), Allowed, list));
    }

    [Theory, InlineData("AAAbc", null), InlineData("AAABc", 2), InlineData("TTTbc", 3)]
    public void The_warning_counts_a_key_once(string peers, int? agreeing) =>
        Assert.Equal(agreeing, ClockDifference.Judge(Connect(peers), Allowed)?.Agreeing);

    [Theory, InlineData("", false), InlineData("a", true), InlineData("A", false), InlineData("Ab", true), InlineData("ABccc", false)]
    public void One_peer_can_show_that_the_clock_of_a_gateway_with_few_links_is_right(string peers, bool isAccepted) =>
        Assert.Equal(isAccepted, ClockDifference.IsAccepted(Connect(peers), Allowed));

    private static PeerLead[] Connect(string peers) =>
    [
        .. peers.Select(peer => new PeerLead(peer is 't' or 'T' ? null : KeyOf(peer), TimeSpan.FromMinutes(char.IsUpper(peer) ? -1 : 0))),
    ];

    private static Hash256 KeyOf(char peer) => DoubleSha256.Of([(byte)char.ToLowerInvariant(peer)]);
}
