using BloomCoin.Web.Limits;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Web.Tests;

public sealed class FundsLineTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly FundsLine _line;

    public FundsLineTests() => _line = new FundsLine(_time);

    [Fact]
    public async Task A_burst_of_one_caller_waits_and_passes_in_its_order_without_a_refusal()
    {
        var burst = Enter("service", 3000);
        Assert.Equal((FundsLine.PlacesPerCaller, 3000 - FundsLine.PlacesPerCaller), _line.Count);
        _time.Advance(FundsLine.LongestWait - TimeSpan.FromMilliseconds(1));
        foreach (var lookUp in burst) (await lookUp)!.Dispose();
        Assert.Equal((0, 0), _line.Count);
    }

    [Fact]
    public async Task A_look_up_that_has_waited_too_long_is_refused()
    {
        var burst = Enter("service", 100);
        _time.Advance(FundsLine.LongestWait);
        Assert.Equal(FundsLine.PlacesPerCaller, (await Task.WhenAll(burst)).Count(place => place is not null));
        Assert.Equal((FundsLine.PlacesPerCaller, 0), _line.Count);
    }

    [Fact]
    public void A_till_passes_a_few_busy_callers_at_once()
    {
        for (var caller = 0; caller < 4; caller++) Enter(caller, 1000);
        Assert.True(Enter("till", 1)[0].IsCompletedSuccessfully);
    }

    [Fact]
    public async Task A_till_waits_for_one_round_of_a_flood_that_fills_all_places_and_the_whole_line()
    {
        const int Callers = 100;
        var running = new Queue<IDisposable?>(await Task.WhenAll(Enumerable.Range(0, FundsLine.Places).Select(one => Enter(one, 1)[0])));
        var flood = Enumerable.Range(0, Callers).Select(caller => Enter($"flood {caller}", 100)).ToList();
        var till = Enter("till", 1)[0];
        Assert.Equal((FundsLine.Places, FundsLine.MaxWaiting), _line.Count);

        foreach (var caller in flood)
        {
            running.Dequeue()!.Dispose();
            running.Enqueue(await caller[0]);
        }

        Assert.False(till.IsCompleted);
        running.Dequeue()!.Dispose();
        Assert.NotNull(await till);
    }

    [Fact]
    public async Task What_exceeds_a_callers_share_of_the_line_is_refused_after_a_pause()
    {
        var last = Enter("service", FundsLine.PlacesPerCaller + FundsLine.MaxWaitingPerCaller + 1)[^1];
        Assert.Equal((FundsLine.PlacesPerCaller, FundsLine.MaxWaitingPerCaller), _line.Count);
        Assert.False(last.IsCompleted);
        _time.Advance(ReadLimiter.LongestWait);
        Assert.Null(await last);
    }

    [Fact]
    public async Task Few_pass_while_a_submission_waits_and_a_till_is_among_them()
    {
        var submission = new TaskCompletionSource();
        var givesWay = _line.GiveWayTo(submission.Task);
        Enter("service", 100);
        Assert.Equal(FundsLine.PlacesBehindPayments / 2, _line.Count.Running);
        Assert.True(Enter("till", 1)[0].IsCompletedSuccessfully);
        submission.SetCanceled();
        await givesWay;
        Assert.Equal(FundsLine.PlacesPerCaller + 1, _line.Count.Running);
    }

    [Theory, InlineData(1), InlineData(2)]
    public async Task Callers_that_leave_at_random_never_exceed_the_places_and_leave_nothing_behind(int seed)
    {
        var (running, served) = (0, 0);
        await Task.WhenAll(Enumerable.Range(0, 2000).Select(number => Task.Run(() => Ask(new Random((seed * 2000) + number)))));
        Assert.Equal((0, 0), _line.Count);
        Assert.InRange(served, 1000, 2000);

        async Task Ask(Random random)
        {
            using var leave = new CancellationTokenSource();
            var work = Work(random.Next(100), leave.Token);
            if (random.Next(4) == 0) await leave.CancelAsync();
            await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!work.IsCanceled) await work;
        }

        async Task Work(int caller, CancellationToken left)
        {
            using var place = (await _line.Enter(caller, left))!;
            Assert.InRange(Interlocked.Increment(ref running), 1, FundsLine.Places);
            await Task.Yield();
            Interlocked.Decrement(ref running);
            Interlocked.Increment(ref served);
            place.Dispose();   // an answer that begins returns its place early
        }
    }

    private Task<IDisposable?>[] Enter(object caller, int count) =>
        [.. Enumerable.Range(0, count).Select(_ => _line.Enter(caller, CancellationToken.None).AsTask())];
}
