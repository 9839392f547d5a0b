using BloomCoin.Web.Limits;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Web.Tests;

public sealed class ReadLimiterTests : IDisposable
{
    private const int Permits = 2;

    private readonly FakeTimeProvider _time = new();
    private readonly ReadLimiter _limiter;

    public ReadLimiterTests() => _limiter = new ReadLimiter(_time, Permits);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _limiter.Dispose();

    [Fact]
    public async Task Of_a_thousand_reads_of_one_caller_64_are_admitted_and_the_others_refused_after_a_pause()
    {
        var reads = Admit("indexer", 1000);
        Assert.Equal((64, 936), _limiter.Count);
        _time.Advance(ReadLimiter.LongestWait - TimeSpan.FromMilliseconds(1));
        Assert.Equal(64, reads.Count(read => read.IsCompleted));
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(64, (await Task.WhenAll(reads)).Count(read => read is not null));
        Assert.Equal((64, 0), _limiter.Count);
    }

    [Fact]
    public async Task Another_caller_is_admitted_at_once_and_runs_after_at_most_one_round_of_the_busy_one()
    {
        var open = await Task.WhenAll(Admit("indexer", 1000).Take(64));
        var running = Array.ConvertAll(open, read => read!.Run(Cancellation).AsTask());
        var other = (await Admit("till", 1)[0])!.Run(Cancellation).AsTask();
        Assert.Equal(Permits, running.Count(run => run.IsCompleted));
        Assert.False(other.IsCompleted);

        open[0]!.Dispose();
        await other;
        Assert.Equal(Permits, running.Count(run => run.IsCompleted));
    }

    [Fact]
    public async Task A_read_for_a_payment_waits_for_no_other_read_of_any_caller()
    {
        var open = await Task.WhenAll(Enumerable.Range(0, 10).SelectMany(caller => Admit(caller, 10)));
        var running = Array.ConvertAll(open, read => read!.Run(Cancellation).AsTask());
        var paying = await _limiter.Admit(0, isForPayment: true, abort: null, Cancellation);
        Assert.True(paying!.Run(Cancellation).AsTask().IsCompletedSuccessfully);
        Assert.Equal(Permits, running.Count(run => run.IsCompleted));
    }

    [Fact]
    public async Task Reads_for_payments_have_places_of_their_own_when_all_others_are_taken()
    {
        for (var caller = 0; caller <= ReadLimiter.MaxOpen; caller++) Admit(caller, 1);
        Assert.Equal((ReadLimiter.MaxOpen, 1), _limiter.Count);
        var paying = Enumerable.Range(0, ReadLimiter.ReservedForPayments + 1)
            .Select(caller => _limiter.Admit(caller, isForPayment: true, abort: null, Cancellation).AsTask()).ToList();
        Assert.Equal((ReadLimiter.MaxOpen + ReadLimiter.ReservedForPayments, 2), _limiter.Count);

        // The other read has waited longer, but cannot take this place.
        (await paying[0])!.Dispose();
        Assert.Equal((ReadLimiter.MaxOpen + ReadLimiter.ReservedForPayments, 1), _limiter.Count);
        Assert.NotNull(await paying[^1]);
    }

    [Fact]
    public async Task A_freed_place_goes_to_the_caller_with_the_fewest_open_reads()
    {
        var first = await Task.WhenAll(Admit("first", 1000).Take(64));
        var second = Admit("second", 40);
        Assert.Equal(96, _limiter.Count.Open);
        first[0]!.Dispose();
        await second[32];
        Assert.Equal(96, _limiter.Count.Open);
    }

    [Fact]
    public async Task A_read_whose_caller_leaves_gives_up_its_place_and_never_runs()
    {
        using var leave = new CancellationTokenSource();
        var open = await Task.WhenAll(Admit("indexer", 64));
        foreach (var read in open[..Permits]) await read!.Run(Cancellation);
        var (waiting, queued) = (_limiter.Admit("indexer", null, leave.Token).AsTask(), open[^1]!.Run(leave.Token).AsTask());
        await leave.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => queued);
        open[^1]!.Dispose();
        Assert.Equal((63, 0), _limiter.Count);
    }

    [Fact]
    public async Task Stalled_clients_are_disconnected_only_while_they_take_more_than_half_of_a_callers_places()
    {
        var (aborted, open) = (new List<int>(), new List<LongRead>());
        foreach (var number in Enumerable.Range(0, 64))
        {
            open.Add((await _limiter.Admit("slow", () => aborted.Add(number), Cancellation))!);
            open[^1].Pause();
            _time.Advance(TimeSpan.FromMilliseconds(1));
        }

        _time.Advance(ReadLimiter.StallTime / 2);
        Admit("slow", 10);
        Assert.Empty(aborted);
        _time.Advance(ReadLimiter.StallTime / 2);
        open[0].Pause();   // its client has taken something
        Admit("slow", 100);
        Assert.Equal(Enumerable.Range(1, 63 - ReadLimiter.MaxStalled), aborted.Order());
    }

    [Fact]
    public async Task One_callers_large_answers_leave_room_for_those_of_another_and_for_its_own_small_ones()
    {
        const int Large = 9 << 20;
        var slow = await Task.WhenAll(Admit("slow", 64));
        Assert.Equal(4, slow.Count(read => read!.TrySetUnsent(Large, mayRefuse: true)));
        Assert.True(slow[^1]!.TrySetUnsent(ReadLimiter.OwnBytes, mayRefuse: true));
        Assert.True((await Admit("other", 1)[0])!.TrySetUnsent(Large, mayRefuse: true));
        Array.ForEach(slow[..2], read => read!.Dispose());
        Assert.True(slow[^1]!.TrySetUnsent(Large, mayRefuse: true));
    }

    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    public async Task Reads_that_pause_and_leave_at_random_never_exceed_the_bounds_and_leave_nothing_behind(int seed)
    {
        var (running, served) = (0, 0);
        await Task.WhenAll(Enumerable.Range(0, 1000).Select(number => Task.Run(() => Read(new Random((seed * 1000) + number)))));
        Assert.Equal((0, 0), _limiter.Count);
        Assert.InRange(served, 500, 1000);
        foreach (var read in await Task.WhenAll(Admit(0, Permits))) Assert.True(read!.Run(Cancellation).AsTask().IsCompletedSuccessfully);

        async Task Read(Random random)
        {
            using var leave = new CancellationTokenSource();
            var work = Work(random.Next(5), random.Next(1, 4), leave.Token);
            if (random.Next(4) == 0) await leave.CancelAsync();
            await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!work.IsCanceled) await work;
        }

        async Task Work(int caller, int parts, CancellationToken left)
        {
            using var read = (await _limiter.Admit(caller, null, left))!;
            for (var part = 0; part < parts; part++)
            {
                await read.Run(left);
                Assert.InRange(Interlocked.Increment(ref running), 1, Permits);
                Assert.InRange(_limiter.Count.Open, 1, ReadLimiter.MaxOpen);
                await Task.Yield();
                Interlocked.Decrement(ref running);
                read.Pause();
            }

            Interlocked.Increment(ref served);
        }
    }

    private Task<LongRead?>[] Admit(object caller, int count) =>
        [.. Enumerable.Range(0, count).Select(_ => _limiter.Admit(caller, abort: null, Cancellation).AsTask())];
}
