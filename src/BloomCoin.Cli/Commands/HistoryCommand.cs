using System.CommandLine;
using System.Text;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.Terminal;
using BloomCoin.Keys;
using static System.FormattableString;

namespace BloomCoin.Cli.Commands;

/// <summary>bloom history ADDRESS</summary>
public static class HistoryCommand
{
    private const int Shown = 20, MostShown = 1000;

    private const string Description = """
        Lists the transactions that paid an address or were paid by it: pending ones first, then newest first. A pending one is "contested" if it can still be
        lost, because another transaction spends the same coins. With --csv, prints all of them as a table for spreadsheets; its amounts add up to the balance.
        """;

    private const string Example = "bloom history 712c8d5eac95a29dcff0c000690d37ba7457f2e71b5e9f496a15131de618292b --count 50";

    public static Command Create(CommandContext context, NodeOption node)
    {
        var address = new AddressArgument();
        var count = new CountOption("transactions", Shown, MostShown);
        var json = new JsonOption();
        var csv = new Option<bool>("--csv") { Description = "Print the whole history as a table, as in bloom history ADDRESS --csv > history.csv" };
        var command = new Verb("history", Description, Example) { address, count, json, csv };
        command.Validators.Add(result =>
        {
            if (result.GetValue(csv) && (result.GetValue(json) || result.GetResult(count) is { Implicit: false })) result.AddError("--csv cannot be combined with --json or --count");
        });
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, async api =>
        {
            if (parsed.GetValue(csv)) return await Copy(context, api, $"addresses/{parsed.GetValue(address)}/history.csv", cancellation);
            var wanted = parsed.GetValue(count);
            var page = await api.Get($"addresses/{parsed.GetValue(address)}/history?limit={wanted}", ApiJson.Default.HistoryPage, cancellation);
            return context.Show(page with { Transactions = [.. page.Transactions.Take(wanted)], Next = null }, ApiJson.Indented.HistoryPage, parsed.GetValue(json), WriteTo);
        }, cancellation));
        return command;
    }

    /// <summary>Prints the table as the node writes it, with the byte order mark that spreadsheets need.</summary>
    private static async Task<int> Copy(CommandContext context, NodeApi api, string path, CancellationToken cancellation)
    {
        using var table = new StreamReader(await api.Open(path, cancellation), new UTF8Encoding(), detectEncodingFromByteOrderMarks: false);
        var part = new char[4096];
        try
        {
            while (await table.ReadAsync(part, cancellation) is > 0 and var length) await context.Output.WriteAsync(part.AsMemory(0, length), cancellation);
            return ExitCode.Done;
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException)
        {
            throw api.Lost(failure);
        }
    }

    private static void WriteTo(HistoryPage page, FactSheet sheet)
    {
        // The txid stays the last column, which is never cut.
        string[] reference = page.Transactions.Any(transaction => transaction.References is not null) ? ["reference"] : [];
        var table = new FactTable(["block", "time", "received", "sent", .. reference, "txid"]);
        foreach (var transaction in page.Transactions)
        {
            var place = transaction.Height is { } height ? Invariant($"{height}") : transaction.Contested == true ? "contested" : "pending";
            table.Add([place, transaction.Time, Sum(transaction.Received), Sum(transaction.Sent), .. reference.Select(_ => Describe(transaction.References)), transaction.Txid]);
        }

        sheet.Add(table);
    }

    private static string? Describe(IReadOnlyList<string>? references) => references switch
    {
        null or [] => null,
        [var only] => only,
        [var first, ..] => Invariant($"{first}, and {references.Count - 1} more"),
    };

    private static string? Sum(ulong units) => units == 0 ? null : Amount.Format(units);
}
