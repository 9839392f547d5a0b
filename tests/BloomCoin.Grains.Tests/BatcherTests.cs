using System.Diagnostics;
using System.Threading.Channels;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Grains.Tests;

public sealed class BatcherTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly Channel<Call> _calls = Channel.CreateUnbounded<Call>();
    private readonly Batcher<int, int> _batcher;

    public BatcherTests() => _batcher = new(_time, most: 3, async questions =>
    {
        var call = new Call([.. questions], new());
        _calls.Writer.TryWrite(call);
        await call.End.Task;
        return [.. questions.Select(question => -question)];
    });

    [Fact]
    public async Task Questions_that_come_during_a_call_share_the_next_ones_unless_their_callers_have_left()
    {
        var first = _batcher.Ask(1, default);
        var call = await NextCall();
        using var left = new CancellationTokenSource();
        Task<int>[] others = [.. Enumerable.Range(2, 5).Select(question => _batcher.Ask(question, question == 3 ? left.Token : default))];
        await left.CancelAsync();

        call.End.SetResult();
        Assert.Equal(-1, await first);
        call = await NextCall();
        Assert.Equal([2, 4, 5], call.Questions);
        call.End.SetException(new TimeoutException());
        call = await NextCall();
        Assert.Equal([6], call.Questions);
        call.End.SetResult();
        await Assert.ThrowsAsync<TimeoutException>(() => others[2]);
        Assert.Equal(-6, await others[4]);
    }

    [Fact]
    public async Task A_call_that_hangs_holds_up_the_next_one_only_for_a_time()
    {
        var first = _batcher.Ask(1, default);
        await NextCall();
        var second = _batcher.Ask(2, default);
        var next = NextCall();

        // The batcher sets its timer a moment after the call has begun.
        for (; !next.IsCompleted; await Task.Yield()) _time.Advance(TimeSpan.FromSeconds(1));
        (await next).End.SetResult();
        Assert.Equal((-2, false), (await second, first.IsCompleted));
    }

    [Fact]
    public async Task A_call_belongs_to_neither_the_trace_nor_the_request_of_its_first_caller()
    {
        using var trace = new Activity("first").Start();
        RequestContext.Set("caller", "first");
        var batcher = new Batcher<int, object?>(
            _time, most: 1, _ => Task.FromResult<object?[]>([Activity.Current ?? RequestContext.Get("caller")]));
        Assert.Null(await batcher.Ask(1, default));
    }

    private Task<Call> NextCall() => _calls.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(3));

    private sealed record Call(int[] Questions, TaskCompletionSource End);
}
