using BloomCoin.Chain;
using Microsoft.AspNetCore.Mvc;

namespace BloomCoin.Web.Api;

/// <summary>GET /backup</summary>
internal sealed class BackupRoute
{
    private const string InPostgreSql = "this node keeps its data in PostgreSQL: make the backup with deploy/postgresql/backup, "
        + "which the package has as /usr/lib/bloomcoin/postgresql/backup";

    private readonly OpenStreams _backups = new(total: 1, perCaller: 1);

    public static void Map(IEndpointRouteBuilder api) => api.MapGet("/backup", new BackupRoute().Get).Requires(Right.Operate)
        .WithName("getBackup").WithSummary("Returns a backup of a node on SQLite, one at a time").WithTags("Node")
        .WithDescription("Contains the chain, pending transactions, bans and addresses of nodes. Its last line has the network, the height and a checksum.")
        .Produces(StatusCodes.Status200OK, contentType: BlockTransfer.Binary).ProducesProblem(StatusCodes.Status404NotFound)
        .DisableRequestTimeout().AsShort();

    private async Task<IResult> Get([FromServices] WebSettings settings, [FromServices] ChainParameters network, HttpContext context)
    {
        if (settings.CopyDatabase is not { } copy) return Problem.Missing(InPostgreSql);
        if (HeadRequest.Is(context)) return TypedResults.Bytes([], BlockTransfer.Binary);
        if (_backups.Enter(context) is { } refusal) return refusal;
        try
        {
            var (database, height) = await Task.Factory.StartNew(copy, context.RequestAborted, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            context.Response.RegisterForDispose(database);
            return TypedResults.Stream(body => new BackupLabel(network.GenesisHash.ToString(), height).Write(database, body, context.RequestAborted), BlockTransfer.Binary);
        }
        catch (IOException failure)
        {
            return TypedResults.Problem($"the node cannot make a backup: {failure.Message}", statusCode: StatusCodes.Status503ServiceUnavailable);
        }
    }
}
