using BloomCoin.Peering.Protocol;

namespace BloomCoin.Node.Tests.Observability;

/// <summary>Compares the metrics of a mining node with the dashboard, the alerts and docs/telemetry.md.</summary>
public sealed class ScrapedNodeTests(ScrapedNode node) : IClassFixture<ScrapedNode>
{
    [Fact]
    public void A_node_has_every_metric_and_label_of_the_dashboard()
    {
        var dashboard = new Dashboard();
        Assert.All(dashboard.Queries, query =>
        {
            Judge(query.Query);
            Assert.All(query.LegendLabels, label => Assert.Contains(label, query.Query.Metrics.SelectMany(metric => node.Seen.LabelsOf(metric.Name))));
        });
        Assert.All(dashboard.Variables, variable => Assert.Contains(variable.Label, node.Seen.LabelsOf(variable.Metric)));
    }

    [Fact]
    public void A_node_has_every_metric_and_label_of_the_alerts() => Assert.All(Alert.All, alert => Judge(alert.Query));

    [Fact]
    public void A_node_has_every_documented_metric_with_the_documented_labels()
    {
        Assert.Empty(MetricsPage.Rows.Keys.Except(node.Seen.OwnFamilies, StringComparer.Ordinal));
        Assert.All(MetricsPage.Rows.Keys, metric => Assert.Equal(
            MetricsPage.LabelsOf(metric).Order(StringComparer.Ordinal),
            node.Seen.LabelsOf(metric).Except([.. Scrape.Added, "le", "otel_scope_name"], StringComparer.Ordinal).Order(StringComparer.Ordinal)));
    }

    [Fact]
    public void Every_metric_of_a_node_is_documented() => Assert.Empty(node.Seen.OwnFamilies.Except(MetricsPage.Rows.Keys, StringComparer.Ordinal));

    [Fact]   // labels must not contain data from peers
    public void Every_label_has_only_known_values() => Assert.All(node.Seen.OwnValues.Where(one => one != ("sealer", node.Sealer)), one =>
    {
        Assert.True(LabelSets.All.TryGetValue(one.Label, out var values), $"label {one.Label} has no closed set");
        Assert.Contains(one.Value, values);
    });

    [Fact]
    public async Task A_remote_peer_cannot_add_time_series()
    {
        using var stranger = await Stranger.Establish(node.Port);
        await node.Look();
        Every_label_has_only_known_values();
    }

    private void Judge(Query query)
    {
        if (query.Metrics.All(metric => metric.Name.StartsWith("ALERTS", StringComparison.Ordinal))) return;   // Prometheus' own
        Assert.All(query.Metrics.Where(metric => metric.Name != "up"), metric =>
        {
            Assert.True(node.Seen.Has(metric.Name), $"no node shows {metric.Name}: {query.Expression}");
            Assert.All(metric.Labels, label => Assert.True(node.Seen.LabelsOf(metric.Name).Contains(label, StringComparer.Ordinal), $"{metric.Name} has no label {label}"));
        });
        Assert.All(query.Groups, label => Assert.Contains(label, query.Metrics.SelectMany(metric => node.Seen.LabelsOf(metric.Name))));
    }
}
