using System.ComponentModel;
using System.Globalization;
using BloomCoin.Client;
using Microsoft.AspNetCore.Mvc;

namespace BloomCoin.Web.Api;

/// <summary>GET /nodes and DELETE /nodes/{node}</summary>
internal static class KnownNodeRoutes
{
    public static void Map(IEndpointRouteBuilder api)
    {
        api.MapGet("/nodes", List).Requires(Right.Operate).WithName("listKnownNodes").WithTags("Chain")
            .WithSummary("Lists the nodes for which a sealer on this database would wait after a restore");
        api.MapDelete("/nodes/{**node}", Forget).Requires(Right.Operate).WithName("forgetNodes").WithTags("Chain")
            .WithSummary("Drops an absent node, or all absent nodes of an IP address, from the known nodes")
            .WithDescription("A sealer that waits refuses.")
            .ProducesProblem(StatusCodes.Status404NotFound);
    }

    private static async Task<KnownNodesFacts> List([FromServices] ISealerClient sealer, CancellationToken cancellation)
    {
        var list = await sealer.ListKnownNodes(cancellation);
        var facts = list.Nodes.Select(node => new KnownNodeFacts(
            node.Name, node.Id?.ToString(), node.Key?.ToString(), node.Address,
            node.Seen?.UtcDateTime.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture),
            node.IsConnected, node.Copies, node.IsAwaited, node.IsLost));
        return new KnownNodesFacts([.. facts], list.IsFull) { TooEarly = list.IsTooEarly };
    }

    private static async Task<Results<Ok<ForgottenFacts>, ProblemHttpResult>> Forget(
        [FromServices] ISealerClient sealer,
        [Description("A node's name, ID or key, or an IP address.")] string node, CancellationToken cancellation)
    {
        var report = await sealer.ForgetNodes(Uri.UnescapeDataString(node), cancellation);
        return report.Refusal is null ? TypedResults.Ok(new ForgottenFacts(report.Forgotten)) : Problem.Missing(report.Refusal);
    }
}
