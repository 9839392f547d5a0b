using System.ComponentModel;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using Microsoft.AspNetCore.Mvc;

namespace BloomCoin.Web.Api;

/// <summary>POST /resume, GET /first-start, POST /first-start/{genesis} and POST /lost/{node}</summary>
internal static class ResumeRoute
{
    private const string Hold = "The node holds the request until running nodes have had 18 s to connect, and it has their blocks. "
        + "After 25 s it answers with 503, and nothing has changed.";

    /// <summary>The longest hold outlasts the 18 s, and ends before the 30 s for which bloom waits for an answer.</summary>
    private static readonly TimeSpan LongestHold = TimeSpan.FromSeconds(25), Pause = TimeSpan.FromMilliseconds(250);

    public static void Map(IEndpointRouteBuilder api)
    {
        api.MapPost("/resume", Resume).Requires(Right.Operate)
            .WithName("resumeSealer").WithSummary("Ends the wait of a sealer that may have forgotten its votes").WithTags("Chain")
            .WithDescription("If the sealer has forgotten votes, final blocks can be undone. "
                + "An only sealer needs this route after a restore. Others need it only when too many were restored or are lost. "
                + "The node refuses while a known node has neither answered nor been declared lost. "
                + "A sealer of the first list refuses while its database has no block. " + Hold)
            .WithRequestTimeout(2 * LongestHold)
            .ProducesProblem(StatusCodes.Status404NotFound);
        api.MapGet("/first-start", FindFirstStart).Requires(Right.Operate).WithName("findFirstStart").WithTags("Chain")
            .WithSummary("Says whether a sealer of a new network waits to begin the chain");
        api.MapPost("/first-start/{genesis}", PermitFirstStart).Requires(Right.Operate)
            .WithName("permitFirstStart").WithSummary("Carries the permission of bloom network begin to the sealer").WithTags("Chain")
            .WithDescription("Only that command may send it, because the command uses up the file of the first start.")
            .ProducesProblem(StatusCodes.Status400BadRequest).ProducesProblem(StatusCodes.Status404NotFound);
        api.MapPost("/lost/{**node}", DeclareLost).Requires(Right.Operate)
            .WithName("declareLost").WithSummary("Lets a waiting sealer stop waiting for one node").WithTags("Chain")
            .WithDescription("Final blocks that exist only on that node can be undone. " + Hold)
            .WithRequestTimeout(2 * LongestHold)
            .ProducesProblem(StatusCodes.Status404NotFound);
    }

    /// <summary>Repeats a decision while it is too early. The grain queues nothing, so a caller that leaves decides nothing.</summary>
    /// <returns>False if it is still too early after <see cref="LongestHold"/>.</returns>
    private static async Task<bool> Decide(Func<Task<bool>> isDecided, CancellationToken cancellation)
    {
        var start = TimeProvider.System.GetTimestamp();
        while (!await isDecided())
        {
            if (TimeProvider.System.GetElapsedTime(start) >= LongestHold) return false;
            await Task.Delay(Pause, TimeProvider.System, cancellation);
        }

        return true;
    }

    private static ProblemHttpResult TooEarly(HttpContext context) =>
        Problem.Busy(context, "nothing has changed, because nodes may still connect, or the node still fetches their blocks: try again");

    private static async Task<Results<Ok<ResumedFacts>, ProblemHttpResult>> Resume(
        [FromServices] ISealerClient sealer, HttpContext context, CancellationToken cancellation)
    {
        var isResumed = false;
        string[] awaited = [];
        var isDecided = await Decide(async () =>
        {
            isResumed = await sealer.Resume(cancellation);
            if (isResumed || await sealer.ListKnownNodes(cancellation) is not { IsSealerWaiting: true } known) return true;
            awaited = known.IsTooEarly ? [] : [.. known.Nodes.Where(node => node.IsAwaited).Select(node => node.Name)];
            return awaited.Length > 0;
        }, cancellation);
        if (!isDecided) return TooEarly(context);
        if (awaited.Length > 0)
        {
            return Problem.Missing("nothing has changed, because these nodes may have later final payments, and have not answered: "
                + $"{string.Join(", ", awaited)}. Start them, and connect them to this node. To give up a node and the payments that only "
                + $"that node has, run bloom lost {awaited[0]}, and then bloom resume again");
        }

        return isResumed || (await sealer.FindFirstStart(cancellation)).State is not (FirstStartState.Waiting or FirstStartState.NeedsChain)
            ? TypedResults.Ok(new ResumedFacts(isResumed))
            : Problem.Missing("the sealer has no block, and on a second chain spent coins could be spent again. Restore a backup, "
                + "connect the node to one that has the chain, or create a new network. A new network begins with bloom network begin");
    }

    private static async Task<FirstStartFacts> FindFirstStart(
        [FromServices] ISealerClient sealer, [FromServices] ChainParameters network, CancellationToken cancellation)
    {
        var (state, id) = await sealer.FindFirstStart(cancellation);
        return new(
            network.GenesisHash.ToString(), id?.ToString(),
            state == FirstStartState.Waiting, state == FirstStartState.Permitted, state == FirstStartState.Begun);
    }

    private static async Task<Results<Ok<ResumedFacts>, ProblemHttpResult>> PermitFirstStart(
        [FromServices] ISealerClient sealer, [FromServices] ChainParameters network,
        [Description("The genesis hash of the new network.")] string genesis,
        [Description("The node_id of GET /first-start. The permission holds only for that database.")] string? id,
        CancellationToken cancellation)
    {
        if (!Hash256.TryParse(genesis, out var hash)) return Problem.Malformed("genesis is not a hash of 64 hexadecimal digits");
        if (hash != network.GenesisHash) return Problem.Missing($"the node has another network, {network.Name} ({network.GenesisHash})");
        if (!Hash256.TryParse(id, out var nodeId)) return Problem.Malformed("id is not a node ID: use bloom network begin FILE");
        var found = await sealer.PermitFirstStart(nodeId, cancellation);
        return found.NodeId == nodeId && found.State is FirstStartState.Permitted or FirstStartState.Begun
            ? TypedResults.Ok(new ResumedFacts(found.State == FirstStartState.Begun))
            : Problem.Missing("no sealer waits only for its first start on a database with that ID: see bloom status");
    }

    private static async Task<Results<Ok<LostFacts>, ProblemHttpResult>> DeclareLost(
        [FromServices] ISealerClient sealer,
        [Description("The node's address or key, as the status shows it.")] string node,
        [Description("Whether node is an IP address, and stands for all its absent nodes.")] bool? all,
        HttpContext context, CancellationToken cancellation)
    {
        var name = Uri.UnescapeDataString(node);   // routing leaves an escaped slash as it is
        var report = new LostReport(IsLost: false, []);
        var isDecided = await Decide(async () =>
        {
            report = await (all == true ? sealer.DeclareAllLost(name, cancellation) : sealer.DeclareLost(name, cancellation));
            return !report.IsTooEarly;
        }, cancellation);
        if (!isDecided) return TooEarly(context);
        return report.IsLost ? TypedResults.Ok(new LostFacts(name, report.Awaited))
            : Problem.Missing(report.Awaited.Length == 0
                ? "the node has no sealer that waits for another node"
                : $"the sealer waits for no {(all == true ? "absent node at that IP address" : "single node of that name")}, but for "
                    + string.Join(", ", report.Awaited));
    }
}
