using System.IO.Pipelines;
using System.Net.ServerSentEvents;
using System.Text;
using System.Threading.Channels;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Web.Tests;

public sealed class EventStreamTests
{
    [Fact]
    public async Task A_silent_stream_gets_comments_so_that_no_proxy_closes_it()
    {
        var (time, events, answer) = (new FakeTimeProvider(), Channel.CreateUnbounded<SseItem<string>>(), new Pipe());
        var context = new DefaultHttpContext();
        context.Features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(answer.Writer.AsStream()));
        var sending = new EventStream(events.Reader.ReadAllAsync(TestContext.Current.CancellationToken), time).ExecuteAsync(context);
        using var read = new StreamReader(answer.Reader.AsStream(), Encoding.UTF8);

        for (var i = 0; i < 2; i++)
        {
            time.Advance(EventStream.Heartbeat);
            Assert.Equal([":", ""], [await Line(), await Line()]);
        }

        await events.Writer.WriteAsync(new SseItem<string>("news", "tip"), TestContext.Current.CancellationToken);
        Assert.Equal(["event: tip", "data: news", ""], [await Line(), await Line(), await Line()]);
        events.Writer.Complete();
        await sending;
        Assert.Equal("no", context.Response.Headers["X-Accel-Buffering"].ToString());

        async Task<string?> Line() => await read.ReadLineAsync(TestContext.Current.CancellationToken);
    }
}
