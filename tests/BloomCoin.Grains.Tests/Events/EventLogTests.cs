using BloomCoin.Abstractions;
using BloomCoin.Grains.Events;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Grains.Tests.Events;

public sealed class EventLogTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly EventLog _log;

    public EventLogTests() => _log = new EventLog(Guid.NewGuid(), _time);

    [Fact]
    public async Task Readers_without_new_events_wait_and_the_next_event_answers_all_of_them()
    {
        var start = (await _log.Read(null, 1)).End;
        var readers = Enumerable.Range(0, 3).Select(_ => _log.Read(start, 10)).ToArray();
        Assert.All(readers, reader => Assert.False(reader.IsCompleted));
        _log.Publish([new AddressUnbanned("a"), new AddressUnbanned("b")]);
        foreach (var page in await Task.WhenAll(readers)) Assert.Equal(2, page.Events.Length);
        Assert.True(_log.Read(start, 10).IsCompletedSuccessfully);   // existing events are returned at once
    }

    [Fact]
    public async Task A_reader_that_waits_for_ten_seconds_without_an_event_gets_an_empty_page()
    {
        var start = (await _log.Read(null, 1)).End;
        var reader = _log.Read(start, 10);
        _time.Advance(IEventLogGrain.LongestWait - TimeSpan.FromTicks(1));
        Assert.False(reader.IsCompleted);
        _time.Advance(TimeSpan.FromTicks(1));
        var page = await reader;
        Assert.Equal((start, 0, false), (page.End, page.Events.Length, page.IsCrowded));
    }

    [Fact]
    public async Task A_silo_that_stops_answers_its_readers_at_once_and_makes_them_pause()
    {
        using var stop = new CancellationTokenSource();
        var log = new EventLog(Guid.NewGuid(), _time) { Stopping = stop.Token };
        var start = (await log.Read(null, 1)).End;
        var reader = log.Read(start, 10);
        await stop.CancelAsync();
        Assert.Equal(start, (await reader.WaitAsync(Testing.Eventually.Limit)).End);
        Assert.True((await log.Read(start, 10).WaitAsync(Testing.Eventually.Limit)).IsCrowded);

        log.Publish([new AddressUnbanned("a")]);
        Assert.Single((await log.Read(start, 10)).Events);
    }

    [Fact]
    public async Task At_most_1000_readers_wait_and_further_ones_get_their_position_back_at_once()
    {
        var start = (await _log.Read(null, 1)).End;
        var waiting = Enumerable.Range(0, IEventLogGrain.MaxWaiting).Select(_ => _log.Read(start, 1)).ToArray();
        var next = await _log.Read(start, 1);
        Assert.Equal((start, 0, true), (next.End, next.Events.Length, next.IsCrowded));

        _log.Publish([new AddressUnbanned("a")]);
        await Task.WhenAll(waiting);
        Assert.Single((await _log.Read(start, 1)).Events);   // a later call has missed nothing
        Assert.False(_log.Read((await _log.Read(null, 1)).End, 1).IsCompleted);   // another reader may wait again
    }
}
