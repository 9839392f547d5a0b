using System.Runtime.Versioning;
using BloomCoin.Keys;

namespace BloomCoin.Node.Tests.Web;

[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Collection<ShopNode>]
[Trait("Needs", "Browser")]
public sealed class AmbiguousTableTests(ShopNode shop)
{
    [Fact]
    public async Task The_wallet_page_refuses_two_columns_of_amounts_until_one_is_named()
    {
        using PrivateKey guest = PrivateKey.Generate(), owner = PrivateKey.Generate();
        await shop.Pay(new Payee(guest.Address, ShopNode.Coin, null));
        await using var phone = await shop.OpenPhone(guest, "/wallet");
        await phone.EnterTable("wages", $"address\tamount\tnet\n{owner.Letters()}\t0.3\t0.2");
        await phone.Shows("#pay-many + .result .fault", "both have amounts");

        await phone.Page.Locator("#amount-column").FillAsync("net");
        await phone.Page.Locator("#pay-many button").ClickAsync();
        await phone.Shows("#confirm", "Pay 0.20 SHOP");
    }
}
