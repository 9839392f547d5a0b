using System.CommandLine;
using BloomCoin.Cli.Commands.Accounts;
using BloomCoin.Cli.Commands.Network;
using BloomCoin.Cli.Commands.Peers;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.Terminal;
using static System.FormattableString;

namespace BloomCoin.Cli.Commands.Queries;

/// <summary>bloom blocks</summary>
public static class BlocksCommand
{
    private const int Shown = 20, MostShown = 1000, Page = 50;

    private const string Description = "Lists blocks of the best chain, newest first, with their size and their confirmations.";

    private const string Example = "bloom blocks --count 50 --before 2500";

    public static Command Create(CommandContext context, NodeOption node)
    {
        var count = new CountOption("blocks", Shown, MostShown);
        var before = new Option<int?>("--before")
        {
            Description = "List only blocks below this height. [default: start with the tip]",
            HelpName = "HEIGHT",
            CustomParser = result => NumberParser.Parse(result, 0, int.MaxValue),
        };
        var json = new JsonOption();
        var command = new Verb("blocks", Description, Example) { count, before, json };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, async api =>
        {
            var wanted = parsed.GetValue(count);
            var path = $"blocks?limit={Math.Min(wanted, Page)}{(parsed.GetValue(before) is { } height ? $"&before={height}" : "")}";
            var blocks = await api.GetPages(path, ApiJson.Default.BlockPage, page => page.Next, cancellation).SelectMany(page => page.Blocks).Take(wanted).ToListAsync(cancellation);
            return context.Show(new BlockPage(blocks, Next: null), ApiJson.Indented.BlockPage, parsed.GetValue(json), WriteTo);
        }, cancellation));
        return command;
    }

    private static void WriteTo(BlockPage page, FactSheet sheet)
    {
        var table = new FactTable("height", "time", "interval", "transactions", "bytes", "confirmed", "hash");
        foreach (var block in page.Blocks)
        {
            table.Add(
                Invariant($"{block.Height}"), block.Time, block.Interval is { } seconds ? Invariant($"{seconds} s") : null, Invariant($"{block.Transactions}"), ByteCount.Format(block.Bytes),
                block.Confirmations is { } by ? Invariant($"{by.Sealers} of {by.Total}") : null, block.Hash);
        }

        sheet.Add(table);
    }
}
