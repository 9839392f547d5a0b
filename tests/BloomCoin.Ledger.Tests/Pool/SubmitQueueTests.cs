using BloomCoin.Abstractions;
using BloomCoin.Ledger.Pool;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Ledger.Tests.Pool;

/// <summary>The order and the bounds of calls that wait for the mempool. Transactions are opaque bytes here.</summary>
public sealed class SubmitQueueTests
{
    private static readonly SubmitReport Judged = new([]);

    private readonly FakeTimeProvider _time = new();
    private readonly SubmitQueue _queue;

    /// <summary>The bytes that batches may add to the pool; null while the chain stands.</summary>
    private long? _room;

    public SubmitQueueTests() => _queue = new SubmitQueue(_time, () => _room, () => { });

    [Fact]
    public void Calls_of_clients_are_judged_together_and_peers_take_turns_with_them()
    {
        var (one, other) = (Guid.NewGuid(), Guid.NewGuid());
        Submission[] peers = [Call(100, one), Call(100, one), Call(100, other)];
        Submission[] clients = [Call(2), Call(2), Call(SubmitQueue.MaxTogether - 4), Call(2)];
        foreach (var call in peers.Concat(clients)) _ = _queue.Wait(call);

        Assert.Equal(clients[..3], _queue.TakeNext());
        Assert.Equal(peers[..2], _queue.TakeNext());
        Assert.Equal(clients[3..], _queue.TakeNext());
        Assert.Equal(peers[2..], _queue.TakeNext());
        Assert.Empty(_queue.TakeNext());
        Assert.True(_queue.IsEmpty);
    }

    [Fact]
    public void Single_payments_and_peers_pass_the_batches_that_wait_for_the_chain()
    {
        _room = 0;
        Submission[] batches = [Call(2), Call(2), Call(2)], others = [Call(1), Call(2, Guid.NewGuid())];
        foreach (var call in batches.Concat(others)) _ = _queue.Wait(call);

        Assert.Equal(others, _queue.TakeNext().Concat(_queue.TakeNext()));
        Assert.False(_queue.HasReady);
        Assert.Empty(_queue.TakeNext());
        _room = batches[0].Bytes + 1;
        Assert.Equal(batches[..2], _queue.TakeNext());
    }

    [Fact]
    public void Single_payments_that_a_gateway_has_gathered_pass_those_batches_too()
    {
        _room = 0;
        var gathered = new Submission(TransactionBatch.Of([new byte[1], new byte[1]]), source: null) { HasSingles = true };
        Submission[] calls = [Call(2), gathered, Call(1)];
        foreach (var call in calls) _ = _queue.Wait(call);
        Assert.Equal(calls[1..], _queue.TakeNext());
    }

    [Fact]   // bloom send of 0.10.0 sends one batch after the other, and repeats none
    public void The_first_batch_is_only_delayed_and_one_far_behind_it_is_refused_soon()
    {
        SynchronizationContext.SetSynchronizationContext(null);   // timers continue the calls on this thread
        _room = 0;
        var first = Call(SubmitQueue.Front);
        var (delayed, refused) = (_queue.Wait(first), _queue.Wait(Call(2)));

        _time.Advance(SubmitQueue.ShortWait);
        Assert.IsType<LimitExceededException>(refused.Exception?.InnerException);
        Assert.False(_queue.HasReady);
        _time.Advance(SubmitQueue.LongestHold - SubmitQueue.ShortWait);
        Assert.Equal([first], _queue.TakeNext());
        Assert.False(delayed.IsCompleted);
    }

    [Fact]
    public void While_the_chain_stands_no_batch_is_held_or_refused_early()
    {
        SynchronizationContext.SetSynchronizationContext(null);
        Submission[] batches = [Call(SubmitQueue.Front), Call(2)];
        foreach (var call in batches) _ = _queue.Wait(call);
        _time.Advance(SubmitQueue.ShortWait);
        Assert.Equal(batches, _queue.TakeNext());
    }

    [Fact]   // as after an outage of the store: what is left is what somebody waits for
    public async Task A_call_that_has_waited_too_long_is_refused_and_never_judged()
    {
        var (old, fresh) = (Call(1), Call(1));
        var waiting = _queue.Wait(old);
        _time.Advance(SubmitQueue.TurnTimeout - TimeSpan.FromSeconds(1));
        _ = _queue.Wait(fresh);
        _time.Advance(TimeSpan.FromSeconds(1));
        await Assert.ThrowsAsync<LimitExceededException>(() => waiting);
        Assert.Equal([fresh], _queue.TakeNext());
    }

    [Fact]
    public async Task A_call_that_is_being_judged_is_answered_however_long_it_takes()
    {
        var call = Call(1);
        var waiting = _queue.Wait(call);
        _queue.TakeNext();
        _time.Advance(10 * SubmitQueue.TurnTimeout);
        Assert.False(waiting.IsCompleted);
        call.Report.SetResult(Judged);
        Assert.Equal(Judged, await waiting);
    }

    [Theory, InlineData(1, SubmitQueue.MaxWaiting), InlineData((SubmitQueue.MaxWaitingBytes / 10) - 10, 10)]
    public async Task A_full_line_refuses_at_once_and_the_other_one_still_has_room(int length, int room)
    {
        for (var i = 0; i < room; i++) Assert.False(_queue.Wait(Call(1, length: length)).IsCompleted);
        var refusal = await Assert.ThrowsAsync<LimitExceededException>(() => _queue.Wait(Call(1, length: length)));
        Assert.Contains("transactions wait already", refusal.Message, StringComparison.Ordinal);
        Assert.False(_queue.Wait(Call(1, Guid.NewGuid(), length)).IsCompleted);

        _queue.TakeNext();
        _queue.TakeNext();
        Assert.False(_queue.Wait(Call(1, length: length)).IsCompleted);
    }

    [Fact]
    public void It_is_saturated_while_calls_have_waited_without_a_break_for_five_seconds()
    {
        _ = _queue.Wait(Call(SubmitQueue.MaxTogether));
        for (var second = 0; second < 5; second++)
        {
            Assert.False(_queue.IsSaturated);
            _ = _queue.Wait(Call(SubmitQueue.MaxTogether));
            _queue.TakeNext();
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.True(_queue.IsSaturated);
        _queue.TakeNext();
        _ = _queue.Wait(Call(1));
        Assert.False(_queue.IsSaturated);
    }

    [Fact]   // a client may submit 1000 transactions of 100 000 bytes
    public void A_call_that_is_larger_than_the_line_can_wait_alone() =>
        Assert.False(_queue.Wait(Call(1, length: 2 * SubmitQueue.MaxWaitingBytes)).IsCompleted);

    private static Submission Call(int transactions, Guid? source = null, int length = 1) =>
        new(TransactionBatch.Of(Enumerable.Repeat<ReadOnlyMemory<byte>>(new byte[length], transactions)), source);
}
