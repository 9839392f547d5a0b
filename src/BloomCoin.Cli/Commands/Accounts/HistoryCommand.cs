using System.CommandLine;
using BloomCoin.Chain;
using BloomCoin.Cli.Commands.Network;
using BloomCoin.Cli.Commands.Peers;
using BloomCoin.Cli.Commands.Queries;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.Terminal;
using BloomCoin.Keys;
using static System.FormattableString;

namespace BloomCoin.Cli.Commands.Accounts;

/// <summary>bloom history ADDRESS</summary>
public static class HistoryCommand
{
    private const int Shown = 20, MostShown = 1000;

    /// <summary>The digits of an address that a terminal shows. Another address with the same first 16 takes about 2^64 attempts.</summary>
    private const int ShownDigits = 16;

    private const string OtherSide = "other side";

    private const string Description = """
        Lists the transactions that paid an address or were paid by it: pending ones first, then newest first. "sent" is what others got,
        without change and fee. A pending one is "contested" if it can still be lost, because another transaction spends the same coins.
        --statement and --csv print a table for spreadsheets, with the balance after each row: of the whole history, or of a period.
        A terminal shows only the start of the other side's address; bloom tx has all of it. Ends with 2 if the node is not current.
        """;

    private const string Example = "bloom history 712c8d5eac95a29dcff0c000690d37ba7457f2e71b5e9f496a15131de618292b --count 50";

    public static Command Create(CommandContext context, NodeOption node)
    {
        var address = new AddressArgument();
        var count = new CountOption("transactions", Shown, MostShown);
        var json = new JsonOption();
        var statement = new Option<bool>("--statement")
        {
            Description = "Print a table with a row for each payment and fee, as in bloom history ADDRESS --statement > statement.csv",
        };
        var csv = new Option<bool>("--csv") { Description = "Print a table with a row for each transaction" };
        var comma = new Option<bool>("--comma") { Description = "Write the table with decimal commas, and semicolons between the cells" };
        var (from, to) = PeriodOptions.Create();
        var command = new Verb("history", Description, Example) { address, count, json, statement, csv, comma, from, to };
        command.Validators.Add(result =>
        {
            var isPage = result.GetValue(json) || result.GetResult(count) is { Implicit: false };
            if (result.GetValue(csv) && isPage) result.AddError("--csv cannot be combined with --json or --count");
            if (result.GetValue(statement) && (isPage || result.GetValue(csv)))
                result.AddError("--statement cannot be combined with --csv, --json or --count");
            if (result.GetValue(statement) || result.GetValue(csv)) return;
            if ((result.GetResult(from) ?? result.GetResult(to)) is not null) result.AddError("--from and --to need --statement or --csv");
            if (result.GetValue(comma)) result.AddError("--comma needs --statement or --csv");
        });
        command.SetAction((parsed, cancellation) => NodeCommand.ReadAccount(context, node, parsed, async api =>
        {
            var path = $"addresses/{parsed.GetValue(address)}";
            if (parsed.GetValue(statement) || parsed.GetValue(csv))
            {
                var route = $"{path}/{(parsed.GetValue(csv) ? "history" : "statement")}.csv";
                var table = new NodeTable(api.Reader, route, parsed.GetValue(from), parsed.GetValue(to), parsed.GetValue(comma));
                await context.Output.WriteAsync(await table.Read(cancellation), CancellationToken.None);
                return;
            }

            var page = await ReadNewest(api, path, parsed.GetValue(count), cancellation);
            context.Show(page, ApiJson.Indented.HistoryPage, parsed.GetValue(json), WriteTo);
        }, cancellation));
        return command;
    }

    /// <summary>Reads a number of transactions. The node shortens a page of long ones.</summary>
    private static async Task<HistoryPage> ReadNewest(NodeApi api, string path, int wanted, CancellationToken cancellation)
    {
        var pages = new List<HistoryPage>();
        var first = Invariant($"{path}/history?limit={wanted}");
        await foreach (var page in api.GetPages(first, ApiJson.Default.HistoryPage, page => page.Next, cancellation))
        {
            pages.Add(page);
            if (pages.Sum(one => one.Transactions.Count) >= wanted) break;
        }

        return pages[0] with { Transactions = [.. pages.SelectMany(page => page.Transactions).Take(wanted)], Next = null };
    }

    private static void WriteTo(HistoryPage page, FactSheet sheet)
    {
        // The txid stays the last column, which is never cut.
        string[] reference = page.Transactions.Any(transaction => transaction.References is not null) ? ["reference"] : [];
        string[] fee = page.Transactions.Any(transaction => transaction.Fee > 0) ? ["fee"] : [];
        string[] kind = page.Transactions.Any(transaction => KindOf(transaction) is not null) ? ["kind"] : [];
        string[] other = page.Transactions.Any(transaction => transaction.Other is not null) ? [OtherSide] : [];
        var table = new FactTable(["block", "time", "received", "sent", .. fee, .. kind, .. other, .. reference, "txid"])
        {
            WholeColumn = OtherSide,
        };
        foreach (var row in page.Transactions)
        {
            var place = row.Height is { } height ? Invariant($"{height}") : row.Contested == true ? "contested" : "pending";
            var change = Math.Min(row.Received, row.Sent);
            table.Add(
            [
                place, row.Time, Sum(row.Received - change), Sum(row.Sent - change - (row.Fee ?? 0)), .. fee.Select(_ => Sum(row.Fee ?? 0)),
                .. kind.Select(_ => KindOf(row)), .. other.Select(_ => OtherOf(row, sheet)),
                .. reference.Select(_ => Describe(row.References)), row.Txid,
            ]);
        }

        sheet.Add(table);
        foreach (var row in page.Transactions)
            row.Signers?.WriteTo(
                sheet, "signers", row.Height is { } height ? Invariant($"set in block {height}") : "set by a pending transaction");
    }

    /// <summary>Returns who has paid, or is paid. A terminal has no room for a whole address beside the txid.</summary>
    private static string? OtherOf(HistoryFacts row, FactSheet sheet) => Hash256.TryParse(row.Other, out var other)
        ? (sheet.IsForPeople ? $"{sheet.Address(other)[..ShownDigits]}..." : $"{other}") + (row.AndOthers == true ? " and others" : "")
        : null;

    private static string? KindOf(HistoryFacts row) => row.Signers is not null ? "signers" : row.Cancels == true ? "cancelled" : null;

    private static string? Describe(IReadOnlyList<string>? references) => references switch
    {
        null or [] => null,
        [var only] => only,
        [var first, ..] => Invariant($"{first}, and {references.Count - 1} more"),
    };

    private static string? Sum(ulong units) => units == 0 ? null : Amount.Format(units);
}
