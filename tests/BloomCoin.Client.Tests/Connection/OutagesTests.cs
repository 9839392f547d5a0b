using BloomCoin.Abstractions;
using BloomCoin.Client.Connection;
using Microsoft.Extensions.Logging.Abstractions;

namespace BloomCoin.Client.Tests.Connection;

public sealed class OutagesTests
{
    [Fact]
    public async Task A_follower_continues_after_its_last_item_through_any_number_of_outages_but_not_after_another_failure()
    {
        Exception[] kinds = [new NodeUnreachableException(), new StoreUnavailableException(), new TimeoutException()];
        var (starts, seen) = (0, new List<int>());
        var items = new Outages(new PauseSkippingTime(TimeSpan.FromSeconds(10)), NullLogger<Outages>.Instance).Follow(
            _ => ++starts < 20 ? Task.FromException<int>(kinds[0]) : Task.FromResult(0), Read, item => item, default);

        await Assert.ThrowsAsync<ChainReorganisedException>(async () =>
        {
            await foreach (var item in items) seen.Add(item);
        });
        Assert.Equal(Enumerable.Range(1, 31), seen);

        async IAsyncEnumerable<int> Read(int after)
        {
            yield return after + 1;
            await Task.FromException(after < 30 ? kinds[after % kinds.Length] : new ChainReorganisedException());
        }
    }
}
