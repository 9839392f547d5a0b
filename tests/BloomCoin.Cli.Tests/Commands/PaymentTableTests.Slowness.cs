using BloomCoin.Cli.Tests.Proxies;

namespace BloomCoin.Cli.Tests.Commands;

/// <summary>Downloads from a node whose database is slow.</summary>
public sealed partial class PaymentTableTests
{
    [Fact]
    public async Task A_download_gets_through_a_block_that_takes_90_seconds_each_time()
    {
        AppendRewards(3, final: 3);
        var (whole, limits) = (await _http.GetByteArrayAsync("api/v1/payments.csv", Cancellation), new LimitClock());
        using var proxy = new ScriptedProxy(async (number, address, end) =>
        {
            if (number > 1) await BeSlow(end);   // a node sends its headers with the first rows
            using var answer = await Forward(address, end);
            var slow = Table(new StreamContent(new BrokenBody(await answer.Content.ReadAsByteArrayAsync(end), BeSlow)));
            slow.Headers.Add(LastHeader, answer.Headers.GetValues(LastHeader));
            return slow;
        })
        { Limits = limits };
        Assert.Equal(0, (await proxy.Run("payments", Path)).Code);
        Assert.Equal(whole, await File.ReadAllBytesAsync(Path, Cancellation));

        async Task BeSlow(CancellationToken end)
        {
            using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(1));
            for (var step = 0; step < 6 && await pace.WaitForNextTickAsync(end); step++) limits.Advance(TimeSpan.FromSeconds(15));
            end.ThrowIfCancellationRequested();
        }
    }
}
