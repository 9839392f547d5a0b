using System.Runtime.CompilerServices;
using BloomCoin.Abstractions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace BloomCoin.Client.Connection;

/// <summary>Continues a follower after an outage of the node or its database, however long the outage lasts.</summary>
internal sealed partial class Outages(TimeProvider time, ILogger<Outages> log)
{
    /// <summary>For clients without a log.</summary>
    public static readonly Outages Unlogged = new(TimeProvider.System, NullLogger<Outages>.Instance);

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1), LogEvery = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private long? _waitLogged;

    /// <summary>Returns whether the same call may succeed later.</summary>
    public static bool IsOutage(Exception failure) =>
        failure is NodeUnreachableException or StoreUnavailableException or LimitExceededException or OrleansException or TimeoutException;

    /// <summary>Returns the items of an endless sequence, which it reopens after the last item whenever the node fails.</summary>
    /// <param name="start">Returns the first cursor.</param>
    /// <param name="read">Opens the sequence after a cursor.</param>
    /// <param name="cursorOf">Returns the cursor after an item.</param>
    /// <param name="cancellation">Ends the enumeration.</param>
    public async IAsyncEnumerable<T> Follow<T, TCursor>(
        Func<CancellationToken, Task<TCursor>> start, Func<TCursor, IAsyncEnumerable<T>> read, Func<T, TCursor> cursorOf,
        [EnumeratorCancellation] CancellationToken cancellation)
        where TCursor : struct
    {
        long? logged = null;
        for (TCursor? cursor = null; ; await Task.Delay(Pause, time, cancellation))
        {
            cursor ??= await OrNull(start(cancellation));
            if (cursor is null) continue;
            await using var items = read(cursor.Value).GetAsyncEnumerator(cancellation);
            while (await OrNull(items.MoveNextAsync().AsTask()) == true)
            {
                cursor = cursorOf(items.Current);
                yield return items.Current;
            }
        }

        async Task<TAnswer?> OrNull<TAnswer>(Task<TAnswer> call)
            where TAnswer : struct
        {
            try
            {
                return await call;
            }
            catch (Exception failure) when (IsOutage(failure))
            {
                if (logged is { } last && time.GetElapsedTime(last) < LogEvery) return null;
                logged = time.GetTimestamp();
                LogWaiting(log, failure.Message);
                return null;
            }
        }
    }

    /// <summary>Logs that followers wait for a node that is not current, at most once a minute.</summary>
    public void LogWait(string reason)
    {
        lock (_lock)
        {
            if (_waitLogged is { } last && time.GetElapsedTime(last) < LogEvery) return;
            _waitLogged = time.GetTimestamp();
        }

        LogWaiting(log, reason);
    }

    [LoggerMessage(5001, LogLevel.Warning, "A follower waits for the node: {Reason}")]
    private static partial void LogWaiting(ILogger log, string reason);
}
