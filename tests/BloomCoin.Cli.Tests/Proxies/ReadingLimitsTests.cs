using System.Net;
using System.Net.Sockets;
using BloomCoin.Testing;
using BloomCoin.Wallet.Reading;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using static BloomCoin.Cli.Tests.Proxies.ScriptedProxy;

namespace BloomCoin.Cli.Tests.Proxies;

/// <summary>What is slow or busy is awaited, and what is silent or endless is not.</summary>
public sealed class ReadingLimitsTests(ProxiedNode node) : IClassFixture<ProxiedNode>
{
    private const string Busy = "too many open requests of this kind", Stream = "text/event-stream";

    [Fact]
    public void The_type_of_every_route_is_known()
    {
        var routes = from route in node.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
                     where route.RoutePattern.RawText!.StartsWith("/api/v1/", StringComparison.Ordinal)
                     from answer in route.Metadata.OfType<IProducesResponseTypeMetadata>()
                     where answer.StatusCode == 200
                     from type in answer.ContentTypes
                     select (Path: route.RoutePattern.RawText!, Type: type);
        Assert.NotEmpty(routes);
        Assert.All(routes, route => Assert.Equal(route.Type, AnswerType.Of(route.Path).MediaTypes[0]));
    }

    [Theory, InlineData(200, "text/html"), InlineData(200, "text/plain"), InlineData(206, AnswerType.Binary)]
    [InlineData(204, AnswerType.Binary)]
    public async Task A_program_gets_no_stream_of_something_else(int status, string type)
    {
        using var proxy = new ScriptedProxy(_ => new((HttpStatusCode)status) { Content = new StringContent("a", null, type) });
        using var api = proxy.Connect();
        await Assert.ThrowsAsync<NodeException>(() => api.Open("blocks/1/raw", default));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_slow_file_is_read_on_and_a_silent_or_lost_one_fails_as_a_stream_does(bool isSilent)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var (clock, one) = (new LimitClock(), new byte[1]);
        using var api = new NodeApi(new Uri($"http://{listener.LocalEndpoint}"), null, TimeProvider.System) { LimitTime = clock };
        var opening = api.Open("backup", default);
        using var caller = await listener.AcceptSocketAsync();
        await caller.SendAsync("HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n"u8.ToArray());
        await using var body = await opening;
        for (var i = 0; i < 3; i++)
        {
            var reading = body.ReadAsync(one);
            clock.Advance(TimeSpan.FromSeconds(29));
            await caller.SendAsync(new byte[1]);
            Assert.Equal(1, await reading);
            clock.Advance(TimeSpan.FromHours(1));   // the program is busy with something else
        }

        var last = body.ReadAsync(one).AsTask();
        if (isSilent) clock.Advance(TimeSpan.FromSeconds(30));
        else caller.Close();
        await Assert.ThrowsAnyAsync<IOException>(() => last.WaitAsync(Eventually.Limit));
    }

    [Theory]
    [InlineData("""{"height": 1, "outputs": 1, "total": 7, "newer": 1}""", true), InlineData("""{"total": 7}""", true)]
    [InlineData("\ufeff{\"Total\": 7}", true), InlineData("{}", false), InlineData("null", false), InlineData("[]", false)]
    [InlineData("""{"total": 7, "error": "sign in"}""", false), InlineData("""{"total": 7}<html>""", false)]
    public async Task The_JSON_of_older_and_newer_nodes_is_read_and_no_other(string json, bool isRead)
    {
        using var proxy = new ScriptedProxy(_ => Ok(json));
        using var api = proxy.Connect();
        var reading = api.Get("supply", ApiJson.Default.SupplyFacts, default);
        if (isRead) Assert.Equal(7ul, (await reading).Total);
        else await Assert.ThrowsAsync<NodeException>(() => reading);
    }

    [Fact]
    public async Task A_cache_that_answers_every_page_with_the_first_one_is_named()
    {
        using var proxy = new ScriptedProxy(_ => Ok("""{"bans": [], "next": "/api/v1/bans?skip=100"}"""));
        Assert.Contains("repeats a page", (await proxy.Run("bans")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_endless_line_of_a_stream_is_refused()
    {
        using var proxy = new ScriptedProxy(_ => Ok(new string(':', 33 << 20), Stream));
        Assert.Contains("is too long", (await proxy.Run("events")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_real_refusal_of_a_busy_node_is_recognised()
    {
        using var gate = new ManualResetEventSlim();
        using var server = await NodeServer.Start(node.Node, settings: web => web with
        {
            CopyDatabase = () => (new MemoryStream([1]), gate.Wait(Eventually.Limit) ? 1 : 0),
        });
        using var api = new NodeApi(new Uri(server.Address), token: null, TimeProvider.System) { LimitTime = new LimitClock() };
        var once = api.With(onNote: null, waitsIfUnavailable: false);
        var refused = await Task.WhenAny(once.Open("backup", default), once.Open("backup", default));
        gate.Set();
        Assert.True(await Assert.ThrowsAsync<NodeException>(() => refused) is { IsBusy: true, RetryAfter: not null });
    }

    [Theory, InlineData(503, 120, 1), InlineData(503, 25, 3), InlineData(503, 60, 2), InlineData(429, 120, 2)]
    public async Task After_503_no_pause_ends_later_than_a_minute_after_the_first_request(int status, int retryAfter, int requests)
    {
        using var proxy = new ScriptedProxy(_ => Problem(status, "not now", retryAfter));
        Assert.Equal((2, requests), ((await proxy.Run("tip")).Code, proxy.Requests.Count));
    }

    [Fact]
    public async Task A_long_Retry_After_is_named_and_not_awaited()
    {
        using var proxy = new ScriptedProxy(_ => Problem(429, "over the quota", retryAfter: 3600));
        Assert.Equal((2, "", $"bloom: over the quota; try again in 60 minutes{Environment.NewLine}"), await proxy.Run("tip"));
    }

    [Fact]   // the node may have accepted the first one, and a wallet would take a refusal of the second one for the opposite
    public async Task A_submission_is_not_repeated_after_503()
    {
        using var proxy = new ScriptedProxy(_ => Problem(503, "late", retryAfter: 2));
        Assert.Equal((2, 1), ((await proxy.Run(node.Prepare("send SIGNED"))).Code, proxy.Requests.Count));
    }

    [Fact]
    public async Task A_node_whose_backup_has_failed_is_not_made_to_copy_again()
    {
        var network = await node.Http.GetStringAsync("/api/v1/network");
        using var proxy = new ScriptedProxy(number => number == 1 ? Ok(network) : Problem(503, "the disk is full", retryAfter: 2));
        Assert.Equal((2, 2), ((await proxy.Run(node.Prepare("backup FILE"))).Code, proxy.Requests.Count));
    }

    [Fact]
    public async Task A_node_that_is_behind_is_not_awaited()
    {
        using var behind = Problem(503, "behind", retryAfter: 2);
        behind.Headers.Add("Bloom-Behind", "5");
        using var proxy = new ScriptedProxy(_ => behind);
        Assert.Equal((2, 1), ((await proxy.Run(node.Prepare("tx TXID"))).Code, proxy.Requests.Count));
    }

    [Theory, InlineData("balance BOB", 2), InlineData("balance BOB --json", 2), InlineData("history BOB", 2)]
    [InlineData("history BOB --statement", 2), InlineData("history BOB --csv", 2), InlineData("tip", 0), InlineData("status", 0)]
    public async Task No_figure_of_an_address_ends_with_0_if_one_answer_is_from_a_node_that_is_behind(string use, int expected)
    {
        using var proxy = new ScriptedProxy(async (number, uri, end) =>
        {
            var answer = await node.Http.GetAsync(uri.PathAndQuery, end);
            if (number == 1) answer.Headers.Add("Bloom-Behind", "0");
            return answer;
        });
        var (code, output, error) = await proxy.Run(node.Prepare(use));
        Assert.Equal((expected, true), (code, output.Length > 0));
        Assert.Equal(expected == 2, error.Contains("behind, so these figures may be wrong", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_sign_in_page_is_not_chosen_among_several_nodes()
    {
        using var proxy = new ScriptedProxy(
            async (_, uri, end) => uri.Port == 1 ? Ok("<html>", "text/html") : await node.Http.GetAsync(uri.PathAndQuery, end));
        Assert.Equal(0, (await proxy.Run("tip", "--node", "node.invalid:1", "--node", "node.invalid:2")).Code);
    }

    [Fact]
    public async Task A_follower_without_a_receiver_of_notes_shows_its_outage_and_outlasts_it()
    {
        NodeApi? api = null;
        string? during = null;
        using var proxy = new ScriptedProxy(number =>
        {
            during = api!.WhyNotCurrent;
            return number == 1 ? Ok("id: 1\n\n", Stream)
                : number < 50 ? new(HttpStatusCode.Forbidden)
                : Ok("data: {\"state\": \"final\"}\n\n", Stream);
        });
        using (api = proxy.Connect()) await api.FollowPayments(TestBlocks.Bob).FirstAsync();
        Assert.EndsWith("403 Forbidden", during, StringComparison.Ordinal);
        Assert.Null(api.WhyNotCurrent);
    }

    [Fact]   // a second request would begin later
    public async Task A_stream_that_is_lost_before_its_first_position_is_not_continued()
    {
        using var proxy = new ScriptedProxy(_ => Ok("id: 1", Stream));
        Assert.Equal((2, 1), ((await proxy.Run("events")).Code, proxy.Requests.Count));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_backup_is_awaited_while_the_node_works_on_it_and_asked_again_if_its_answer_is_lost(bool isLost)
    {
        var words = node.Prepare("backup FILE");
        var network = await node.Http.GetStringAsync("/api/v1/network");
        using var backup = new MemoryStream();
        await new BackupLabel("ab", 5).Write(new MemoryStream([1]), backup);
        var first = new TaskCompletionSource<HttpResponseMessage>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var whole = new HttpResponseMessage { Content = new ByteArrayContent(backup.ToArray()) };
        using var proxy = new ScriptedProxy((number, _, end) => number == 2
            ? first.Task.WaitAsync(end)
            : Task.FromResult(
                number == 1 ? Ok(network) : number >= 12 && isLost ? whole : WithCause(Problem(503, Busy, 2), RefusalCause.Busy)));

        // Without a synchronization context, each request is answered within the call that advances the clock.
        var running = await Task.Factory.StartNew(
            () => proxy.Run(words), CancellationToken.None, TaskCreationOptions.None, TaskScheduler.Default);
        await Task.Run(() =>
        {
            while (proxy.Requests.Count < 12 && !running.IsCompleted)
            {
                if (proxy.Requests.Count >= 2) proxy.Limits.Advance(TimeSpan.FromSeconds(15));
            }
        });
        if (!isLost) first.SetResult(whole);
        var (code, _, error) = await running;
        Assert.True(code == 0, error);
        Assert.Contains("waiting for as long as the node works on it", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_export_that_gets_no_block_keeps_the_file_that_it_should_overwrite()
    {
        var words = node.Prepare("export NETWORK --overwrite");
        var before = await File.ReadAllBytesAsync(node.FilePath);
        using var proxy = new ScriptedProxy(
            async (number, uri, end) => number == 2 ? new(HttpStatusCode.GatewayTimeout) : await node.Http.GetAsync(uri.PathAndQuery, end));
        Assert.Equal(2, (await proxy.Run(words)).Code);
        Assert.Equal(before, await File.ReadAllBytesAsync(node.FilePath));
        await File.WriteAllBytesAsync(node.FilePath, new byte[2 * node.Blocks.Length]);
        Assert.Equal(0, (await proxy.Run(words)).Code);
        Assert.Equal(node.Blocks, await File.ReadAllBytesAsync(node.FilePath));
    }
}
