using System.Net;
using System.Net.Http.Json;
using System.Text;
using BloomCoin.Testing;

namespace BloomCoin.Web.Tests;

/// <summary>Walks all routes with a token of each right, on an open node and on a closed one (spec/members 5).</summary>
public sealed class RightsTests
{
    private static readonly HttpClient Http = new();

    private static readonly NamedToken[] Tokens =
    [
        new("auditor", "the secret of the auditor", Right.Read),
        new("shop", "the secret of the shop", Right.Pay),
        new("admin", "the secret of the admin", Right.Operate),
    ];

    /// <summary>The routes that an open node refuses to strangers. Every other GET needs the right to read on a closed node.</summary>
    private static readonly Dictionary<string, Right> Restricted = new(StringComparer.Ordinal)
    {
        ["GET /api/v1/supply"] = Right.Read,
        ["POST /api/v1/transactions/batch"] = Right.Pay,
        ["GET /api/v1/peers/1"] = Right.Operate,
        ["GET /api/v1/peers/1/events"] = Right.Operate,
        ["GET /api/v1/scores/1"] = Right.Operate,
        ["GET /api/v1/address-book"] = Right.Operate,
        ["GET /api/v1/bans"] = Right.Operate,
        ["GET /api/v1/scores"] = Right.Operate,
        ["GET /api/v1/nodes"] = Right.Operate,
        ["GET /api/v1/first-start"] = Right.Operate,
        ["GET /api/v1/backup"] = Right.Operate,
        ["GET /dashboard/1"] = Right.Operate,
    };

    /// <summary>The routes with a body that an open node offers to strangers. Every other one is for operators.</summary>
    private static readonly Dictionary<string, Right> Offered = new(StringComparer.Ordinal)
    {
        ["POST /api/v1/transactions"] = Right.Pay,
        ["POST /api/v1/payees"] = Right.Read,
    };

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory, InlineData(false), InlineData(true)]
    public async Task Every_route_answers_exactly_the_callers_that_have_its_right(bool isClosed)
    {
        using var server = await Start(isClosed);
        string[] withoutRoute = ["GET /api/index.html", "GET /api/swagger-ui.css", "GET /nothing"];
        var routes = RouteList.Of(server.Services).Concat(withoutRoute).ToList();
        Assert.Empty(Restricted.Keys.Concat(Offered.Keys).Except(routes));
        foreach (var route in routes)
        {
            var isGet = route.StartsWith("GET ", StringComparison.Ordinal);
            var isPublic = !Restricted.ContainsKey(route) && (isGet || Offered.ContainsKey(route));
            var needed = Restricted.GetValueOrDefault(route, Offered.GetValueOrDefault(route, isGet ? Right.Read : Right.Operate));
            foreach (var token in (NamedToken?[])[null, new("guess", "the secret of nobody", default), .. Tokens])
            {
                using var answer = await Send(server, route, token is null ? [] : [("Authorization", $"Bearer {token.Secret}")]);
                var isRefused = answer.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden;
                Assert.True(isRefused != (token?.Right >= needed || (isPublic && !isClosed)), $"{route} with {token}: {answer.StatusCode}");
            }
        }
    }

    [Fact]
    public async Task A_closed_node_asks_a_browser_for_a_password_and_accepts_it_after_a_link_from_another_site()
    {
        using var server = await Start(isClosed: true);
        using var asked = await Send(server, "GET /wallet");
        Assert.Equal((HttpStatusCode.Unauthorized, "Basic"), (asked.StatusCode, asked.Headers.WwwAuthenticate.Single().Scheme));

        var password = ("Authorization", $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($":{Tokens[2].Secret}"))}");
        var (otherSite, link) = (("Sec-Fetch-Site", "cross-site"), ("Sec-Fetch-Dest", "document"));
        Assert.Equal(HttpStatusCode.OK, (await Send(server, "GET /wallet", password)).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await Send(server, "GET /wallet", password, otherSite, link)).StatusCode);
        Assert.Equal(HttpStatusCode.Unauthorized, (await Send(server, "GET /wallet", password, otherSite)).StatusCode);
        Assert.Equal(HttpStatusCode.Forbidden, (await Send(server, "GET /api/v1/backup", password, otherSite, link)).StatusCode);
        Assert.Equal(HttpStatusCode.Unauthorized, (await Send(server, "POST /api/v1/bans", password, otherSite, link)).StatusCode);
    }

    [Fact]
    public async Task Named_tokens_leave_the_own_user_its_rights_and_a_token_that_it_sends_decides()
    {
        using var server = await Start(isClosed: true, token: null);
        Assert.Equal(HttpStatusCode.OK, (await Send(server, "GET /")).StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await Send(server, "GET /api/v1/backup")).StatusCode);
        Assert.Equal(HttpStatusCode.Unauthorized, (await Send(server, "GET /", ("Via", "1.1 proxy"))).StatusCode);

        using var refused = await Send(server, "GET /api/v1/backup", ("Authorization", $"Bearer {Tokens[0].Secret}"));
        var problem = await refused.Content.ReadFromJsonAsync(BloomCoin.Api.ApiJson.Default.ProblemFacts, Cancellation);
        Assert.Equal((403, "operate", "the token auditor lacks the right to operate"), (problem!.Status, problem.Right, problem.Detail));
    }

    [Fact]
    public async Task The_log_names_who_asked_for_a_change()
    {
        using var server = await Start(isClosed: false, token: null);
        await Send(server, "DELETE /api/v1/bans/x", ("Authorization", $"Bearer {Tokens[2].Secret}"));
        await Send(server, "DELETE /api/v1/bans/y%0Az");
        await Eventually.True("both are logged", () => server.Log.Count() == 2);
        Assert.Contains("Information: The token admin at 127.0.0.1 requested DELETE /api/v1/bans/x: status 400", server.Log);
        Assert.Contains("Information: The node's own user at 127.0.0.1 requested DELETE /api/v1/bans/y%0Az: status 400", server.Log);
    }

    [Fact]
    public async Task On_a_closed_node_the_log_names_the_token_of_every_route_that_may_change_something()
    {
        using var server = await Start(isClosed: true);
        var changes = RouteList.Of(server.Services).Where(route => route.Split(' ') is ["POST" or "PUT" or "DELETE", not "/api/v1/payees"]);
        Assert.Contains("POST /api/v1/transactions", changes);
        foreach (var route in changes)
        {
            await Send(server, route, ("Authorization", $"Bearer {Tokens[2].Secret}"));
            var line = $"The token admin at 127.0.0.1 requested {route}: ";
            await Eventually.True($"{route} is logged", () => server.Log.Any(logged => logged.Contains(line, StringComparison.Ordinal)));
        }
    }

    [Fact]
    public async Task A_token_that_only_reads_has_no_limit_of_requests()
    {
        using var server =
            await NodeServer.Start(SilentNode.Make().Client, requestsPerSecond: 1, settings: web => web with { Tokens = Tokens });
        for (var i = 0; i < 20; i++)
            Assert.Equal(HttpStatusCode.OK,
                (await Send(server, "GET /api/v1/coherence", ("Authorization", $"Bearer {Tokens[0].Secret}"))).StatusCode);
    }

    private static Task<NodeServer> Start(bool isClosed, string? token = "the secret of the node") =>
        NodeServer.Start(SilentNode.Make().Client, token, settings: web => web with { Tokens = Tokens, IsClosed = () => isClosed });

    private static async Task<HttpResponseMessage> Send(NodeServer server, string route, params (string Name, string Value)[] headers)
    {
        using var request = RouteList.RequestFor(route, new Uri(server.Address));
        foreach (var (name, value) in headers) request.Headers.Add(name, value);
        return await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Cancellation);
    }
}
