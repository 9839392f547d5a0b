using System.CommandLine;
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
        The file appears, or replaces an earlier table, only when the new table is whole. Its last row has the height for the next --after.
        Ends with 1 if the end of the range is not final at the node. Without an end, it ends with 2 if the node is not current.
        """;

    private const string Example = "bloom payments march.csv --from 2026-03-01 --to 2026-03-31";

    private const int BufferLength = 64 * 1024;

    public static Command Create(CommandContext context, NodeOption node)
    {
        var file = new Argument<string>("FILE") { Description = "The file to write." };
        var after = new Option<int?>("--after") { Description = "The height before the table's first block", HelpName = "HEIGHT" };
        var through = new Option<int?>("--through") { Description = "The height of the table's last block", HelpName = "HEIGHT" };
        var (from, to) = PeriodOptions.Create();
        var command = new Verb("payments", Description, Example) { file, after, through, from, to };
        command.SetAction((parsed, cancellation) =>
        {
            var path = parsed.GetRequiredValue(file);
            return WriteLock.Run(context, path, () => NodeCommand.Run(context, node, parsed, api =>
            {
                var table = new PaymentTableReader(
                    api.Reader, parsed.GetValue(after), parsed.GetValue(through), parsed.GetValue(from), parsed.GetValue(to));
                return Run(context, table, path, cancellation);
            }, cancellation));
        });
        return command;
    }

    private static async Task<int> Run(CommandContext context, PaymentTableReader table, string path, CancellationToken cancellation)
    {
        if (BlockFile.IsOutput(path))
            return context.End(ExitCode.Unusable, "the table needs a file, because the reader of a pipe would also load half a table");
        try
        {
            if (Path.Exists(path) && !IsTable(path))
                return context.End(ExitCode.Refused, $"{path} exists and is no table of payments: choose another name, or delete it");

            using var file = new WholeFile(path);
            var (rows, height) = (0L, 0);
            await using (var text = new StreamWriter(file.Content, Encoding.UTF8, BufferLength, leaveOpen: true) { NewLine = "\r\n" })
            {
                await text.WriteLineAsync(PaymentRow.Columns);
                await foreach (var (row, line) in table.Read(cancellation))
                {
                    await text.WriteLineAsync(line);
                    if (row.Kind == PaymentRow.End) height = row.Height;
                    else rows++;
                }
            }

            file.Commit();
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
        return start.AsSpan(0, text.ReadBlock(start)) is PaymentRow.Columns;
    }
}
