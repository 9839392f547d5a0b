using System.Net;
using System.Text.Json.Nodes;
using BloomCoin.Testing;

namespace BloomCoin.Web.Tests;

/// <summary>What works, and what does not, through real reverse proxies.</summary>
[Trait("Needs", "Proxies"), NeedsLinux("nginx and Caddy")]
public sealed class ProxyTests
{
    private const string Token = "a token for this test", Restricted = "/api/v1/peers/203.0.113.5";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("", false)]
    [InlineData("proxy_http_version 1.1; proxy_set_header Connection \"\";", false)]   // the defaults since nginx 1.29.7: no trace of a proxy in the request
    [InlineData("proxy_http_version 1.1; proxy_set_header Connection \"\";", true)]
    public async Task A_proxy_that_hides_itself_does_not_have_the_rights_of_this_machine(string more, bool isOwnUser)
    {
        using var web = await WebServer.Start();
        await using var proxy = await ProxyProcess.Nginx(web.Address, $$"""
            server {
                listen 443 ssl;
                ssl_certificate /etc/letsencrypt/live/node.example.org/fullchain.pem;
                ssl_certificate_key /etc/letsencrypt/live/node.example.org/privkey.pem;
                location / { proxy_pass http://127.0.0.1:8080; {{more}} }
            }
            """, isOwnUser);
        Assert.Equal(HttpStatusCode.OK, (await web.Get(Restricted)).StatusCode);
        Assert.Equal(HttpStatusCode.Forbidden, (await proxy.Client.GetAsync(Restricted, Cancellation)).StatusCode);
        Assert.Equal(HttpStatusCode.Forbidden, (await proxy.Client.GetAsync("/dashboard/", Cancellation)).StatusCode);
        Assert.Contains("\"hidden\"", await proxy.Client.GetStringAsync("/api/v1/peers", Cancellation), StringComparison.Ordinal);
    }

    [Fact]
    public Task The_example_for_nginx_serves_a_node_with_HTTPS() => ServesANode(node => ProxyProcess.Nginx(node));

    [Fact]
    public Task The_example_for_Caddy_serves_a_node_with_HTTPS() => ServesANode(node => ProxyProcess.Caddy(node));

    /// <summary>Streams are limited by the same account as requests, and their limit does not depend on time.</summary>
    [Theory, InlineData("nginx", true), InlineData("nginx", false), InlineData("Caddy", true), InlineData("Caddy", false)]
    public async Task Behind_a_CDN_each_customer_has_a_limit_and_nobody_can_name_another_address(string program, bool isEntrance)
    {
        const string Cdn = "127.0.0.2", Stranger = "127.0.0.3";
        using var server = await NodeServer.Start(SilentNode.Make().Client, hasEntrance: true,
            trustedProxies: isEntrance ? [$"{Cdn}/32"] : [$"{Cdn}/32", "127.0.0.1/32"],
            settings: web => web with { MaxStreamsPerAddress = 1 });
        var node = new Uri(isEntrance ? server.EntranceAddress : server.Address);
        await using var proxy = await (program == "nginx" ? ProxyProcess.Nginx(node) : ProxyProcess.Caddy(node, $"{Cdn}/32"));

        using HttpResponseMessage first = await Open(Cdn, "203.0.113.7"), other = await Open(Cdn, "203.0.113.8");
        using var disguised = await Open(Cdn, "198.51.100.1, 203.0.113.7");
        using HttpResponseMessage direct = await Open(Stranger, "198.51.100.2"), again = await Open(Stranger, $"\"198.51.100.3, {Cdn}");

        HttpResponseMessage[] answers = [first, other, disguised, direct, again];
        Assert.Equal([200, 200, 503, 200, 503], answers.Select(answer => (int)answer.StatusCode));

        async Task<HttpResponseMessage> Open(string from, string callers)
        {
            proxy.From = from;
            using var request = new HttpRequestMessage(HttpMethod.Get, "/live") { Headers = { ConnectionClose = true } };
            request.Headers.Add("X-Forwarded-For", callers);
            return await proxy.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Cancellation);
        }
    }

    /// <summary>In a strict rotation, a client that repeats three requests would send each kind to the same node for ever.</summary>
    /// <remarks>A random choice fails this test less than once in 10^17 runs.</remarks>
    [Fact]
    public async Task Behind_nginx_every_third_request_does_not_always_reach_the_same_one_of_three_nodes()
    {
        using WebServer odd = await WebServer.Start(network: Chain.ChainParameters.Mainnet), second = await WebServer.Start();
        using var third = await WebServer.Start();
        await using var proxy = await ProxyProcess.Several("nginx", [.. new[] { odd, second, third }.Select(web => web.Address.Authority)]);
        proxy.Client.DefaultRequestHeaders.Host = null;
        var reached = new HashSet<string>();
        for (var request = 0; request < 300; request++)
        {
            using var answer = await proxy.Client.GetAsync("/api/v1/network", Cancellation);
            if (request % 3 == 0) reached.Add(answer.Headers.GetValues("Bloom-Network").Single());
        }

        Assert.Equal(2, reached.Count);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Bodies_that_are_too_long_do_not_make_nginx_leave_out_the_nodes(bool isChunked)
    {
        using WebServer one = await WebServer.Start(), other = await WebServer.Start();
        await using var proxy = await ProxyProcess.Several("nginx", [one.Address.Authority, other.Address.Authority]);
        proxy.Client.DefaultRequestHeaders.Host = null;
        var body = new byte[2 << 20];
        for (var round = 0; round < 150; round++)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, "/api/v1/payees")
            {
                Content = new ByteArrayContent(body) { Headers = { ContentType = new("application/json") } },
                Headers = { TransferEncodingChunked = isChunked },
            };
            using var refused = await proxy.Client.SendAsync(request, Cancellation);
            using var answer = await proxy.Client.GetAsync("/api/v1/network", Cancellation);
            Assert.Equal((round, 413, 200), (round, (int)refused.StatusCode, (int)answer.StatusCode));
        }
    }

    [Fact]   // Kestrel refuses so many headers by itself, and closes the connection while nginx is writing the body
    public async Task Malformed_requests_do_not_make_nginx_leave_out_the_nodes()
    {
        using WebServer one = await WebServer.Start(), other = await WebServer.Start();
        await using var proxy = await ProxyProcess.Several("nginx", [one.Address.Authority, other.Address.Authority]);
        proxy.Client.DefaultRequestHeaders.Host = null;
        var body = new byte[3 << 20];
        for (var round = 0; round < 100; round++)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, "/api/v1/payees") { Content = new ByteArrayContent(body) };
            for (var header = 0; header < 110; header++) request.Headers.Add($"X-{header}", "1");
            using var refused = await proxy.Client.SendAsync(request, Cancellation);
            using var answer = await proxy.Client.GetAsync("/api/v1/network", Cancellation);
            Assert.Equal((round, false, 200), (round, refused.IsSuccessStatusCode, (int)answer.StatusCode));
        }
    }

    private static async Task ServesANode(Func<Uri, Task<ProxyProcess>> start)
    {
        using var web = await WebServer.Start(Token, ["127.0.0.1/32"]);
        await using var proxy = await start(web.Address);
        Assert.Contains("BloomCoin", await proxy.Client.GetStringAsync("/", Cancellation), StringComparison.Ordinal);
        Assert.NotNull(JsonNode.Parse(await proxy.Client.GetStringAsync("/api/v1/peers", Cancellation)));
        using (var head = await proxy.Client.SendAsync(new HttpRequestMessage(HttpMethod.Head, "/style.css"), Cancellation)) Assert.True(head.Content.Headers.ContentLength > 0);
        Assert.Equal(HttpStatusCode.Forbidden, (await proxy.Client.GetAsync(Restricted, Cancellation)).StatusCode);
        using var operators = new HttpRequestMessage(HttpMethod.Get, Restricted) { Headers = { Authorization = new("Bearer", Token) } };
        Assert.Equal(HttpStatusCode.OK, (await proxy.Client.SendAsync(operators, Cancellation)).StatusCode);

        // The first event arrives while the answer goes on.
        using var live = new StreamReader(await proxy.Client.GetStreamAsync("/live", Cancellation));
        Assert.Equal("event: hello", await live.ReadLineAsync(Cancellation));
    }
}
