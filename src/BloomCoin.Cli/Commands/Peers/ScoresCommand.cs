using System.CommandLine;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.Terminal;
using static System.FormattableString;

namespace BloomCoin.Cli.Commands.Peers;

/// <summary>bloom scores</summary>
internal static class ScoresCommand
{
    private const int Shown = 100, MostShown = 200_000, Page = 1000;

    private const string Description = "Lists the addresses that have a reputation score or a ban, connected or not, lowest score first.";

    private const string Example = "bloom scores --count 20";

    public static Command Create(CommandContext context, NodeOption node)
    {
        var descending = new Option<bool>("--descending") { Description = "List the highest score first." };
        var count = new CountOption("addresses", Shown, MostShown);
        var json = new JsonOption("Print JSON.");
        var command = new Verb("scores", Description, Example) { descending, count, json };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, async api =>
        {
            var wanted = parsed.GetValue(count);
            var path = $"scores?descending={parsed.GetValue(descending)}&limit={Math.Min(wanted, Page)}";
            var pages = await api.GetPages(path, ApiJson.Default.ScoresFacts, page => page.Next, cancellation)
                .Take((wanted + Page - 1) / Page).ToListAsync(cancellation);
            var facts = new ScoresFacts(pages[0].Total, [.. pages.SelectMany(page => page.Scores).Take(wanted)], Next: null);
            return context.Show(facts, ApiJson.Indented.ScoresFacts, parsed.GetValue(json), Write);
        }, cancellation));
        return command;
    }

    private static void Write(ScoresFacts facts, FactSheet sheet)
    {
        var table = new FactTable("address", "score", "banned until", "reason");
        foreach (var (address, score, ban) in facts.Scores) table.Add(address, Invariant($"{score:0.00}"), ban?.Until, ban?.Reason);
        sheet.Add(table);
        sheet.AddLine($"{facts.Scores.Count} of {facts.Total} addresses");
    }
}
