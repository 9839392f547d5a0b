using System.Collections.Concurrent;
using System.Runtime.Versioning;
using BloomCoin.Grains.Chain;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Mining;

/// <summary>News are pushed, so a node with nothing to do makes no grain calls but its heartbeats (docs/internals/architecture.md).</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
[Collection(Waiting.First)]
public sealed class IdleNodeTests(PostgreSqlServer server)
{
    private const int Beats = 4;

    /// <summary>The heartbeats, and the shortest time between two calls of each, in seconds.</summary>
    private static readonly Dictionary<string, double> Heartbeats = new()
    {
        ["IMinerGrain.Mine"] = 2,
        ["IMempoolFeed.WaitForWork"] = 2,
        ["IPhaseHeightGrain.ContributeOwn"] = 1,
        ["IGatewayService.OnPhases"] = 1,
        ["ISyncGrain.Announce"] = 2,
        ["ISyncGrain.GetStatus"] = 10,   // for the health check
        ["IChainGrain.GetEnd"] = 10,   // for that status
        ["ISyncFeed.GetNews"] = 2,
        ["IChainGrain.GetTip"] = 1 / 1.1,   // every 2 s for the gateway and for the sync, and every 10 s for the health check
        ["IFinalityGrain.GetView"] = 2,
        ["IGatewayDirectoryGrain.Report"] = 2,
        ["IBanListGrain.GetNews"] = 2,
        ["IAddressBookGrain.Select"] = 1,   // while the gateway wants more outbound peers
        ["IAddressBookGrain.GetStatistics"] = 30,   // the same; it is counted only after a slow start
    };

    /// <summary>The same with a gateway on a silo of its own.</summary>
    private static readonly Dictionary<string, double> ClusterHeartbeats = new(Heartbeats)
    {
        ["IConditionsGrain.Report"] = 1,   // from each of the two silos
        ["IChainFeed.WaitForProofs"] = 2,
    };

    [Fact]
    public async Task An_idle_sealer_makes_no_calls_but_its_heartbeats()
    {
        using var store = NodeStore.Sqlite();
        Assert.Contains("IGatewayService.OnPhases", await AssertIdle(store, hasSeparateGateway: false));
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task An_idle_sealer_pushes_nothing_but_its_phases_to_a_gateway()
    {
        using var store = NodeStore.PostgreSql(await server.CreateDatabase());
        Assert.Contains("IGatewayService.OnPhases", await AssertIdle(store, hasSeparateGateway: true));
    }

    /// <summary>Returns the methods that were called.</summary>
    private static async Task<IEnumerable<string>> AssertIdle(NodeStore store, bool hasSeparateGateway)
    {
        using var network = new OwnNetwork(sealers: 1, change: definition => definition with { IdleTime = 600, Quorum = 1 });
        var calls = new CountedCalls();
        await using var node = await Start(hasSeparateGateway ? "Compute" : "All");
        await using var gateway = hasSeparateGateway ? await Start("Gateway") : null;

        var chain = node.Services.GetRequiredService<LocalChain>();
        await Eventually.True("the sealer has tried its peers", () => chain.End is { IsSealingHeld: false });
        calls.Counts.Clear();
        await Eventually.True("the start is over", () => calls.Counts.GetValueOrDefault("IMinerGrain.Mine") >= 3);
        var start = TimeProvider.System.GetTimestamp();
        calls.Counts.Clear();
        await Eventually.True("some heartbeats have passed", () => calls.Counts.GetValueOrDefault("IMinerGrain.Mine") >= Beats);
        var counts = calls.Counts.ToArray();
        var seconds = TimeProvider.System.GetElapsedTime(start).TotalSeconds;

        Report.Line(
            $"{counts.Sum(call => call.Value) / seconds:0.0} calls a second: {string.Join(", ", counts.OrderBy(call => call.Key))}");
        var allowed = hasSeparateGateway ? ClusterHeartbeats : Heartbeats;
        Assert.DoesNotContain(counts, call => !allowed.TryGetValue(call.Key, out var period) || call.Value > (seconds / period) + 3);
        return counts.Select(call => call.Key);

        Task<HostedNode> Start(string role)
        {
            var settings = network.Sealer(0, store, roundsPerSecond: 2000);
            return HostedNode.Start(settings with
            {
                More = [.. settings.More, $"--Bloom:Roles={role}"],
                Services = services => services.AddSingleton<IIncomingGrainCallFilter>(calls),
            });
        }
    }

    /// <summary>Counts the calls of the node's own grains and services by method.</summary>
    private sealed class CountedCalls : IIncomingGrainCallFilter
    {
        public ConcurrentDictionary<string, int> Counts { get; } = new();

        public Task Invoke(IIncomingGrainCallContext context)
        {
            if (context.InterfaceMethod.DeclaringType is { } called && called.FullName!.StartsWith("BloomCoin.", StringComparison.Ordinal))
                Counts.AddOrUpdate($"{called.Name}.{context.MethodName}", 1, (_, count) => count + 1);
            return context.Invoke();
        }
    }
}
