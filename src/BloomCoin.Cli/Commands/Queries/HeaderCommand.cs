using System.CommandLine;
using BloomCoin.Chain;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.Terminal;

namespace BloomCoin.Cli.Commands.Queries;

/// <summary>bloom header HEIGHT|HASH</summary>
public static class HeaderCommand
{
    private const string Description = "Shows the header of a block.";

    private const string Example = "bloom header --raw 2500";

    public static Command Create(CommandContext context, NodeOption node)
    {
        var name = BlockArgument.Create();
        var json = new JsonOption();
        var raw = new RawOption(json);
        var command = new Verb("header", Description, Example) { name, raw, json };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, async api =>
        {
            var path = $"blocks/{parsed.GetValue(name)}";
            if (parsed.GetValue(raw))
            {
                var bytes = await RawBytes.ReadBlock(api, parsed.GetRequiredValue(name), cancellation);
                return context.Show(Convert.ToHexStringLower(bytes, 0, BlockHeader.Length));
            }

            var block = await api.Get($"{path}?limit=1", ApiJson.Default.BlockFacts, cancellation);   // there is no route for a single header
            return context.Show(block.Header, ApiJson.Indented.HeaderFacts, parsed.GetValue(json), HeaderText.WriteTo);
        }, cancellation));
        return command;
    }
}

/// <summary>Formats a header as text.</summary>
public static class HeaderText
{
    public static void WriteTo(this HeaderFacts facts, FactSheet sheet)
    {
        sheet.Add("height", $"{facts.Height}");
        sheet.Add("hash", facts.Hash);
        sheet.Add("branch", facts.Branch);
        sheet.Add("version", $"{facts.Version}");
        sheet.Add("previous", facts.Previous);
        sheet.Add("merkle_root", facts.MerkleRoot);
        sheet.Add("time", facts.Time);
        sheet.Add("difficulty", facts.Difficulty);
        sheet.Add("nonce", $"{facts.Nonce}");
        sheet.Add("order_parameter", $"{facts.OrderParameter}");
        sheet.Add("mean_phase", $"{facts.MeanPhase}");
        sheet.Add("oscillators", $"{facts.Oscillators}");
    }
}
