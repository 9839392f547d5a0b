using System.Diagnostics;
using BloomCoin.Grains.Orders;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Grains.Tests.Orders;

public sealed class GatheredCallTests
{
    [Theory, InlineData(false), InlineData(true)]
    public async Task Only_a_traced_request_gives_the_call_its_context(bool isTraced)
    {
        var call = new GatheredCall<int, string>(new FakeTimeProvider(), most: 2, _ =>
            Task.FromResult<string[]>([$"{Activity.Current?.OperationName}/{RequestContext.Get("caller")}"]));
        using var request = new Activity("request") { ActivityTraceFlags = isTraced ? ActivityTraceFlags.Recorded : default }.Start();
        RequestContext.Set("caller", "till");
        Assert.Equal(isTraced ? "request/till" : "/", await call.Ask(1, CancellationToken.None));
        Assert.Equal((request, "till"), (Activity.Current, RequestContext.Get("caller")));
    }
}
