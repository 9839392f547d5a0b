using System.Net;
using System.Text.Json.Nodes;
using BloomCoin.Testing;

namespace BloomCoin.Web.Tests;

/// <summary>The port for customers, beside the node's own port.</summary>
public sealed class EntranceTests
{
    private const string Token = "the secret of the node", Refusal = "serves only the pages and the API for customers";

    private static readonly HttpClient Http = new();

    private static readonly (string, string) AsOperator = ("Authorization", $"Bearer {Token}");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>The node's own port says which routes are for operators: it refuses those to a token that may only pay.</summary>
    [Theory, InlineData(false), InlineData(true)]
    public async Task With_the_operators_token_the_entrance_serves_what_a_shop_may_use_except_metrics_and_the_dashboard(bool isClosed)
    {
        var shop = new NamedToken("shop", "the secret of the shop", Right.Pay);
        using var server = await NodeServer.Start(SilentNode.Make().Client, Token, hasEntrance: true,
            settings: web => web with { Tokens = [shop], IsClosed = () => isClosed, DashboardLinkToken = Token });
        var cookie = ("Cookie", $"bloom-dashboard-1={Uri.EscapeDataString(Token)}");
        List<string> served = [], refused = [];
        foreach (var route in RouteList.Of(server.Services).Append("GET /api/index.html"))
        {
            using var own = await Send(server.Address, route, ("Authorization", $"Bearer {shop.Secret}"));
            var isForOperators = own.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden
                || route is "GET /metrics" or "GET /dashboard/login";

            using var answer = await Send(server.EntranceAddress, route, AsOperator, cookie);

            Assert.True(isForOperators == await IsRefused(answer), $"{route}: {answer.StatusCode}");
            Assert.False(answer.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden, route);
            (isForOperators ? refused : served).Add(route);
        }

        Assert.Empty(((string[])["GET /wallet", "GET /till", "GET /live", "POST /api/v1/transactions/batch"]).Except(served));
        Assert.Empty(((string[])["GET /dashboard/1", "GET /metrics", "GET /api/v1/backup", "POST /api/v1/proposals"]).Except(refused));
    }

    [Theory]
    [InlineData("HEAD /metrics"), InlineData("GET /METRICS/"), InlineData("GET /%6detrics"), InlineData("POST /Dashboard")]
    [InlineData("GET /api/V1/bans"), InlineData("HEAD /api/v1/backup"), InlineData("GET /api/%2e%2e/metrics")]
    public async Task Another_spelling_opens_nothing(string route)
    {
        using var server = await NodeServer.Start(SilentNode.Make().Client, Token, hasEntrance: true);
        using var answer = await Send(server.EntranceAddress, route, AsOperator, ("Host", new Uri(server.Address).Authority));
        Assert.Equal(HttpStatusCode.NotFound, answer.StatusCode);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_request_that_is_nearly_right_gets_the_answer_of_the_own_port_unless_it_means_a_route_for_operators(bool isClosed)
    {
        using var server = await NodeServer.Start(SilentNode.Make().Client, Token, hasEntrance: true, hasDashboard: false,
            settings: web => web with { IsClosed = () => isClosed });
        var isServed = new Dictionary<string, bool>(StringComparer.Ordinal);
        foreach (var route in RouteList.Of(server.Services).Where(route => !route.EndsWith(".js", StringComparison.Ordinal)))
        {
            using var answer = await Send(server.EntranceAddress, route, AsOperator);
            isServed[route] = !await IsRefused(answer);
        }

        isServed["DELETE /api/v1/peers"] = isServed["DELETE /api/v1/peers/1"];   // its parameter also matches nothing
        string[] withoutRoute = ["/api/index.html", "/api/v2/tip", "/api/v1", "/api/v1/tips", "/api/v1//tip", "/block", "/openapi/v1"];
        var requests = from path in isServed.Keys.Select(route => route.Split(' ')[1]).Distinct().Concat(withoutRoute)
                       from method in (string[])["GET", "POST", "DELETE", "OPTIONS"]
                       from spelling in (string[])[path, $"{path.ToUpperInvariant()}/"]
                       select (path, method, Route: $"{method} {(path == "/" ? path : spelling)}");
        var statuses = new HashSet<int>();
        foreach (var (path, method, route) in requests)
        {
            var atPath = isServed.Where(one => one.Key.Split(' ')[1] == path).Select(one => one.Value).DefaultIfEmpty(true);
            var answer = await Describe(server.EntranceAddress, route);
            if (isServed.GetValueOrDefault($"{method} {path}", atPath.Contains(true)))
                Assert.Equal(await Describe(server.Address, route), answer);
            else Assert.Contains(Refusal, answer, StringComparison.Ordinal);
        }

        Assert.Superset(isClosed ? new HashSet<int> { 401, 404 } : [200, 400, 404, 405, 415], statuses);

        async Task<string> Describe(string address, string route)
        {
            using var request = RouteList.RequestFor(route, new Uri(address));
            if (request.Method == HttpMethod.Post) request.Content = new StringContent("{}");   // as text/plain
            using var answer = await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Cancellation);
            var (status, headers) = ((int)answer.StatusCode, answer.Content.Headers);
            statuses.Add(status);
            var detail = headers.ContentType?.MediaType != "application/problem+json" ? null
                : JsonNode.Parse(await answer.Content.ReadAsStringAsync(Cancellation))!["detail"];
            return $"{route}: {status} {headers.ContentType} {string.Join(',', headers.Allow)} {detail}";
        }
    }

    [Theory, InlineData(Token), InlineData(null)]   // without a token, the node's own user is the operator
    public async Task An_answer_at_the_entrance_has_no_details_for_operators(string? token)
    {
        var node = SilentNode.Make();
        node.Peers = new WebServer.OnePeer();
        using var server = await NodeServer.Start(node.Client, token, hasEntrance: true);
        Assert.Contains("203.0.113.5", await Read(server.Address, "/api/v1/peers"), StringComparison.Ordinal);
        Assert.DoesNotContain("203.0.113.5", await Read(server.EntranceAddress, "/api/v1/peers"), StringComparison.Ordinal);
        Assert.Contains("dashboard/", await Read(server.Address, "/"), StringComparison.Ordinal);
        Assert.DoesNotContain("dashboard/", await Read(server.EntranceAddress, "/"), StringComparison.Ordinal);
    }

    /// <summary>Streams are limited by the same account as requests, and their limit does not depend on time.</summary>
    [Fact]
    public async Task A_limit_counts_the_address_that_the_proxy_has_added_and_none_that_the_caller_has_sent()
    {
        using var server =
            await NodeServer.Start(SilentNode.Make().Client, hasEntrance: true, settings: web => web with { MaxStreamsPerAddress = 1 });
        Task<HttpResponseMessage> Open(string callers) => Send(
            server.EntranceAddress, "GET /live", ("Host", "pay.example.org"), ("X-Forwarded-For", callers), ("X-Real-IP", "192.0.2.1"));

        using var first = await Open("203.0.113.7");
        using var other = await Open("203.0.113.7, 203.0.113.8");
        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.OK), (first.StatusCode, other.StatusCode));
        foreach (var sent in (string[])["198.51.100.1", "127.0.0.1", "10.244.0.5, 2001:db8::1", "unknown", "\"", "1.1.1.1, \"", ""])
        {
            using var again = await Open($"{sent}, 203.0.113.7");
            Assert.Equal((sent, HttpStatusCode.ServiceUnavailable), (sent, again.StatusCode));
        }
    }

    private static async Task<bool> IsRefused(HttpResponseMessage answer) => answer.StatusCode == HttpStatusCode.NotFound
        && (await answer.Content.ReadAsStringAsync(Cancellation)).Contains(Refusal, StringComparison.Ordinal);

    private static async Task<string> Read(string address, string path)
    {
        using var answer = await Send(address, $"GET {path}", AsOperator);
        return await answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync(Cancellation);
    }

    private static async Task<HttpResponseMessage> Send(string address, string route, params (string Name, string Value)[] headers)
    {
        using var request = RouteList.RequestFor(route, new Uri(address));
        foreach (var (name, value) in headers) request.Headers.Add(name, value);
        return await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Cancellation);
    }
}
