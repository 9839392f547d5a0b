using System.Xml.Linq;
using BloomCoin.Simulation.Propagation;

namespace BloomCoin.Simulation.Tests;

/// <summary>Blocks and transactions in a simulated network (spec/wire-protocol 5.4, 5.5). The seed is fixed, so the limits hold on every machine.</summary>
[Trait("Needs", "Time")]
public sealed class PropagationTests
{
    private const int Seed = 1;

    [Fact]
    public void The_same_seed_gives_the_same_times()
    {
        var setting = new PropagationSetting(100);
        Assert.Equal(setting.Run(2, Seed).SelectMany(run => run.Times), setting.Run(2, Seed).SelectMany(run => run.Times));
        Assert.NotEqual(setting.Run(1, Seed)[0].Times, setting.Run(1, Seed + 1)[0].Times);
    }

    [Theory, InlineData(1), InlineData(3)]
    public void Every_block_reaches_every_node_but_never_before_light_could(int fanout) =>
        Assert.All(new PropagationSetting(100, new() { Fanout = fanout }).Run(12, Seed), run =>
        {
            Assert.Equal(100, run.Times.Length);
            Assert.All(run.Times.Zip(run.Latencies), node => Assert.True(node.First >= node.Second));
        });

    [Fact]
    public void A_block_reaches_all_nodes_soon_after_light_could_with_at_most_four_sends_for_each() =>
        Assert.All(new PropagationSetting(1_000).Run(10, Seed), run =>
        {
            Assert.InRange(run.BeyondLatency, 0, 400);
            Assert.InRange(run.SendsPerDelivery, 1, PropagationScenario.MostSends);
        });

    [Fact]
    public void Every_transaction_reaches_every_node_and_each_is_sent_it_once() =>
        Assert.All(new PropagationSetting(100, IsOfPayments: true).Run(3, Seed), run =>
        {
            Assert.Equal(100, run.Times.Length);
            Assert.Equal(1, run.SendsPerDelivery);
            Assert.InRange(run.Times[^1], run.Latencies[^1], 5_000);
        });

    [Fact]
    public void A_chart_is_an_image_with_a_legend()
    {
        var image = new StringWriter();
        new LineChart("Title", "s", "%", [new ChartLine("one", LineChart.Blue, IsDashed: false, [(0, 0), (730, 100)])]).Write(image);
        var texts = XDocument.Parse(image.ToString()).Descendants().Where(element => element.Name.LocalName == "text").Select(element => element.Value).ToList();
        Assert.Contains("one", texts);
        Assert.Contains("800", texts);
    }
}
