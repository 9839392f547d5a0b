using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;
using BloomCoin.Api;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Web;
using BloomCoin.Wallet;
using Microsoft.Playwright;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>Runs the shop as its README says.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Collection<ShopNode>]
[Trait("Needs", "Time"), Trait("Part", "Shipping")]
public sealed class ShopTests(ShopNode network)
{
    private const ulong Coin = ShopNode.Coin;

    [Fact]
    [Trait("Needs", "Browser")]
    public async Task A_customer_orders_pays_at_the_checkout_and_gets_a_voucher_and_the_second_payment_back()
    {
        await using var shop = new RunningShop(network);
        using var customer = PrivateKey.Generate();
        await network.Pay(new Payee(customer.Address, 20 * Coin));
        await using var phone = await network.OpenPhone(customer, "/wallet");

        // The order's page reloads itself, which would cancel a navigation in the same tab.
        var order = await phone.OpenTab();
        await order.WaitForLoadStateAsync();
        await order.GotoAsync(await shop.Start());
        await order.GetByText("Buy a voucher").ClickAsync();
        var checkout = await order.GetByRole(AriaRole.Link).GetAttributeAsync("href");

        await phone.Page.GotoAsync("about:blank");
        await phone.Page.GotoAsync(checkout!);
        await phone.Confirm();
        await phone.Page.ReloadAsync();
        await phone.Page.Locator("#again").ClickAsync();
        await phone.Page.Locator("#confirm").ClickAsync();
        await phone.Says("Refunded");
        await Assertions.Expect(order.Locator("p")).ToContainTextAsync("Your voucher");
        Assert.Equal((10, 10), (await network.BalanceOf(customer.Address), await network.BalanceOf(shop.Key.Address)));
    }

    [Fact, Trait("Needs", "Strace")]
    public async Task Killed_at_any_line_the_shop_delivers_once_and_refunds_once()
    {
        const int AtOnce = 4;
        if (!File.Exists("/usr/bin/strace")) Assert.Skip(MissingTool.SkipReason("strace is not installed"));
        using var node = new NodeApi(Browser.At(network.Node));
        using var customer = new BloomWallet(node, network.TreasuryKey);
        var survived = await Task.WhenAll(Enumerable.Range(1, AtOnce).Select(async effect =>
        {
            while (await Buy(customer, effect)) effect += AtOnce;
            return effect;
        }));
        Report.Line($"killed after each of the first {survived.Min() - 1} effects");
        Assert.True(survived.Min() > 15, $"four files and their requests need more than {survived.Min() - 1} effects");
    }

    [Theory, InlineData("Shop__Network"), InlineData("BLOOM_GENESIS")]
    public async Task A_shop_that_expects_another_network_follows_no_payments_and_its_links_name_that_network(string variable)
    {
        await using var shop = new RunningShop(network) { Variables = [(variable, "0123456789")] };
        await shop.Start();
        await shop.Line("but 0123456789 is expected");
        var page = (await shop.Ask(HttpMethod.Get, (await shop.Ask(HttpMethod.Post, "orders")).Location)).Page;
        Assert.True(PaymentRequest.TryParse(WebUtility.HtmlDecode(page.Split("href=\"")[1].Split('"')[0]), out var request, out _));
        Assert.Equal("01234567", request.Network);
    }

    [Fact]
    public async Task A_shop_stores_its_network_and_ends_at_a_node_of_another_one()
    {
        await using var shop = new RunningShop(network);
        await shop.Start();
        await Eventually.True("the shop has stored its network", () => shop.Files("network").Length > 0);
        var stored = shop.Files("network")[0];
        using var node = new NodeApi(Browser.At(network.Node));
        Assert.Equal((await node.Get("network", ApiJson.Default.NetworkFacts, default)).Genesis, await File.ReadAllTextAsync(stored));

        await File.WriteAllTextAsync(stored, new string('7', 64));
        var (code, lines) = await shop.RunAgain();
        Assert.Equal((2, true), (code, lines.Contains("the orders belong to the network 7777", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_folder_from_before_a_delivery_issues_the_same_voucher_and_another_shop_does_not()
    {
        var folder = StoreFolder.Create("bloom-orders-");
        var (own, order) = (Path.Combine(folder.FullName, "own"), new Shop.Order("0123456789ABCDEF", Coin));
        var first = Deliver(own);
        File.Delete(Assert.Single(Directory.GetFiles(own, "*.voucher")));

        Assert.Equal(first, Deliver(own));
        Assert.NotEqual(first, Deliver(Path.Combine(folder.FullName, "other")));
        folder.Delete(recursive: true);

        string? Deliver(string path)
        {
            var orders = new Shop.Orders(path);
            Assert.True(orders.TryDeliver(order));
            return orders.FindVoucher(order);
        }
    }

    /// <summary>Pays 13 for a voucher of 10, and returns whether the shop has come as far as the effect after which it is killed.</summary>
    private async Task<bool> Buy(BloomWallet customer, int effect)
    {
        await using var shop = new RunningShop(network);
        await shop.Start(killAfter: effect);
        var order = (await shop.Ask(HttpMethod.Post, "orders")).Location;
        var link = WebUtility.HtmlDecode((await shop.Ask(HttpMethod.Get, order)).Page.Split("href=\"")[1].Split('"')[0]);
        Assert.True(PaymentRequest.TryParse(link, out var request, out var fault), fault);
        await customer.Pay(request.Reference!, new Payee(request.Address, 13 * Coin, request.Reference));
        await Eventually.True("the refund is recorded", async () =>
        {
            await shop.Revive();
            return shop.Files("*.refund").Length > 0;
        });

        var voucher = await File.ReadAllTextAsync(Assert.Single(shop.Files("*.voucher")));
        Assert.Contains($"<b>{voucher}</b>", (await shop.Ask(HttpMethod.Get, order)).Page, StringComparison.Ordinal);
        Assert.Equal((20, 10), (voucher.Length, await network.BalanceOf(shop.Key.Address)));
        return shop.WasKilled;
    }

    /// <summary>A shop with a key of its own, and a supervisor that starts it again.</summary>
    private sealed class RunningShop(ShopNode network) : IAsyncDisposable
    {
        /// <summary>
        /// The system calls by which the shop changes its files, and reaches the node and its customers. A kill after each of them in turn
        /// leaves every state that a kill at any line can leave.
        /// </summary>
        private const string Effects = "pwrite64,?link,linkat,?unlink,unlinkat,sendto,sendmsg";

        private static readonly HttpClient Http = new(new SocketsHttpHandler { AllowAutoRedirect = false });

        private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-shop-");
        private ChildProcess? _process;
        private Task _killing = Task.CompletedTask;
        private volatile bool _isEnding;
        private string _url = "";

        public PrivateKey Key { get; } = PrivateKey.Generate();

        public bool WasKilled { get; private set; }

        public (string Name, string Value)[] Variables { get; init; } = [];

        private string[] Settings => ["--urls=http://127.0.0.1:0", $"--Shop:Node={Browser.At(network.Node)}"];

        public Task<string> Line(string part) => _process!.Line(part);

        public string[] Files(string pattern) => Directory.GetFiles(Path.Combine(_folder.FullName, "orders"), pattern);

        /// <summary>Starts the shop, and returns its address.</summary>
        /// <param name="killAfter">The number of the effect after which the shop is killed; null to let it run.</param>
        public async Task<string> Start(int? killAfter = null)
        {
            if (_process is null) KeyFile.Create(Path.Combine(_folder.FullName, "shop.key"), Key);
            else await End();
            string[] pausing = ["strace", "-D", "-f", "-e", $"trace={Effects}", "-e", $"inject={Effects}:signal=STOP"];
            _process = ChildProcess.Start(
                "BloomCoin.Shop", Settings, _folder.FullName, killAfter is null ? null : pausing,
                [("DOTNET_EnableDiagnostics", "0"), .. Variables]);
            if (killAfter is { } effect) _killing = Kill(_process, effect);
            await Eventually.True("the shop listens", () => _process.HasExited || _process.Says("Now listening"));
            if (_process.HasExited) await Revive();
            else _url = $"{(await _process.Line("Now listening")).Split(' ')[^1]}/";
            return _url;
        }

        /// <summary>Ends the shop, and runs it again until it ends by itself.</summary>
        public async Task<(int Code, string Lines)> RunAgain()
        {
            await End();
            _process = ChildProcess.Start("BloomCoin.Shop", Settings, _folder.FullName);
            return await _process.ExitAndLines();
        }

        /// <summary>Starts the shop again if it was killed.</summary>
        public async Task Revive()
        {
            if (!_process!.HasExited) return;
            Assert.Equal((ChildProcess.Killed, false), (await _process.Exit(), WasKilled));
            WasKilled = true;
            await Start();
        }

        /// <summary>Repeats a request until it is answered.</summary>
        public async Task<(string Location, string Page)> Ask(HttpMethod method, string path)
        {
            try
            {
                using var request = new HttpRequestMessage(method, _url + path);
                using var answer = await Http.SendAsync(request);
                return ($"{answer.Headers.Location}", await answer.Content.ReadAsStringAsync());
            }
            catch (Exception failure) when (failure is HttpRequestException or SocketException)   // the latter if killed while connecting
            {
                await _process!.Exit();
                await Revive();
                return await Ask(method, path);
            }
        }

        public async ValueTask DisposeAsync()
        {
            await End();
            Key.Dispose();
            _folder.Delete(recursive: true);
        }

        private async Task End()
        {
            _isEnding = true;
            await _killing;
            if (_process is not null) await _process.DisposeAsync();
        }

        /// <summary>strace pauses the shop after each effect, and says so. Lets it go on until the pause with a number.</summary>
        private async Task Kill(ChildProcess shop, int effect)
        {
            for (var pause = 1; pause <= effect; pause++)
            {
                await Eventually.True("the shop has an effect", () => _isEnding || Pauses() >= pause);
                if (_isEnding) return;
                if (pause < effect) await shop.Continue();
            }

            shop.Kill();

            int Pauses() => shop.Errors.Count(line => line.Contains("--- SIGSTOP", StringComparison.Ordinal));
        }
    }
}
