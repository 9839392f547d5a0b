using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Globalization;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Client.Facts;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Net.Http.Headers;

namespace BloomCoin.Web.Api;

/// <summary>GET /blocks, /blocks/{block} and /blocks/{block}/raw</summary>
internal static class BlockRoutes
{
    private const int MaxPage = 50, DefaultPage = 20, MaxTransactions = 1000;

    public static void Map(IEndpointRouteBuilder api)
    {
        api.MapGet("/blocks", List).WithName("listBlocks").WithSummary("Lists blocks of the best chain, newest first").WithTags("Chain");
        api.MapGet("/blocks/{block}", Get).WithName("getBlock").WithSummary("Returns a block with its certificate and transactions").WithTags("Chain")
            .ProducesProblem(StatusCodes.Status404NotFound)
            .WithDescription("Finds the block by its height on the best chain, or by its hash on any branch.");
        api.MapGet("/blocks/{block}/raw", GetBytes).WithName("getBlockBytes").WithSummary("Returns a block in its serialized form").WithTags("Chain")
            .WithDescription("The answer for a hash never changes and may be cached for ever.")
            .Produces(StatusCodes.Status200OK, contentType: "application/octet-stream").ProducesProblem(StatusCodes.Status404NotFound);
    }

    private static async Task<BlockPage> List(
        IBloomClient node,
        [Description("Lists only blocks below this height. Without it, the list starts with the tip."), Range(0, int.MaxValue)] int? before,
        [Range(1, MaxPage)] int? limit,
        CancellationToken cancellation)
    {
        var tip = (await node.Chain.GetTip(cancellation)).Height;
        var first = Math.Min(tip, (before ?? int.MaxValue) - 1);
        var count = Math.Min(limit ?? DefaultPage, first + 1);
        var blocks = await BlockSummaryFacts.Read(node, first, count, cancellation);
        var next = first - count + 1;
        return new BlockPage(blocks, next > 0 ? ApiPath.Of($"/blocks?before={next}&limit={limit ?? DefaultPage}") : null);
    }

    private static async Task<Results<Ok<BlockFacts>, StatusCodeHttpResult, ProblemHttpResult>> Get(
        IBloomClient node,
        [Description("A height, or the 64 hexadecimal digits of a block hash.")] string block,
        [Description("The number of transactions to skip."), Range(0, int.MaxValue)] int? skip,
        [Description("The number of transactions to return."), Range(1, MaxTransactions)] int? limit,
        HttpContext context,
        TransactionSigners signers,
        CancellationToken cancellation)
    {
        if (!BlockName.TryParse(block, out var name)) return Problem.Malformed(InvalidBlock(block));
        if (await name.Find(node, cancellation) is not { } found) return Problem.Missing(await name.Miss(node, cancellation));

        // The block never changes, but the answer also contains its branch and its confirmations, which may change.
        var tag = string.Create(CultureInfo.InvariantCulture, $"{found.Hash}-{(found.OnBestChain ? "best" : "side")}-{found.Confirmations?.Sealers}");
        if (found.Confirmations?.Quorum is { } quorum) tag += FormattableString.Invariant($"-{quorum}-{found.Confirmations.Total}");
        return Unchanged.IsKnown(context, tag, isImmutable: false)
            ? TypedResults.StatusCode(304)
            : TypedResults.Ok(await Describe(node, signers, found, skip ?? 0, limit ?? MaxTransactions, cancellation));
    }

    private static async Task<BlockFacts> Describe(
        IBloomClient node, TransactionSigners signers, FoundBlock found, int skip, int limit, CancellationToken cancellation)
    {
        var block = found.Parse();
        var transactions = found.ReadTransactions(block);
        var page = await SpentOutputs.Describe(node, [.. transactions.Skip(skip).Take(limit)], cancellation);
        if (found.OnBestChain) page = await signers.AddTo([.. transactions.Skip(skip).Zip(page)], found.Height, cancellation);
        var end = skip + page.Count;
        var previous = found is { OnBestChain: true, Height: > 0 } ? await node.Chain.GetHeaders(found.Height - 1, 1, cancellation) : null;
        return BlockFacts.Of(found, block, page) with
        {
            Interval = previous is { Count: 1 } ? (int)(block.Header.Timestamp - (long)BlockHeader.Read(previous[0]).Timestamp) : null,
            Next = end < transactions.Count ? ApiPath.Of($"/blocks/{found.Hash}?skip={end}&limit={limit}") : null,
        };
    }

    private static async Task<Results<FileContentHttpResult, StatusCodeHttpResult, ProblemHttpResult>> GetBytes(
        IBloomClient node, [Description("A height, or the 64 hexadecimal digits of a block hash.")] string block, HttpContext context, CancellationToken cancellation)
    {
        if (!BlockName.TryParse(block, out var name)) return Problem.Malformed(InvalidBlock(block));
        if (await name.Find(node, cancellation) is not { } found) return Problem.Missing(await name.Miss(node, cancellation));
        return Unchanged.IsKnown(context, found.Hash.ToString(), isImmutable: name.Height is null)
            ? TypedResults.StatusCode(304)
            : TypedResults.Bytes(found.Bytes, "application/octet-stream");
    }

    private static string InvalidBlock(string text) => $"{text} is neither a height nor a block hash of 64 hexadecimal digits";
}

/// <summary>GET /headers</summary>
internal static class HeaderRoute
{
    private const int MaxPage = 500, DefaultPage = 100;

    public static void Map(IEndpointRouteBuilder api) => api.MapGet("/headers", List)
        .WithName("listHeaders").WithSummary("Lists headers of the best chain, oldest first").WithTags("Chain");

    private static async Task<HeaderPage> List(
        IBloomClient node,
        [Description("The height of the first header."), Range(0, int.MaxValue)] int? start,
        [Range(1, MaxPage)] int? limit,
        CancellationToken cancellation)
    {
        var (first, count) = (start ?? 0, limit ?? DefaultPage);
        var range = await node.Chain.GetHeaders(first, count, cancellation);
        var headers = Enumerable.Range(0, range.Count).Select(i => HeaderFacts.Of(BlockHeader.Read(range[i]), range.Start + i, onBestChain: true)).ToArray();
        return new HeaderPage(headers, headers.Length > 0 ? ApiPath.Of($"/headers?start={range.End}&limit={count}") : null);
    }
}

/// <summary>GET /tip</summary>
internal static class TipRoute
{
    public static void Map(IEndpointRouteBuilder api)
    {
        api.MapGet("/tip", Get).WithName("getTip").WithSummary("Returns the last block of the best chain, and the final one")
            .WithTags("Chain").DisableValidation().AsShort();
        api.MapGet("/supply", GetSupply).Requires(Right.Read).WithName("getSupply")
            .WithSummary("Returns the number and the sum of all unspent outputs").WithTags("Chain");
    }

    private static async Task<Results<Ok<TipFacts>, StatusCodeHttpResult>> Get(
        IBloomClient node, [FromServices] ChainParameters network, [FromServices] WebSettings settings, HttpContext context, CancellationToken cancellation)
    {
        var facts = TipFacts.Of(settings.ReadLocalEnd?.Invoke() ?? await node.Chain.GetEnd(cancellation), network.Name);
        var tag = facts.FinalBlock is { } final ? $"{facts.Hash}-{final.Height}" : facts.Hash;
        return Unchanged.IsKnown(context, tag, isImmutable: false) ? TypedResults.StatusCode(304) : TypedResults.Ok(facts);
    }

    private static async Task<SupplyFacts> GetSupply(IBloomClient node, CancellationToken cancellation)
    {
        var supply = await node.Ledger.GetSupply(cancellation);
        return new SupplyFacts(supply.Height, supply.Outputs, supply.Total);
    }
}

/// <summary>Answers 304 when the client already has the current content, by means of entity tags.</summary>
internal static class Unchanged
{
    /// <summary>Sets the entity tag of the answer, and returns whether the client already has this content.</summary>
    /// <param name="context">The request.</param>
    /// <param name="tag">Identifies the content.</param>
    /// <param name="isImmutable">Whether the content at this URL never changes.</param>
    public static bool IsKnown(HttpContext context, string tag, bool isImmutable)
    {
        var entity = new EntityTagHeaderValue($"\"{tag}\"");
        context.Response.GetTypedHeaders().ETag = entity;
        if (isImmutable) AnswerHeaders.MarkImmutable(context);
        return context.Request.GetTypedHeaders().IfNoneMatch.Any(known => known.Compare(entity, useStrongComparison: false) || known.Equals(EntityTagHeaderValue.Any));
    }
}
