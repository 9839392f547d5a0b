using System.ComponentModel;
using System.Globalization;
using System.Net.ServerSentEvents;
using System.Text.Json;
using BloomCoin.Client;
using BloomCoin.Web.Facts;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.Options;

namespace BloomCoin.Web.Api;

/// <summary>GET /merges</summary>
internal static class MergesRoute
{
    public static void Map(IEndpointRouteBuilder api) => api.MapGet("/merges", Follow)
        .WithName("followMerges").WithSummary("Streams the last merge of each height, soon after its block").WithTags("Phases")
        .WithDescription("Server-sent events, each with a merge and its contributors as JSON, and with the height as its id.")
        .Produces<PhasesFacts>(contentType: "text/event-stream").DisableRequestTimeout().AsShort();

    private static async Task<IResult> Follow(
        OpenStreams streams, IBloomClient node, TimeProvider time, IOptions<JsonOptions> json, HttpContext context,
        [Description("The height of the last known merge; without it, the stream starts with the next block.")] string? after)
    {
        var (text, start) = (EventsRoute.PositionOf(context, after), 0);
        if (text is not null && !int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out start))
            return Problem.Malformed($"after={text} is not a height");
        if (streams.Enter(context) is { } refusal) return refusal;
        if (text is null) start = (await node.Chain.GetTip(context.RequestAborted)).Height;

        var merges = node.FollowMerges(start, CancellationToken.None).Select(round =>
            new SseItem<string>(JsonSerializer.Serialize(PhasesFacts.Of(round), json.Value.SerializerOptions))
            {
                EventId = IdOf(round.Merged.Height),
            });
        return new EventStream(merges, time) { FirstId = _ => Task.FromResult(IdOf(start)) };
    }

    private static string IdOf(int height) => height.ToString(CultureInfo.InvariantCulture);
}
