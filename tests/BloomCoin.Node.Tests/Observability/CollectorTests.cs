using System.Collections.Concurrent;
using System.Text.Json;
using BloomCoin.Node.Tests.Processes;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace BloomCoin.Node.Tests.Observability;

/// <summary>The export of metrics and traces to a collector, and trace ids in the log.</summary>
[Trait("Needs", "Time")]
public sealed class CollectorTests
{
    [Fact]
    public async Task Metrics_and_traces_are_exported_by_HTTP_and_log_lines_have_trace_ids()
    {
        await using var collector = await Collector.Start();
        using var store = NodeStore.Sqlite();
        var settings = new NodeSettings(store, Network: "devnet", RoundsPerSecond: 200)
        {
            More =
            [
                $"--Bloom:Telemetry:Otlp={collector.Address}", "--Bloom:Telemetry:Protocol=HttpProtobuf", "--Bloom:Logging:Json=true",
                "--Logging:LogLevel:BloomCoin=Debug",
            ],
        };
        await using (var node = await NodeProcess.Start(settings))
        {
            await node.Process.Line("sealed block");
            await Eventually.True("traces have arrived", () => collector.Holds("/v1/traces", "bloom.miner.seal", "bloom.chain.take", "bloom.store Chain.Append"));
            await node.Process.Terminate();
            Assert.Equal(0, await node.Process.Exit());

            var lines = node.Process.Output.Select(line => JsonDocument.Parse(line).RootElement).ToList();
            Assert.All(lines, line => Assert.True(line.TryGetProperty("EventId", out _)));
            var sealedBlock = lines.First(line => line.GetProperty("EventId").GetInt32() == 2041);
            Assert.Equal("miner:0", sealedBlock.GetProperty("State").GetProperty("Miner").GetString());
            Assert.Matches("^[0-9a-f]{32}$", TraceOf(sealedBlock));
        }

        // The last metrics are sent when the node stops.
        Assert.True(collector.Holds("/v1/metrics", "bloom.chain.blocks", "bloom.gateway.received_messages"));
        Assert.False(collector.Holds("/v1/traces", "IGrainTimerInvoker"));
        Assert.True(collector.Holds("/v1/logs", "miner:0 sealed block 1"));
        Assert.All(collector.Posts, post => Assert.Equal("application/x-protobuf", post.ContentType));
    }

    [Fact]
    public async Task Metrics_and_traces_are_exported_by_gRPC()
    {
        await using var collector = await Collector.Start(HttpProtocols.Http2);
        using var store = NodeStore.Sqlite();
        var settings = new NodeSettings(store, Network: "devnet", RoundsPerSecond: 200) { More = [$"--Bloom:Telemetry:Otlp={collector.Address}"] };
        await using (await HostedNode.Start(settings with { HasMetrics = true }))
        {
            await Eventually.True(
                "traces have arrived", () => collector.Holds("/opentelemetry.proto.collector.trace.v1.TraceService/Export", "bloom.miner.seal", "bloom.store Chain.Append"));
        }

        Assert.True(collector.Holds("/opentelemetry.proto.collector.metrics.v1.MetricsService/Export", "bloom.chain.blocks"));
        Assert.All(collector.Posts, post => Assert.Equal("application/grpc", post.ContentType));
    }

    [Theory, NeedsLinux("env")]
    [InlineData("HttpProtobuf", "v1/metrics", "it answers 401 Unauthorized")]
    [InlineData("Grpc", "opentelemetry.proto.collector.metrics.v1.MetricsService/Export", "it answers with gRPC status 16 no token")]
    public async Task A_node_warns_once_of_a_collector_that_refuses_and_says_when_that_ends(string protocol, string path, string cause)
    {
        await using var collector = await Collector.Start(protocol == "Grpc" ? HttpProtocols.Http2 : HttpProtocols.Http1);
        var tokens = new ConcurrentBag<string?>();
        collector.Refusal = answer =>
        {
            if (answer.HttpContext.Request is var request && request.Path == $"/{path}") tokens.Add(request.Headers["token"]);
            if (protocol == "Grpc") (answer.Headers.GrpcStatus, answer.Headers.GrpcMessage) = ("16", "no%0Atoken");
            else answer.StatusCode = 401;
            return Task.CompletedTask;
        };
        using var store = NodeStore.Sqlite();
        await using var node = await NodeProcess.Start(new NodeSettings(store)
        {
            Under =
                ["env", "OTEL_METRIC_EXPORT_INTERVAL=200", "OTEL_EXPORTER_OTLP_HEADERS=token=secret", "OTEL_EXPORTER_OTLP_TIMEOUT=180000"],
            More = [$"--Bloom:Telemetry:Otlp={collector.Address}", $"--Bloom:Telemetry:Protocol={protocol}"],
        });

        await node.Process.Line($"collector at {collector.Address}/{path} does not take the metrics, which are dropped: {cause}.");
        var refused = tokens.Count;
        await Eventually.True("further batches are refused", () => tokens.Count > refused + 2);
        collector.Refusal = null;
        await node.Process.Line("takes the metrics again");

        Assert.Single(node.Process.Output, line => line.Contains("does not take the metrics", StringComparison.Ordinal));
        Assert.All(tokens, token => Assert.Equal("secret", token));
    }

    private static string TraceOf(JsonElement line) => line.GetProperty("Scopes").EnumerateArray()
        .Where(scope => scope.ValueKind == JsonValueKind.Object)
        .Select(scope => scope.TryGetProperty("TraceId", out var trace) ? trace.GetString()! : "")
        .First(trace => trace.Length > 0);
}
