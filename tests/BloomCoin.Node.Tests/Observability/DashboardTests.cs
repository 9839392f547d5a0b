namespace BloomCoin.Node.Tests.Observability;

/// <summary>The layout and the queries of the Grafana dashboard.</summary>
[Trait("Needs", "Time")]
public sealed class DashboardTests
{
    private readonly Dashboard _dashboard = new();

    [Fact]
    public void Every_panel_has_a_unique_id_and_a_title()
    {
        Assert.Distinct(_dashboard.Panels.Select(panel => panel.GetProperty("id").GetInt32()));
        Assert.All(_dashboard.Panels, panel => Assert.NotEmpty(panel.GetProperty("title").GetString()!));
    }

    [Fact]
    public void Panels_do_not_overlap()
    {
        var cells = _dashboard.Panels.Select(panel => panel.GetProperty("gridPos")).SelectMany(at =>
            from x in Enumerable.Range(at.GetProperty("x").GetInt32(), at.GetProperty("w").GetInt32())
            from y in Enumerable.Range(at.GetProperty("y").GetInt32(), at.GetProperty("h").GetInt32())
            select (x, y)).ToList();
        Assert.Distinct(cells);
        Assert.All(cells, cell => Assert.InRange(cell.x, 0, 23));
    }

    [Fact]   // without it, a query would combine all nodes that Prometheus scrapes
    public void Every_query_filters_by_the_selected_job_and_silos() => Assert.All(
        _dashboard.Queries, query => Assert.All(query.Query.Metrics, metric => Assert.Empty(Scrape.Added.Except(metric.Labels, StringComparer.Ordinal))));
}
