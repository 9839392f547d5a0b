using System.CommandLine;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands;

/// <summary>The options that name the columns of a table which can be read in two ways.</summary>
internal sealed class ColumnOptions
{
    public const string Advice = "name a column, or its number, with --address-column, --amount-column or --ignore-column";

    /// <summary>Numbers do not help here, because the row of names is found by a name.</summary>
    public const string AdviceForOtherNames = "if the columns have other names, give these with --address-column and --amount-column";

    public Option<string?> Address { get; } = new("--address-column")
    {
        Description = "The name or number of the table's column with the addresses.",
        HelpName = "COLUMN",
    };

    public Option<string?> Amount { get; } = new("--amount-column")
    {
        Description = "The name or number of the table's column with the amounts.",
        HelpName = "COLUMN",
    };

    public Option<string[]> Ignored { get; } = new("--ignore-column")
    {
        Description = "A column of the table that does not count, even if it marks rows as paid or names a unit. Can be repeated.",
        HelpName = "COLUMN",
    };

    public ColumnChoice Read(ParseResult parsed) =>
        new() { Address = parsed.GetValue(Address), Amount = parsed.GetValue(Amount), Ignored = parsed.GetValue(Ignored) ?? [] };
}
