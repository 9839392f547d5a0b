using BloomCoin.Chain;
using BloomCoin.Peering.Transactions;

namespace BloomCoin.Peering.Tests.Transactions;

public sealed class UndeliveredCountsTests
{
    private static readonly Hash256 Liar = AskedPeer.HashOf(1), Slow = AskedPeer.HashOf(2);

    private readonly UndeliveredCounts _counts = new();

    [Fact]
    public void A_key_that_fails_with_a_whole_allowance_is_named_until_it_has_stopped_for_a_while()
    {
        Fail(Liar, Bounds.WantedPerTrusted);
        Fail(Slow, TransactionPeer.Window);
        Assert.Equal([Liar], _counts.FindWithholding());

        for (var second = 0; second < 120; second++) _counts.Decay();
        Assert.Empty(_counts.FindWithholding());
    }

    [Fact]
    public void A_key_whose_payments_are_always_in_a_block_already_is_not_named()
    {
        for (var second = 0; second < 300; second++)
        {
            _counts.CountAccepted(2000);
            Fail(Slow, 2000);
            _counts.Decay();
            Assert.Empty(_counts.FindWithholding());
        }
    }

    private void Fail(Hash256 key, int times)
    {
        for (var time = 0; time < times; time++) _counts.Count(key);
    }
}
