using BloomCoin.Cli.Terminal;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands;

/// <summary>Reads a table of payees from a file, and says how it was understood.</summary>
internal static class TableFile
{
    /// <summary>Reads a table, which may have faults. Returns null after it has printed why the file cannot be read.</summary>
    /// <param name="symbol">The symbol of the network's coins.</param>
    public static PayeeFile? Read(CommandContext context, string path, string symbol, ColumnChoice choice)
    {
        try
        {
            using var file = File.OpenRead(path);
            var content = new byte[PayeeFile.MaxLength + 1];
            return PayeeFile.Read(content.AsSpan(0, file.ReadAtLeast(content, content.Length, throwOnEndOfStream: false)), symbol, choice);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            context.End(ExitCode.Unusable, BlockFile.Describe("read", path, e));
            return null;
        }
    }

    /// <summary>Prints every fault, because nobody is paid while there is one, and returns the exit code.</summary>
    public static int Refuse(this PayeeFile table, CommandContext context, string path)
    {
        foreach (var fault in table.Faults) context.End(ExitCode.Unusable, $"{path}: {fault}");
        if (table.Faults is [var only] && only.StartsWith("no row names the columns", StringComparison.Ordinal))
            return context.End(ExitCode.Unusable, ColumnOptions.AdviceForOtherNames);
        return table.Ambiguities.Count > 0 ? context.End(ExitCode.Unusable, ColumnOptions.Advice) : ExitCode.Unusable;
    }

    /// <summary>Returns the sum of all amounts, in units.</summary>
    public static UInt128 Sum(this PayeeFile table) => table.Payees.Aggregate(UInt128.Zero, (sum, payee) => sum + payee.Amount);

    /// <summary>Returns a payee's address, amount and reference in one line.</summary>
    public static string Describe(this FactSheet sheet, Payee payee) =>
        $"{sheet.Address(payee.Address)} {sheet.Coins(payee.Amount)} {payee.Reference}".TrimEnd();

    /// <summary>Writes what was read from which column, what was ignored, and which lines repeat others.</summary>
    public static void WriteTo(this PayeeFile table, FactSheet sheet)
    {
        sheet.Add("read", table.Columns);
        foreach (var part in table.Ignored) sheet.Add("ignored", part);
        foreach (var line in table.Repeated) sheet.Add("repeated", line);
    }
}
