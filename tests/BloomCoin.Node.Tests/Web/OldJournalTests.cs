using System.Runtime.Versioning;
using BloomCoin.Api;
using BloomCoin.Keys;
using Microsoft.Playwright;

namespace BloomCoin.Node.Tests.Web;

/// <summary>The orders that a page without marks has stored in the browser.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Collection<ShopNode>]
[Trait("Needs", "Browser")]
public sealed class OldJournalTests(ShopNode shop) : IDisposable
{
    private const ulong Coin = ShopNode.Coin;

    /// <summary>Opens the database as that page does, and runs a request.</summary>
    private const string Transact = """
        const transact = ask => new Promise(resolve => {
          const opening = indexedDB.open("bloomcoin", 1);
          opening.onupgradeneeded = () => opening.result.createObjectStore("orders", { keyPath: "id" });
          opening.onsuccess = () => {
            const request = ask(opening.result.transaction("orders", "readwrite").objectStore("orders"));
            request.transaction.oncomplete = () => resolve(request.result);
          };
        });
        """;

    private readonly PrivateKey _guest = PrivateKey.Generate(), _owner = PrivateKey.Generate();

    private string Request => $"/wallet#{new PaymentRequest(_owner.Address) { Amount = 2 * Coin, Reference = "INV-42" }}";

    public void Dispose()
    {
        _guest.Dispose();
        _owner.Dispose();
    }

    [Fact]
    public async Task An_old_phone_pays_and_gets_no_journal()
    {
        await shop.Pay(new Payee(_guest.Address, 20 * Coin));
        await using var phone = await shop.OpenPhone(_guest, "/icon.svg");
        await phone.Page.AddInitScriptAsync(
            """for (const name of ["fromHex", "fromBase64", "toHex"]) delete Uint8Array[name], delete Uint8Array.prototype[name];""");
        await Scan(phone);
        await phone.Confirm();
        Assert.Equal(0, await phone.Page.EvaluateAsync<int>("async () => (await indexedDB.databases()).length"));
    }

    [Theory, InlineData(true), InlineData(false)]   // the first format names no network
    public async Task A_stored_order_is_finished_with_its_bytes_and_paid_again_only_on_purpose(bool namesNetwork)
    {
        await using var phone = await OpenWallet();
        await Store(phone, namesNetwork ? "network: genesis" : "");
        await Scan(phone);
        await phone.Says("You paid before");
        await Scan(phone);
        await phone.HasChoice("Pay 2 SHOP as well", "Already paid");
        Assert.Equal(2, await shop.BalanceOf(_owner.Address));

        await phone.Confirm();
        Assert.Equal(4, await shop.BalanceOf(_owner.Address));
    }

    [Theory, InlineData("signedAt: 0"), InlineData("network: '0'")]
    public async Task The_orders_of_another_network_are_left_alone_and_the_old_page_finds_an_entry_that_never_ends(string fields)
    {
        await using var phone = await OpenWallet();
        await Store(phone, fields);
        await Scan(phone);
        await phone.Confirm();
        Assert.Equal(2, await shop.BalanceOf(_owner.Address));
        Assert.Equal("1 marked 0 true", await phone.Page.EvaluateAsync<string>($$"""
            async () => {
              {{Transact}}
              const [, { id, payer, hex, network }] = await transact(store => store.getAll());
              return [id.split("_")[1], payer, hex.length, network === document.documentElement.dataset.genesis].join(" ");
            }
            """));
    }

    [Fact]
    public async Task An_order_that_an_old_tab_stores_while_the_payer_is_asked_is_not_signed()
    {
        await using var phone = await OpenWallet();
        await phone.Page.GotoAsync(Browser.At(shop.Node, "/icon.svg").AbsoluteUri);

        // Only the first search gets its answer, so the screen cannot learn of the order before the tap.
        var searches = 0;
        await phone.Page.RouteAsync(url => url.Contains("history?sent=true", StringComparison.Ordinal),
            route => Interlocked.Increment(ref searches) == 1 ? route.ContinueAsync() : route.AbortAsync());
        await Scan(phone);
        await phone.Page.Locator("#confirm").WaitForAsync();
        await Store(phone, "network: genesis");
        await phone.Confirm("You paid before");
        Assert.Equal(2, await shop.BalanceOf(_owner.Address));
    }

    [Fact]
    public async Task A_screen_that_learns_of_an_order_of_an_old_tab_leads_to_its_payment()
    {
        await using var phone = await OpenWallet();
        await Scan(phone);
        await phone.Page.Locator("#confirm").WaitForAsync();
        await Store(phone, "network: genesis");
        await shop.Pay(new Payee(_guest.Address, Coin));
        await phone.Says("Check the payment again");
        await phone.Page.Locator("#again").ClickAsync();
        await phone.Says("You paid before");
        Assert.Equal(2, await shop.BalanceOf(_owner.Address));
    }

    [Fact]
    public async Task After_a_final_rival_a_stored_order_is_paid_with_a_mark()
    {
        await using var phone = await OpenWallet();
        await Store(phone, "network: genesis");
        await shop.Api.AwaitFinal(await shop.Api.Pay(_guest, new Payee(shop.Treasury, Coin)));
        await Scan(phone);
        await phone.Says("Cancelled");
        await phone.Page.Locator("#retry").ClickAsync();
        await phone.Confirm();
        Assert.Equal(2, await shop.BalanceOf(_owner.Address));
    }

    [Fact]
    public async Task A_stored_order_that_is_stuck_is_cancelled_by_spending_its_coins()
    {
        await using var phone = await OpenWallet();
        var hex = await Store(phone, "network: genesis");
        await phone.Page.RouteAsync(WalletSteps.Submissions, async route =>
        {
            var isStuck = route.Request.PostData!.Contains(hex, StringComparison.Ordinal) && await CountPayments() == 1;
            await (isStuck ? route.FulfillAsync(new() { Status = 422, Body = """{"outcome": "FeeTooLow"}""" }) : route.ContinueAsync());
        });
        await phone.Page.ReloadAsync();
        await phone.Visit($"/{await phone.Page.GetByText("Finish or cancel it").GetAttributeAsync("href")}");
        await phone.Page.Locator("#cancel-order").ClickAsync();
        await phone.Says("Cancelled");
        Assert.Equal(0, await shop.BalanceOf(_owner.Address));

        async Task<int> CountPayments() =>
            (await shop.Api.Get($"addresses/{_guest.Address}/history", ApiJson.Default.HistoryPage)).Transactions.Count;
    }

    private async Task<Browser> OpenWallet()
    {
        await shop.Pay(new Payee(_guest.Address, 20 * Coin));
        var phone = await shop.OpenPhone(_guest, "/wallet");
        await phone.Page.Locator("#address").WaitForAsync();
        return phone;
    }

    private async Task Scan(Browser phone)
    {
        await phone.Page.GotoAsync(Browser.At(shop.Node, "/icon.svg").AbsoluteUri);
        await phone.Page.GotoAsync(Browser.At(shop.Node, Request).AbsoluteUri);
    }

    /// <summary>Stores the request as that page does, with a transaction that no node has. Returns its bytes.</summary>
    private async Task<string> Store(Browser phone, string fields)
    {
        var hex = (await shop.Api.Sign(_guest, new Payee(_owner.Address, 2 * Coin, "INV-42"))).Hex!;
        Assert.True(Chain.Transaction.TryParse(Convert.FromHexString(hex), out var transaction, out _));
        await phone.Page.EvaluateAsync($$"""
            async () => {
              {{Transact}}
              const { genesis } = document.documentElement.dataset;
              const payer = "{{_guest.Address}}", address = "{{_owner.Address}}", amount = 200000000;
              const outputs = [{ address, amount }, { address: "494e562d3432".padEnd(64, "0"), amount: 0 }];
              const text = JSON.stringify([payer, false, outputs.map(output => [output.address, output.amount])]);
              const id = new Uint8Array(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(text)), 0, 16).toHex();
              await transact(store => store.put({
                id, payer, order: { payees: [{ address, amount, reference: "INV-42" }], outputs },
                signedAt: Date.now(), hex: "{{hex}}", txid: "{{transaction.Id}}", amount: 200000000n, fee: 236n, {{fields}}
              }));
            }
            """);
        return hex;
    }
}
