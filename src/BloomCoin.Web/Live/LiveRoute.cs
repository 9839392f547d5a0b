using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using System.Text.Json;
using BloomCoin.Chain;
using BloomCoin.Web.Api;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.Options;

namespace BloomCoin.Web.Live;

/// <summary>
/// GET /live and /live/{address}: server-sent events for the live view, and for the pages of one address. Each connection starts with the
/// complete state, so a page can simply reconnect.
/// </summary>
internal static class LiveRoute
{
    public const string Path = "/live";

    /// <summary>How long the page waits before it reconnects.</summary>
    private static readonly TimeSpan Again = TimeSpan.FromSeconds(1);

    public static void MapLive(this IEndpointRouteBuilder application)
    {
        var live = application.MapGroup(Path);
        live.WithMetadata(ApiRate.Limited).DisableRequestTimeout().ExcludeFromDescription().ForCustomers().AsShort();
        live.AddEndpointFilter(SyncLag.Filter);
        live.MapGet("", Get);
        live.MapGet("/{address}", GetAddress);
    }

    private static IResult Get(
        LiveFeed feed, OpenStreams streams, ChainParameters network, TimeProvider time, IOptions<JsonOptions> json, HttpContext context)
    {
        if (streams.Enter(context) is { } refusal) return refusal;
        var greeting = LiveGreeting.Current with { Genesis = network.GenesisHash.ToString() };
        return new EventStream(Events(feed, JsonSerializer.Serialize(greeting, json.Value.SerializerOptions)), time);
    }

    private static IResult GetAddress(AddressFeed feed, OpenStreams streams, TimeProvider time, HttpContext context, string address)
    {
        if (!AddressText.TryParse(address, out var owner, out var fault)) return Problem.Malformed($"{address} {fault}");
        if (streams.Enter(context) is { } refusal) return refusal;
        var changes = feed.Watch(owner, CancellationToken.None).Select(now => new SseItem<string>(UtcTime.Format(now), "changed"));
        return new EventStream(changes, time) { HeartbeatEvent = "alive" };
    }

    private static async IAsyncEnumerable<SseItem<string>> Events(
        LiveFeed feed, string greeting, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        yield return new SseItem<string>(greeting, "hello") { ReconnectionInterval = Again };
        LiveFrame? before = null;
        await foreach (var frame in feed.Watch(cancellation))
        {
            if (IsNew(frame.Health, before?.Health)) yield return new SseItem<string>(frame.Health!, "health");
            if (IsNew(frame.Cluster, before?.Cluster)) yield return new SseItem<string>(frame.Cluster!, "cluster");
            if (IsNew(frame.Proposals, before?.Proposals)) yield return new SseItem<string>(frame.Proposals!, "proposals");
            if (IsNew(frame.Vitals, before?.Vitals)) yield return new SseItem<string>(frame.Vitals!, "vitals");
            if (frame.Lost is { } lost) yield return new SseItem<string>(lost, "lost");
            if (IsNew(frame.Peers, before?.Peers)) yield return new SseItem<string>(frame.Peers!, "peers");
            if (IsNew(frame.Blocks, before?.Blocks)) yield return new SseItem<string>(frame.Blocks!, "blocks");
            if (IsNew(frame.Payments, before?.Payments)) yield return new SseItem<string>(frame.Payments!, "payments");
            if (frame.Lost is null && IsNew(frame.State, before?.State)) yield return new SseItem<string>(frame.State!, "state");
            before = frame;
        }
    }

    private static bool IsNew(string? now, string? before) => now is not null && now != before;
}
