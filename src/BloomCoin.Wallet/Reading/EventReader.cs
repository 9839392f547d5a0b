using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace BloomCoin.Wallet.Reading;

/// <summary>Reads server-sent events. After a failure it says why, and continues after the last whole event.</summary>
/// <remarks>
/// Reads the lines itself, because SseParser reports neither comments, which show that the node lives, nor an id without data.
/// </remarks>
/// <param name="reader">The node.</param>
/// <param name="route">The route, without a query.</param>
/// <param name="type">The type of an event.</param>
/// <param name="positionOf">Returns the position of an event.</param>
internal sealed class EventReader<T>(NodeReader reader, string route, JsonTypeInfo<T> type, Func<T, string?> positionOf)
    where T : class
{
    private const string BehindComment = ": behind: ", CurrentComment = ": current";

    /// <summary>The most bytes of an event, with room for the txids of a full block.</summary>
    private const int MaxEvent = 32 << 20;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>Whether a failure of the first request is an outage like any other.</summary>
    public bool WaitsForNode { get; init; }

    /// <summary>How long an outage may last; null for no limit.</summary>
    public TimeSpan? OutageTimeout { get; init; }

    /// <summary>Receives the reason whenever the node says that it is not current.</summary>
    public Action<string>? OnLag { get; init; }

    public async IAsyncEnumerable<T> Read(string? after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var (hasBegun, worked, told) = (WaitsForNode, reader.Time.GetTimestamp(), (string?)null);
        while (true)
        {
            // Without a position, a second request would begin later than the first one, and miss events.
            var (start, hasMessage) = (after, false);
            await using var messages = ReadMessages(after, () => hasBegun |= start is not null, cancellation)
                .GetAsyncEnumerator(cancellation);
            NodeException? failure = null;
            while (true)
            {
                try
                {
                    if (!await messages.MoveNextAsync()) break;
                }
                catch (NodeException lost) when (hasBegun && !lost.IsRefusal && !lost.IsOtherNetwork)
                {
                    failure = lost;
                    break;
                }

                if (told is not null) reader.OnNote?.Invoke($"connected to {reader.Node} again");
                var (position, item) = messages.Current;
                (after, hasBegun, hasMessage, told) = (position ?? after, true, true, null);
                if (item is not null) yield return item;
            }

            // A proxy may end every quiet stream. One that spoils the same event each time is an outage.
            if (hasMessage && (failure is null || failure.InnerException is IOException || after != start))
                worked = reader.Time.GetTimestamp();
            failure ??= new NodeException($"the stream of {reader.Node} has ended");
            var pause = failure.RetryAfter ?? Pause;
            if (!hasBegun || reader.Time.GetElapsedTime(worked) + pause > OutageTimeout) throw failure;
            reader.Lag.Reason = failure.Message;
            if (failure.Message != told) reader.OnNote?.Invoke($"{failure.Message}; trying again");
            told = failure.Message;
            var longest = Backoff.LongestRetryAfter;
            await Task.Delay(pause < longest ? pause : longest, reader.Time, cancellation);
        }
    }

    /// <summary>Returns the whole messages of one connection, also those that are only an id or a comment.</summary>
    private async IAsyncEnumerable<(string? Position, T? Event)> ReadMessages(
        string? after, Action onOpen, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var path = after is null ? route : $"{route}?after={Uri.EscapeDataString(after)}";
        await using var body = await reader.Open(new(path, AnswerType.Events), cancellation);
        onOpen();
        using var lines = new StreamReader(body);
        string? id = null, data = null;
        var isInMessage = false;
        body.Remaining = MaxEvent;
        while (await ReadLine() is { } line)
        {
            if (line.Length > 0)
            {
                isInMessage = true;
                ReadField(line);
            }
            else if (isInMessage)
            {
                var item = data is null ? null : Parse(data, body);
                yield return (id ?? (item is null ? null : positionOf(item)), item);
                (id, data, isInMessage, body.Remaining) = (null, null, false, MaxEvent);
            }
        }

        if (isInMessage) throw body.Incomplete();

        async Task<string?> ReadLine()
        {
            try
            {
                return await lines.ReadLineAsync(cancellation);
            }
            catch (NodeException) when (isInMessage)
            {
                throw body.Incomplete();
            }
        }

        void ReadField(string line)
        {
            switch (line.Split(':', 2))
            {
                case ["id", var value] when id is null:
                    id = value.Trim();
                    break;
                case ["data", var value] when data is null:
                    data = value;
                    break;
                case ["", _] when line.StartsWith(BehindComment, StringComparison.Ordinal):
                    reader.Lag.Reason = line[BehindComment.Length..];
                    OnLag?.Invoke(line[BehindComment.Length..]);
                    break;
                case ["" or "event" or "retry", _]:
                    if (line == CurrentComment) reader.Lag.Reason = null;
                    break;
                default:
                    throw body.First is (byte)'d' or (byte)'i' or (byte)':' ? body.Incomplete() : body.Foreign();
            }
        }
    }

    private T Parse(string data, AnswerBody body)
    {
        try
        {
            using var document = JsonDocument.Parse(data);
            return AnswerJson.Read(document.RootElement, type);
        }
        catch (JsonException)
        {
            throw body.Incomplete();
        }
    }
}
