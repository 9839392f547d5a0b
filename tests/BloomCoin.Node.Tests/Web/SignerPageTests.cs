using System.Runtime.Versioning;
using System.Text;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace BloomCoin.Node.Tests.Web;

/// <summary>The pages of an address whose signers change.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Collection<ShopNode>]
[Trait("Needs", "Browser")]
public sealed class SignerPageTests(ShopNode shop) : IDisposable
{
    private const ulong Coin = ShopNode.Coin;

    private readonly PrivateKey _payer = PrivateKey.Generate(), _payee = PrivateKey.Generate();

    public void Dispose()
    {
        _payer.Dispose();
        _payee.Dispose();
    }

    [Fact]
    public async Task The_wallet_replaces_its_key_only_with_a_saved_one_and_the_old_key_is_told_why_it_cannot_pay()
    {
        await shop.Pay(new Payee(_payer.Address, 30 * Coin));
        await using Browser phone = await shop.OpenPhone(_payer, "/wallet"), thief = await shop.OpenPhone(_payer, "/wallet");
        await using var till = await shop.OpenPhone(_payer, "/till");
        await till.Charge("1", "");
        var (tab, file) = (await phone.OpenTab(), await Prepare(phone));

        // The thief adds a key after the page has read the signers.
        await SetSigners(thief, 1, [_payer, _payee]);
        await phone.Page.Locator("#rekey-now").ClickAsync();
        await phone.Shows("#rekeying .keys", AddressText.Format(_payee.Address));
        await phone.SaveBothSchemes("wallet-rekey-others");
        await phone.Page.Locator("#rekey-now").ClickAsync();
        await phone.Shows("#rekeyed", "Only the new key signs for this address");
        await phone.SaveBothSchemes("wallet-rekeyed");
        await Expect(tab.Locator("#rekeyed b")).ToHaveTextAsync((await phone.Page.Locator("#save").GetAttributeAsync("download"))!);
        await till.Says("This key was replaced");
        await till.SaveBothSchemes("till-replaced");
        Assert.Equal(file, await phone.Page.EvaluateAsync<string>("localStorage['bloomcoin.key']"));
        await Expect(phone.Page.Locator("#address")).ToHaveTextAsync(AddressText.Format(_payer.Address));
        await phone.Order(_payee.Address, "2");
        await phone.Confirm();

        await thief.Shows("#powerless", "the signers were changed in block");
        await thief.SaveBothSchemes("wallet-replaced");
        await thief.Order(_payee.Address, "3");
        await thief.Shows("#checkout .fault:visible", "can neither pay nor cancel");
        await Expect(thief.Page.Locator("#confirm")).ToBeDisabledAsync();

        var key = file.Split('\n').Single(line => line.StartsWith("key ", StringComparison.Ordinal))[4..];
        await thief.Visit($"/address/{_payer.Address}");
        await thief.Shows("#signers", AddressText.Format(Hash256.Parse(key)));
        await thief.Shows(".history tbody tr:nth-child(2) .purpose", "change of signers: one key");
        await thief.SaveBothSchemes("address-signers");
        await thief.AssertAccessible();
        await thief.Page.Locator(".history tr:has(.purpose) a[href^=tx]").First.ClickAsync();
        await thief.Shows("#page h1", "Change of signers");
        await thief.Shows(".record", AddressText.Format(Hash256.Parse(key)));
        await thief.Shows("#signed-by", AddressText.Format(_payer.Address));
        await Expect(thief.Page.Locator($".flow bdi, .flow a[href^=address]:not([href='address/{_payer.Address}'])")).ToHaveCountAsync(0);
        await thief.SaveBothSchemes("payment-signers");

        await thief.Visit($"/search?q={_payer.Address}+board");
        await thief.Says("Change of signers");
        await Expect(thief.Page.Locator("#order")).Not.ToContainTextAsync("SHOP");
        await thief.SaveBothSchemes("search-signers");
        var order = (await Bloom.Run(shop.Node, "order", $"{_payer.Address}", "board")).Line;
        Assert.Matches("(?s)change of signers, final.*1 of 2 keys", order);
        Assert.DoesNotContain("payee", order, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Of_two_browsers_that_replace_the_key_at_once_the_loser_says_so()
    {
        await shop.Pay(new Payee(_payer.Address, 30 * Coin));
        await using Browser phone = await shop.OpenPhone(_payer, "/wallet"), laptop = await shop.OpenPhone(_payer, "/wallet");
        await Task.WhenAll(Prepare(phone), Prepare(laptop));
        await phone.Page.RouteAsync(WalletSteps.Submissions, route => route.AbortAsync());
        await phone.Page.RunAndWaitForRequestAsync(() => phone.Page.Locator("#rekey-now").ClickAsync(), WalletSteps.Submissions);
        await laptop.Page.Locator("#rekey-now").ClickAsync();
        await laptop.Shows("#rekeyed", "Only the new key signs");
        await phone.Shows("#rekeying", "Your new key has not become the signer");
        await phone.Shows("#powerless", "the signers were changed in block");
        await phone.SaveBothSchemes("wallet-rekey-lost");
    }

    [Fact]
    public async Task A_page_that_is_closed_during_the_change_takes_the_new_key_at_its_next_visit()
    {
        await using var phone = await shop.OpenPhone(_payer, "/wallet");
        await phone.Page.RouteAsync(WalletSteps.LookUps, route => WalletSteps.Change(route, funds => funds["fee_rate"] = 1));
        await phone.Page.Locator("#rekey").ClickAsync();
        await phone.Shows("#rekeying .fault", "You have 0 SHOP, which is not enough for the fee");
        await phone.Page.UnrouteAllAsync();
        await shop.Pay(new Payee(_payer.Address, 30 * Coin));
        var file = await Prepare(phone);
        await phone.Page.RouteAsync(WalletSteps.Submissions, route => route.AbortAsync());
        var lost = await phone.Page.RunAndWaitForRequestAsync(() => phone.Page.Locator("#rekey-now").ClickAsync(), WalletSteps.Submissions);
        await phone.Visit("/wallet");
        await phone.Shows("#rekeying", "You have begun to replace this key");
        await phone.Shows("#remove", "Remove both keys");
        await phone.SaveBothSchemes("wallet-rekey-begun");
        await phone.Leave();
        await phone.Page.UnrouteAllAsync();
        using var late = new StringContent(lost.PostData!, null, "application/json");
        await shop.Api.Status(HttpMethod.Post, "transactions", late);
        await Eventually.True("the change is final", async () =>
            (await shop.Api.Get($"addresses/{_payer.Address}/history", ApiJson.Default.HistoryPage)).Transactions[0]
                is { Signers: not null, Final: true });

        await phone.Visit("/wallet");
        await phone.Page.Locator("#rekey").WaitForAsync();
        Assert.Equal(file, await phone.Page.EvaluateAsync<string>("localStorage['bloomcoin.key']"));
    }

    [Theory, InlineData(1), InlineData(2)]
    public async Task One_of_three_keys_pays_if_one_is_enough_and_otherwise_names_the_command(int threshold)
    {
        await shop.Pay(new Payee(_payer.Address, 30 * Coin));
        using PrivateKey second = PrivateKey.Generate(), third = PrivateKey.Generate();
        PrivateKey[] keys = [.. ((PrivateKey[])[_payee, second, third]).OrderBy(key => $"{key.Address}", StringComparer.Ordinal)];
        await using var first = await shop.OpenPhone(_payer, "/wallet");
        await SetSigners(first, threshold, keys);

        using var last = keys[^1].For(_payer.Address);
        await using var phone = await shop.OpenPhone(last, $"/wallet#{new PaymentRequest(shop.Treasury) { Amount = Coin }}");
        if (threshold == 1) await phone.Confirm();
        else await phone.Shows(".fault:visible", "2 of 3 keys, and this page has one. Write the order into a file with bloom pay");
        Assert.Equal(threshold == 1 ? 29 : 30, await shop.BalanceOf(_payer.Address));
    }

    private static async Task SetSigners(Browser browser, int threshold, PrivateKey[] keys) => await browser.Page.EvaluateAsync("""
        async ([threshold, ...keys]) => {
          const [{ load }, { send }, { writeRecord }] =
            await Promise.all(["/keys.js", "/order.js", "/signers.js"].map(one => import(one)));
          const signer = await load(), payees = [{ address: signer.address, amount: 1 }];
          const order = { payees, outputs: [...payees, ...writeRecord({ threshold: Number(threshold), keys })] };
          await send({ id: "board", payer: signer.address, order, amount: 1n }, { signer });
        }
        """, (string[])[$"{threshold}", .. keys.Select(key => $"{key.Address}")]);

    /// <summary>Goes up to the button that replaces the key, and returns the text of the new key's file.</summary>
    private static async Task<string> Prepare(Browser phone)
    {
        var old = await phone.Page.EvaluateAsync<string>("localStorage['bloomcoin.key']");
        await phone.Page.Locator("#rekey").ClickAsync();
        var saved = await phone.Page.RunAndWaitForDownloadAsync(() => phone.Page.Locator("#save-new").ClickAsync());
        var text = await File.ReadAllTextAsync(await saved.PathAsync());
        foreach (var wrong in (string[])[old, text[..^10]])
        {
            await Choose(wrong);
            await phone.Shows("#rekeying .fault", "This is not the file of the new key");
        }

        await phone.SaveBothSchemes("wallet-rekey");
        await Choose(text);
        return text;

        Task Choose(string content) => phone.Page.Locator("#new-file")
            .SetInputFilesAsync(new FilePayload { Name = "new.key", MimeType = "text/plain", Buffer = Encoding.UTF8.GetBytes(content) });
    }
}
