using System.Runtime.CompilerServices;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Web.Live;

/// <summary>Reads the node once for all viewers of the live view, and not at all while there are none.</summary>
/// <remarks>A viewer that is ready for a frame gets the newest one: a slow viewer skips frames, and no queue grows.</remarks>
/// <param name="newReader">Creates a reader, which serves until the last viewer has left.</param>
/// <param name="time">The clock.</param>
internal sealed class LiveFeed(Func<LiveReader> newReader, TimeProvider time) : BackgroundService
{
    public static readonly TimeSpan FrameInterval = TimeSpan.FromMilliseconds(250);

    private static readonly LiveFrame Nothing = new(null, null, null, null, null, null, null);

    private readonly Lock _lock = new();

    private TaskCompletionSource _watched = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource<LiveFrame> _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private LiveFrame _latest = Nothing;
    private LiveReader? _reader;
    private int _viewers;

    /// <summary>Returns frames until cancelled, always the newest one. The node is read while somebody enumerates them.</summary>
    public async IAsyncEnumerable<LiveFrame> Watch([EnumeratorCancellation] CancellationToken cancellation)
    {
        lock (_lock)
        {
            // What is from before a pause is outdated.
            if (_viewers++ == 0) (_latest, _reader) = (Nothing, newReader());
            _watched.TrySetResult();
        }

        try
        {
            for (LiveFrame? seen = null; ;)
            {
                yield return seen = await GetFrameAfter(seen).WaitAsync(cancellation);
            }
        }
        finally
        {
            lock (_lock)
            {
                if (--_viewers == 0) _watched = new(TaskCreationOptions.RunContinuationsAsynchronously);
            }
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            while (true)
            {
                await _watched.Task.WaitAsync(stoppingToken);
                Publish(await _reader!.Read(stoppingToken));
                await Task.Delay(FrameInterval, time, stoppingToken);
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The host is stopping, which also closes the connections of the viewers.
        }
    }

    private Task<LiveFrame> GetFrameAfter(LiveFrame? seen)
    {
        lock (_lock) return ReferenceEquals(_latest, seen) ? _next.Task : Task.FromResult(_latest);
    }

    private void Publish(LiveFrame frame)
    {
        using var locked = _lock.EnterScope();
        var shown = _next;
        _latest = frame;
        _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
        shown.SetResult(frame);
    }
}
