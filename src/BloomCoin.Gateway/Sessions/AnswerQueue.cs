using BloomCoin.Gateway.Connections;
using BloomCoin.Peering;

namespace BloomCoin.Gateway.Sessions;

/// <summary>The pending requests of one peer. Answers are prepared outside the receive loop, so that a PING never waits for a long answer.</summary>
/// <remarks>
/// The chain lane and the bulk lane are answered side by side, each in order. Together they hold at most
/// <see cref="Bounds.RequestsPerPeer"/> requests; further ones are dropped (spec/wire-protocol 6.3 allows 20 GET_BLOCKS at once). An answer
/// that fails is dropped and the connection stays open, because the cause is in this cluster and not at the peer.
/// </remarks>
/// <param name="connection">The connection to the peer.</param>
/// <param name="context">What all sessions share.</param>
/// <param name="peer">The peer's name in the log.</param>
internal sealed class AnswerQueue(PeerConnection connection, GatewayContext context, string peer)
{
    /// <summary>How long a failing grain call is retried. A silo or database that restarts is usually back by then.</summary>
    // After this time, GET_BLOCKS and GET_TX get NOT_FOUND, and other requests no answer. Tests: ServingTests.
    public static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    /// <summary>The last answer of each lane.</summary>
    private Task _chain = Task.CompletedTask, _bulk = Task.CompletedTask;

    private int _waiting, _unfinished;

    /// <summary>The timestamp from which all pending requests count <see cref="Bounds.AnswerTimeout"/>.</summary>
    private long _waitsSince;

    /// <summary>True when all answers are queued for sending.</summary>
    public bool IsIdle => Volatile.Read(ref _unfinished) == 0;

    /// <summary>The number of requests whose answers have not been started.</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    /// <summary>Queues a request. Called by the receive loop only.</summary>
    public void Add(IAnswer answer)
    {
        if (Waiting >= Bounds.RequestsPerPeer) context.Log.RequestDropped(peer, Bounds.RequestsPerPeer);
        else if (answer.Lane == SendLane.Chain) _chain = SendAfter(_chain, answer);
        else _bulk = SendAfter(_bulk, answer);
    }

    /// <summary>Completes when no answer is in progress any more. Call it after the connection has ended.</summary>
    public Task End() => Task.WhenAll(_chain, _bulk);

    /// <summary>
    /// Calls a grain for a part of an answer and retries while the call fails. Returns null if it still fails after
    /// <see cref="RetryTimeout"/>, or if the gateway is saturated.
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
                if (isShort) return await call();
                return await context.Capacity.ReadInTurn(connection.Rank, connection.Share, _waitsSince, call, connection.Closing);
            }
            catch (Exception exception) when (connection.IsOpen)
            {
                if (context.Time.GetElapsedTime(start) + pause > RetryTimeout)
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

    private async Task SendAfter(Task previous, IAnswer answer)
    {
        using var request = connection.ReceivedMemory.Lease(answer.RequestBytes);
        _waitsSince = context.Time.GetTimestamp();
        Interlocked.Increment(ref _unfinished);
        Interlocked.Increment(ref _waiting);
        await previous.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);   // leaves the receive loop
        Interlocked.Decrement(ref _waiting);
        try
        {
            if (connection.IsOpen) await answer.Send();
        }
        catch (Exception exception)
        {
            if (connection.IsOpen) LogFailure(exception);
            else context.Log.AnswersAbandoned(peer);
        }

        Interlocked.Decrement(ref _unfinished);
    }

    private void LogFailure(Exception exception)
    {
        if (context.LogFailedAnswer.TryTake()) context.Log.AnswerFailed(exception, peer);
    }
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
