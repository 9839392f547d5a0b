using System.Globalization;
using System.Net;
using System.Net.Http.Json;
using System.Runtime.Versioning;
using System.Text;
using System.Text.Json;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Web;

/// <summary>
/// Histories, statements and the stream of payments of a real node. Every answer is validated against its OpenAPI document.
/// </summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Collection<ShopNode>]
[Trait("Needs", "Time")]
public sealed class BooksTests(ShopNode shop) : IAsyncLifetime
{
    private const ulong Coin = Constants.UnitsPerBloom;

    private readonly ApiClient _node = new(Browser.At(shop.Node));
    private readonly PrivateKey _firm = PrivateKey.Generate(), _payee = PrivateKey.Generate();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _node.Document = await shop.Document;
        await shop.Pay(new Payee(_firm.Address, 5 * Coin, null));
    }

    public ValueTask DisposeAsync()
    {
        _node.Dispose();
        _firm.Dispose();
        _payee.Dispose();
        return default;
    }

    [Fact]
    public async Task Long_payrolls_shorten_the_pages_and_every_row_keeps_its_payees()
    {
        const int payrolls = 18, payees = 400;
        for (var month = 0; month < payrolls; month++)
        {
            var txid = await _node.Pay(_firm, [.. Enumerable.Range(0, payees).Select(number => Wage(month, number))]);
            if (month % 3 == 2) await _node.AwaitFinal(txid);   // the mempool limits chains of pending transactions
        }

        var pages = new List<HistoryPage>();
        for (var next = $"addresses/{_firm.Address}/history"; next is not null; next = pages[^1].Next)
            pages.Add(await _node.Get(next, ApiJson.Default.HistoryPage));
        var rows = pages.SelectMany(page => page.Transactions).Where(row => row.Sent > 0).ToList();
        Assert.True(pages.Count > 1);
        Assert.Equal(Enumerable.Repeat((payees, payees), payrolls), rows.Select(row => (row.References!.Count, row.Payments!.Count)));
        Assert.Equal(payrolls,
            (await Bloom.Run(shop.Node, "history", _firm.Address.ToString())).Line.Split($"and {payees - 1} more").Length - 1);
        Assert.Equal(payrolls, (await ReadTable("history.csv")).Count(row => row[4].Contains(" / ", StringComparison.Ordinal)));
        Assert.Equal(payrolls * payees, (await ReadTable("statement.csv")).Count(row => row[3] == "paid" && row[5].Length > 2));
        Assert.All((await _node.Get("payments", ApiJson.Default.PaymentsFacts))
            .Payments.Where(payment => payment.To == $"{_payee.Address}"),
            payment => Assert.NotNull(payment.References));

        Payee Wage(int month, int number) => new(_payee.Address, 1000, FormattableString.Invariant($"wage {month}.{number}"));
    }

    [Fact]
    public async Task A_statement_has_a_row_for_each_payee_and_the_fee_and_the_command_shows_what_was_paid()
    {
        var txid =
            await _node.Pay(_firm, new Payee(_payee.Address, 35 * Coin / 10, "Refund"), new Payee(_payee.Address, Coin / 10, "=1+1"));
        await _node.AwaitFinal(txid);
        var rows = await ReadTable("statement.csv");
        Assert.Equal(["time (UTC)", "block", "state", "kind", "other side", "reference", "txid", "amount", "balance"], rows[0]);
        Assert.Equal(["final", "paid", $"{_payee.Address}", "\"Refund\"", txid, "-3.50000000", "1.39999684"], rows[1][2..]);
        Assert.Equal(["paid", $"{_payee.Address}", "\"'=1+1\"", txid, "-0.10000000"], rows[2][3..8]);
        Assert.Equal(["fee", "", "\"\"", txid, "-0.00000316", "4.99999684"], rows[3][3..]);
        Assert.Equal(["received", "5.00000000", "5.00000000"], [rows[4][3], .. rows[4][7..]]);
        Assert.Equal(1.39999684m, rows.Skip(1).Sum(row => decimal.Parse(row[7], CultureInfo.InvariantCulture)));

        Assert.Contains(";-0,00000316;", (await Bloom.Run(shop.Node, "history", $"{_firm.Address}", "--statement", "--comma")).Line,
            StringComparison.Ordinal);
        Assert.Contains(",-0.00000316,", (await Bloom.Run(shop.Node, "history", $"{_firm.Address}", "--statement")).Line,
            StringComparison.Ordinal);
        var words = (await Bloom.Run(shop.Node, "history", $"{_firm.Address}", "--count", "1")).Line.Split(' ');
        Assert.Equal(["3.60000000", "0.00000316"], words.Where(word => word.Contains('.', StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_browser_that_reconnects_gets_what_became_final_meanwhile_and_nothing_twice()
    {
        var (first, _) = await ReadStream("", lastId: null, wanted: 0);
        await _node.AwaitFinal(await _node.Pay(_firm, new Payee(_payee.Address, Coin, "INV-1")));
        var (second, events) = await ReadStream("", first, wanted: 1);
        Assert.Equal(("final", "INV-1", $"{_firm.Address}"), (events[0].State, events[0].Reference, events[0].Payer));

        await _node.AwaitFinal(await _node.Pay(_firm, new Payee(_payee.Address, Coin, "INV-2")));
        Assert.Equal("INV-2", (await ReadStream("?after=0", second, wanted: 1)).Events[0].Reference);
        var foreign = $"addresses/{_payee.Address}/payments?after=1-1-{new string('a', 64)}";
        Assert.Equal(HttpStatusCode.Conflict, await _node.Status(HttpMethod.Get, foreign));
    }

    [Fact]
    public async Task A_refusal_with_its_rival_matches_the_description()
    {
        var loser = await _node.Sign(_firm, new Payee(_payee.Address, Coin, null));
        await _node.AwaitFinal(await _node.Pay(_firm, new Payee(_payee.Address, 2 * Coin, null)));
        using var body = JsonContent.Create(loser, ApiJson.Default.SignedTransaction);
        Assert.NotNull((await ApiClient.Read(await _node.Send(HttpMethod.Post, "transactions", body), ApiJson.Default.ProblemFacts)).Rival);
    }

    private async Task<List<string[]>> ReadTable(string name) => [.. Encoding.UTF8
        .GetString((await _node.GetBytes($"addresses/{_firm.Address}/{name}"))[3..])
        .Split("\r\n", StringSplitOptions.RemoveEmptyEntries).Select(row => row.Split(','))];

    /// <summary>Reads some events of the payee's stream as a browser does, and returns them with the last id.</summary>
    private async Task<(string Id, List<PaymentEventFacts> Events)> ReadStream(string query, string? lastId, int wanted)
    {
        using var http = new HttpClient();
        if (lastId is not null) http.DefaultRequestHeaders.Add("Last-Event-ID", lastId);
        var url = Browser.At(shop.Node, $"/api/v1/addresses/{_payee.Address}/payments{query}");
        using var lines = new StreamReader(await http.GetStreamAsync(url, Cancellation));
        var (id, events) = ("", new List<PaymentEventFacts>());
        while (await lines.ReadLineAsync(Cancellation) is { } line && (line != "" || events.Count < wanted))
        {
            if (line.StartsWith("id: ", StringComparison.Ordinal)) id = line[4..];
            if (!line.StartsWith("data: ", StringComparison.Ordinal)) continue;
            _node.Document!.ValidateEvent("followPayments", line[6..]);
            events.Add(JsonSerializer.Deserialize(line[6..], ApiJson.Default.PaymentEventFacts)!);
        }

        Assert.NotEmpty(id);
        return (id, events);
    }
}
