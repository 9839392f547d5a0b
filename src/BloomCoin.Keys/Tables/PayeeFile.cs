using System.ComponentModel;
using BloomCoin.Chain;

namespace BloomCoin.Keys;

/// <summary>
/// A table of payees as spreadsheets and other wallets save it: separated by commas, semicolons or tabs, in UTF-8 or in UTF-16 with a byte
/// order mark. A row names the columns address, amount and reference, which have any order. Without such a row, they have this order.
/// </summary>
/// <remarks>
/// A table is read whole or refused: each row with an address is a payee or a fault, and <see cref="Ignored"/> names all else that the
/// table has. Show <see cref="Columns"/>, the payees and <see cref="Ignored"/> before anybody is paid.
/// </remarks>
/// <param name="Payees">The payees, in the order of the file.</param>
/// <param name="Faults">What is wrong, one line of the file each. Nobody should be paid while there is any.</param>
/// <param name="Repeated">Lines that pay the same amount to the same address for the same reference as an earlier one.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PayeeFile(IReadOnlyList<Payee> Payees, IReadOnlyList<string> Faults, IReadOnlyList<string> Repeated)
{
    /// <summary>The longest file, in bytes: about 100 000 payees.</summary>
    public const int MaxLength = 16 * 1024 * 1024;

    /// <summary>A crash can leave zero bytes in place of a part of a file. So many have room for an address.</summary>
    private static readonly string LostRow = new('\0', 64);

    /// <summary>Says in one sentence what was read from which column; empty if the file is no table of payees.</summary>
    public string Columns { get; init; } = "";

    /// <summary>What the table has beside the payees: each further column, and each line of a title.</summary>
    public IReadOnlyList<string> Ignored { get; init; } = [];

    /// <summary>For each payee, the ignored cells of its row, such as a name, shortened; null if there are none.</summary>
    public IReadOnlyList<string?> Notes { get; init; } = [];

    /// <summary>The payees' addresses that lack their check letters. Pay them only if a program has written the table.</summary>
    public IReadOnlyList<UncheckedAddress> Unchecked { get; init; } = [];

    /// <summary>
    /// Those of the <see cref="Faults"/> that a <see cref="ColumnChoice"/> settles, such as two columns of addresses. Beside them,
    /// <see cref="Payees"/> is only one of the possible readings.
    /// </summary>
    public IReadOnlyList<string> Ambiguities { get; init; } = [];

    /// <summary>Reads a file for a network whose coins are called BLOOM.</summary>
    public static PayeeFile Read(ReadOnlySpan<byte> content) => Read(content, NetworkDefinition.DefaultSymbol);

    /// <summary>Reads a file.</summary>
    /// <param name="content">The bytes of the file.</param>
    /// <param name="symbol">The symbol of the network's coins. Amounts in another currency are refused.</param>
    public static PayeeFile Read(ReadOnlySpan<byte> content, string symbol) => Read(content, symbol, new ColumnChoice());

    /// <summary>Reads a file with the columns that the payer has chosen.</summary>
    /// <param name="content">The bytes of the file.</param>
    /// <param name="symbol">The symbol of the network's coins. Amounts in another currency are refused.</param>
    /// <param name="choice">The columns to pay from, and those to ignore.</param>
    public static PayeeFile Read(ReadOnlySpan<byte> content, string symbol, ColumnChoice choice)
    {
        if (content.Length > MaxLength) return Unusable($"it has more than {MaxLength} bytes");
        if (content is [(byte)'P', (byte)'K', 3, 4, ..] or [0xd0, 0xcf, 0x11, 0xe0, ..])   // .xlsx and .ods; .xls
            return Unusable("it is a workbook: save the table as CSV");
        var text = TextFile.Decode(content);
        if (text.Contains(LostRow, StringComparison.Ordinal))
            return Unusable("it has a run of zero bytes, where rows may be lost: save it again as \"CSV UTF-8\"");

        // In UTF-16, which has zero bytes, a lost letter is no accent of another encoding.
        if (text.EndsWith(TextFile.LostLetter) && content.Contains((byte)0))
            return Unusable("it is cut off within a letter, so rows may be lost: save it again as \"CSV UTF-8\"");
        var table = PayeeTableReader.Read(text, symbol, choice);
        return table is { Columns: "", Ambiguities: [] } && text.Contains('\0')
            ? Unusable("it has zero bytes, as UTF-16 without a byte order mark has: save it as \"CSV UTF-8\"")
            : table;
    }

    internal static PayeeFile Unusable(string fault) => new([], [fault], []);

    internal static PayeeFile Ambiguous(string fault) => Unusable(fault) with { Ambiguities = [fault] };
}
