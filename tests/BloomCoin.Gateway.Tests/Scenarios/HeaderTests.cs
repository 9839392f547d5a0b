using System.Buffers.Binary;
using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Peering;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Scenarios;

/// <summary>internals/scenarios 13 to 16, over TCP: headers that are invalid, do not connect to the chain, or have a time in the future.</summary>
public sealed class HeaderTests : IAsyncLifetime
{
    private const int Held = 30, TimestampAt = 68, OrderParameterAt = 80;
    private const string Stranger = "127.66.0.1";

    private GatewayCluster _cluster = null!;
    private HonestWitness _honest = null!;

    /// <summary>The fault in the tenth header of an answer.</summary>
    public static TheoryData<string> Faults => ["links to nothing", "not after its parent", "below z_c", "not a number"];

    private int Port => _cluster.EndPoint.Port;

    public async ValueTask InitializeAsync()
    {
        // The witness is trusted, so it has no message budget. Budget leases expire when the test moves the clock by hours, and the witness would
        // have to wait for new ones.
        _cluster = await GatewayCluster.Start(new GatewayOptions { Trusted = "127.8.0.1/32", Listen = "127.0.0.1:0", MaxPeers = 0 });
        await _cluster.Append(1, Held);
        _honest = await _cluster.Witness("127.8.0.1");
    }

    public async ValueTask DisposeAsync()
    {
        await _honest.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Theory, MemberData(nameof(Faults))]   // 13; 15; 16; 26: invalid_header, and no block is requested
    [Trait("Needs", "Time")]
    public async Task An_invalid_header_ends_the_connection_and_the_chain_is_synced_from_another_peer(string fault)
    {
        var shown = ReferenceChain.ServedTo(Held + 20);
        await using var hostile = await ChainPeer.Connect(
            new PeerScript(IPAddress.Parse(Stranger), shown) { Headers = (start, count) => Spoil(shown, start, count, fault) }, Port);
        Assert.Equal(DisconnectReason.InvalidHeader, await _cluster.Events.EndOf(PeerAddress.KeyOf(hostile.EndPoint)));
        await Eventually.True("the score is 0.7", async () => (await Score()) is > 0.69 and < 0.71);
        Assert.Empty(hostile.BlocksAsked);

        await using var good = await ChainPeer.Connect(new PeerScript(IPAddress.Parse("127.7.0.1"), ReferenceChain.ServedTo(Held + 20)), Port);
        await _cluster.Time.RunUntil("the honest chain is reached", async () => (await _cluster.Chain.GetTip()).Hash == shown.Tip);
    }

    [Fact]   // 14; spec/wire-protocol 5.1: the search goes back by 1, 2, 4, ... heights
    public async Task Headers_of_another_branch_are_followed_back_to_the_fork_without_penalty()
    {
        var theirs = ReferenceChain.ServedTo(10).Extend(40, nonce: 1, withBlocks: true);
        await using var peer = await ChainPeer.Connect(new PeerScript(IPAddress.Parse(Stranger), theirs), Port);
        await _cluster.Time.RunUntil("the other branch is found", async () => (await _cluster.Chain.GetTip()).Hash == theirs.Tip);
        Assert.Equal([31, 30, 28, 24, 16, 1], peer.HeadersAsked.Take(6));
        Assert.InRange(await Score(), 1, 2);
        Assert.False(peer.Ended.IsCompleted);
    }

    [Fact]   // 14: no penalty either when the headers connect nowhere near the tip
    [Trait("Needs", "Time")]
    public async Task An_announcement_that_does_not_connect_causes_one_request_and_no_penalty()
    {
        var theirs = ReferenceChain.ServedTo(10).Extend(1_000, nonce: 1, withBlocks: false);
        await using var peer = await ChainPeer.Connect(
            new PeerScript(IPAddress.Parse(Stranger), theirs) { Claims = 0, Headers = (start, count) => start == 900 && count == 1 ? theirs.Headers(900, 1) : [] }, Port);
        await UntilAsked(peer);   // the gateway requests headers on every new connection
        await UntilIdle();
        var asked = peer.HeadersAsked.Count;
        await peer.Announce(900);
        await UntilAsked(peer, asked + 1);
        await UntilIdle();
        Assert.Equal((1, Held), (await Score(), (await _cluster.Chain.GetTip()).Height));
        Assert.False(peer.Ended.IsCompleted);
    }

    [Fact]   // 15: rejected without a penalty and retried later. The test controls the clock of the whole node
    [Trait("Needs", "Time")]
    public async Task A_header_from_the_future_has_no_penalty_and_is_accepted_when_its_time_has_come()
    {
        var theirs = ReferenceChain.ServedTo(Held);
        var parent = BinaryPrimitives.ReadUInt32LittleEndian(theirs.Headers(Held, 1).AsSpan(TimestampAt));
        theirs.Extend(1, nonce: 1, withBlocks: true, seconds: (uint)(_cluster.Time.GetUtcNow().AddHours(3).ToUnixTimeSeconds() - parent));
        await using var peer = await ChainPeer.Connect(new PeerScript(IPAddress.Parse(Stranger), theirs), Port);
        await UntilAsked(peer);
        await UntilIdle();
        Assert.Equal((1, Held), (await Score(), (await _cluster.Chain.GetTip()).Height));

        _cluster.Time.Advance(TimeSpan.FromHours(2));
        await _cluster.Time.RunUntil("the branch is tried again", async () => (await _cluster.Chain.GetTip()).Hash == theirs.Tip);
        Assert.False(peer.Ended.IsCompleted);
    }

    private static byte[] Spoil(ServedChain chain, int start, int count, string fault)
    {
        var headers = chain.Headers(start, count);
        var tenth = headers.AsSpan()[(9 * BlockHeader.Length)..];
        switch (fault)
        {
            case "links to nothing":
                return [.. headers.AsSpan(0, 9 * BlockHeader.Length), .. headers.AsSpan(10 * BlockHeader.Length)];
            case "not after its parent":
                headers.AsSpan((8 * BlockHeader.Length) + TimestampAt, sizeof(uint)).CopyTo(tenth[TimestampAt..]);
                return headers[..(10 * BlockHeader.Length)];
            default:
                BinaryPrimitives.WriteSingleLittleEndian(tenth[OrderParameterAt..], fault == "below z_c" ? 0.866f : float.NaN);
                return headers[..(10 * BlockHeader.Length)];
        }
    }

    private Task UntilAsked(ChainPeer peer, int times = 1) =>
        _cluster.Time.RunUntil("the peer has the requests for headers", () => peer.HeadersAsked.Count >= times);

    private Task UntilIdle() => _cluster.Time.RunUntil(
        "the sync has ended", async () => !(await _cluster.Grains.GetGrain<ISyncGrain>(0).GetStatus()).IsRunning);

    private async Task<double> Score() =>
        (await _cluster.Grains.GetGrain<IReputationGrain>(PeerAddress.ReputationKeyOf(Stranger)).GetReputation()).Score;
}
