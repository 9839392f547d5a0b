using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Testing;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Ledger.Tests.Blocks;

public sealed class ArrivalsTests
{
    [Fact]
    public async Task The_age_of_a_block_counts_from_its_first_arrival()
    {
        var (time, batch, genesis) = (new FakeTimeProvider(), new BlockBatchBuilder(), ChainParameters.Devnet.Genesis);
        batch.Add(genesis.Bytes.Span);
        var (arrivals, block) = (new Arrivals(time), batch.Build());
        for (var copy = 0; copy < 2; copy++)
        {
            await arrivals.Track(block, () => Task.FromResult<AppendReport>(null!));
            time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal((TimeSpan.FromSeconds(2), TimeSpan.Zero), (arrivals.GetAge(genesis.Hash), arrivals.GetAge(default)));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Payments_wait_only_for_a_slow_block_until_it_is_stored_or_a_second_has_passed(bool isStored)
    {
        var (time, judged) = (new FakeTimeProvider(), new TaskCompletionSource<AppendReport>());
        var arrivals = new Arrivals(time);
        _ = arrivals.Track(BlockBatch.Empty, () => judged.Task);
        Assert.True(arrivals.WaitForSlow().IsCompletedSuccessfully);

        time.Advance(Arrivals.SlowAfter);
        var waiting = arrivals.WaitForSlow();
        Assert.False(waiting.IsCompleted);

        if (isStored) judged.SetResult(null!);
        else time.Advance(TimeSpan.FromSeconds(1));
        await Eventually.True("the wait has ended", () => waiting.IsCompletedSuccessfully);
    }
}
