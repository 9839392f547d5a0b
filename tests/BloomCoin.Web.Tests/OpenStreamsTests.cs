using System.Net;
using System.Security.Claims;
using BloomCoin.Web.Access;
using BloomCoin.Web.Limits;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Web.Tests;

public sealed class OpenStreamsTests
{
    private static readonly ServiceProvider WithToken = ServicesOf("secret"), WithoutToken = ServicesOf(token: null);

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

    [Theory, InlineData(true, 9000), InlineData(false, 10_000)]
    public void Strangers_leave_places_for_tokens_if_the_node_has_one(bool hasToken, int taken)
    {
        var streams = new OpenStreams(WebSettings.DefaultStreams, WebSettings.DefaultStreamsPerAddress);
        var strangers = Enumerable.Range(0, WebSettings.DefaultStreams).Select(number => (byte)(1 + (number % 4)));
        Assert.Equal(taken, strangers.Count(address => Open(streams, address, hasToken) is not null));
        Assert.Equal(WebSettings.DefaultStreams - taken, strangers.Count(_ => Open(streams, 1, hasToken, token: "books") is not null));
    }

    [Fact]
    public void Each_token_at_an_address_has_a_share_of_its_own()
    {
        var streams = new OpenStreams(total: 10, perCaller: 1);
        string?[] tokens = [null, null, "books", "till", "books"];
        Assert.Equal([true, false, true, true, false], tokens.Select(token => Open(streams, 1, hasToken: true, token) is not null));
    }

    [Fact]
    public async Task An_Orleans_client_beyond_its_share_of_waits_is_refused_and_others_are_not()
    {
        var (waits, end) = (new OpenStreams(total: 5, perCaller: 2), new TaskCompletionSource());
        var (busy, other) = (GrainId.Create("client", "busy"), GrainId.Create("client", "other"));
        Task[] open = [waits.Run(busy, () => end.Task), waits.Run(busy, () => end.Task)];
        await Assert.ThrowsAsync<LimitExceededException>(() => waits.Run(busy, () => Task.CompletedTask));
        await waits.Run(other, () => Task.CompletedTask);

        end.SetResult();
        await Task.WhenAll(open);
        await waits.Run(busy, () => Task.CompletedTask);
    }

    /// <summary>Returns null if the stream is refused.</summary>
    private static Response? Open(OpenStreams streams, byte address, bool hasToken = false, string? token = null)
    {
        var (context, response) = (new DefaultHttpContext(), new Response());
        context.Features.Set<IHttpResponseFeature>(response);
        context.Connection.RemoteIpAddress = new IPAddress([203, 0, 113, address]);
        if (token is not null) context.User = new(new ClaimsIdentity([new Claim(ClaimTypes.Name, token)], TokenAuthentication.Scheme));
        context.RequestServices = hasToken ? WithToken : WithoutToken;
        return streams.Enter(context) is { } refusal
            ? refusal.StatusCode == StatusCodes.Status503ServiceUnavailable ? null : throw new InvalidOperationException($"{refusal.StatusCode}")
            : response;
    }

    private static ServiceProvider ServicesOf(string? token) => new ServiceCollection()
        .AddSingleton(new WebSettings(IsLoopback: false, token, [], false, 1)).AddSingleton<AccessTokens>().BuildServiceProvider();

    /// <summary>A response that the test completes.</summary>
    private sealed class Response : HttpResponseFeature
    {
        private readonly List<Func<Task>> _completed = [];

        public override void OnCompleted(Func<object, Task> callback, object state) => _completed.Add(() => callback(state));

        public Task Complete() => Task.WhenAll(_completed.Select(callback => callback()));
    }
}
