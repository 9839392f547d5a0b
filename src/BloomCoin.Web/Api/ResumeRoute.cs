using BloomCoin.Client;

namespace BloomCoin.Web.Api;

/// <summary>POST /resume</summary>
internal static class ResumeRoute
{
    public static void Map(IEndpointRouteBuilder api) => api.MapPost("/resume", Resume).Requires(Right.Operate)
        .WithName("resumeSealer").WithSummary("Ends the wait of a sealer that may have forgotten its votes").WithTags("Chain")
        .WithDescription("If the sealer has forgotten votes, final blocks can be undone. "
            + "Use this route only when all sealers were restored, or the others are lost.");

    private static async Task<ResumedFacts> Resume(IBloomClient node, CancellationToken cancellation) =>
        new(await node.Chain.Resume(cancellation));
}
