using System.Net;
using BloomCoin.Web.Limits;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Web.Tests;

public sealed class OpenStreamsTests
{
    [Fact]
    public async Task One_address_cannot_open_all_streams_and_gets_them_back_when_they_end()
    {
        var streams = new OpenStreams(total: 5, perCaller: 2);
        var first = Open(streams, 1)!;
        Assert.NotNull(Open(streams, 1));
        Assert.Null(Open(streams, 1));
        Assert.NotNull(Open(streams, 2));

        await first.Complete();
        Assert.NotNull(Open(streams, 1));
        Assert.NotNull(Open(streams, 3));
        Assert.NotNull(Open(streams, 4));
        Assert.Null(Open(streams, 5));   // five are open
    }

    [Fact]
    public void By_default_2000_phones_behind_one_address_leave_room_for_others()
    {
        var streams = new OpenStreams(WebSettings.DefaultStreams, WebSettings.DefaultStreamsPerAddress);
        Assert.InRange(Enumerable.Range(0, WebSettings.DefaultStreams).Count(_ => Open(streams, 1) is not null), 2000, 5000);
        Assert.NotNull(Open(streams, 2));
    }

    /// <summary>Returns null if the stream is refused.</summary>
    private static Response? Open(OpenStreams streams, byte address)
    {
        var (context, response) = (new DefaultHttpContext(), new Response());
        context.Features.Set<IHttpResponseFeature>(response);
        context.Connection.RemoteIpAddress = new IPAddress([203, 0, 113, address]);
        context.RequestServices =
            new ServiceCollection().AddSingleton(new WebSettings(IsLoopback: false, null, [], false, 1)).BuildServiceProvider();
        return streams.Enter(context) is { } refusal
            ? refusal.StatusCode == StatusCodes.Status503ServiceUnavailable ? null : throw new InvalidOperationException($"{refusal.StatusCode}")
            : response;
    }

    /// <summary>A response that the test completes.</summary>
    private sealed class Response : HttpResponseFeature
    {
        private readonly List<Func<Task>> _completed = [];

        public override void OnCompleted(Func<object, Task> callback, object state) => _completed.Add(() => callback(state));

        public Task Complete() => Task.WhenAll(_completed.Select(callback => callback()));
    }
}
