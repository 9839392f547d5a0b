using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.Versioning;
using BloomCoin.Node.Tests.Cluster;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Dashboard;

namespace BloomCoin.Node.Tests.Web;

/// <summary>Finds the long polls of a cluster, whose wait the dashboard would show as the duration of a call.</summary>
[UnsupportedOSPlatform("windows")]
[Trait("Needs", "PostgreSQL")]
public sealed class LongPollTests(PostgreSqlServer server)
{
    [Fact]
    public async Task Every_call_that_stays_open_in_an_idle_cluster_is_hidden_from_the_profiler()
    {
        using var network = new OwnNetwork(sealers: 1, change: definition => definition with { IdleTime = 600, Quorum = 1 });
        var calls = new OpenCalls();
        await using var cluster = await SiloCluster.StartHosted(await server.CreateDatabase(), store =>
            network.Sealer(0, store) with { Services = services => services.AddSingleton<IIncomingGrainCallFilter>(calls) });
        await using var client = await cluster.Connect();
        using var stop = new CancellationTokenSource();
        client.Node.Events.Read(null, stop.Token).CountAsync().AsTask().Ignore();

        // Ordinary calls end, however busy the machine is. A long poll is open at each look, or at least at one of several in a row.
        string[] polls = ["Read", "WaitForProofs", "WaitForWork"];
        var quietLooks = 0;
        await Eventually.True($"only {string.Join(", ", polls)} are open, and have [NoProfiling]", () =>
        {
            var open = calls.Methods.Values;
            var isQuiet = open.All(method => method.IsDefined(typeof(NoProfilingAttribute)))
                && polls.All(poll => open.Any(method => method.Name == poll));
            quietLooks = isQuiet ? quietLooks + 1 : 0;
            return quietLooks == 5;
        });
        await stop.CancelAsync();
    }

    private sealed class OpenCalls : IIncomingGrainCallFilter
    {
        public ConcurrentDictionary<IIncomingGrainCallContext, MethodInfo> Methods { get; } = new();

        public async Task Invoke(IIncomingGrainCallContext context)
        {
            if (context.InterfaceName.StartsWith("BloomCoin.", StringComparison.Ordinal)) Methods[context] = context.ImplementationMethod;
            try
            {
                await context.Invoke();
            }
            finally
            {
                Methods.TryRemove(context, out _);
            }
        }
    }
}
