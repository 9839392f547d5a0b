using System.Runtime.CompilerServices;
using System.Text.Json;

namespace BloomCoin.Cli.Http;

/// <summary>Reads the events of a node as they happen.</summary>
public static class NodeEvents
{
    /// <summary>How often to reconnect, once a second, before the node counts as lost. A silo restarts within seconds.</summary>
    private const int MaxAttempts = 60;

    private const string DataField = "data:", BehindComment = ": behind: ";

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>Returns the events after a position; from now on without one. Continues where it stopped when the connection is lost.</summary>
    public static IAsyncEnumerable<EventFacts> ReadEvents(
        this NodeApi node, string? after, TimeProvider time, CancellationToken cancellation) =>
        node.ReadEvents(after, time, _ => { }, cancellation);

    /// <summary>The same, and passes on the reason whenever the node says that it is not current.</summary>
    /// <remarks>Reads the lines itself, because SseParser does not report comments.</remarks>
    internal static async IAsyncEnumerable<EventFacts> ReadEvents(
        this NodeApi node, string? after, TimeProvider time, Action<string> onLag, [EnumeratorCancellation] CancellationToken cancellation)
    {
        for (var stream = await Open(node, after, cancellation); ; stream = await Reopen(node, after, time, cancellation))
        {
            using var lines = new StreamReader(stream);
            string? data = null;
            while (await ReadLine(lines, cancellation) is { } line)
            {
                if (line.StartsWith(BehindComment, StringComparison.Ordinal)) onLag(line[BehindComment.Length..]);
                if (line.StartsWith(DataField, StringComparison.Ordinal)) data = line[DataField.Length..];
                if (line.Length > 0 || data is null) continue;

                var what = JsonSerializer.Deserialize(data, ApiJson.Default.EventFacts)!;
                (after, data) = (what.Position, null);
                if (what.Kind != "start") yield return what;   // only says where the stream begins
            }
        }
    }

    private static Task<Stream> Open(NodeApi node, string? after, CancellationToken cancellation) =>
        node.Open(after is null ? "events" : $"events?after={Uri.EscapeDataString(after)}", cancellation);

    private static async Task<Stream> Reopen(NodeApi node, string? after, TimeProvider time, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            await Task.Delay(Pause, time, cancellation);
            try
            {
                return await Open(node, after, cancellation);
            }
            catch (NodeException failure) when (!failure.IsRefusal && attempt < MaxAttempts)
            {
                // The silo may be restarting.
            }
        }
    }

    /// <summary>Returns null when the connection has ended, in whatever way.</summary>
    private static async Task<string?> ReadLine(StreamReader lines, CancellationToken cancellation)
    {
        try
        {
            return await lines.ReadLineAsync(cancellation);
        }
        catch (Exception failure) when (failure is IOException or HttpRequestException)
        {
            return null;
        }
    }
}
