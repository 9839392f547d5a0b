using System.Diagnostics.CodeAnalysis;
using BloomCoin.Gateway.Connections;

namespace BloomCoin.Gateway.Sessions;

/// <summary>The pending requests of one peer. Answers are prepared outside the receive loop, so that a PING never waits for a long answer.</summary>
/// <remarks>
/// The chain lane and the bulk lane are answered side by side, each in order. A lane takes memory only while it has requests, because most peers ask
/// rarely. Together they hold at most <see cref="MaxOwed"/> requests; further ones are dropped (spec/wire-protocol 6.3 allows 20 GET_BLOCKS at once). An
/// answer that fails is dropped and the connection stays open, because the cause is in this cluster and not at the peer.
/// </remarks>
/// <param name="connection">The connection to the peer.</param>
/// <param name="context">What all sessions share.</param>
/// <param name="peer">The peer's name in the log.</param>
internal sealed class AnswerQueue(PeerConnection connection, GatewayContext context, string peer)
{
    /// <summary>The maximum number of pending requests.</summary>
    public const int MaxOwed = 32;

    /// <summary>How long a failing grain call is retried. A silo or database that restarts is usually back by then.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();

    /// <summary>The requests of each lane; null while there are none.</summary>
    private Line? _chain, _bulk;

    private int _waiting, _unfinished;

    /// <summary>The timestamp from which all pending requests count <see cref="SharedCapacity.TurnTimeout"/>.</summary>
    private long _waitsSince;

    /// <summary>True when all answers are queued for sending.</summary>
    public bool IsIdle => Volatile.Read(ref _unfinished) == 0;

    /// <summary>The number of requests whose answers have not been started.</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    /// <summary>Queues a request. Called by the receive loop only.</summary>
    public void Add(IAnswer answer)
    {
        lock (_lock)
        {
            if (_waiting < MaxOwed)
            {
                _waiting++;
                connection.ReceivedMemory.Add(answer.RequestBytes);
                Interlocked.Increment(ref _unfinished);
                _waitsSince = context.Time.GetTimestamp();
                LineFor(answer.Lane).Enqueue(answer);
                return;
            }
        }

        context.Log.RequestDropped(peer, MaxOwed);
    }

    /// <summary>Completes when no answer is in progress any more. Call it after the connection has ended.</summary>
    public Task End()
    {
        lock (_lock) return Task.WhenAll(_chain?.Answering ?? Task.CompletedTask, _bulk?.Answering ?? Task.CompletedTask);
    }

    /// <summary>
    /// Calls a grain for a part of an answer and retries while the call fails. Returns null if it still fails after <see cref="Patience"/>,
    /// or if the gateway is saturated.
    /// </summary>
    /// <param name="call">The call.</param>
    /// <param name="isShort">True for an answer of a few KB, which need not wait for its turn.</param>
    public async Task<T?> Fetch<T>(Func<Task<T>> call, bool isShort = false)
        where T : class
    {
        var start = context.Time.GetTimestamp();
        for (var pause = FirstPause; ; pause = pause * 2 < LongestPause ? pause * 2 : LongestPause)
        {
            try
            {
                return isShort ? await call() : await context.Capacity.ReadInTurn(connection.Rank, _waitsSince, call, connection.Closing);
            }
            catch (Exception exception) when (connection.IsOpen)
            {
                if (context.Time.GetElapsedTime(start) + pause > Patience)
                {
                    LogFailure(exception);
                    return null;
                }
            }

            await Task.Delay(pause, context.Time, connection.Closing);
        }
    }

    /// <summary>Fetches a part of a long answer. A peer that has read the earlier parts still has use for it, however late.</summary>
    public Task<T?> FetchPart<T>(int offset, Func<Task<T>> call)
        where T : class
    {
        if (offset > 0) _waitsSince = context.Time.GetTimestamp();
        return Fetch(call);
    }

    /// <summary>Returns the requests of a lane, and starts to answer them if there were none.</summary>
    private Queue<IAnswer> LineFor(SendLane lane)
    {
        ref var line = ref LineOf(lane);
        line ??= new Line(new Queue<IAnswer>(), Task.Run(() => AnswerAll(lane)));
        return line.Requests;
    }

    private ref Line? LineOf(SendLane lane) => ref lane == SendLane.Chain ? ref _chain : ref _bulk;

    private async Task AnswerAll(SendLane lane)
    {
        try
        {
            while (TryTake(lane, out var answer))
            {
                connection.Closing.ThrowIfCancellationRequested();
                await Send(answer);
                connection.ReceivedMemory.Add(-answer.RequestBytes);
                Interlocked.Decrement(ref _unfinished);
            }
        }
        catch (Exception) when (!connection.IsOpen)
        {
            context.Log.AnswersAbandoned(peer);
        }
    }

    /// <summary>Takes the next request of a lane. Releases the lane if there is none.</summary>
    private bool TryTake(SendLane lane, [NotNullWhen(true)] out IAnswer? answer)
    {
        lock (_lock)
        {
            ref var line = ref LineOf(lane);
            if (line!.Requests.TryDequeue(out answer))
            {
                _waiting--;
                return true;
            }

            line = null;
            return false;
        }
    }

    private async Task Send(IAnswer answer)
    {
        try
        {
            await answer.Send();
        }
        catch (Exception exception) when (connection.IsOpen)
        {
            LogFailure(exception);
        }
    }

    private void LogFailure(Exception exception)
    {
        if (context.LogFailedAnswer.TryTake()) context.Log.AnswerFailed(exception, peer);
    }

    private sealed record Line(Queue<IAnswer> Requests, Task Answering);
}

/// <summary>The answer to a peer's request.</summary>
internal interface IAnswer
{
    /// <summary>The lane of its messages. Answers of one lane are sent in the order of their requests.</summary>
    SendLane Lane => SendLane.Bulk;

    /// <summary>The memory that the request holds until it is answered, if that can be more than a few hundred bytes.</summary>
    int RequestBytes => 0;

    /// <summary>Gets the data through <see cref="AnswerQueue.Fetch"/> and queues it for sending, as fast as the peer reads.</summary>
    Task Send();
}
