using System.CommandLine;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.Terminal;
using static System.FormattableString;

namespace BloomCoin.Cli.Commands.Queries;

/// <summary>bloom phases [HEIGHT]</summary>
public static class PhasesCommand
{
    private const string Description = """
        Shows the merged phases for a height, and the share of each contributor. If there is no merge yet, shows the phases of the node's own miner.
        The node keeps phases for one minute, and only for heights near the tip.
        """;

    private const string Example = "bloom phases --phases";

    public static Command Create(CommandContext context, NodeOption node)
    {
        var height = new Argument<int?>("HEIGHT")
        {
            Description = "The height of the block that is being mined. [default: the next block]",
            Arity = ArgumentArity.ZeroOrOne,
            CustomParser = result => result.Tokens.Count == 0 ? null : NumberParser.Parse(result, 0, int.MaxValue),
        };
        var phases = new Option<bool>("--phases") { Description = "List the 63 merged phases in radians too." };
        var json = new JsonOption("Print JSON, with the 63 merged phases in radians.");
        var command = new Verb("phases", Description, Example) { height, phases, json };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, async api =>
        {
            var found = await api.Get(parsed.GetValue(height) is { } wanted ? $"phases?height={wanted}" : "phases", ApiJson.Default.PhasesFacts, cancellation);
            return context.Show(
                found,
                ApiJson.Indented.PhasesFacts,
                parsed.GetValue(json),
                (facts, sheet) => facts.WriteTo(sheet, withPhases: parsed.GetValue(phases)));
        }, cancellation));
        return command;
    }
}

/// <summary>Formats phases as text.</summary>
public static class PhasesText
{
    /// <param name="facts">The phases of a height.</param>
    /// <param name="sheet">The output.</param>
    /// <param name="withPhases">Whether to list the 63 phases too. The JSON output always includes them.</param>
    public static void WriteTo(this PhasesFacts facts, FactSheet sheet, bool withPhases)
    {
        sheet.Add("height", $"{facts.Height}");
        sheet.Add("coherence", $"{facts.Coherence}");
        sheet.Add("mean_phase", $"{facts.MeanPhase}");
        sheet.Add("contributors", $"{facts.Contributors}");
        if (sheet.IsForPeople) WriteTable(facts.Contributions, sheet);
        else foreach (var contribution in facts.Contributions) contribution.WriteTo(sheet);
        if (!withPhases) return;
        for (var i = 0; i < facts.Phases.Count; i++) sheet.Add("phase", $"{i} {facts.Phases[i]}");
    }

    public static void WriteTo(this ContributionFacts facts, FactSheet sheet) =>
        sheet.Add("contribution", $"{facts.Name ?? facts.Origin} coherence {facts.Coherence} share {facts.Share} age {facts.Age} s");

    /// <summary>Lists the contributions that count, and only the number of the others, of which there can be a thousand.</summary>
    private static void WriteTable(IReadOnlyList<ContributionFacts> contributions, FactSheet sheet)
    {
        var table = new FactTable("from", "coherence", "share", "age", "gateway");
        var strangers = contributions.Where(one => one.Origin.Contains('/', StringComparison.Ordinal)).ToList();   // a network prefix
        foreach (var one in contributions.Except(strangers))
        {
            table.Add(
                one.Name ?? one.Origin, Invariant($"{one.Coherence:0.00}"), Invariant($"{one.Share:P0}"), Invariant($"{one.Age:0.0} s"),
                one.Gateway);
        }

        if (strangers.Count > 0) sheet.Add("strangers", $"{strangers.Count}, whose phases are not merged; --json lists them");
        sheet.Add(table);
    }
}
