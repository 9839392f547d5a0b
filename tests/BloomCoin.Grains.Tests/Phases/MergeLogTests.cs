using BloomCoin.Abstractions;
using BloomCoin.Grains.Phases;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Grains.Tests.Phases;

/// <summary>The last merges of a scripted chain, on a clock that only the test moves.</summary>
public sealed class MergeLogTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly Dictionary<int, int> _contributors = [];
    private readonly List<int> _described = [];
    private readonly MergeLog _log;
    private int _tip, _looks;
    private bool _isBroken;

    public MergeLogTests() => _log = new MergeLog(ReadTip, Describe, _time);

    [Fact]
    public Task A_merge_has_the_phases_that_arrive_just_after_its_block_and_no_stranger() => InGrain(async () =>
    {
        (_tip, _contributors[1], _contributors[2]) = (1, 1, 1);
        var reading = _log.Read(after: 0);
        _contributors[1] = 3;
        var round = Assert.Single(await Finish(reading));
        Assert.Equal((1, 3, 3), (round.Merged.Height, round.Merged.Contributors, round.Contributors.Length));
    });

    [Theory, InlineData(1), InlineData(IMergeLogGrain.MaxWaiting)]
    public Task All_readers_together_cost_one_call_for_each_height_and_nothing_once_they_have_left(int readers) => InGrain(async () =>
    {
        (_tip, _contributors[1], _contributors[2], _contributors[4]) = (4, 2, 0, 2);
        var answers = await Finish(Task.WhenAll(Enumerable.Range(0, readers).Select(_ => _log.Read(after: 0))));
        Assert.All(answers, answer => Assert.Equal([1, 4], HeightsOf(answer)));
        Assert.Equal([4], HeightsOf(await _log.Read(after: 1)));

        _tip = 9;
        await Finish(Task.Delay(TimeSpan.FromMinutes(1), _time).ContinueWith(_ => 0, TaskScheduler.Current));
        Assert.Equal([1, 2, 3, 4], _described);
        Assert.Equal(1, _looks);
    });

    [Fact]
    public Task Only_the_newest_heights_are_read_and_kept() => InGrain(async () =>
    {
        for (var height = 1; height <= 1001; height++) _contributors[height] = 1;
        _tip = 1000;
        Assert.Equal(Enumerable.Range(901, 100), HeightsOf(await Finish(_log.Read(int.MinValue))));
        _tip = 1001;
        await Finish(_log.Read(after: 1000));
        Assert.Equal(Enumerable.Range(902, 100), HeightsOf(await _log.Read(after: 0)));
        Assert.Equal(101, _described.Count);
    });

    [Fact]
    public Task A_failure_reaches_the_reader_and_loses_no_height() => InGrain(async () =>
    {
        (_tip, _contributors[1], _isBroken) = (1, 1, true);
        await Assert.ThrowsAsync<TimeoutException>(() => Finish(_log.Read(after: 0)));
        _isBroken = false;
        Assert.Equal([1], HeightsOf(await Finish(_log.Read(after: 0))));
    });

    [Fact]
    public Task A_wait_ends_without_a_merge_and_frees_its_place() => InGrain(async () =>
    {
        var waiting = Task.WhenAll(Enumerable.Range(0, IMergeLogGrain.MaxWaiting).Select(_ => _log.Read(int.MaxValue)));
        await Assert.ThrowsAsync<LimitExceededException>(() => _log.Read(after: 0));
        Assert.All(await Finish(waiting), Assert.Empty);
        Assert.Empty(await Finish(_log.Read(after: 0)));
    });

    /// <summary>Runs a test one step at a time, as the scheduler of a grain does.</summary>
    private static Task InGrain(Func<Task> test) => Task.Factory
        .StartNew(test, CancellationToken.None, TaskCreationOptions.None, new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler)
        .Unwrap();

    private static IEnumerable<int> HeightsOf(PhaseRound[] rounds) => rounds.Select(round => round.Merged.Height);

    private async Task<T> Finish<T>(Task<T> task)
    {
        for (var step = 0; step < 10_000 && !task.IsCompleted; step++)
        {
            _time.Advance(MergeLog.Settling);
            await Task.Yield();
        }

        Assert.True(task.IsCompleted);
        return await task;
    }

    private Task<int> ReadTip()
    {
        _looks++;
        return Task.FromResult(_tip);
    }

    private Task<PhaseRound?> Describe(int height)
    {
        if (_isBroken) return Task.FromException<PhaseRound?>(new TimeoutException());
        _described.Add(height);
        var stranger = new PhaseContributor(null, Network: 9, 1, 0, TimeSpan.Zero);
        return Task.FromResult(_contributors.TryGetValue(height, out var count)
            ? new PhaseRound(new(height, count, 1, []), 0, [.. Enumerable.Repeat(stranger with { Network = 0 }, count), stranger])
            : null);
    }
}
