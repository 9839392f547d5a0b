using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text;
using BloomCoin.Cli.Http;
using BloomCoin.Wallet.Reading;
using static System.FormattableString;

namespace BloomCoin.Cli.Commands.Transfer;

/// <summary>bloom payments FILE</summary>
public static class PaymentsCommand
{
    private const string Description = """
        Writes all final payments of the network to a table for databases and spreadsheets, oldest first.
        The file appears, or replaces an earlier table, only when the new table is whole. A download that is cut is continued.
        The last row has the height and the hash for the next --after. A node that lacks this block refuses, and the exit code is 2.
        Ends with 1 if the end of the range is not final at the node. Without an end, it ends with 2 if the node is not current.
        """;

    private const string Example = "bloom payments march.csv --from 2026-03-01 --to 2026-03-31";

    private const string NoHash = "has no hash, so no node can check that your books are of its chain: "
        + "keep a copy of the books, empty them, and load them again";

    private const int BufferLength = 64 * 1024;

    public static Command Create(CommandContext context, NodeOption node)
    {
        var file = new Argument<string>("FILE") { Description = "The file to write." };
        var after = new Option<TablePosition?>("--after")
        {
            Description = "The block before the table's first one: HEIGHT:HASH from the last row of an earlier table, or a height",
            HelpName = "POSITION",
            CustomParser = ParsePosition,
        };
        var through = new Option<int?>("--through") { Description = "The height of the table's last block", HelpName = "HEIGHT" };
        var (from, to) = PeriodOptions.Create();
        var comma = new Option<bool>("--comma") { Description = "Write the table with decimal commas, and semicolons between the cells" };
        var command = new Verb("payments", Description, Example) { file, after, through, from, to, comma };
        command.SetAction((parsed, cancellation) =>
        {
            var path = parsed.GetRequiredValue(file);
            var query = new TableQuery(parsed.GetValue(after), parsed.GetValue(through), parsed.GetValue(from), parsed.GetValue(to))
            {
                HasComma = parsed.GetValue(comma),
            };
            return WriteLock.Run(context, path, () =>
                NodeCommand.Run(context, node, parsed, api => Run(context, api, query, path, cancellation), cancellation));
        });
        return command;
    }

    private static TablePosition? ParsePosition(ArgumentResult result)
    {
        var text = result.Tokens[0].Value.Trim();
        if (!TablePosition.TryParse(text, out var position))
            result.AddError($"--after {text} {(text.EndsWith(':') ? NoHash : $"is not {TablePosition.Form}")}");
        return position;
    }

    private static async Task<int> Run(CommandContext context, NodeApi api, TableQuery query, string path, CancellationToken cancellation)
    {
        if (BlockFile.IsOutput(path))
            return context.End(ExitCode.Unusable, "the table needs a file, because the reader of a pipe would also load half a table");
        try
        {
            if (!WholeFile.IsVacant(path) && !IsTable(path))
                return context.End(ExitCode.Refused, $"{path} exists and is no table of payments: choose another name, or delete it");

            using var file = new WholeFile(path);
            var (rows, height) = (0L, 0);
            await using (var text = new StreamWriter(file.Content, Encoding.UTF8, BufferLength, leaveOpen: true) { NewLine = "\r\n" })
            {
                await text.WriteLineAsync(query.Columns);
                await foreach (var (row, line) in new TableDownload(api.Reader, query).Read(cancellation))
                {
                    await text.WriteLineAsync(line);
                    if (row.Kind == PaymentRow.End) height = row.Height;
                    else if (row.Kind != PaymentRow.Milestone) rows++;
                }
            }

            file.Commit(keepsAccess: true);
            return context.End(ExitCode.Done, Invariant($"wrote {rows} {(rows == 1 ? "row" : "rows")} through height {height} to {path}"));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return context.End(ExitCode.Unusable, BlockFile.Describe("write", path, failure));
        }
    }

    /// <summary>Returns whether a file is an earlier table. A mistyped name must not cost a key.</summary>
    private static bool IsTable(string path)
    {
        if (new FileInfo(path) is not { Exists: true, Length: > 0 }) return false;   // a folder, a pipe or a device
        using var text = File.OpenText(path);
        var start = new char[PaymentRow.Columns.Length];
        return new string(start, 0, text.ReadBlock(start)).Replace(';', ',') == PaymentRow.Columns;
    }
}
