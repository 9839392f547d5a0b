using System.Net;
using System.Net.Http.Headers;
using System.Text;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;

namespace BloomCoin.Node.Tests.Web;

/// <summary>Access to the Orleans dashboard.</summary>
[Collection<ApiNode>]
[Trait("Needs", "Time")]
public sealed class DashboardTests(ApiNode api, PostgreSqlServer server)
{
    private static readonly HttpClient Http = new();

    [Fact]
    [Trait("Needs", "Browser")]
    public async Task With_a_token_every_part_of_the_dashboard_requires_it()
    {
        var node = api.Node;
        foreach (var path in (string[])["/dashboard", "/dashboard/", "/DASHBOARD/DashboardCounters", "/dashboard/ClusterStats"])
        {
            Assert.Equal(HttpStatusCode.Unauthorized, (await Get(node, path)).StatusCode);
            Assert.Equal(HttpStatusCode.Unauthorized, (await Get(node, path, new("Bearer", "a token for that test"))).StatusCode);
            Assert.Equal(HttpStatusCode.Unauthorized, (await Get(node, path, new("Basic", "no base64"))).StatusCode);
        }

        Assert.Equal("Basic realm=\"BloomCoin dashboard\", charset=\"UTF-8\"", (await Get(node, "/dashboard/")).Headers.WwwAuthenticate.ToString());
        Assert.Equal(HttpStatusCode.OK, (await Get(node, "/dashboard/", new("Bearer", ApiNode.Token))).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await Get(node, "/dashboard/ClusterStats", new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"anybody:{ApiNode.Token}"))))).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await Get(node, "/")).StatusCode);

        await using var browser = await Browser.Open(1300, 900, token: ApiNode.Token);
        await browser.Page.GotoAsync(Browser.At(node, "/dashboard/").ToString());
        await Assertions.Expect(browser.Page.Locator("body")).ToContainTextAsync("ChainGrain");
        await browser.Save("dashboard", isForDocs: false);
        Assert.All(browser.Requests, request => Assert.Equal("127.0.0.1", request.Host));
    }

    [Fact]
    public async Task On_loopback_the_dashboard_needs_no_token()
    {
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(WithDashboard(store));
        Assert.Equal(HttpStatusCode.OK, (await Get(node, "/dashboard/")).StatusCode);
    }

    [Fact]
    public async Task A_silo_collects_its_counters_from_the_first_question_for_them()
    {
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(WithDashboard(store));
        var silo = node.Services.GetRequiredService<ILocalSiloDetails>().SiloAddress.ToParsableString();
        var meter = node.Services.GetRequiredService<OrleansInstruments>().Meter;
        meter.CreateObservableGauge("orleans-test", () => 7);

        await Eventually.Passes(async () => Assert.Contains("orleans-test",
            await (await Get(node, $"/dashboard/SiloCounters/{silo}")).Content.ReadAsStringAsync(), StringComparison.Ordinal));
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task A_silo_without_the_dashboard_has_its_page_in_the_dashboard_of_another()
    {
        using var store = NodeStore.PostgreSql(await server.CreateDatabase());
        await using var without = await HostedNode.Start(new NodeSettings(store) { More = ["--Bloom:Http:Dashboard=false"] });
        await using var node = await HostedNode.Start(WithDashboard(store));
        var silo = without.Services.GetRequiredService<ILocalSiloDetails>().SiloAddress.ToParsableString();

        foreach (var part in (string[])["HistoricalStats", "SiloProperties", "SiloStats", "SiloCounters"])
            await Eventually.True($"{part} answers", async () => (await Get(node, $"/dashboard/{part}/{silo}")).IsSuccessStatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await Get(without, "/dashboard/")).StatusCode);
    }

    [Theory, InlineData("dashboard"), InlineData("dashboard?x=1"), InlineData("api"), InlineData("api/")]
    public async Task A_redirect_stays_below_the_path_of_a_proxy(string path)
    {
        using var http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false });
        http.DefaultRequestHeaders.Authorization = new("Bearer", ApiNode.Token);

        using var answer = await http.GetAsync(new Uri($"http://{api.Node.Ports.HttpEndpoint}/{path}"));

        var target = new Uri(new Uri($"https://example.org/bloom/{path}"), answer.Headers.Location!);
        Assert.Matches(@"^https://example\.org/bloom/(dashboard/(\?x=1)?|api/index\.html)$", target.AbsoluteUri);
    }

    [Fact]
    public async Task Without_a_token_the_dashboard_is_closed_to_other_machines()
    {
        using var store = NodeStore.Sqlite();
        await using var node =
            await HostedNode.Start(WithDashboard(store) with { HasClientToken = false }, NodePorts.Free() with { HttpAddress = "0.0.0.0" });
        var answer = await Get(node, "/dashboard/");
        Assert.Equal(HttpStatusCode.Forbidden, answer.StatusCode);
        Assert.Contains("Bloom:Http:Token is not set", await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.OK, (await Get(node, "/")).StatusCode);
    }

    private static NodeSettings WithDashboard(NodeStore store) => new(store) { More = [HostedNode.WithDashboard] };

    private static async Task<HttpResponseMessage> Get(TestNode node, string path, AuthenticationHeaderValue? authorization = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, Browser.At(node, path)) { Headers = { Authorization = authorization } };
        return await Http.SendAsync(request, TestContext.Current.CancellationToken);
    }
}
