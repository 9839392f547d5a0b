using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Startup;

/// <summary>Ctrl+C or SIGTERM while the node starts.</summary>
[Trait("Needs", "Time")]
public sealed class InterruptedStartTests
{
    [Fact]
    public async Task The_node_stops_gracefully_and_without_a_stack_trace()
    {
        using var store = NodeStore.Sqlite();
        await using var node = await NodeProcess.LaunchUntil(
            new NodeSettings(store) { More = ["--Logging:LogLevel:Orleans.Runtime.Silo=Information"] }, "Orleans.Runtime.Silo");   // logged first
        await node.Process.Interrupt();
        Assert.Equal(0, await node.Process.Exit());
        Assert.Empty(node.Process.Errors);
        Assert.DoesNotContain(node.Process.Output, line => line.Contains("Exception", StringComparison.Ordinal));
        Assert.True(node.Process.Says("The node has stopped"));
    }
}
