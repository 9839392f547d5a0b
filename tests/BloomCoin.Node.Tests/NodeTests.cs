using System.Net;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Node.Tests;

/// <summary>A single node, from the perspective of its operator and its peers.</summary>
public sealed class NodeTests
{
    /// <summary>Parts of the warnings and errors that a stall of the machine causes in a sound node.</summary>
    private static readonly string[] SignsOfLoad =
    [
        "while selecting a migration destination",   // Orleans, if a call still waits for a grain when the last silo stops
        "LocalSiloHealthMonitor",                    // Orleans, if the thread pool or the process stalls
        "Timer should have fired at",                // Orleans
        "the heartbeat has been running for",        // Kestrel
    ];

    [Fact]   // spec/wire-protocol 3; every disconnect has a reason, a direction and a metric
    public async Task A_node_serves_peers_counts_them_stops_gracefully_and_can_start_again_at_once()
    {
        using var store = NodeStore.Sqlite();
        using var collector = new ClosedPort();   // traces and metrics that cannot be sent are dropped
        var settings = new NodeSettings(store, Network: "devnet")
        {
            // The scheduler's warnings of slow calls depend on the load of the machine.
            More = [$"--Bloom:Telemetry:Otlp=http://{collector}", "--Bloom:Telemetry:SampleRatio=0", "--Logging:LogLevel:Orleans.Runtime.Scheduler=Error"],
        };
        var first = await NodeProcess.Start(settings);
        await using (first)
        {
            Assert.Equal(HttpStatusCode.OK, await first.Health("live"));
            if (OperatingSystem.IsLinux())   // a watch on the working directory would cost an event for each write of the database
                Assert.DoesNotContain(new DirectoryInfo($"/proc/{first.Process.Id}/fd").GetFiles(), file => file.LinkTarget == "anon_inode:inotify");
            using (var peer = await Stranger.Establish(first.Ports.Gateway))
            {
                Assert.Equal(0u, peer.Node.Height);
                Assert.True(peer.Node.Services.HasFlag(NodeServices.Blocks));
                Assert.NotEmpty(peer.Node.UserAgent);
                await Shows(first, "bloom_gateway_connections", "direction=\"inbound\"");
            }

            await Shows(first, "bloom_gateway_disconnects", "reason=\"RemoteClosed\"");
            Assert.Contains("orleans_", await first.Metrics(), StringComparison.Ordinal);

            // The node stores the score of this peer when it stops.
            using var intruder = await Stranger.Establish(first.Ports.Gateway);
            await intruder.Send(new byte[100], TestContext.Current.CancellationToken);
            await Shows(first, "bloom_peer_events", "event=\"ProtocolViolation\"");
            await StopsGracefully(first);
        }

        await using var second = await HostedNode.Start(settings, first.Ports);
        Assert.Equal(first.Ports, second.Ports);
        using var again = await Stranger.Establish(second.Ports.Gateway);
    }

    private static async Task StopsGracefully(NodeProcess node)
    {
        using var peer = await Stranger.Establish(node.Ports.Gateway);
        var stopping = TimeProvider.System.GetTimestamp();
        await node.Process.Terminate();

        Assert.True(await peer.IsClosedOrderly());
        Assert.Equal(0, await node.Process.Exit());
        Report.Line($"stopped after {TimeProvider.System.GetElapsedTime(stopping).TotalSeconds:0.00} s");
        var own = node.Process.Output.Where(line => !SignsOfLoad.Any(sign => line.Contains(sign, StringComparison.Ordinal))).ToList();
        Assert.InRange(own.RemoveAll(line => line.Contains("CollectorWatch[1081]", StringComparison.Ordinal)), 1, 3);   // one for a signal
        Assert.Matches(@"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z info: BloomCoin\.Node\[1002\] The node has stopped$", own[^1]);
        Assert.Empty(node.Process.Errors);
        Assert.DoesNotContain(own, line => line.Split(' ') is [_, "fail:" or "warn:", ..]);
    }

    /// <summary>Waits until a metric with a label is 1.</summary>
    private static Task Shows(NodeProcess node, string metric, string label) => Eventually.True($"{metric} is 1 with {label}", async () => (await node.Metrics()).Split('\n').Any(line =>
        line.StartsWith(metric, StringComparison.Ordinal) && line.Contains(label, StringComparison.Ordinal) && line.Split(' ') is [_, "1", ..]));
}
