using System.ComponentModel;
using BloomCoin.Chain;
using BloomCoin.Client;
using Microsoft.AspNetCore.Mvc;

namespace BloomCoin.Web.Api;

/// <summary>POST /resume, POST /first-start/{genesis} and POST /lost/{node}</summary>
internal static class ResumeRoute
{
    public static void Map(IEndpointRouteBuilder api)
    {
        api.MapPost("/resume", Resume).Requires(Right.Operate)
            .WithName("resumeSealer").WithSummary("Ends the wait of a sealer that may have forgotten its votes").WithTags("Chain")
            .WithDescription("If the sealer has forgotten votes, final blocks can be undone. "
                + "An only sealer needs this route after a restore. Others need it only when too many were restored or are lost.");
        api.MapPost("/first-start/{genesis}", PermitFirstStart).Requires(Right.Operate)
            .WithName("permitFirstStart").WithSummary("Lets the only sealer of a new network begin its chain").WithTags("Chain")
            .WithDescription("It ends no wait of a sealer that has a block, or was restored. Repeat it until resumed is true.")
            .ProducesProblem(StatusCodes.Status400BadRequest).ProducesProblem(StatusCodes.Status404NotFound);
        api.MapPost("/lost/{**node}", DeclareLost).Requires(Right.Operate)
            .WithName("declareLost").WithSummary("Lets a waiting sealer stop waiting for one node").WithTags("Chain")
            .WithDescription("Final blocks that exist only on that node can be undone.")
            .ProducesProblem(StatusCodes.Status404NotFound);
    }

    private static async Task<ResumedFacts> Resume([FromServices] ISealerClient sealer, CancellationToken cancellation) =>
        new(await sealer.Resume(cancellation));

    private static async Task<Results<Ok<ResumedFacts>, ProblemHttpResult>> PermitFirstStart(
        [FromServices] ISealerClient sealer, [FromServices] ChainParameters network,
        [Description("The genesis hash of the new network.")] string genesis, CancellationToken cancellation)
    {
        if (!Hash256.TryParse(genesis, out var hash)) return Problem.Malformed("genesis is not a hash of 64 hexadecimal digits");
        if (hash != network.GenesisHash) return Problem.Missing($"the node has another network, {network.Name} ({network.GenesisHash})");
        return await sealer.PermitFirstStart(cancellation) is { } seals
            ? TypedResults.Ok(new ResumedFacts(seals))
            : Problem.Missing("the node has no sealer that waits only for its first start; bloom status says why it does not seal");
    }

    private static async Task<Results<Ok<LostFacts>, ProblemHttpResult>> DeclareLost(
        [FromServices] ISealerClient sealer,
        [Description("The node's address or key, as the status shows it.")] string node,
        [Description("Whether node is an IP address, and stands for all its absent nodes.")] bool? all, CancellationToken cancellation)
    {
        var name = Uri.UnescapeDataString(node);   // routing leaves an escaped slash as it is
        var report = await (all == true ? sealer.DeclareAllLost(name, cancellation) : sealer.DeclareLost(name, cancellation));
        return report.IsLost ? TypedResults.Ok(new LostFacts(name, report.Awaited))
            : Problem.Missing(report.Awaited.Length == 0
                ? "the node has no sealer that waits for another node"
                : $"the sealer waits for no {(all == true ? "absent node at that IP address" : "single node of that name")}, but for "
                    + string.Join(", ", report.Awaited));
    }
}
