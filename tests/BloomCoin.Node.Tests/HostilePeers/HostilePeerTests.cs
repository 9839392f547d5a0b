using System.Net;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Node.Tests.HostilePeers;

/// <summary>
/// Hostile peers that cost a node memory or time, over TCP: the node reaches the tip of the honest one, and answers all its PINGs
/// (internals/scenarios 10 and 17).
/// </summary>
[Trait("Needs", "Time")]
public sealed class HostilePeerTests
{
    private static ServedChain Reference => ReferenceChain.Served;

    [Fact]   // internals/scenarios 17: headers with little work are rejected at a limit, with constant memory and before any block is requested
    public Task Endless_headers_with_little_work()
    {
        // The blocks are five times too fast, so 861 of them have as much work as tens of thousands of the easiest.
        var heavy = ReferenceChain.OriginalTo(0).Extend(861, nonce: 1, withBlocks: true, seconds: 84);
        var longer = ReferenceChain.OriginalTo(0).Extend(911, nonce: 1, withBlocks: true, seconds: 84);
        var light = ReferenceChain.OriginalTo(0);
        return new Meeting(new PeerScript(Hostile(1), light) { Claims = 5_000_000, Headers = light.HeadersWithoutEnd })
        {
            Held = heavy,
            Served = longer,
            Verdict = "have less work than our",
            MaxGrowth = 128 << 20,
            Expect = peer =>
            {
                Assert.InRange(peer.HeadersAsked.Max(), 18_001, 22_001);
                Assert.Empty(peer.BlocksAsked);
            },
        }.Run();
    }

    [Fact]   // internals/scenarios 10 for an answer: each block arrives in time, but the answer never ends
    public Task A_peer_that_sends_blocks_too_slowly() => new Meeting(
        new PeerScript(Hostile(2), Reference) { Claims = 2_501, BeforeBlock = _ => Task.Delay(TimeSpan.FromSeconds(1), TimeProvider.System) })
    {
        Verdict = "slow",
    }.Run();

    /// <summary>Returns a separate address for each kind of attack.</summary>
    private static IPAddress Hostile(byte kind) => new([127, 66, 0, kind]);
}
