using System.Runtime.Versioning;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Verbs;
using Microsoft.Playwright;

namespace BloomCoin.Node.Tests.Web;

/// <summary>The wallet in a real browser.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Collection<ExplorerNode>]
[Trait("Needs", "Browser")]
public sealed class WalletTests(ExplorerNode explorer)
{
    private const int Purses = 60;

    [Fact]
    public async Task A_new_key_receives_and_pays_and_sees_both_confirmed()
    {
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(new NodeSettings(store, Network: "devnet", RoundsPerSecond: 600) { More = ["--Bloom:Http:RequestsPerSecond=1000"] });
        using var client = new ApiClient(Browser.At(node));
        await using var browser = await Browser.Open(1200, 800);
        var page = browser.Page;
        await page.GotoAsync(Browser.At(node, "/wallet").ToString());
        await browser.MakeKey();
        var address = await page.Locator("#address").TextContentAsync();
        await Eventually.True("a reward can be spent", async () => (await client.Get("tip", ApiJson.Default.TipFacts)).Height > Constants.CoinbaseMaturity);

        await page.Locator("#gift").ClickAsync();
        await browser.Shows(".receiving .state", "are final");
        await Assertions.Expect(page.Locator(".balance .figure")).ToHaveTextAsync("5 BLOOM");

        using var friend = ReferenceBalances.Key(1);
        await browser.Order(friend.Address, "1.5");
        await browser.Shows(".ticket", "0.00000236 BLOOM");
        await browser.Confirm();
        await Assertions.Expect(page.Locator("#receipt")).ToBeHiddenAsync();   // the devnet has no votes
        await page.Locator("#done").ClickAsync();
        Assert.Equal(150_000_000ul, (await client.Get($"addresses/{friend.Address}", ApiJson.Default.BalanceFacts)).Total);
        await Assertions.Expect(page.Locator(".history tbody tr")).ToHaveCountAsync(2);
        await Assertions.Expect(page.Locator(".history .final")).ToHaveCountAsync(2);
        await Assertions.Expect(page.Locator(".balance .figure")).ToHaveTextAsync("3.49999764 BLOOM");

        await browser.Save("wallet");
        await KeepsTheKey(page, store, address!);
        Assert.Empty(browser.Complaints);
        Assert.All(browser.Requests, request => Assert.Equal("127.0.0.1", request.Host));
    }

    [Fact]
    public async Task A_payment_that_cannot_be_made_says_why()
    {
        await using var browser = await Browser.Open(390, 844, ColorScheme.Dark);
        var page = browser.Page;
        await page.GotoAsync(Browser.At(explorer.Node, "/wallet").ToString());
        await browser.MakeKey();
        using var friend = ReferenceBalances.Key(1);
        await page.Locator("#to").FillAsync(new string('w', 200));
        await page.Locator("#amount").FillAsync("1.5");
        await page.Keyboard.PressAsync("Enter");
        await browser.Shows(".fault", "wwww");
        Assert.Equal(390, await page.EvaluateAsync<int>("document.documentElement.scrollWidth"));
        await browser.Order(friend.Address, "1.5");
        await browser.Shows("#checkout .fault:visible", "This network does not remember ids");   // it is mainnet
        await Assertions.Expect(page.Locator("#confirm")).ToBeDisabledAsync();
        Assert.Equal(0, await page.Locator("#gift").CountAsync());   // only the devnet has a key that everybody knows
        Assert.Equal(390, await page.EvaluateAsync<int>("document.documentElement.scrollWidth"));
    }

    [Fact]   // browsers have no keys on pages that somebody could change on the way
    public async Task Without_HTTPS_the_wallet_says_why_it_has_no_keys()
    {
        await using var browser = await Browser.Open(800, 600);
        await browser.Page.AddInitScriptAsync("Object.defineProperty(window, 'isSecureContext', { value: false })");
        await browser.Page.GotoAsync(Browser.At(explorer.Node, "/wallet").ToString());
        await Assertions.Expect(browser.Page.Locator("#page")).ToContainTextAsync("HTTPS");
        Assert.Equal(0, await browser.Page.Locator("#make").CountAsync());
    }

    [Fact]
    public async Task The_browser_builds_the_same_transactions_as_the_bloom_command()
    {
        await using var browser = await Browser.Open(800, 600);
        await browser.Page.GotoAsync(Browser.At(explorer.Node, "/wallet").ToString());
        using PrivateKey key = ReferenceBalances.Key(0), friend = ReferenceBalances.Key(1);
        var random = new Random(1);
        var orders = Enumerable.Range(0, Purses).Select(number => Order(random, number))
            .Select((order, number) => (order.Coins, Rate: (ulong)(number % 7 < 3 ? number % 7 : 1), Payees: (Payee[])
            [new(friend.Address, order.Amount, number % 3 == 0 ? $"INV-{number}" : null), .. number % 5 == 0 ? new Payee[] { new(friend.Address, 7, new string('x', 100)) } : []])).ToList();
        var built = await browser.Page.EvaluateAsync<JsonElement>(
            """
            async json => {
              const { seed, orders } = JSON.parse(json);
              const { fromSeed } = await import("/keys.js"), { choose, sign } = await import("/payment.js");
              const key = await fromSeed(Uint8Array.fromHex(seed)), results = [];
              for (const { coins, outputs, rate } of orders) {
                const payment = choose(coins, outputs, key.address, rate);
                results.push(payment ? (await sign(payment, key)).hex : "");
              }
              return results;
            }
            """,
            JsonSerializer.Serialize(new
            {
                seed = Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes("bloom vector key 0"))),
                orders = orders.Select(order => new
                {
                    rate = order.Rate,
                    coins = order.Coins.Select(coin => new { txid = coin.Output.TxId.ToString(), index = coin.Output.Index, amount = coin.Amount }),
                    outputs = order.Payees.SelectMany(payee => payee.ToOutputs()).Select(output => new { amount = output.Amount, address = output.Address.ToString() }),
                }),
            }));

        var (refused, versions) = (0, new HashSet<uint>());
        foreach (var (order, hex) in orders.Zip(built.EnumerateArray().Select(one => one.GetString()!)))
        {
            if (!Payment.TryBuild(new Purse(order.Coins), Payee.Order(order.Payees, PaymentFee.PerByte(order.Rate), key.Address),
                out var payment, out _))
            {
                Assert.Empty(hex);
                refused++;
                continue;
            }

            Assert.True(Transaction.TryParse(Convert.FromHexString(hex), out var transaction, out _));
            Assert.Equal(payment.Transaction.Inputs.Select(input => input.Spends), transaction.Inputs.Select(input => input.Spends));
            Assert.Equal(payment.Transaction.Outputs, transaction.Outputs);
            Assert.All(transaction.Inputs, (_, input) => Assert.True(SignatureCheck.Verifies(new InputSignature(transaction, input, key.Address))));
            Assert.True(versions.Add(transaction.Version), "two payments have the same version");
        }

        Assert.InRange(refused, 1, Purses / 2);
    }

    [Fact]   // spec/payments 1
    public async Task The_pages_write_addresses_with_the_letters_of_the_vectors()
    {
        await using var browser = await Browser.Open(800, 600);
        await browser.Page.GotoAsync(Browser.At(explorer.Node, "/wallet").ToString());
        var valid = JsonDocument.Parse(File.ReadAllText(RepositoryFile.Path("tests", "vectors", "money-vectors.json"))).RootElement.GetProperty("addresses").GetProperty("valid").EnumerateArray().ToList();
        var written = await browser.Page.EvaluateAsync<string[]>(
            """async all => { const { format } = await import("/addressText.js"); return all.map(format); }""", valid.Select(one => one.GetProperty("lower").GetString()).ToArray());
        Assert.Equal(valid.Select(one => one.GetProperty("text").GetString()!), written);
    }

    /// <summary>Returns coins and an amount that they pay exactly, nearly, with change, or not at all. Some coins are equal, and some are worth less than their fee.</summary>
    private static (SpendableCoin[] Coins, ulong Amount) Order(Random random, int number)
    {
        var coins = Enumerable.Range(0, random.Next(1, 30)).Select(_ =>
        {
            var txid = new byte[Hash256.Length];
            random.NextBytes(txid);
            return new SpendableCoin(new OutPoint(new Hash256(txid), (uint)random.Next(5)), random.Next(3) switch { 0 => 1000, 1 => (ulong)random.Next(1, 200), _ => (ulong)random.NextInt64(1, 1_000_000_000_000) });
        }).ToArray();
        var all = coins.Aggregate(0ul, (sum, coin) => sum + coin.Amount);
        return (coins, Math.Max(1, (number % 4) switch { 0 => all / 2, 1 => all - Math.Min(all, 196), 2 => all - Math.Min(all, (ulong)(100 * coins.Length) + 70), _ => all / 100 }));
    }

    /// <summary>The key survives a reload, and the saved file is one that the bloom command reads.</summary>
    private static async Task KeepsTheKey(IPage page, NodeStore store, string address)
    {
        await page.ReloadAsync();
        await Assertions.Expect(page.Locator("#address")).ToHaveTextAsync(address);
        var download = await page.RunAndWaitForDownloadAsync(() => page.Locator("#save").ClickAsync());
        var path = Path.Combine(store.Directory, "browser.key");
        await download.SaveAsAsync(path);
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        var (key, fault) = KeyFile.Read(path);
        Assert.Null(fault);
        using (key) Assert.Equal(address, AddressText.Format(key!.Address));

        page.Dialog += (_, dialog) => _ = dialog.AcceptAsync();
        await page.Locator("#remove").ClickAsync();
        await page.Locator("#make").WaitForAsync();
        await File.WriteAllTextAsync(path, (await File.ReadAllTextAsync(path)).ReplaceLineEndings("\r\n"), Encoding.Unicode);   // as an editor may save it
        await page.Locator("#file").SetInputFilesAsync(path);
        await Assertions.Expect(page.Locator("#address")).ToHaveTextAsync(address);
    }
}
