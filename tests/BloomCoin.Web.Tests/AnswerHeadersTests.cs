using System.Net;
using BloomCoin.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace BloomCoin.Web.Tests;

/// <summary>What every answer says to caches, and about a second attempt.</summary>
public sealed class AnswerHeadersTests
{
    private const string Token = "the secret of the node";

    private static readonly HttpClient Http = new();

    [Theory]
    [InlineData(200, false, false, null), InlineData(200, true, true, null), InlineData(301, true, false, null)]
    [InlineData(404, true, false, null), InlineData(429, false, false, 2), InlineData(503, false, false, 2)]
    public async Task A_careless_route_of_the_future_is_not_kept_and_its_passing_refusal_has_a_time_to_wait(
        int status, bool hasTag, bool isBehind, int? seconds)
    {
        await using var application = PageRouteTests.Build(SilentNode.Make().Client, TimeProvider.System);
        application.MapBloomCoinWeb();
        application.MapGet("/future", context =>
        {
            (context.Response.StatusCode, context.Response.Headers.CacheControl) = (status, "public, max-age=600");
            if (hasTag) context.Response.Headers.ETag = "\"1\"";
            if (isBehind) context.Response.Headers["Bloom-Behind"] = "0";
            return context.Response.WriteAsync("text", context.RequestAborted);
        });
        await application.StartAsync(TestContext.Current.CancellationToken);

        using var answer = await Send(application.Urls.Single(), "/future");

        Assert.True(answer.Headers.CacheControl is { NoStore: true, Public: false, MaxAge: null });
        Assert.Equal(seconds, answer.Headers.RetryAfter?.Delta?.Seconds);
    }

    [Theory, InlineData("/live"), InlineData("/api/v1/backup")]
    public async Task One_long_request_too_many_is_told_when_to_come_again(string path)
    {
        using var server = await NodeServer.Start(SilentNode.Make().Client, Token,
            settings: web => web with { MaxStreams = 1, CopyDatabase = StoppingNodeTests.CopyLargeDatabase });
        using var first = await Send(server.Address, path);
        using var second = await Send(server.Address, path);
        Assert.Equal((HttpStatusCode.ServiceUnavailable, TimeSpan.FromSeconds(2)), (second.StatusCode, second.Headers.RetryAfter?.Delta));
    }

    private static async Task<HttpResponseMessage> Send(string address, string path)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, address + path) { Headers = { Authorization = new("Bearer", Token) } };
        return await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, TestContext.Current.CancellationToken);
    }
}
