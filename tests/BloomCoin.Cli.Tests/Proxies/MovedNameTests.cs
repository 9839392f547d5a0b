using System.Net;
using System.Net.Sockets;
using BloomCoin.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Cli.Tests.Proxies;

/// <summary>A node fails, and its host name moves to another proxy, while the first proxy keeps its connections and answers 502.</summary>
public sealed class MovedNameTests
{
    private const string Payment = """{"position":"1","state":"final","output":"00:0","amount":5,"reference":null,"height":1}""";

    [Fact]
    public async Task A_follower_of_payments_follows_the_name()
    {
        var named = 0;
        await using var next = await Serve(context =>
        {
            context.Response.ContentType = "text/event-stream";
            return context.Response.WriteAsync($"id: 1\ndata: {Payment}\n\n");
        });
        await using var former = await Serve(context =>
        {
            named = PortOf(next);
            context.Response.StatusCode = StatusCodes.Status502BadGateway;
            return context.Response.WriteAsync("the node is down");
        });
        named = PortOf(former);

        // The product's handler, with a name service of the test and a thirtieth of the time.
        var address = new Uri("http://node.invalid/");
        using var handler = (SocketsHttpHandler)NodeApi.CreateHandler(address);
        Assert.InRange(handler.PooledConnectionLifetime, TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));
        (handler.PooledConnectionLifetime, handler.UseProxy) = (handler.PooledConnectionLifetime / 30, false);
        handler.ConnectCallback = async (_, cancellation) =>
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(IPAddress.Loopback, named, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        };
        using var node = new NodeApi(address, token: null, TimeProvider.System, handler) { WaitsForNode = true };
        using var limit = new CancellationTokenSource(Eventually.Limit);

        Assert.Equal(5UL, (await node.FollowPayments(default, cancellation: limit.Token).FirstAsync(limit.Token)).Amount);
    }

    private static int PortOf(WebApplication proxy) => new Uri(proxy.Urls.Single()).Port;

    private static async Task<WebApplication> Serve(RequestDelegate answer)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var proxy = builder.Build();
        proxy.Run(answer);
        await proxy.StartAsync();
        return proxy;
    }
}
