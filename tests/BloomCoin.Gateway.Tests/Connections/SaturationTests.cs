using System.Runtime.CompilerServices;
using BloomCoin.Chain;
using BloomCoin.Gateway.Blocks;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Tests.Relay;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Connections;

/// <summary>spec/wire-protocol 6.4: strangers neither delay other peers nor exceed the gateway's memory. The clock stands still.</summary>
public sealed class SaturationTests : IAsyncDisposable
{
    private static readonly byte[] Long = new byte[65_000];

    private readonly SessionContext _limited = new(bandwidthLimit: 20_000_000), _unlimited = new();

    public async ValueTask DisposeAsync()
    {
        await _limited.DisposeAsync();
        await _unlimited.DisposeAsync();
    }

    [Fact]
    public async Task An_outbound_peer_is_served_at_once_while_strangers_have_used_up_bandwidth_and_memory()
    {
        var (outbound, strangers) = (await Connect(_limited, outbound: true), await ConnectStrangers(_limited, 100));
        foreach (var stranger in strangers) Queue(stranger, megabytes: 1);
        await Eventually.True("strangers wait", () => _limited.Context.Capacity.Bandwidth.Waiting(Peering.Limits.BandwidthRank.Bulk) > 0);
        var payment = TestTransactions.Make(1);
        _limited.Mempool.Hold(payment);

        outbound.Session.Send(new BlockMessage(new byte[500_000]));
        await outbound.Peer.Expect(MessageType.Block);
        await outbound.Peer.Send(Wire.GetTx(payment.Id()));
        await outbound.Peer.Expect(MessageType.Tx);

        var conditions = new SiloConditions(_limited.Time);
        var watch = new SaturationWatch(_limited.Context, _limited.Relay, conditions);
        for (var second = 0; second < 3; second++) watch.Beat();
        Assert.Contains("bandwidth of 20 MB/s is saturated", Assert.Single(conditions.Active).Text, StringComparison.Ordinal);

        strangers.ForEach(stranger => stranger.Connection.Dispose());
        await Task.WhenAll(strangers.Select(stranger => stranger.Ended));
        await Eventually.True("nothing waits", () => _limited.Context.Capacity.Bandwidth.AllWaiting == 0);
        watch.Beat();
        Assert.Empty(conditions.Active);
    }

    [Fact]
    public async Task Only_the_send_loops_of_strangers_wait_in_the_shared_queue_for_a_thread()
    {
        var (outbound, strangers) = (await Connect(_limited, outbound: true), await ConnectStrangers(_limited, 2));

        Assert.Null(outbound.Connection.Queue.WakeQueue);
        Assert.NotNull(Assert.Single(strangers.Select(stranger => stranger.Connection.Queue.WakeQueue).Distinct()));
    }

    [Fact]
    public async Task While_shared_blocks_wait_for_bandwidth_all_requests_of_a_stranger_are_refused_after_one_timeout()
    {
        var (outbound, late) = (await Connect(_limited, outbound: true), await Connect(_limited));
        var (hash, block, lent) = (new byte[Hash256.Length], new byte[8_000_000], _limited.Context.Capacity.SharedBlocks);
        foreach (var stranger in await ConnectStrangers(_limited, 100)) stranger.Connection.Send(lent.Borrow(new(hash), block)!);

        for (var count = 0; count < 20; count++) late.Session.Answers.Add(new BlocksAnswer(late.Session, Newest: null, hash));
        await new BlocksAnswer(outbound.Session, Newest: null, hash).Send();
        Assert.InRange(outbound.Connection.Unsent, 1_000_000, int.MaxValue);
        Assert.False(late.Session.Answers.IsIdle);

        var start = _limited.Time.GetTimestamp();
        _limited.Time.Advance(Bounds.AnswerTimeout);
        await Eventually.True("the stranger's requests have ended", () =>
        {
            _limited.Time.Advance(TimeSpan.FromMilliseconds(5));
            return late.Session.Answers.IsIdle && late.Connection.Unsent == 0;
        });
        Assert.InRange(_limited.Time.GetElapsedTime(start), Bounds.AnswerTimeout, 10 * Bounds.AnswerTimeout);
        for (var count = 0; count < 20; count++) await late.Peer.Expect(MessageType.NotFound);
    }

    [Fact]
    public async Task Over_the_bound_of_unsent_bytes_strangers_with_a_backlog_are_disconnected_and_nobody_else()
    {
        var (outbound, reader) = (await Connect(_unlimited, outbound: true), await Connect(_unlimited));
        var (strangers, memory) = (await ConnectStrangers(_unlimited, 80), _unlimited.Context.Capacity.Unsent);
        Queue(outbound, megabytes: 3);
        foreach (var stranger in strangers) Queue(stranger, megabytes: 2);

        await Eventually.True("the bound holds", () => memory.Bytes <= Bounds.Unsent);
        Assert.Contains(strangers, stranger => stranger.Connection.Cause?.Reason == DisconnectReason.SlowReader);
        Assert.True(outbound.Connection.IsOpen);
        await reader.Peer.ExpectAnswerToPing();

        _unlimited.Pairs.ForEach(pair => pair.Connection.Dispose());
        await Eventually.True("all memory is released", () => memory.Bytes == 0);
    }

    [Fact]
    public async Task Answers_wait_while_memory_is_short_until_those_who_do_not_read_are_gone()
    {
        var (reader, strangers) = (await Connect(_unlimited), await ConnectStrangers(_unlimited, 30));
        foreach (var stranger in strangers) Queue(stranger, megabytes: 2);
        await Eventually.True("nobody reads", () => strangers.TrueForAll(stranger => stranger.Connection.SendAge is not null));
        var payment = TestTransactions.Make(1);
        _unlimited.Mempool.Hold(payment);
        _unlimited.Time.Advance(Bounds.BacklogTimeout);

        await reader.Peer.Send(Wire.GetTx(payment.Id()));
        await reader.Peer.ExpectAnswerAmongOthers();
        Assert.False(reader.Session.Answers.IsIdle);
        await Eventually.True("the reader has its answer", () =>
        {
            _unlimited.Pairs.ForEach(pair => pair.Session.CheckDeadlines());
            _unlimited.Time.Advance(TimeSpan.FromMilliseconds(10));
            return reader.Session.Answers.IsIdle;
        });

        await reader.Peer.Expect(MessageType.Tx);
    }

    [Fact]
    public async Task A_connection_does_not_keep_a_block_in_memory_that_its_peer_has_read_late()
    {
        var stranger = await Connect(_unlimited);
        var block = SendBlock(stranger);
        await Eventually.True("the kernel's buffer is full", () => stranger.Connection.SendAge is not null);
        await stranger.Peer.Expect(MessageType.Block);

        await Eventually.True("the block is collected", () =>
        {
            GC.Collect();
            return !block.IsAlive;
        });
    }

    [Fact]
    public async Task A_sealer_gets_a_block_while_all_other_ranks_wait_for_their_reads()
    {
        var (sealer, capacity, hash) = (await Connect(_unlimited), _unlimited.Context.Capacity, new byte[Hash256.Length]);
        sealer.Connection.Rank = PeerRank.Sealer;
        foreach (var reads in Enum.GetValues<PeerRank>().Except([PeerRank.Sealer]).Select(capacity.BlockReadsOf))
        {
            while (reads.CurrentCount > 0) await reads.WaitAsync(TestContext.Current.CancellationToken);
        }

        capacity.SharedBlocks.Borrow(new(hash), Long);
        await sealer.Peer.Send(Wire.GetBlocks(hash));
        await sealer.Peer.Expect(MessageType.Block);
    }

    [Fact]
    public async Task Frames_that_never_end_stay_within_one_bound()
    {
        var (reader, memory) = (await Connect(_unlimited), _unlimited.Context.Capacity.Received);
        foreach (var stranger in await ConnectStrangers(_unlimited, 300))
            await stranger.Peer.Send(Wire.Header(MessageType.Mempool, MempoolMessage.MaxLength));

        await Eventually.True("the bound holds", () => memory is { Evicted: > 0, Bytes: <= Bounds.Received });
        await reader.Peer.ExpectAnswerToPing();
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference SendBlock(SessionPair pair)
    {
        var block = new byte[1_000_000];
        pair.Connection.Send(NewestBlock.Of(default, block).Frame);
        return new WeakReference(block);
    }

    private static void Queue(SessionPair pair, int megabytes)
    {
        for (var count = 0; count < 16 * megabytes; count++) pair.Session.Send(new TxMessage(Long));
    }

    private static async Task<SessionPair> Connect(SessionContext gateway, bool outbound = false)
    {
        var pair = await SessionPair.Establish(gateway, receiveBuffer: 64 * 1024, outbound: outbound);
        if (outbound) await pair.Peer.Expect(MessageType.GetAddr);
        return pair;
    }

    private static async Task<List<SessionPair>> ConnectStrangers(SessionContext gateway, int count)
    {
        for (var number = 0; number < count; number++) await Connect(gateway);
        return gateway.Pairs[^count..];
    }
}
