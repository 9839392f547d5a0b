using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client.Tests.Fakes;
using BloomCoin.Testing;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Client.Tests.Payments;

public sealed class FinalityWaitTests
{
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(5);

    private readonly PaidChain _chain = new(TestBlocks.Bob);
    private readonly LiveLog _log = new();
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UnixEpoch);
    private readonly Transaction _payment = PaidChain.Pay(1, (TestBlocks.Bob, 500, null));
    private volatile bool _isFinal;

    public FinalityWaitTests()
    {
        _chain.Node.LiveEvents = _log;
        _chain.Node.Confirm = _ => new Confirmations(_isFinal ? 3 : 1, 3);
        _chain.Add(_payment);
    }

    [Fact]
    public async Task All_callers_share_one_reader_and_return_with_the_event_of_the_final_block()
    {
        Task<bool>[] waits = [Wait(), Wait(), Wait()];
        await _log.Started.Task;
        Assert.DoesNotContain(waits, wait => wait.IsCompleted);
        Assert.Equal(1, _log.Readers);

        _isFinal = true;
        _log.Publish(new TipMoved(3, _chain.Node.Best[3], Added: 0, Undone: 0, Transactions: 2) { FinalHeight = 3 });
        Assert.All(await Task.WhenAll(waits), Assert.True);
    }

    [Fact]
    public async Task A_block_that_is_not_final_in_time_ends_the_wait_with_false()
    {
        var wait = Wait();
        _log.Publish(new TipMoved(3, _chain.Node.Best[3], Added: 0, Undone: 0, Transactions: 2) { FinalHeight = 2 });
        _time.Advance(Longest);
        Assert.False(await wait);
    }

    [Fact]
    public async Task A_transaction_that_is_final_needs_no_event()
    {
        _isFinal = true;
        Assert.True(await Wait());
    }

    private async Task<bool> Wait() =>
        await FinalityWait.Of(_chain.Node, _time).FindWhenFinal(_payment.Id, Longest, TestContext.Current.CancellationToken) is not null;
}
