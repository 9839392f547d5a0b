using System.Net;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.Tests.Fakes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;

namespace BloomCoin.Cli.Tests.Proxies;

/// <summary>A server redirects each request to the node's port, with the status that begins its path.</summary>
public sealed class RedirectTests(ProxiedNode node) : IClassFixture<ProxiedNode>, IAsyncLifetime
{
    private readonly WebApplication _front = CreateFront(node.Http.BaseAddress!);

    public async ValueTask InitializeAsync() => await _front.StartAsync();

    public ValueTask DisposeAsync() => _front.DisposeAsync();

    [Theory]
    [InlineData(301, "balance BOB", 0), InlineData(302, "history BOB --statement", 0), InlineData(303, "events --count 2", 0)]
    [InlineData(307, "pay KEY BOB 1", 0), InlineData(308, "send SIGNED", 0)]
    [InlineData(301, "pay KEY BOB 1", 2), InlineData(301, "tip --supply", 2), InlineData(308, "ban 203.0.113.7", 2)]
    public async Task A_command_names_the_address_to_use_and_works_if_it_needs_no_token_and_keeps_its_method(
        int status, string line, int code)
    {
        using var app = new TestApp(node: null);
        (app.Variables[NodeAddress.Variable], app.Variables[NodeApi.TokenVariable]) = ($"{At(status)}", ProxiedNode.Token);
        Assert.Equal(code, await app.RunInTime(node.Prepare(line)));
        Assert.Contains(
            $"{At(status)} redirects to {node.Http.BaseAddress}, so use that address", app.Error.TrimEnd().Split('\n')[^1],
            StringComparison.Ordinal);
        Assert.DoesNotContain("trying again", app.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_program_whose_own_handler_follows_redirects_gets_the_same_messages()
    {
        using var api = new NodeApi(At(301), ProxiedNode.Token, TimeProvider.System, new SocketsHttpHandler { UseProxy = false });
        Assert.NotEmpty((await api.Get("tip", ApiJson.Default.TipFacts, default)).Hash);
        var payment = TestBlocks.Spend(TestBlocks.Somewhere(1), 5, TestBlocks.Bob);
        NodeException[] failures =
        [
            await Assert.ThrowsAsync<NodeException>(() => api.Get("supply", ApiJson.Default.SupplyFacts, default)),
            await Assert.ThrowsAsync<NodeException>(() => api.Submit(payment, default)),
        ];
        Assert.All(
            failures, one => Assert.EndsWith($"{node.Http.BaseAddress}, so use that address", one.Message, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("/new/api/v1/supply?a=1", true), InlineData("https://NODE.invalid:443/x", true)]
    [InlineData("https://node.invalid:444/x", false), InlineData("//other.invalid/x", false)]
    [InlineData("https://node.invalid@other.invalid/x", false), InlineData("https://a.node.invalid/x", false)]
    [InlineData("http://node.invalid/x", null), InlineData("ftp://node.invalid/x", null)]
    public async Task Only_the_origin_of_the_node_gets_the_token_and_https_is_never_left(string location, bool? hasToken)
    {
        using var proxy = RedirectOnce(location);
        using var api = proxy.Connect();
        var failure = await Record.ExceptionAsync(() => api.Get("supply?a=1", ApiJson.Default.SupplyFacts, default));
        Assert.Equal(hasToken is null ? typeof(NodeException) : null, failure?.GetType());
        Assert.Equal(hasToken, proxy.Requests.Skip(1).Select(sent => (bool?)(sent.Headers.Authorization is not null)).SingleOrDefault());
    }

    [Fact]
    public async Task The_next_page_at_another_host_gets_no_token()
    {
        using var proxy = new ScriptedProxy(
            number => ScriptedProxy.Ok(number == 1 ? """{"bans": [], "next": "//other.invalid/"}""" : """{"bans": []}"""));
        using var api = proxy.Connect();
        await api.GetPages("bans", ApiJson.Default.BansFacts, page => page.Next, default).ToListAsync();
        Assert.Equal([true, false], proxy.Requests.Select(sent => sent.Headers.Authorization is not null));
    }

    [Fact]
    public async Task A_redirect_that_drops_the_position_is_refused()
    {
        using var proxy = RedirectOnce("https://other.invalid/api/v1/events");
        Assert.StartsWith("bloom: a redirect drops the query", (await proxy.Run("events", "--after", "1")).Error, StringComparison.Ordinal);
    }

    private static ScriptedProxy RedirectOnce(string location) => new(number => number == 1
        ? new(HttpStatusCode.Found) { Headers = { Location = new Uri(location, location[0] == '/' ? UriKind.Relative : UriKind.Absolute) } }
        : ScriptedProxy.Ok("""{"height": 1, "outputs": 1, "total": 1}"""));

    private static WebApplication CreateFront(Uri target)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var front = builder.Build();
        front.Run(context =>
        {
            var path = context.Request.Path.Value!;
            context.Response.StatusCode = int.Parse(path[1..4], System.Globalization.CultureInfo.InvariantCulture);
            context.Response.Headers.Location = $"{target}{path[5..]}{context.Request.QueryString}";
            return Task.CompletedTask;
        });
        return front;
    }

    private Uri At(int status) => new($"{_front.Urls.Single()}/{status}/");
}
