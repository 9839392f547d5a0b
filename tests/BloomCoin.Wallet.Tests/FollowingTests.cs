using System.Net;
using System.Net.Sockets;

namespace BloomCoin.Wallet.Tests;

public sealed class FollowingTests
{
    [Fact]
    public async Task Following_continues_after_the_last_whole_event_and_ends_when_the_node_lacks_the_position()
    {
        using var streams = new Streams(
            "id: start\n\n:\n\n",
            null,
            "data: {\"position\": \"a b\", \"state\": \"final\", \"payer\": \"alice\"}\nid: a b\n\nid: cut\ndata: {\"posit");
        using var api = new NodeApi(new Uri("http://127.0.0.1/bloom"), token: null, new SkippingTime(), streams);
        var payers = new List<string?>();
        var end = await Assert.ThrowsAsync<NodeException>(async () =>
        {
            await foreach (var payment in api.FollowPayments(TestBlocks.Bob)) payers.Add(payment.Payer);
        });
        Assert.Equal((HttpStatusCode.Conflict, "alice"), (end.Status, Assert.Single(payers)));
        Assert.Equal(["", "?after=start", "?after=start", "?after=a%20b"], streams.Asked.Select(uri => uri.Query));
        Assert.Equal($"/bloom/api/v1/addresses/{TestBlocks.Bob}/payments", streams.Asked[0].AbsolutePath);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_node_that_is_down_at_the_start_is_awaited_only_on_request(bool waits)
    {
        using var streams = new Streams(null, null, "data: {\"state\": \"final\"}\n\n");
        using var api = new NodeApi(new Uri("http://127.0.0.1/"), token: null, new SkippingTime(), streams) { WaitsForNode = waits };
        var failure = await Record.ExceptionAsync(async () => await api.FollowPayments(TestBlocks.Bob).FirstAsync());
        Assert.Equal(waits ? null : typeof(NodeException), failure?.GetType());
    }

    [Fact]
    public async Task Following_outlasts_a_node_that_ends_while_the_connection_opens()
    {
        using var streams = new Streams("id: start\n\n:\n\n", null, "data: {\"state\": \"final\", \"payer\": \"alice\"}\n\n")
        {
            Outage = new SocketException((int)SocketError.NotConnected),
        };
        using var api = new NodeApi(new Uri("http://127.0.0.1/"), token: null, new SkippingTime(), streams);
        Assert.Equal("alice", (await api.FollowPayments(TestBlocks.Bob).FirstAsync()).Payer);
    }

    /// <summary>Answers each request with the next stream, or not at all in place of a null; and then with 409.</summary>
    private sealed class Streams(params string?[] streams) : HttpMessageHandler
    {
        public List<Uri> Asked { get; } = [];

        public Exception Outage { get; init; } = new HttpRequestException("refused");

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Asked.Add(request.RequestUri!);
            var (status, body) = Asked.Count > streams.Length
                ? (HttpStatusCode.Conflict, new StringContent("{\"detail\": \"behind\"}", null, "application/problem+json"))
                : (HttpStatusCode.OK, new StringContent(streams[Asked.Count - 1] ?? throw Outage));
            return Task.FromResult(new HttpResponseMessage(status) { Content = body });
        }
    }
}
