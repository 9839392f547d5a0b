using System.Net;
using System.Reflection;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Testing;
using BloomCoin.Web.Limits;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Web.Tests;

/// <summary>Clients that stop reading an answer which is longer than the buffers of their connection.</summary>
public sealed class SlowReadersTests
{
    private const string Token = "the token of these tests";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Stalled_downloads_hold_no_permit_take_bounded_memory_and_arrive_whole()
    {
        var node = SilentNode.Make();
        node.Chain = DispatchProxy.Create<IChainClient, SizedBlocks>();
        using var server = await NodeServer.Start(node.Client, Token);
        using var http = new HttpClient { BaseAddress = new Uri($"{server.Address}/api/v1/blocks/") };
        var limiter = server.Services.GetRequiredService<ReadLimiter>();

        HttpResponseMessage[] stalled = [await Begin(megabytes: 20), await Begin(megabytes: 20)];
        using var refused = await Begin(megabytes: 20);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, refused.StatusCode);
        await AssertWhole(await Begin(megabytes: 1), megabytes: 1);
        http.DefaultRequestHeaders.Authorization = new("Bearer", Token);
        await AssertWhole(await Begin(megabytes: 20), megabytes: 20);

        await AssertWhole(stalled[0], megabytes: 20);
        stalled[1].Dispose();
        await Eventually.True("the read of the client that has left is dropped", () => limiter.Count == (0, 0));

        Task<HttpResponseMessage> Begin(int megabytes) =>
            http.GetAsync(new Uri($"{megabytes}/raw", UriKind.Relative), HttpCompletionOption.ResponseHeadersRead, Cancellation);
    }

    private static async Task AssertWhole(HttpResponseMessage answer, int megabytes)
    {
        var bytes = await answer.Content.ReadAsByteArrayAsync(Cancellation);
        answer.Dispose();
        Assert.True(bytes.SequenceEqual(SizedBlocks.BytesOf(megabytes)));
    }
}

/// <summary>A chain whose blocks have as many megabytes as their height says.</summary>
public class SizedBlocks : DispatchProxy
{
    public static byte[] BytesOf(int height)
    {
        var bytes = new byte[height * 1_000_000];
        new Random(height).NextBytes(bytes);
        return bytes;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => args is [int height, _]
        ? Task.FromResult<FoundBlock?>(new FoundBlock(default, height, new ChainWork(1), true, BytesOf(height)))
        : throw new NotSupportedException(targetMethod?.Name);
}
