using System.CommandLine;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.Terminal;

namespace BloomCoin.Cli.Commands.Queries;

/// <summary>bloom tip</summary>
public static class TipCommand
{
    private const string Description = "Shows the last block of the best chain, the chain's total work, the network, and the final block.";

    private const string Example = "bloom tip --supply";

    public static Command Create(CommandContext context, NodeOption node)
    {
        var supply = new Option<bool>("--supply") { Description = "Show the sum of all unspent outputs too." };
        var json = new JsonOption();
        var command = new Verb("tip", Description, Example) { supply, json };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, async api =>
        {
            var facts = await api.Get("tip", ApiJson.Default.TipFacts, cancellation);
            if (parsed.GetValue(supply)) facts = facts with { Supply = await api.Get("supply", ApiJson.Default.SupplyFacts, cancellation) };
            return context.Show(facts, ApiJson.Indented.TipFacts, parsed.GetValue(json), TipText.WriteTo);
        }, cancellation));
        return command;
    }
}

/// <summary>Formats the tip as text.</summary>
public static class TipText
{
    public static void WriteTo(this TipFacts facts, FactSheet sheet)
    {
        sheet.Add("height", $"{facts.Height}");
        sheet.Add("hash", facts.Hash);
        sheet.Add("time", facts.Time);
        sheet.Add("work", facts.Work);
        sheet.Add("network", facts.Network);
        WriteFinal(facts.FinalBlock, sheet);
        if (facts.Supply is null) return;
        sheet.Add("supply_height", $"{facts.Supply.Height}");
        sheet.Add("unspent", $"{facts.Supply.Outputs}");
        sheet.Add("supply", sheet.Coins(facts.Supply.Total));
    }

    internal static void WriteFinal(FinalBlockFacts? final, FactSheet sheet)
    {
        if (final is null) return;
        sheet.Add("final_height", $"{final.Height}");
        sheet.Add("final_hash", final.Hash);
    }
}
