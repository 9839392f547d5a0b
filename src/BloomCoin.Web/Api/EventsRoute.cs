using System.ComponentModel;
using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using System.Text.Json;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Client.Facts;
using BloomCoin.Web.Facts;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.Options;

namespace BloomCoin.Web.Api;

/// <summary>GET /events and /addresses/{address}/payments: what happens at the node, and to the payments of one address.</summary>
internal static class EventsRoute
{
    /// <summary>The header in which a browser sends the position of the last event when it reconnects.</summary>
    private const string LastEvent = "Last-Event-ID";

    private const string Start = "start";

    public static void Map(IEndpointRouteBuilder api)
    {
        api.MapGet("/events", ReadEvents)
            .WithName("readEvents").WithSummary("Streams new tips, transactions and other events as they happen").WithTags("Node")
            .WithDescription("Server-sent events, each with an event as JSON. The first one has the kind \"start\". "
                + "Bans are included only with the node's token.")
            .Produces<EventFacts>(contentType: "text/event-stream").DisableRequestTimeout().AsShort();
        api.MapGet("/addresses/{address}/payments", FollowPayments)
            .WithName("followPayments").WithSummary("Streams what happens to the payments to an address").WithTags("Addresses")
            .WithDescription("Server-sent events, each with an event as JSON. Rewards and the change of the address's own payments are "
                + "left out. The stream waits for a node that lacks blocks or may lack the position. "
                + "The answer is 409 if a current node does not have the final block of the position.")
            .Produces<PaymentEventFacts>(contentType: "text/event-stream").ProducesProblem(StatusCodes.Status409Conflict)
            .DisableRequestTimeout().AsShort();   // a replay is a long read of its own
    }

    private static IResult ReadEvents(
        OpenStreams streams, IBloomClient node, TimeProvider time, IOptions<JsonOptions> json, HttpContext context,
        [Description("The position of the last known event; without it, the stream starts with the next event.")] string? after)
    {
        EventPosition? position = null;
        if (PositionOf(context, after) is { } text)
        {
            if (!EventPosition.TryParse(text, out var known)) return Problem.Malformed($"after={text} is not the position of an event");
            position = known;
        }

        if (streams.Enter(context) is { } refusal) return refusal;
        var events = Read(node, time, position, context.Has(Right.Operate));
        return new EventStream(events.Select(facts => Write(facts, facts.Position, json)), time);
    }

    private static async Task<IResult> FollowPayments(
        OpenStreams streams, ReadGate reads, IBloomClient node, TimeProvider time, IOptions<JsonOptions> json, HttpContext context,
        [Description("An Ed25519 public key, 64 hexadecimal digits.")] string address,
        [Description("The position of the last known event, or a height. By default, the stream starts after the last final block.")]
        string? after)
    {
        if (!AddressText.TryParse(address, out var payee, out var fault)) return Problem.Malformed($"{address} {fault}");
        PaymentPosition? position = null;
        if (PositionOf(context, after) is { } text)
        {
            if (!PaymentPosition.TryParse(text, out var known))
                return Problem.Malformed($"after={text} is neither the position of an event nor a height");
            position = known;
        }

        if (streams.Enter(context) is { } refusal) return refusal;
        var follower = new PaymentFollower(node, payee, time) { AdmitReplay = end => reads.AdmitReplay(context, end) };
        PaymentPosition? start = null;
        try
        {
            // The wait for the node has no limit, so it belongs into the stream, which has heartbeats.
            var reached = position is { } last ? Math.Max(last.Final, last.Height) : (int?)null;
            if (await CatchUp.Of(node, time).IsCurrent(reached, context.RequestAborted)) await FindStart(context.RequestAborted);
            return new EventStream(ReadPayments(CancellationToken.None), time)
            {
                FirstId = FindStart,
                FirstEvent = position is null && IsEventSource(context) ? id => WriteStart(id, json) : null,
            };
        }
        catch (ChainReorganisedException missing)
        {
            return Problem.LacksPosition(context, missing);
        }

        async Task<string> FindStart(CancellationToken end) => (start ??= await follower.FindStart(position, end)).ToString();

        async IAsyncEnumerable<SseItem<string>> ReadPayments([EnumeratorCancellation] CancellationToken end)
        {
            await foreach (var news in follower.Read(start, end))
            {
                var facts = PaymentEventFacts.Of(news);
                yield return Write(facts, facts.Position, json);
            }
        }
    }

    /// <summary>Returns where to continue. The header is newer: a browser repeats the URL with which it began.</summary>
    /// <remarks>An empty parameter is refused like any other wrong one. It comes from a lost position, and would skip events.</remarks>
    public static string? PositionOf(HttpContext context, string? after) =>
        context.Request.Headers[LastEvent].FirstOrDefault() is { Length: > 0 } last ? last : after;

    /// <summary>
    /// Returns whether the reader is a library for server-sent events. Wallets, which take all data for a payment, name no type.
    /// </summary>
    private static bool IsEventSource(HttpContext context) =>
        context.Request.Headers.Accept.ToString().Contains("text/event-stream", StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// Returns an event that only gives the position. Its type keeps it from onmessage. It has all fields, for readers that ignore types.
    /// </summary>
    private static SseItem<string> WriteStart(string position, IOptions<JsonOptions> json) =>
        new(Write(new PaymentEventFacts(position, Start, "", 0, null, null), position, json).Data, Start) { EventId = position };

    private static SseItem<string> Write<T>(T facts, string position, IOptions<JsonOptions> json) =>
        new(JsonSerializer.Serialize(facts, json.Value.SerializerOptions)) { EventId = position };

    private static async IAsyncEnumerable<EventFacts> Read(
        IBloomClient node, TimeProvider time, EventPosition? after, bool withBans, [EnumeratorCancellation] CancellationToken end = default)
    {
        var start = after ?? await node.Events.GetPosition(end);
        yield return new EventFacts(start.ToString(), UtcTime.Format(time.GetUtcNow()), Start, $"events after {start}");
        await foreach (var what in node.Events.Read(start, end))
        {
            if (withBans || what is not (AddressBanned or AddressUnbanned)) yield return EventFacts.Of(what);
        }
    }
}
