using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Client.Reading;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Web.Api;

/// <summary>GET /blocks/raw and POST /blocks: the best chain as a stream of blocks, each after its length (u32, little-endian), as in a .blocks file.</summary>
internal static class BlockTransfer
{
    public const string Binary = "application/octet-stream";

    /// <summary>The size at which a part of an export ends, and other reads get their turn.</summary>
    private const int PartBytes = 256 * 1024;

    public static void Map(IEndpointRouteBuilder api)
    {
        api.MapGet("/blocks/raw", (IBloomClient node, HttpContext context, [Description("The height of the first block."), Range(0, int.MaxValue)] int? start, CancellationToken cancellation) =>
                Export(node, context, start ?? 0, cancellation))
            .WithName("exportBlocks").WithSummary("Returns all blocks of the best chain from a height on, in their serialized form").WithTags("Chain")
            .WithDescription("Each block follows its length as a little-endian u32. The export ends at the tip that the node had at "
                + "its start. To continue an interrupted export, start with the height after the last complete block.")
            .Produces(StatusCodes.Status200OK, contentType: Binary).DisableRequestTimeout();
        api.MapPost("/blocks", Import).Requires(Right.Operate).WithMetadata(new DisableRequestSizeLimitAttribute())
            .WithName("importBlocks").WithSummary("Imports consecutive blocks, oldest first").WithTags("Chain")
            .WithDescription("The body has the same form as an export, and any length. The import stops at the first invalid block; the answer names its height and the rule that it breaks, and "
                + "the node keeps the blocks before it. Blocks that the node already has are skipped, so you can send a file again, or in several parts.")
            .Accepts<Stream>(Binary).Produces<ImportFacts>()
            .ProducesProblem(StatusCodes.Status415UnsupportedMediaType)
                .ProducesProblem(StatusCodes.Status422UnprocessableEntity).DisableRequestTimeout();
    }

    private static async Task<IResult> Export(IBloomClient node, HttpContext context, int start, CancellationToken cancellation)
    {
        var tip = await node.Chain.GetTip(cancellation);
        if (start > tip.Height + 1) return Problem.Missing($"the best chain ends at height {tip.Height}");
        if (HeadRequest.Is(context)) return TypedResults.Bytes([], Binary);
        return TypedResults.Stream(body => Write(node, start, tip.Height, context, body), Binary);
    }

    private static async Task Write(IBloomClient node, int start, int end, HttpContext context, Stream body)
    {
        var stopping = context.RequestServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stopping);
        try
        {
            for (var batches = new BatchReader(node.Chain, start, end, PartBytes); !batches.IsAtEnd;)
            {
                await WritePart(batches);   // a method of its own, so that nothing refers to the blocks while the client reads
                await body.FlushAsync(limit.Token);
            }
        }
        catch (Exception failure) when (failure is ChainReorganisedException || (failure is OperationCanceledException && limit.IsCancellationRequested))
        {
            context.Abort();   // only a closed connection can tell the client now that blocks are missing
        }

        async Task WritePart(BatchReader batches) => await body.WriteAsync((await batches.ReadNext(limit.Token)).Blob, limit.Token);
    }

    private static async Task<IResult> Import(
        IBloomClient node, HttpContext context, [Description("The height of the first block, to name blocks whose parent is unknown in errors."), Range(0, int.MaxValue)] int? start,
        CancellationToken cancellation)
    {
        // A web page can send other types to a node on the same machine without asking it first.
        if (context.Request.ContentType != Binary) return TypedResults.Problem($"the body must be blocks: Content-Type: {Binary}", statusCode: StatusCodes.Status415UnsupportedMediaType);
        var network = context.RequestServices.GetRequiredService<ChainParameters>();
        return await new BlockImport(node, network, context.Request.Body, start).Run(cancellation);
    }
}
