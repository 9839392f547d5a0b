using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Gateway.Transactions;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Relay;

/// <summary>Full nodes that request the same transactions cost one call of the mempool.</summary>
public sealed class SharedReadsTests : IDisposable
{
    private readonly SessionContext _gateway = new();
    private readonly SharedReads _reads;
    private Task _answer = Task.CompletedTask;
    private int _calls;

    public SharedReadsTests()
    {
        _reads = new SharedReads(_gateway.Context);
        _gateway.Mempool.BeforeFind = () =>
        {
            Interlocked.Increment(ref _calls);
            return _answer;
        };
    }

    public void Dispose() => _gateway.Dispose();

    [Fact]
    public async Task Peers_with_the_same_request_get_their_transactions_from_one_call()
    {
        var held = TestTransactions.Make(0..3);
        _gateway.Mempool.Hold(held);
        for (var peer = 1; peer <= 5; peer++)
        {
            await using var pair = await SessionPair.Establish(_gateway, from: $"127.0.0.{peer}");
            await pair.Peer.Send(Wire.GetTx(TestTransactions.Ids(held)));
            foreach (var expected in held) Assert.Equal(expected.Bytes.ToArray(), await pair.Peer.Expect(MessageType.Tx));
        }

        Assert.Equal(1, _calls);
    }

    [Fact]
    public async Task A_call_in_flight_is_shared_and_its_failure_is_not_remembered()
    {
        var (held, answer) = (TestTransactions.Make(0), new TaskCompletionSource());
        _gateway.Mempool.Hold(held);
        _answer = answer.Task;
        Task[] waiting = [_reads.Find(held.Id()), _reads.Find(held.Id())];
        answer.SetException(new TimeoutException());
        foreach (var read in waiting) await Assert.ThrowsAsync<TimeoutException>(() => read);
        Assert.Equal(1, _calls);

        _answer = Task.CompletedTask;
        Assert.NotNull(Assert.Single((await _reads.Find(held.Id())).Frames));
    }

    [Fact]
    public async Task A_transaction_that_was_missing_is_served_as_soon_as_it_arrives()
    {
        var late = TestTransactions.Make(0);
        Assert.Null(Assert.Single((await _reads.Find(late.Id())).Frames));
        _gateway.Mempool.Hold(late);
        Assert.NotNull(Assert.Single((await _reads.Find(late.Id())).Frames));
    }

    [Fact]
    public async Task A_read_is_forgotten_after_its_lifetime_and_beyond_the_limit()
    {
        var held = TestTransactions.Make(0..(SharedReads.Limit + 1));
        _gateway.Mempool.Hold(held);
        foreach (var one in held) await _reads.Find(one.Id());
        await _reads.Find(held[1].Id());
        Assert.Equal(SharedReads.Limit + 1, _calls);

        await _reads.Find(held[0].Id());
        Assert.Equal(SharedReads.Limit + 2, _calls);

        _gateway.Time.Advance(SharedReads.Lifetime);
        await _reads.Find(held[0].Id());
        Assert.Equal(SharedReads.Limit + 3, _calls);
    }
}
