using System.Reflection;
using BloomCoin.Abstractions;
using BloomCoin.Grains;
using BloomCoin.Node.Hosting;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Web.Limits;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Concurrency;

namespace BloomCoin.Node.Tests.Web;

/// <summary>Lists the reads that no limiter bounds. Add one only if it reads little, only waits, or has a limit of its own.</summary>
public sealed class ShortReadsTests
{
    [Fact, Trait("Needs", "Time")]
    public async Task Only_these_routes_are_short()
    {
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(new NodeSettings(store) { More = [HostedNode.WithDashboard] });
        var paths = node.Services.GetRequiredService<EndpointDataSource>().Endpoints.Cast<RouteEndpoint>()
            .Where(route => route.Metadata.GetMetadata<RouteCost>() == RouteCost.Short)
            .Select(route => route.RoutePattern.RawText!.Replace("/api/v1/", "", StringComparison.Ordinal))
            .Where(path => !Path.HasExtension(path) || !BloomCoin.Web.PageFile.Names.Contains(path[1..]));
        string[] expected =
        [
            // They read a few rows, or nothing.
            "addresses/{address}", "tip", "transactions/{txid}", "transactions/{txid}/raw", "status", "sync", "network",
            "network/definition", "network/amendments", "payment-request", "/health/live", "/health/ready", "/metrics",

            // They wait, and are bounded as streams. A replay, and the making of a receipt, are long reads of their own.
            "events", "merges", "addresses/{address}/payments", "/live/", "/live/{address}", "transactions/{txid}/receipt",

            // Operators use them, and a backup runs alone.
            "backup", "/dashboard/{**page}",

            // The pages and their files are in memory.
            "/", "/search", "/block/{block}", "/tx/{txid}", "/address/{address}", "/wallet", "/till", "/peers", "/peer/{peer}",
            "/height/{height}", "/segment/{segment}",
        ];
        Assert.Equal(expected.Order(StringComparer.Ordinal), paths.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Only_these_queries_of_reentrant_grains_are_short()
    {
        var queries =
            from grain in typeof(SiloRoles).Assembly.GetTypes()
            where grain.IsDefined(typeof(ReentrantAttribute))
            from method in grain.GetInterfaces().SelectMany(contract => contract.GetMethods())
            where method.GetCustomAttribute<NeedsAttribute>()?.Right == Right.Read && !ClientQueries.IsLong(grain, method)
            select $"{method.DeclaringType!.Name[1..^5]}.{method.Name}";
        string[] expected =
        [
            "Amendment.GetAmendments", "Chain.GetEnd", "Chain.GetIdentity", "Chain.GetTip", "EventLog.Read", "Finality.GetView",
            "Finality.IsFinal", "Ledger.FindCommits", "Ledger.FindReceiptVotes", "Ledger.FindTransaction", "Ledger.FindWhenFinal",
            "Ledger.GetBalance", "Mempool.Find", "Mempool.FindContested", "Mempool.FindPaying", "Mempool.FindSpent", "MergeLog.Read",
            "Peer.GetRecord", "Peer.GetState", "Vitals.GetVitals",
        ];
        Assert.Equal(expected, queries.Order(StringComparer.Ordinal));
    }
}
