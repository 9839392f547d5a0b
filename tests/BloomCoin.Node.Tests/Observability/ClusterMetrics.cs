using BloomCoin.Node.Tests.Cluster;

namespace BloomCoin.Node.Tests.Observability;

/// <summary>What the silos of a cluster report: each the metrics of its roles, and one of them the tip.</summary>
internal static class ClusterMetrics
{
    /// <summary>Waits until one silo reports the tip. Each must report the metrics of its role.</summary>
    public static Task HaveOneTip(IEnumerable<ClusterSilo> silos) => Eventually.True("one silo reports the tip", async () =>
    {
        var tips = 0;
        foreach (var silo in silos)
        {
            var scrape = new Scrape();
            scrape.Add(await silo.Node.Metrics());
            Assert.Equal(silo.IsGateway, scrape.Has("bloom_gateway_connections"));
            if (silo.IsGateway) Assert.DoesNotContain(scrape.OwnFamilies, name => name.StartsWith("bloom_chain_", StringComparison.Ordinal) || name.StartsWith("bloom_sync_", StringComparison.Ordinal));
            else Assert.DoesNotContain(scrape.OwnFamilies, name => name.StartsWith("bloom_gateway_", StringComparison.Ordinal));
            if (scrape.Has("bloom_chain_height")) tips++;
        }

        return tips == 1;
    });

    /// <summary>Waits for a trace of a block that has spans of a gateway and of the silo that stores it.</summary>
    public static Task HasTraceAcrossSilos(Collector collector) => Eventually.True("a trace has the spans of both silos", () => collector.TracesOf("bloom.block.received")
        .Intersect(collector.TracesOf("bloom.store Chain.Append")).Intersect(collector.TracesOf("bloom.tip.announce")).Any());
}
