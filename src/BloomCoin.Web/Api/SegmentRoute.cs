using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using BloomCoin.Abstractions;
using BloomCoin.Client;

namespace BloomCoin.Web.Api;

/// <summary>GET /segments/{number}</summary>
internal static class SegmentRoute
{
    private const int Heights = IChainSegmentGrain.Heights;

    public static void Map(IEndpointRouteBuilder api) => api.MapGet("/segments/{number}", Get)
        .WithName("getSegment").WithSummary("Returns the heights of a segment of the chain, and the silo that serves it").WithTags("Chain")
        .ProducesProblem(StatusCodes.Status404NotFound);

    private static async Task<Results<Ok<SegmentFacts>, ProblemHttpResult>> Get(
        IBloomClient node, [Description("A height divided by 2000."), Range(0, int.MaxValue)] int number, CancellationToken cancellation)
    {
        var tip = (await node.Chain.GetTip(cancellation)).Height;
        if (number > tip / Heights) return Problem.Missing($"there is no segment {number} yet; the tip is in segment {tip / Heights}");
        var first = number * Heights;
        var silo = await FindSilo(node.GetGrainFactory(), first, cancellation).WaitAsync(cancellation);
        return TypedResults.Ok(new SegmentFacts(number, first, first + Heights - 1, Math.Min(Heights, tip - first + 1), silo));
    }

    private static async Task<string?> FindSilo(IGrainFactory grains, int height, CancellationToken cancellation)
    {
        var segment = grains.GetChainSegment(height);
        await segment.GetHeaders(height, count: 1);   // an idle segment has no silo until it is called
        var address = await grains.GetGrain<IManagementGrain>(0).GetActivationAddress(segment, cancellation);
        return Array.Find(await grains.GetGrain<ISilosGrain>(0).List(), silo => silo.Address.Equals(address))?.Name;
    }
}
