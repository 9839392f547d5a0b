namespace BloomCoin.Ledger.Tests.Storage;

/// <summary>Which calls of a store need an operator.</summary>
public sealed class StoreCallsTests
{
    private readonly StoreCalls _calls = new();

    [Theory, InlineData(true), InlineData(false)]
    public async Task An_operation_that_keeps_failing_is_reported_until_it_succeeds_or_is_given_up(bool succeeds)
    {
        for (var check = 0; check <= StoreCalls.Tolerated; check++)
        {
            Assert.Null(_calls.Check());
            await Fail();
            await _calls.Track("Chain", "ReadTip", Task.CompletedTask);
        }

        Assert.Equal("Chain.Append keeps failing: denied", _calls.Check());
        if (succeeds) await _calls.Track("Chain", "Append", Task.CompletedTask);
        Assert.Equal(succeeds ? 0 : StoreCalls.Remembered - 1, Enumerable.Range(0, 100).Count(_ => _calls.Check() is not null));
    }

    [Fact]
    public async Task One_failure_and_the_failures_of_readers_are_not_reported_unless_they_show_damage()
    {
        await Fail();
        for (var check = 0; check < 10; check++)
        {
            await ReaderQueue.AsReader(() => Fail());
            Assert.Null(_calls.Check() ?? _calls.Damage);
        }

        await ReaderQueue.AsReader(() => Fail(isDamage: true));
        Assert.Equal("denied", _calls.Damage);
    }

    private Task Fail(bool isDamage = false) =>
        _calls.Track("Chain", "Append", Task.FromException(new ChainStoreException("denied", false, null) { IsDamage = isDamage }));
}
