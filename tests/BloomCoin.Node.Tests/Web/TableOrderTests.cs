using System.Runtime.Versioning;
using System.Text.Json;
using BloomCoin.Api;
using BloomCoin.Keys;
using BloomCoin.Wallet.Paying;
using static Microsoft.Playwright.Assertions;

namespace BloomCoin.Node.Tests.Web;

/// <summary>A person names a table, and the pages say who is paid under that name.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Collection<ShopNode>]
[Trait("Needs", "Browser")]
public sealed class TableOrderTests(ShopNode shop) : IDisposable
{
    private const ulong Coin = ShopNode.Coin;

    private readonly PrivateKey _payer = PrivateKey.Generate(), _payee = PrivateKey.Generate();

    public void Dispose()
    {
        _payer.Dispose();
        _payee.Dispose();
    }

    [Fact]
    public async Task A_table_needs_a_name_and_is_only_continued_under_the_id_of_its_contents()
    {
        await using var phone = await Open();
        var (wage, table) = (new Payee(_payee.Address, Coin, "Jan"), $"{_payee.Letters()}\t1\tJan");
        foreach (var (name, refusal) in ((string, string)[])[(" ", "Give this payment a name"), ("bloom: x", "must not begin with")])
        {
            await phone.EnterTable(name, table);
            await phone.Shows("#pay-many + .result", refusal);
        }

        await phone.SaveBothSchemes("wallet-table");
        await shop.Api.AwaitFinal(await phone.PayWithMark(Marks.DeriveId(new Wallet.WalletOrder(wage)), wage));
        await phone.EnterTable("", table);
        await phone.Says("You paid before");
        await Expect(phone.Page.Locator("#rest, #again, #confirm")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task A_corrected_table_says_which_rows_are_paid_under_its_name_and_under_any_other()
    {
        await using var phone = await Open();
        using PrivateKey ben = PrivateKey.Generate(), cem = PrivateKey.Generate();
        string[] rows =
            [$"Anna\t{_payee.Letters()}\t1\tSalary Jan", $"Ben\t{ben.Letters()}\t2\tSalary Jan", $"Cem\t{cem.Letters()}\t3\tSalary Jan"];
        await phone.EnterTable("January", Table(rows[..2]));
        await Expect(phone.Page.Locator(".payees .name")).ToHaveTextAsync(["Anna", "Ben"]);
        await phone.Shows(".ticket", "January");
        await phone.Confirm();

        await phone.EnterTable("January, corrected", Table(rows));
        await phone.Shows("#earlier", "2 of these 3 rows");
        await Expect(phone.Page.Locator(".entry .amount")).ToHaveTextAsync(["1 SHOP", "2 SHOP"]);
        await phone.HasChoice("Pay 6 SHOP as well", "Already paid");
        await phone.SaveBothSchemes("table-earlier");
        await shop.Api.Pay(_payer, new Payee(_payee.Address, 4 * Coin));
        await phone.Says("Check the table again");
        await phone.Page.Locator("#again").ClickAsync();
        await phone.Shows("#confirm", "Pay 6 SHOP as well");

        await phone.EnterTable("January", Table(rows));
        await phone.Page.Locator("#rest").ClickAsync();
        await phone.Shows(".steps > .ticket", "January#rest1");   // the former screen has two tickets
        await phone.Confirm();
        Assert.Equal((5, 2, 3),
            (await shop.BalanceOf(_payee.Address), await shop.BalanceOf(ben.Address), await shop.BalanceOf(cem.Address)));

        await phone.EnterTable("January", Table([rows[0], rows[1].Replace("\t2\t", "\t2.5\t", StringComparison.Ordinal), rows[2]]));
        await phone.Says("Paid with other amounts");
        await phone.Shows(".row-state.warning", "has got 2 SHOP under this name: 0.50 SHOP less than the table asks");
        await Expect(phone.Page.Locator("#rest, #confirm")).ToHaveCountAsync(0);
        await phone.SaveBothSchemes("table-corrected");
        await phone.AssertAccessible();

        static string Table(string[] rows) => string.Join('\n', ["name\taddress\tamount\treference", .. rows]);
    }

    [Fact]
    public async Task A_closed_name_shows_no_differences_because_other_names_may_have_paid_them()
    {
        await using var phone = await Open();
        using PrivateKey ben = PrivateKey.Generate(), cem = PrivateKey.Generate(), dan = PrivateKey.Generate();
        var corrected = $"{_payee.Letters()}\t1\n{ben.Letters()}\t2.2\n{dan.Letters()}\t0.4";
        var differences = $"{ben.Letters()}\t0.2\n{dan.Letters()}\t0.4";
        await phone.EnterTable("Salaries Jan", $"{_payee.Letters()}\t1\n{ben.Letters()}\t2\n{cem.Letters()}\t3");
        await phone.Confirm();
        await phone.EnterTable("Salaries Jan", corrected);
        await phone.Shows(".verdict + .ticket", "0.60 SHOP to 2 payees, under this name");
        await phone.SaveBothSchemes("table-differences");
        await phone.Page.RouteAsync(WalletSteps.LookUps, route => WalletSteps.Change(route, funds => funds["fee_rate"] = 1));
        await phone.Page.Locator("#close").ClickAsync();
        await phone.Says("Close this name");
        await phone.Shows(".ticket", "0.00000236 SHOP");
        await Expect(phone.Page.Locator(".payees .amount")).ToHaveTextAsync(["0.20 SHOP", "0.40 SHOP"]);
        await Expect(phone.Page.Locator("#checkout")).Not.ToContainTextAsync("#rest");
        Assert.Equal(24, await shop.BalanceOf(_payer.Address));
        await phone.SaveBothSchemes("table-closing");
        await phone.AssertAccessible();
        await phone.Page.Locator("#close-now").ClickAsync();
        await phone.Says("This name is closed");
        await phone.Page.UnrouteAllAsync(new() { Behavior = Microsoft.Playwright.UnrouteBehavior.IgnoreErrors });
        await phone.EnterTable("Salaries Jan, differences", differences);
        await phone.Confirm();

        await phone.EnterTable("Salaries Jan", corrected);
        await phone.Says("This name is closed");
        await phone.HasMainButton("Done");
        await Expect(phone.Page.Locator(".payees .amount")).ToHaveTextAsync(["1 SHOP", "2 SHOP", "3 SHOP"]);
        await Expect(phone.Page.Locator("#checkout")).Not.ToContainTextAsync("0.60");
        await phone.SaveBothSchemes("table-closed");
        await phone.EnterTable("Salaries Jan, once more", differences);
        await phone.HasChoice("Pay 0.60 SHOP as well", "Already paid");
    }

    [Fact]
    public async Task A_table_that_is_interrupted_sorted_anew_and_cancelled_pays_each_row_once_and_the_search_shows_all()
    {
        await using var phone = await Open();
        var rows = Enumerable.Range(1, 250).Select(number => $"{_payee.Letters()}\t0.1\tRow {number}").ToList();
        string? first = null;
        await phone.Page.RouteAsync(WalletSteps.Submissions, route =>
            (first ??= route.Request.PostData) == route.Request.PostData ? route.ContinueAsync() : route.AbortAsync());
        await phone.EnterTable("Café", string.Join('\n', rows));
        await phone.Confirm("No answer yet");
        await phone.Shows(".ticket", "10 SHOP to 100 payees");
        await phone.Visit("/wallet");
        await phone.Page.UnrouteAllAsync();
        await phone.Shows(".undecided:visible", "10 SHOP to 100 payees is final");

        await phone.Visit("/search?q=Café");
        await phone.Says("Partly paid");
        await phone.Page.GetByText("Open it in the wallet").WaitForAsync();
        rows.Reverse();
        await phone.EnterTable(" Cafe\u0301", string.Join('\n', rows));
        await phone.Shows(".verdict", "another sequence");
        await Expect(phone.Page.Locator(".row-state.warning")).ToHaveCountAsync(150);
        await phone.SaveBothSchemes("table-partly");
        await phone.Page.Locator("#cancel-order").ClickAsync();
        await phone.Page.Locator("#rest").ClickAsync();
        await Expect(phone.Page.Locator("#confirm")).ToHaveTextAsync("Pay 15 SHOP");
        await phone.Confirm();

        var history = await shop.Api.Get($"addresses/{_payee.Address}/history", ApiJson.Default.HistoryPage);
        var references = history.Transactions.SelectMany(row => row.References!).ToList();
        Assert.Equal((250, 250), (references.Count, references.Distinct(StringComparer.Ordinal).Count()));
        await using var stranger = await shop.OpenPhone(null, $"/search?q=0x{_payer.Address}+Café%E2%80%8B");
        await stranger.Says("Paid");
        await stranger.Shows(".verdict + .ticket", "25 SHOP to 250 payees");
        await Expect(stranger.Page.Locator("#claims a")).ToHaveCountAsync(4);
        await stranger.AssertNoListScrolls();
        await stranger.Page.SetViewportSizeAsync(1200, 900);
        await Expect(stranger.Page.Locator(".payees li").Nth(7)).ToBeInViewportAsync();
        await stranger.SaveBothSchemes("search-order");
        await stranger.AssertAccessible();
    }

    [Fact]
    public async Task The_page_reads_an_id_as_the_library_does_over_all_of_Unicode()
    {
        await using var phone = await shop.OpenPhone(null, "/wallet");
        var json = await phone.Page.EvaluateAsync<string>("""
            async () => {
              const { normalise } = await import("/marks.js"), ids = [], letters = [];
              for (let code = 0; code <= 0x10ffff; code++) letters.push(String.fromCodePoint(code));
              const known = letters.filter(letter => !/[\p{Cn}\p{Cs}\p{Co}]/u.test(letter));
              const spelled = known.map(letter => [...letter.normalize("NFD")]).filter(parts => parts.length > 1);
              const marks = new Set(spelled.flatMap(parts => parts.slice(1)));

              // Each letter, each one in its parts and in their reverse sequence, and each pair that NFC changes.
              const texts = [...known, ...spelled.flatMap(([base, ...rest]) => [base + rest.join(""), base + rest.reverse().join("")])];
              const bases = new Set(spelled.map(parts => parts[0]));
              for (const letter of known.filter(one => (one < "\uac40" || one > "\ud7a3") && bases.has([...one.normalize("NFD")][0]))) {
                for (const mark of marks) if ((letter + mark).normalize("NFC") !== letter + mark) texts.push(letter + mark);
              }

              for (let at = 0; at < texts.length; at += 20) ids.push(`x${texts.slice(at, at + 20).join("-")}x`);
              for (const end of known.filter(letter => /[\p{Z}\p{C}]/u.test(letter)))
                ids.push(`${end}x${end}`, `${end}\ufeff${end}\ufeffx`);
              return JSON.stringify(ids.map(id => [id, normalise(id)]));
            }
            """);
        var pairs = JsonSerializer.Deserialize<string[][]>(json)!;
        Assert.InRange(pairs.Length, 8000, 100_000);
        var different = pairs.Where(pair => Marks.Normalise(pair[0]) != pair[1]);
        Assert.Empty(different.Select(pair => JsonSerializer.Serialize(pair)).Take(5).ToList());
    }

    private async Task<Browser> Open()
    {
        await shop.Pay(new Payee(_payer.Address, 30 * Coin));
        return await shop.OpenPhone(_payer, "/wallet");
    }
}
