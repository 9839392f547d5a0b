using System.CommandLine;

namespace BloomCoin.Cli.Commands;

/// <summary>The options --from and --to of a table. The node reads their values.</summary>
internal static class PeriodOptions
{
    public static (Option<string?> From, Option<string?> To) Create() => (
        new("--from")
        {
            Description = "The table's first day in UTC, such as 2026-03-01, or its first minute or second: 2026-01-01T00:00:00+01:00",
            HelpName = "DAY",
        },
        new("--to")
        {
            Description = "The table's last day in UTC, such as 2026-03-31, or its last minute or second: 2026-12-31T23:59:59+01:00",
            HelpName = "DAY",
        });
}
