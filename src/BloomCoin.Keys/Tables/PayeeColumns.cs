using System.Globalization;
using System.Text.RegularExpressions;

namespace BloomCoin.Keys;

/// <summary>Which column of a table of payees has what. Columns are counted from 0, and one that the table lacks is -1.</summary>
/// <param name="Names">The row with the names of the columns; null if the table has none.</param>
internal sealed partial record PayeeColumns(TableRow? Names, int Address, int Amount, int Reference, int Currency)
{
    /// <summary>What other wallets call the column of addresses. The first of these names that a table has is read.</summary>
    private static readonly string[] AddressNames =
    [
        "address", "recipient address", "receiver address", "payee address", "wallet address", "to address", "wallet",
        "receiver", "recipient", "payee", "destination", "to",
    ];

    private static readonly string[] CurrencyNames = ["currency", "ccy", "coin", "symbol", "asset", "token"];

    /// <summary>The number of columns.</summary>
    public int Count => Names?.Cells.Count ?? 3;

    /// <summary>The columns that the payer has chosen, to be read or ignored. They need no second look.</summary>
    public IReadOnlySet<int> Chosen { get; private init; } = new HashSet<int>();

    /// <summary>The numbers of the lines of the title that the payer has chosen to ignore.</summary>
    public IReadOnlySet<int> IgnoredLines { get; private init; } = new HashSet<int>();

    /// <summary>Returns whether a row names the columns of addresses and of amounts.</summary>
    public static bool AreNamedBy(TableRow row, ColumnChoice choice)
    {
        var names = row.Cells.Select(cell => NameOf(cell.Text)).ToList();
        return (names.Exists(AddressNames.Contains) || Has(choice.Address)) && (names.Exists(AmountName().IsMatch) || Has(choice.Amount));

        bool Has(string? chosen) => NameOf(chosen ?? "") is var name && name.Any(char.IsLetter) && names.Contains(name);
    }

    /// <summary>Finds the columns.</summary>
    /// <param name="row">A row for which <see cref="AreNamedBy"/> is true; null if the table has none.</param>
    /// <param name="symbol">The symbol of the network's coins.</param>
    /// <param name="choice">The columns that the payer has chosen.</param>
    /// <returns>The columns, or what is wrong, as the end of a sentence that begins with the line.</returns>
    public static (PayeeColumns? Columns, string? Fault) Read(TableRow? row, string symbol, ColumnChoice choice)
    {
        List<string> cells = row is null ? ["address", "amount", "reference"] : [.. row.Cells.Select(cell => cell.Text)];
        var (chosen, byName) = (new HashSet<int>(), Enumerable.Range(0, cells.Count).ToLookup(column => NameOf(cells[column])));
        var lines = choice.Ignored.ToLookup(name => byName.Contains(NameOf(name)) ? null : FindTitle(name, row));
        foreach (var name in lines[null].Append(choice.Address).Append(choice.Amount).OfType<string>().DistinctBy(NameOf))
        {
            var found = FindChosen(name);
            if (found.Count == 0) return (null, $"has no column \"{TableRow.Excerpt(name)}\"");
            chosen.UnionWith(found);
        }

        var names = cells.Select((cell, column) => chosen.Contains(column) ? "" : NameOf(cell)).ToList();
        var best = Array.Find(AddressNames, names.Contains);
        var addresses = choice.Address is null ? FindAll(name => name == best) : FindChosen(choice.Address);
        var amounts = choice.Amount is null ? FindAll(name => UnitOf(name) is { } unit && (unit == "" || IsSymbol(unit)))
            : FindChosen(choice.Amount);
        var references = FindAll(name => name == "reference");
        var currencies = FindAll(CurrencyNames.Contains);

        // Beside "amount", a column "amount (SHOP)" suggests that the first one has another currency.
        var twice = addresses.Count > 1 ? "address" : amounts.Count > 1 ? "amount" : references.Count > 1 ? "reference"
            : currencies.Count > 1 ? "currency" : null;
        if (twice is not null) return (null, $"names the column {twice} twice");
        var foreign = amounts is [var only]
            ? (HasOtherUnit(cells[only]) ? only : -1)
            : names.FindIndex(AmountName().IsMatch);
        if (foreign >= 0) return (null, $"has the column {TableRow.Excerpt(cells[foreign])}, but the coins are {symbol}");
        if (addresses.Count == 0 || amounts.Count == 0) return (null, "has no column left for the addresses or the amounts");
        var columns = new PayeeColumns(row, addresses[0], amounts[0], references.FirstOrDefault(-1), currencies.FirstOrDefault(-1));
        return (columns with { Chosen = chosen, IgnoredLines = lines.Select(line => line.Key).OfType<int>().ToHashSet() }, null);

        bool HasOtherUnit(string name) =>
            ColumnAmbiguity.WordsOf(name).Any(word => AmountUnits.IsScale(word, symbol) || (!IsSymbol(word) && Currencies.Contains(word)));

        bool IsSymbol(string text) => text.Equals(symbol, StringComparison.OrdinalIgnoreCase);

        List<int> FindAll(Func<string, bool> matches) => [.. Enumerable.Range(0, names.Count).Where(column => matches(names[column]))];

        List<int> FindChosen(string name)
        {
            List<int> named = NameOf(name) is { Length: > 0 } plain ? [.. byName[plain]] : [];
            var isNumber = int.TryParse(name, CultureInfo.InvariantCulture, out var number) && number >= 1 && number <= cells.Count;
            return named.Count == 0 && isNumber ? [number - 1] : named;
        }
    }

    /// <summary>Returns whether the cells of a column count.</summary>
    public bool IsRead(int column) => column == Address || column == Amount || column == Reference || column == Currency;

    /// <summary>Returns a column as people find it in their table: by its name, or else by its number.</summary>
    public string Describe(int column) => Names?[column] is { Length: > 0 } name
        ? $"the column \"{TableRow.Excerpt(name)}\""
        : $"column {column + 1}";

    /// <summary>Returns the words in the name of a column, with blanks between them.</summary>
    public string WordsOf(int column) => string.Join(' ', ColumnAmbiguity.WordsOf(Names?[column] ?? ""));

    /// <summary>Returns whether a column has one of the usual names for addresses.</summary>
    public bool IsNamedForAddresses(int column) => AddressNames.Contains(NameOf(Names?[column] ?? ""));

    /// <summary>Returns the line above the row of names that a choice such as "line 1" means; null if it means none.</summary>
    private static int? FindTitle(string choice, TableRow? names) =>
        NameOf(choice).Split(' ') is ["line", var digits] && int.TryParse(digits, CultureInfo.InvariantCulture, out var line)
        && line >= 1 && line < names?.Line ? line : null;

    private static string NameOf(string cell) => cell.Length > 40 ? "" : Blanks().Replace(cell, " ").Trim().ToLowerInvariant();

    /// <summary>Returns the currency in the name of a column of amounts, which is empty for "amount"; null for another column.</summary>
    private static string? UnitOf(string name) => AmountName().Match(name) is { Success: true } match ? match.Groups["unit"].Value : null;

    [GeneratedRegex(@"^amount( ?[(\[](in )?(?<unit>[^)\]]+)[)\]]| (in )?(?<unit>\S+))?$", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex AmountName();

    [GeneratedRegex(@"[\s_]+", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Blanks();
}
