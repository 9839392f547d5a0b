using BloomCoin.Chain;

namespace BloomCoin.Ledger.Tests.Storage;

public sealed class SignerFilterTests
{
    [Fact]
    public void Beyond_its_limit_the_filter_lets_every_address_be_looked_up()
    {
        var (filter, stranger) = (new SignerFilter(), DoubleSha256.Of("stranger"u8));
        Hash256[] all = [.. Enumerable.Range(0, SignerFilter.Limit).Select(number => DoubleSha256.Of(BitConverter.GetBytes(number)))];
        filter.Cover(all[0], all[..1]);
        Assert.Equal(all[..1], filter.Select([stranger, all[0], all[0]]));
        Assert.False(filter.Covers(all[1]));

        filter.Cover(all[1], all);
        Assert.Equal([stranger], filter.Select([stranger]));
    }
}
