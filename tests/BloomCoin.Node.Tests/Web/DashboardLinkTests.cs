using System.Net;
using System.Runtime.Versioning;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Playwright;

namespace BloomCoin.Node.Tests.Web;

/// <summary>The link that opens the dashboard where the node cannot recognise its own user.</summary>
[UnsupportedOSPlatform("windows")]
[Trait("Needs", "Time")]
public sealed class DashboardLinkTests : IDisposable
{
    /// <summary>With the header of a proxy, a request is a stranger's.</summary>
    private static readonly HttpClient Stranger = new() { DefaultRequestHeaders = { { "Via", "1.1 proxy" } } };

    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-link-");
    private readonly NodePorts _ports = NodePorts.Free();

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task A_terminal_gets_a_token_that_opens_only_the_dashboard()
    {
        var command = $"exec dotnet '{NodeProcess.Program}' {string.Join(' ', _ports.Arguments)}";
        await using var terminal = ChildProcess.StartCommand("script", ["script", "-qc", command, "/dev/null"], _folder.FullName);
        var token = (await terminal.Line("Orleans dashboard:")).Split('#')[1];

        await Eventually.Passes(async () => Assert.Equal(HttpStatusCode.OK, await Get("dashboard/ClusterStats", token)));
        Assert.Equal(HttpStatusCode.Forbidden, await Get("dashboard/ClusterStats", token[1..]));
        Assert.Equal(HttpStatusCode.Forbidden, await Get("dashboard/ClusterStats", token, site: "same-site"));
        Assert.Equal(HttpStatusCode.Forbidden, await Get("api/v1/bans", token));
    }

    [Fact, Trait("Needs", "Browser")]
    public async Task The_link_in_the_file_opens_the_dashboard_and_its_token_is_in_no_log()
    {
        var file = Path.Combine(_folder.FullName, "link");
        await File.WriteAllTextAsync(file, "the link of a killed node");
        await using var node = ChildProcess.Start(
            "BloomCoin.Node", [.. _ports.Arguments, $"--Bloom:Http:DashboardLinkFile={file}", "--Logging:LogLevel:Microsoft=Debug"],
            _folder.FullName);
        await node.Line(file);
        var link = (await File.ReadAllTextAsync(file)).Trim().Split(' ')[^1];
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));

        await using (var browser = await Browser.Open(1300, 900))
        {
            await browser.Page.SetExtraHTTPHeadersAsync([new("Via", "1.1 proxy")]);
            Assert.Equal(403, (await browser.Page.GotoAsync(link.Split("login")[0]))!.Status);
            await browser.Page.GotoAsync("about:blank");   // another site, as Aspire's dashboard is
            await browser.Page.SetContentAsync($"<a href='{link}'>dashboard</a>");
            await browser.Page.ClickAsync("a");
            await Assertions.Expect(browser.Page.Locator("body")).ToContainTextAsync("ChainGrain");
        }

        await node.Terminate();
        var (_, log) = await node.ExitAndLines();
        Assert.Contains("/dashboard/login", log);
        Assert.DoesNotContain(link.Split('#')[1], log);
        Assert.False(File.Exists(file));
    }

    private async Task<HttpStatusCode> Get(string path, string token, string site = "same-origin")
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://127.0.0.1:{_ports.Http}/{path}");
        request.Headers.Add("Cookie", $"bloom-dashboard-{_ports.Http}={token}");
        request.Headers.Add("Sec-Fetch-Site", site);
        using var answer = await Stranger.SendAsync(request);
        return answer.StatusCode;
    }
}
