using System.Runtime.Versioning;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using static Microsoft.Playwright.Assertions;

namespace BloomCoin.Node.Tests.Web;

/// <summary>The wallet at a node whose sealer is away, so that payments stay pending.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Browser")]
public sealed class PendingOrderTests : IAsyncLifetime
{
    private readonly OwnNetwork _network =
        new(sealers: 1, allocation: 100 * ShopNode.Coin, change: own => own with { Quorum = 1, Symbol = "SHOP" });

    private readonly NodeStore _store = NodeStore.Sqlite(), _sealerStore = NodeStore.Sqlite();
    private readonly PrivateKey _payee = PrivateKey.Generate();
    private HostedNode _node = null!;

    public async ValueTask InitializeAsync() => _node = await HostedNode.Start(new NodeSettings(_store, _network.Network));

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        foreach (var part in (IDisposable[])[_store, _sealerStore, _payee, _network]) part.Dispose();
    }

    [Fact]
    public async Task A_second_browser_names_a_pending_payment_and_no_screen_becomes_a_button_that_pays_again()
    {
        await using Browser phone = await Pay(), laptop = await Open();
        await laptop.Order(_payee.Address, "20");
        await laptop.Shows("#earlier", "you sent 20 SHOP, which is not final yet");
        await laptop.HasChoice("Pay 20 SHOP as well", "Already paid");
        await phone.Visit("/wallet");
        await phone.Order(_payee.Address, "20");
        await phone.Shows(".verdict", "It waits for a block");

        await using var sealer = await StartSealer();
        await phone.Says("You paid");
        await laptop.Shows("#earlier", "you paid 20 SHOP");
    }

    [Fact]
    public async Task Cancel_says_at_once_that_the_node_holds_the_payment_and_submits_beside_it()
    {
        await using var phone = await Pay();
        await phone.Page.RunAndWaitForResponseAsync(() => phone.Page.Locator("#cancel-order").ClickAsync(), WalletSteps.Submissions);
        await phone.Shows(".verdict", "The node holds the payment, so it will probably be made");
        await phone.SaveBothSchemes("checkout-cancelling");
    }

    [Fact, Trait("Part", "Shipping")]   // the mempool replaces a transaction only after a minute
    public async Task A_cancellation_replaces_a_payment_that_spends_the_only_coin_and_a_reload_and_the_till_know_it()
    {
        await using Browser till = await Browser.Open(390, 720), phone = await Open();
        await till.Page.GotoAsync(Browser.At(_node, $"/till?address={_payee.Letters()}").AbsoluteUri);
        await phone.Page.Locator("#to").WaitForAsync();
        await phone.Visit($"/wallet#{await till.Charge("20", "")}");
        await phone.Page.Locator("#confirm").ClickAsync();
        await till.Shows(".verdict", "on its way");
        await phone.Page.Locator("#cancel-order").ClickAsync();
        await phone.Shows(".verdict", "The cancellation is sent");
        await phone.Page.ReloadAsync();
        await phone.Says("Cancelling…");
        await Expect(phone.Page.Locator("#cancel-order")).ToHaveCountAsync(0);
        await phone.SaveBothSchemes("checkout-reloaded");
        await using var sealer = await StartSealer();
        await phone.Says("Cancelled");
        await till.Says("Payment undone");
        await till.SaveBothSchemes("till-cancelled");
    }

    [Fact, Trait("Part", "Shipping")]
    public async Task A_payment_takes_a_higher_fee_when_the_payer_agrees()
    {
        await using var phone = await Pay();
        await phone.Page.RouteAsync(WalletSteps.LookUps, route => WalletSteps.Change(route, funds => funds["fee_rate"] = 100));
        await phone.Page.Locator("#raise").ClickAsync();
        await phone.Shows(".ticket", "0.000236 SHOP");
        await phone.Page.Locator("#confirm").ClickAsync();
        await phone.Shows(".verdict", "It waits for a block");
        await using var sealer = await StartSealer();
        await phone.Says("You paid");
        await phone.Shows(".ticket", "0.000236 SHOP");
        await phone.Page.UnrouteAllAsync(new() { Behavior = Microsoft.Playwright.UnrouteBehavior.IgnoreErrors });
    }

    private Task<HostedNode> StartSealer() => HostedNode.Start(_network.Sealer(0, _sealerStore, _node.Ports.GatewayAddress, 2000));

    private async Task<Browser> Open()
    {
        var browser = await Browser.Open(390, 720);
        await browser.Page.GotoAsync(Browser.At(_node, "/wallet").AbsoluteUri);
        await browser.Page.Locator("#file").SetInputFilesAsync(_network.KeyPath(0));
        return browser;
    }

    private async Task<Browser> Pay()
    {
        var phone = await Open();
        await phone.Order(_payee.Address, "20");
        await phone.Page.Locator("#confirm").ClickAsync();
        await phone.Shows(".verdict", "It waits for a block");
        return phone;
    }
}
