using System.Net;
using BloomCoin.Testing;
using BloomCoin.Web.Access;

namespace BloomCoin.Web.Tests;

/// <summary>Distinguishes local requests, clients behind a proxy, and other clients.</summary>
public sealed class CallerTests
{
    private const string Shown = "203.0.113.5:8333", Hidden = "\"hidden\"";

    [Theory]
    [InlineData("203.0.113.7", "203.0.113.7")]
    [InlineData("::ffff:203.0.113.7", "203.0.113.7")]
    [InlineData("2001:db8:1:2:3:4:5:6", "2001:db8:1:2::")]   // a client usually has all addresses of its /64
    public void Requests_are_counted_by_IPv4_address_or_IPv6_64(string remote, string account) =>
        Assert.Equal(IPAddress.Parse(account), CallerAccount.AddressOf(IPAddress.Parse(remote)));

    [Theory]   // on loopback and without a token
    [InlineData("X-Forwarded-For", "203.0.113.7")]
    [InlineData("x-forwarded-proto", "https")]
    [InlineData("Forwarded", "for=203.0.113.7")]
    [InlineData("Via", "1.1 proxy")]
    [InlineData("X-Real-IP", "127.0.0.1")]
    public async Task A_request_that_a_local_proxy_forwards_is_not_local(string header, string value)
    {
        using var web = await WebServer.Start();
        Assert.Contains(Shown, await Body(await web.Get("/api/v1/peers")), StringComparison.Ordinal);
        Assert.Contains(Hidden, await Body(await web.Get("/api/v1/peers", headers: (header, value))), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.Forbidden, (await web.Get("/dashboard/", headers: (header, value))).StatusCode);
    }

    [Fact]
    public async Task The_dashboard_can_be_disabled()
    {
        using var server = await NodeServer.Start(SilentNode.Make().Client, hasDashboard: false);
        using var http = new HttpClient();
        Assert.Equal(HttpStatusCode.NotFound, (await http.GetAsync(new Uri($"{server.Address}/dashboard/"), TestContext.Current.CancellationToken)).StatusCode);
    }

    [Fact]
    public async Task A_single_peer_is_shown_to_operators_only()
    {
        using var web = await WebServer.Start();
        Assert.Contains(Shown, await Body(await web.Get("/api/v1/peers/203.0.113.5")), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.NotFound, (await web.Get("/api/v1/peers/203.0.113.5:8334")).StatusCode);
        Assert.Equal(HttpStatusCode.BadRequest, (await web.Get("/api/v1/peers/10.1")).StatusCode);
        foreach (var peer in (string[])["203.0.113.5", "203.0.113.5:8334"])   // the answer does not reveal whether the node knows the peer
            Assert.Equal(HttpStatusCode.Forbidden, (await web.Get($"/api/v1/peers/{peer}", headers: ("Via", "1.1 proxy"))).StatusCode);
    }

    [Fact]   // nginx with proxy_pass and nothing else
    public async Task A_request_of_HTTP_1_0_is_a_proxys_without_any_header()
    {
        using var web = await WebServer.Start();
        Assert.Contains(Hidden, await Body(await web.Get("/api/v1/peers", HttpVersion.Version10)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Clients_behind_a_trusted_proxy_also_need_the_token()
    {
        const string token = "a token for this test";
        using (var open = await WebServer.Start(trustedProxies: ["127.0.0.0/8"]))
            Assert.Contains(Hidden, await Body(await open.Get("/api/v1/peers", headers: ("X-Forwarded-For", "127.0.0.1"))), StringComparison.Ordinal);

        using var web = await WebServer.Start(token, ["127.0.0.0/8"]);
        Assert.Contains(Hidden, await Body(await web.Get("/api/v1/peers")), StringComparison.Ordinal);
        Assert.Contains(
            Shown, await Body(await web.Get("/api/v1/peers", headers: [("X-Forwarded-For", "203.0.113.7"), ("Authorization", $"Bearer {token}")])), StringComparison.Ordinal);
    }

    [Fact]
    [NeedsLinux("a second loopback address")]
    public async Task Only_clients_behind_a_trusted_proxy_have_separate_limits()
    {
        using var web = await WebServer.Start(trustedProxies: ["127.0.0.2/32"], requestsPerSecond: 1);
        Assert.Equal(HttpStatusCode.TooManyRequests, await AskUntilRefused(web, "127.0.0.2", _ => "203.0.113.7"));
        Assert.Equal(HttpStatusCode.OK, (await web.Get("/api/v1/peers", "127.0.0.2", ("X-Forwarded-For", "203.0.113.8"))).StatusCode);

        // Values that the client sent come before the one that the proxy adds. Headers of other proxies are ignored.
        Assert.Equal(HttpStatusCode.TooManyRequests, await AskUntilRefused(web, "127.0.0.2", i => $"198.51.100.{i}, 203.0.113.9"));
        Assert.Equal(HttpStatusCode.TooManyRequests, await AskUntilRefused(web, "127.0.0.2", i => $"198.51.100.{i}, \", 203.0.113.9"));
        Assert.Equal(HttpStatusCode.TooManyRequests, await AskUntilRefused(web, "127.0.0.3", i => $"198.51.100.{i}"));
    }

    [Fact]
    public async Task Only_callers_with_the_token_have_no_limit()
    {
        const string token = "a token for this test";
        using var web = await WebServer.Start(token, requestsPerSecond: 1);
        for (var i = 0; i < 20; i++) Assert.Equal(HttpStatusCode.OK, (await web.Get("/api/v1/peers", headers: ("Authorization", $"Bearer {token}"))).StatusCode);
        HttpStatusCode guessed;
        do guessed = (await web.Get("/api/v1/peers", headers: ("Authorization", "Bearer a guess"))).StatusCode;
        while (guessed == HttpStatusCode.OK);
        Assert.Equal(HttpStatusCode.TooManyRequests, guessed);
    }

    [Fact]
    public async Task Long_reads_do_not_use_up_the_limit_of_a_payer_at_their_address()
    {
        using var web = await WebServer.Start(requestsPerSecond: 1);
        var reads = await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => web.Get("/api/v1/peers")));
        Assert.Contains(reads, read => read.StatusCode == HttpStatusCode.TooManyRequests);

        var others = await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => web.Get("/api/v1/network")));
        Assert.All(others, other => Assert.Equal(HttpStatusCode.OK, other.StatusCode));
        others = await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => web.Get("/api/v1/network")));
        Assert.Contains(others, other => other.StatusCode == HttpStatusCode.TooManyRequests);
    }

    [Fact]
    public async Task Clients_behind_an_unknown_proxy_do_not_use_up_the_limit_of_the_machine_itself()
    {
        using var web = await WebServer.Start(requestsPerSecond: 1);
        Assert.Equal(HttpStatusCode.TooManyRequests, await AskUntilRefused(web, "127.0.0.1", i => $"198.51.100.{i}"));
        Assert.Equal(HttpStatusCode.OK, (await web.Get("/api/v1/peers")).StatusCode);
    }

    [Theory]   // on loopback and without a token
    [InlineData("Sec-Fetch-Site", "cross-site", HttpStatusCode.Forbidden)]
    [InlineData("Sec-Fetch-Site", "same-site", HttpStatusCode.Forbidden)]
    [InlineData("Sec-Fetch-Site", "same-origin", HttpStatusCode.NotFound)]   // the node does not know this peer
    [InlineData("Sec-Fetch-Site", "none", HttpStatusCode.NotFound)]
    [InlineData("Origin", "https://example.org", HttpStatusCode.Forbidden)]
    [InlineData("Origin", "null", HttpStatusCode.Forbidden)]
    public async Task A_page_of_another_site_cannot_use_the_rights_of_this_machine(string header, string value, HttpStatusCode expected)
    {
        using var web = await WebServer.Start();
        Assert.Equal(expected, (await web.Get("/api/v1/peers/203.0.113.5:8334", headers: (header, value))).StatusCode);
    }

    [Fact]   // a browser remembers a password and sends it with the requests of other sites too
    public async Task A_page_of_another_site_cannot_use_a_remembered_password()
    {
        const string token = "a token for this test";
        var password = $"Basic {Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes($"operator:{token}"))}";
        using var web = await WebServer.Start(token);
        Assert.Equal(HttpStatusCode.OK, (await web.Get("/api/v1/peers/203.0.113.5", headers: ("Authorization", password))).StatusCode);
        Assert.Equal(HttpStatusCode.Forbidden, (await web.Get("/api/v1/peers/203.0.113.5", headers: [("Authorization", password), ("Origin", "https://example.org")])).StatusCode);

        // A proxy may change the Host header, which is then not that of the page. A page can only send a bearer token that it knows.
        Assert.Equal(HttpStatusCode.OK, (await web.Get("/api/v1/peers/203.0.113.5", headers: [("Authorization", $"Bearer {token}"), ("Origin", "https://node.example.org")])).StatusCode);
    }

    [Fact]   // DNS rebinding: another web site whose host name points to 127.0.0.1
    [NeedsLinux("a second loopback address")]
    public async Task Another_host_name_is_accepted_only_through_a_trusted_proxy()
    {
        using var web = await WebServer.Start(trustedProxies: ["127.0.0.2/32"]);
        var (host, forwarded) = (("Host", "node.example.org"), ("X-Forwarded-For", "203.0.113.7"));
        Assert.Equal(HttpStatusCode.OK, (await web.Get("/", "127.0.0.2", host, forwarded)).StatusCode);
        Assert.Equal(HttpStatusCode.BadRequest, (await web.Get("/", "127.0.0.2", host)).StatusCode);
        Assert.Equal(HttpStatusCode.BadRequest, (await web.Get("/", "127.0.0.1", host, forwarded)).StatusCode);
    }

    [Theory]   // a node can listen on any loopback address, and serves it under this address
    [InlineData("localhost:8080", HttpStatusCode.OK)]
    [InlineData("127.0.0.2:8080", HttpStatusCode.OK)]
    [InlineData("[::1]:8080", HttpStatusCode.OK)]
    [InlineData("192.0.2.1:8080", HttpStatusCode.BadRequest)]
    public async Task On_loopback_each_loopback_address_is_a_host_name(string host, HttpStatusCode expected)
    {
        using var web = await WebServer.Start();
        Assert.Equal(expected, (await web.Get("/", headers: ("Host", host))).StatusCode);
    }

    /// <summary>Sends up to 20 requests until one fails, and returns the last status.</summary>
    private static async Task<HttpStatusCode> AskUntilRefused(WebServer web, string from, Func<int, string> forwardedFor)
    {
        var status = HttpStatusCode.OK;
        for (var i = 1; i <= 20 && status == HttpStatusCode.OK; i++)
            status = (await web.Get("/api/v1/peers", from, ("X-Forwarded-For", forwardedFor(i)))).StatusCode;
        return status;
    }

    private static Task<string> Body(HttpResponseMessage answer) => answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
}
