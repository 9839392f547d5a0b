using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Client;

/// <summary>The sample application with a mining node.</summary>
[Trait("Needs", "Time"), Trait("Part", "Shipping")]
public sealed class SampleTests
{
    [Theory, InlineData("false"), InlineData("true")]
    public async Task The_sample_prints_an_overview_and_then_events_until_the_requested_number_of_blocks(string background)
    {
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(new NodeSettings(store, Network: "devnet", RoundsPerSecond: 100));
        await using var sample = Sample.Launch([node], "--blocks=2", $"--background={background}");
        Assert.Equal(0, await sample.Exit());

        var lines = sample.Output.ToList();
        Assert.StartsWith("devnet, height ", lines[0], StringComparison.Ordinal);
        Assert.StartsWith("phases of height ", lines[1], StringComparison.Ordinal);
        Assert.Equal("0 peers", lines[2]);
        var heights = lines.Skip(3).Where(line => line.Contains(" transactions", StringComparison.Ordinal)).Select(HeightOf).ToList();
        Assert.Equal(2, heights.Count);
        Assert.Equal(heights[0] + 1, heights[1]);
        Assert.True(heights[0] >= HeightOf(lines[0]), "an event reports a tip that is older than the overview");   // the tip of the overview may be reported again
        Assert.Contains(lines, line => line.Contains($"phases of height {heights[1] + 1}:", StringComparison.Ordinal) || line.Contains($"phases of height {heights[1]}:", StringComparison.Ordinal));
    }

    [Fact]
    public async Task With_a_peer_the_sample_calls_the_four_grains()
    {
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(new NodeSettings(store));
        var grains = node.Services.GetRequiredService<IGrainFactory>();
        await grains.GetReputation(IPAddress.Parse("2001:db8::1")).Ban(TimeSpan.FromDays(1), "test");
        await using var sample = Sample.Launch([node], "--peer=[2001:db8::2]:8333");
        Assert.Equal(0, await sample.Exit());
        Assert.Equal(
            [
                $"ChainSegment: block 0 is {ChainParameters.Mainnet.GenesisHash}",
                "PhaseHeight: 0 contributors to the next block, r = 0.000",
                "Peer: [2001:db8::2]:8333 has connected 0 times, and delivered 0 blocks",
                "Reputation: 2001:db8::/64 scores 1.00, ban: test",
            ],
            sample.Output);
    }

    [Fact]
    public async Task Ctrl_C_stops_the_sample_gracefully()
    {
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(new NodeSettings(store));
        await using var sample = Sample.Launch([node]);
        await sample.Line("0 peers");
        await sample.Interrupt();
        Assert.Equal(0, await sample.Exit());
        Assert.Empty(sample.Errors);
    }

    [Fact]
    public async Task Without_a_node_the_sample_prints_one_line()
    {
        using var nobody = new ClosedPort();
        await using var sample = ChildProcess.Start(
            "sample/BloomCoin.Client.Sample", [$"--Bloom:Client:Gateways:0={nobody}", "--Bloom:Client:ConnectTimeout=00:00:01"]);
        Assert.Equal(2, await sample.Exit());
        Assert.Equal($"no node answered at {nobody} within 1 s", Assert.Single(sample.Errors));
    }

    /// <summary>Returns the number after "height".</summary>
    private static int HeightOf(string line) => int.Parse(
        line[(line.IndexOf("height ", StringComparison.Ordinal) + "height ".Length)..].Split(',')[0], System.Globalization.CultureInfo.InvariantCulture);
}
