using System.ComponentModel;
using System.Globalization;
using BloomCoin.Client;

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

    private static async Task<KnownNodesFacts> List(IBloomClient client, CancellationToken cancellation)
    {
        var (nodes, isFull) = await client.Chain.ListKnownNodes(cancellation);
        var facts = nodes.Select(node => new KnownNodeFacts(
            node.Name, node.Id?.ToString(), node.Key?.ToString(), node.Address,
            node.Seen?.UtcDateTime.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture),
            node.IsConnected, node.Copies, node.IsAwaited, node.IsLost));
        return new KnownNodesFacts([.. facts], isFull);
    }

    private static async Task<Results<Ok<ForgottenFacts>, ProblemHttpResult>> Forget(
        IBloomClient client, [Description("A node's name, ID or key, or an IP address.")] string node, CancellationToken cancellation)
    {
        var report = await client.Chain.ForgetNodes(Uri.UnescapeDataString(node), cancellation);
        return report.Refusal is null ? TypedResults.Ok(new ForgottenFacts(report.Forgotten)) : Problem.Missing(report.Refusal);
    }
}
