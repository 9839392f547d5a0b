using BloomCoin.Abstractions;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Limits;

/// <summary>
/// spec/wire-protocol 6, over real sockets with a fake clock: messages over a limit are dropped, a flood ends the connection, and all connections of
/// an address share one budget.
/// </summary>
public sealed class MessageLimitsTests : IDisposable
{
    private readonly SessionContext _gateway = new();

    public void Dispose() => _gateway.Dispose();

    [Fact]   // types without a limit of their own: 100 a minute per peer
    public async Task A_hundred_PINGs_a_minute_are_answered_and_the_others_dropped()
    {
        await using var pair = await SessionPair.Establish(_gateway);
        await Ping(pair, 0, 150);
        await pair.Peer.Send(Wire.AskInventory());
        await ExpectPongs(pair, 0, 100);
        await pair.Peer.Expect(MessageType.Mempool);   // so all PINGs before it have been processed

        _gateway.Time.Advance(TimeSpan.FromSeconds(60));
        await Ping(pair, 150, 100);
        await ExpectPongs(pair, 150, 100);
        Assert.Equal([1], _gateway.Peers.Noted(pair.Session.Key, PeerEvent.RateLimited));
        Assert.True(pair.Connection.IsOpen);
    }

    [Fact]
    public async Task More_than_three_times_the_limit_within_the_minute_ends_the_connection()
    {
        await using var pair = await SessionPair.Establish(_gateway);
        await pair.Peer.SendInVain([.. Enumerable.Range(0, 301).Select(nonce => Wire.Ping((ulong)nonce))]);
        Assert.Equal(DisconnectReason.ProtocolViolation, (await pair.Ended).Reason);
        Assert.Equal([1], _gateway.Peers.Noted(pair.Session.Key, PeerEvent.ProtocolViolation));
    }

    [Theory]   // each type has its own limit
    [InlineData(MessageType.GetTx, 100)]
    [InlineData(MessageType.GetPhase, 100)]
    [InlineData(MessageType.GetAddr, 100)]
    [InlineData(MessageType.Addr, 100)]
    [InlineData(MessageType.Mempool, 100)]
    [InlineData(MessageType.Tx, 100)]
    [InlineData(MessageType.Pong, 100)]
    [InlineData(MessageType.NotFound, 100)]
    [InlineData(MessageType.Headers, 100)]
    [InlineData(MessageType.Phase, 60)]
    [InlineData(MessageType.Coherence, 100)]
    public async Task A_flood_of_any_type_ends_the_connection(MessageType type, int perMinute)
    {
        await using var pair = await SessionPair.Establish(_gateway);
        var message = Wire.Sample(type);
        await pair.Peer.Send([.. Enumerable.Repeat(message, 3 * perMinute)]);
        await pair.Peer.Send(Wire.Ping(1));
        await Eventually.True(
            "a message is over the limit", () => _gateway.Peers.Noted(pair.Session.Key, PeerEvent.RateLimited).Length == 1);
        Assert.True(pair.Connection.IsOpen);

        await pair.Peer.SendInVain(message);
        Assert.Equal(DisconnectReason.ProtocolViolation, (await pair.Ended).Reason);
    }

    [Fact]   // GET_BLOCKS: 20 a minute
    public async Task Twenty_GET_BLOCKS_a_minute_are_answered_and_the_others_dropped()
    {
        await using var gateway = await GatewayCluster.Start(height: 2);
        using var peer = await ScriptedPeer.Establish(gateway.EndPoint);
        await peer.Send([.. Enumerable.Repeat(Wire.GetBlocks(ReferenceChain.Hash(1)), 60), Wire.Ping(1)]);
        var answers = new List<MessageType>();
        while (answers.Count(type => type == MessageType.Block) < 20 || !answers.Contains(MessageType.Pong)) answers.Add((await peer.Next()).Type);
        await peer.ExpectAnswerToPing(2);   // no further block arrives
    }

    [Fact]   // internals/scenarios 23
    public async Task Connections_of_one_address_share_one_budget()
    {
        var left = 100;
        _gateway.Reputation.OnLease = spent => Task.FromResult(spent.Select(use => new MessageBudget(use.Type, Math.Max(left -= use.Spent, 0))).ToArray());
        await using var first = await SessionPair.Establish(_gateway);
        await using var second = await SessionPair.Establish(_gateway);
        await Ping(first, 0, 70);
        await ExpectPongs(first, 0, 70);
        await Ping(second, 0, 70);
        await ExpectPongs(second, 0, 30);
        await Eventually.True(
            "the address is held to its budget", () => _gateway.Peers.Noted(second.Session.Key, PeerEvent.RateLimited) is [1]);
    }

    [Fact]
    public async Task The_last_connection_to_end_reports_the_spent_budget_and_returns_the_lease()
    {
        await using var pair = await SessionPair.Establish(_gateway);
        await Ping(pair, 0, 10);
        await ExpectPongs(pair, 0, 10);
        pair.Connection.Close(DisconnectReason.Requested, "enough");
        await pair.Ended;
        Assert.Equal(1, _gateway.Reputation.Ended);
        Assert.Equal(10, _gateway.Reputation.Reports.Last().Single(use => use.Type == (byte)MessageType.Ping).Spent);
    }

    [Fact]   // a node with 10 000 idle peers would otherwise keep a grain for each of their addresses
    public async Task A_peer_that_only_answers_PINGs_needs_no_lease()
    {
        await using var pair = await SessionPair.Establish(_gateway);
        pair.Pass(60);
        await pair.Peer.Send(Wire.Frame(MessageType.Pong, await pair.Peer.Expect(MessageType.Ping)));
        await Eventually.True("the PONG has arrived", () => pair.Session.Keepalive.RoundTrip is not null);
        pair.Connection.Close(DisconnectReason.Requested, "enough");
        await pair.Ended;
        Assert.Empty(_gateway.Reputation.Reports);
    }

    [Fact]   // the grain leases only a part of the free budget at a time
    public async Task A_peer_whose_budget_is_leased_in_parts_gets_all_its_answers()
    {
        _gateway.Reputation.OnLease = async spent =>
        {
            await Task.Yield();
            return [.. spent.Select(use => new MessageBudget(use.Type, 7))];
        };
        await using var pair = await SessionPair.Establish(_gateway);
        await Ping(pair, 0, 60);
        await ExpectPongs(pair, 0, 60);
    }

    [Fact]
    public async Task While_the_reputation_grain_is_unavailable_a_quarter_of_the_budget_is_usable()
    {
        _gateway.Reputation.OnLease = _ => throw new TimeoutException("no grain");
        await using var pair = await SessionPair.Establish(_gateway);
        await Ping(pair, 0, 60);
        await ExpectPongs(pair, 0, 25);
        await Eventually.True("the rest is dropped", () => _gateway.Peers.Noted(pair.Session.Key, PeerEvent.RateLimited) is [1]);
    }

    [Fact]
    public async Task Messages_wait_for_a_late_lease()
    {
        var lease = new TaskCompletionSource<MessageBudget[]>();
        _gateway.Reputation.OnLease = _ => lease.Task;
        await using var pair = await SessionPair.Establish(_gateway);
        await Ping(pair, 0, 1);
        lease.SetResult([new MessageBudget((byte)MessageType.Ping, 100)]);
        await ExpectPongs(pair, 0, 1);
    }

    private static Task Ping(SessionPair pair, int from, int count) =>
        pair.Peer.Send([.. Enumerable.Range(from, count).Select(nonce => Wire.Ping((ulong)nonce))]);

    private static async Task ExpectPongs(SessionPair pair, int from, int count)
    {
        for (var nonce = from; nonce < from + count; nonce++)
            Assert.Equal(Wire.Ping((ulong)nonce)[FrameHeader.Size..], await pair.Peer.Expect(MessageType.Pong));
    }
}
