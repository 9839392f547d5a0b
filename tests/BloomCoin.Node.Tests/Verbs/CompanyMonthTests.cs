using System.Globalization;
using System.Runtime.Versioning;
using System.Text;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Web;
using Microsoft.Playwright;

namespace BloomCoin.Node.Tests.Verbs;

/// <summary>A company's month on a network of its own: wages, a thousand sales that are paid by link, a lost key, and the books.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Browser"), Trait("Part", "Shipping")]
public sealed class CompanyMonthTests : IDisposable
{
    private const ulong Coins = 1_000_000 * Constants.UnitsPerBloom;

    private const int Customers = 40, Visits = 25;

    private const ulong Price = 350_000_001;

    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-month-");

    private string Definition => Path.Combine(_folder.FullName, "shop", "network.json");

    private readonly List<PrivateKey> _customers = [.. Enumerable.Range(0, Customers).Select(_ => PrivateKey.Generate())];

    public void Dispose()
    {
        foreach (var customer in _customers) customer.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task The_books_are_right_to_the_last_unit()
    {
        await Bloom("network", "new", Path.GetDirectoryName(Definition)!, "--sealers", "3", "--block-time", "2s", "--coins", "1000000", "--idle-time", "2s", "--symbol", "SHOP");
        var (treasury, lost, successor) = (AddressOf("treasury"), AddressOf("sealer-3"), NewKey("sealer-4"));
        using NodeStore a = NodeStore.Sqlite(), b = NodeStore.Sqlite(), c = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(Sealer("sealer-1", a));
        await using var second = await HostedNode.Start(Sealer("sealer-2", b, node));
        await using var third = await HostedNode.Start(Sealer("sealer-4", c, node));   // nobody runs sealer-3, whose key is lost
        await Processes.Bloom.Resume(second, "is new to this database");

        // Wages for 500 people, one of whom pays an invoice.
        var (payee, wages) = (NewKey("payee"), Path.Combine(_folder.FullName, "wages.csv"));
        var table = new StringBuilder("address;amount;reference\n").AppendLine(CultureInfo.InvariantCulture, $"{payee};2000,01;December, 1");
        for (var i = 2; i <= 500; i++) table.AppendLine(CultureInfo.InvariantCulture, $"{(i <= Customers + 1 ? _customers[i - 2].Address.ToString() : NewAddress())};1000,01;December, {i}");
        await File.WriteAllTextAsync(wages, table.ToString(), TestContext.Current.CancellationToken);
        var receipt = await Bloom(
            "--node", node.Ports.HttpEndpoint, "pay", PathOf("treasury"), "--file", wages, "--yes", "--id=wages", "--unchecked");
        var fee = decimal.Parse(receipt.Split('\n').First(line => line.StartsWith("fee ", StringComparison.Ordinal)).Split(' ', StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture);

        var shop = AddressText.Format(Hash256.Parse(NewAddress()));
        var link = await Bloom("--node", second.Ports.HttpEndpoint, "request", shop, "12.5", "--reference", "INV-42");
        await Bloom("--node", second.Ports.HttpEndpoint, "pay", PathOf("payee"), link.Trim());
        var sale = (await VerbOutput.Json(second, "history", shop)).GetProperty("transactions")[0];
        Assert.Equal((1_250_000_000ul, "INV-42"), (sale.GetProperty("received").GetUInt64(), sale.GetProperty("references")[0].GetString()));

        await using var client = await Processes.Bloom.Connect(node);
        await SellToAll(client.Node, Hash256.Parse(shop));
        var sales = new List<string[]>();
        await Eventually.True("all sales are final", async () =>
        {
            sales = await ReadBooks(node, shop);
            return sales.Count == 1 + (Customers * Visits) && sales.TrueForAll(cells => cells[2] == "final");
        });
        Assert.Equal(sales.Count, sales.Select(cells => cells[4]).Distinct().Count());   // the references
        Assert.Equal(12.5m + (Customers * Visits * Price / 1e8m), sales.Sum(cells => decimal.Parse(cells[^2], CultureInfo.InvariantCulture)));

        // The new key takes the place of the lost one while the nodes run.
        await Bloom("--node", node.Ports.HttpEndpoint, "network", "change", Definition, "--remove", lost, "--add", successor, "--after", "12s");
        await Eventually.True("the new sealer adds blocks", async () => (await VerbOutput.Json(node, "blocks", "--count", "5")).GetProperty("blocks").EnumerateArray()
            .Any(block => block.TryGetProperty("sealer", out var sealer) && sealer.GetString() == successor));

        // The books begin with all coins. What the treasury has not paid is still there, and the sealers have the fees.
        const decimal Wages = (500 * 1000.01m) + 1000;
        var amounts = (await ReadBooks(node, treasury)).ConvertAll(cells => decimal.Parse(cells[^2], CultureInfo.InvariantCulture));
        Assert.Equal((-Wages - fee, 1_000_000m), (amounts[..^1].Sum(), amounts[^1]));   // the wages need several transactions
        Assert.Equal(amounts.Sum(), (await VerbOutput.Json(node, "balance", treasury)).GetProperty("total").GetUInt64() / 1e8m);
        Assert.Equal(Coins, (await client.Node.Ledger.GetSupply()).Total);

        var start = (await VerbOutput.Json(node, "block", "0")).GetProperty("transactions")[0].GetProperty("txid").GetString()!;
        Assert.Contains($"{treasury} 1000000.00000000 SHOP", await Bloom("--node", node.Ports.HttpEndpoint, "tx", start), StringComparison.Ordinal);
        await using var browser = await Browser.Open(1200, 800);
        await browser.Page.GotoAsync(Browser.At(node, "/block/0").ToString());
        await Assertions.Expect(browser.Page.Locator(".transaction")).ToContainTextAsync("coins that exist from the start of the network");
        await browser.Page.Locator(".transaction h3 a").ClickAsync();
        await Assertions.Expect(browser.Page.Locator("h1")).ToHaveTextAsync("Allocation of 1,000,000 SHOP");
        Assert.Empty(browser.Complaints);
    }

    /// <summary>Each customer pays several links, all in one request.</summary>
    private async Task SellToAll(IBloomClient node, Hash256 shop)
    {
        var payments = new List<ReadOnlyMemory<byte>>();
        foreach (var (number, customer) in _customers.Index())
        {
            var purse = (await Holdings.Read(node, customer.Address, TestContext.Current.CancellationToken)).Spendable;
            for (var visit = 0; visit < Visits; visit++)
            {
                var link = new PaymentRequest(shop) { Amount = Price, Reference = FormattableString.Invariant($"table {number} bill {visit}") }.ToString();
                Assert.True(PaymentRequest.TryParse(link, out var request, out _));
                Assert.True(request.TryComplete(null, null, out var payee, out _));
                Assert.True(Payment.TryBuild(purse, Payee.Order([payee], PaymentFee.PerByte(1), customer.Address), out var payment, out var refusal), refusal?.Reason);
                purse = purse.After(payment);
                payments.Add(customer.Sign(payment.Transaction).Bytes);
            }
        }

        Assert.All((await node.Transactions.Submit(TransactionBatch.Of(payments))).Verdicts, verdict => Assert.True(verdict.IsHeld(), verdict.Explain()));
    }

    /// <summary>Reads the rows of an address's history as a spreadsheet does. No cell of this test has a comma.</summary>
    private static async Task<List<string[]>> ReadBooks(TestNode node, string address) =>
        [.. (await Bloom("--node", node.Ports.HttpEndpoint, "history", address, "--csv")).Trim().Split('\n')[1..].Select(row => row.Trim().Split(','))];

    private string PathOf(string key) => Path.Combine(_folder.FullName, "shop", $"{key}.key");

    private NodeSettings Sealer(string key, NodeStore store, TestNode? connect = null) =>
        new(store, Definition, connect?.Ports.GatewayAddress, RoundsPerSecond: 100) { More = [$"--Bloom:Mining:KeyFile={PathOf(key)}"] };

    private string NewKey(string name)
    {
        using var key = PrivateKey.Generate();
        KeyFile.Create(PathOf(name), key);
        return key.Address.ToString();
    }

    private static string NewAddress()
    {
        using var key = PrivateKey.Generate();
        return key.Address.ToString();
    }

    private string AddressOf(string name)
    {
        using var key = KeyFile.Read(PathOf(name)).Key!;
        return key.Address.ToString();
    }

    /// <summary>Runs a command that must succeed, and returns its output.</summary>
    private static async Task<string> Bloom(params string[] arguments)
    {
        var (code, output) = arguments is ["--node", var node, .. var rest]
            ? await Processes.Bloom.RunAt(node, token: null, rest)
            : await Processes.Bloom.RunAt("127.0.0.1:1", token: null, arguments);
        Assert.True(code == 0, output);
        return output;
    }
}
