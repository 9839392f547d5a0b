using BloomCoin.Client.Tests.Fakes;
using BloomCoin.Client.Tests.Payments;

namespace BloomCoin.Client.Tests.Guide;

public sealed class ShopTests
{
    [Fact]
    public async Task The_shop_of_the_guide_delivers_what_is_paid_in_full_and_ends()
    {
        var chain = new PaidChain(TestBlocks.Bob);
        chain.Add(PaidChain.Pay(1, (TestBlocks.Bob, 499, "INV-1")), PaidChain.Pay(2, (TestBlocks.Bob, 500, "INV-1")), PaidChain.Pay(3, (TestBlocks.Bob, 700, "INV-2")));
        chain.Add();
        var place = Path.GetTempFileName();
        await GuideExamples.Sell(chain.Node, TestBlocks.Bob, new(StringComparer.Ordinal) { ["INV-1"] = 500, ["INV-2"] = 700 }, place, TestContext.Current.CancellationToken);
        Assert.True(PaymentPosition.TryParse(await File.ReadAllTextAsync(place, TestContext.Current.CancellationToken), out var position));
        Assert.Equal(3, position.Final);
        File.Delete(place);
    }
}
