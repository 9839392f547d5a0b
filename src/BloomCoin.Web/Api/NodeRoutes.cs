using System.ComponentModel;
using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Client.Facts;
using BloomCoin.Web.Facts;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace BloomCoin.Web.Api;

/// <summary>GET /status, /network and /sync</summary>
internal static class NodeRoutes
{
    /// <summary>Replaces addresses for callers without access to them.</summary>
    public const string Hidden = "hidden";

    public static void Map(IEndpointRouteBuilder api)
    {
        api.MapGet("/status", GetStatus).WithName("getStatus").WithSummary("Returns the state of the node and of its parts").WithTags("Node")
            .WithDescription("Contains the tip, the final block, the pace, the sync, the health with its reasons, miners, pending "
                + "transactions, gateways and silos. The addresses of silos are \"hidden\" without the node's token.").AsShort();
        api.MapGet("/network", GetNetwork).WithName("getNetwork")
            .WithSummary("Returns the sealers, coins and fee rate, with later changes").WithTags("Node").AsShort();
        api.MapGet("/sync", GetSync).WithName("getSync").WithSummary("Returns the progress of the block download").WithTags("Node")
            .AsShort();
    }

    private static async Task<StatusFacts> GetStatus(
        IBloomClient node, [FromServices] ChainParameters network, [FromServices] WebSettings settings, HealthCheckService health,
        HttpContext context, CancellationToken cancellation)
    {
        var checking = health.Read(cancellation, context.Has(Right.Operate));
        var unapproved = ProposalRoutes.ListUnapproved(node, network, cancellation);
        var status = await StatusFacts.Read(node, cancellation) with
        {
            Proposals = await unapproved is [_, ..] ids ? ids : null,
            ClaimsDue = network.Definition is { HasVotes: true, ClaimsFrom: null } ? true : null,
            FileOutdated = IsFileOutdated(network) ? true : null,
            CheckedHeight = settings.ReadCheckedHeight?.Invoke(),
            LostSilos = settings.ListLostSilos?.Invoke() is [_, ..] lost ? lost : null,
            Health = await checking,
            Version = typeof(NodeRoutes).Assembly.GetName().Version!.ToString(3),
        };
        return context.Has(Right.Operate) ? status
            : status with { Sync = status.Sync.ForEverybody(), Silos = [.. status.Silos.Select(silo => silo with { Address = Hidden })] };
    }

    private static bool IsFileOutdated(ChainParameters network) =>
        network.Definition?.Amendments.LastOrDefault(proof => proof.Amendment.Change.Sealers is not null) is { } last
        && network.FileDefinition!.Changes.All(entry => entry.Parent != last.Block);

    private static NetworkFacts GetNetwork([FromServices] ChainParameters network) => NetworkFacts.Of(network);

    private static async Task<SyncFacts> GetSync(IBloomClient node, HttpContext context, CancellationToken cancellation)
    {
        var sync = SyncFacts.Of(await node.Sync.GetStatus(cancellation));
        return context.Has(Right.Operate) ? sync : sync.ForEverybody();
    }

    /// <summary>Removes the address of the peer, and the database's message, which names its host.</summary>
    internal static SyncFacts ForEverybody(this SyncFacts sync) =>
        sync with { Source = null, StoreFault = sync.StoreFault is null ? null : NodeHealth.StoreFails };
}

/// <summary>GET /search</summary>
internal static class SearchRoute
{
    public static void Map(IEndpointRouteBuilder api) => api.MapGet("/search", Search)
        .WithName("search").WithSummary("Finds a block, a transaction, an address or a peer").WithTags("Chain")
        .ProducesProblem(StatusCodes.Status404NotFound);

    private static async Task<Results<Ok<SearchFacts>, ProblemHttpResult>> Search(
        IBloomClient node, PendingTransactions mempool,
        [Description("A height, a block hash, a transaction id, an address or an IP address.")] string q, CancellationToken cancellation)
    {
        var text = SearchText.Clean(q);
        if (HostAndPort.TryParseEndpoint(text, out var peer)) return FoundPeer(peer);
        if (!BlockName.TryParse(text, out var name))
            return Problem.Malformed($"{q.Trim()} is neither a height nor a hash, transaction id or address of 64 hexadecimal digits");
        if (await name.Find(node, cancellation) is { } block)
            return Found("block", block.Hash, block.Height, $"/blocks/{block.Hash}");
        if (name.Height is not null) return Problem.Missing(await name.Miss(node, cancellation));

        if ((await node.Mempool.Find([name.Hash], 1, cancellation)).Missing.Length == 0) return Found("transaction", name.Hash, null, $"/transactions/{name.Hash}");
        if (await node.Chain.FindTransaction(name.Hash, cancellation) is { } found)
            return Found("transaction", name.Hash, found.Height, $"/transactions/{name.Hash}");
        if (!AddressText.TryParse(text, out _, out var fault)) return Problem.Malformed($"{text} {fault}");
        var address = name.Hash.ToString();
        return (await mempool.Read(cancellation)).Any(pending => pending.For(address) is not null)
            || (await node.Ledger.GetHistory(name.Hash, null, 1, cancellation)).Transactions.Length > 0
            || (await node.Ledger.GetBalance(name.Hash, cancellation)).Outputs > 0
            ? Found("address", name.Hash, null, $"/addresses/{name.Hash}")
            : Problem.Missing($"there is no block, no transaction and no address with payments that is {name.Hash}");
    }

    /// <summary>Every IP address has a score. So the answer says nothing about who is connected, and everybody may have it.</summary>
    private static Ok<SearchFacts> FoundPeer(IPEndPoint peer)
    {
        var (id, route) = peer.Port == 0 ? ($"{peer.Address}", "scores") : (PeerAddress.Display(PeerAddress.KeyOf(peer)), "peers");
        return TypedResults.Ok(new SearchFacts("peer", id, null, ApiPath.Of($"/{route}/{Uri.EscapeDataString(id)}")));
    }

    private static Ok<SearchFacts> Found(string kind, Hash256 id, int? height, FormattableString path) =>
        TypedResults.Ok(new SearchFacts(kind, id.ToString(), height, ApiPath.Of(path)));
}
