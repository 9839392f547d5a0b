using System.CommandLine;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.Terminal;

namespace BloomCoin.Cli.Commands.Queries;

/// <summary>bloom mempool</summary>
public static class MempoolCommand
{
    private const int Shown = 20, MostShown = 1000;

    private const string Description = "Shows the size of the mempool and lists pending transactions, highest fee rate first.";

    private const string Example = "bloom mempool --count 100";

    public static Command Create(CommandContext context, NodeOption node)
    {
        var count = new CountOption("transactions", Shown, MostShown);
        var json = new JsonOption();
        var command = new Verb("mempool", Description, Example) { count, json };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, async api =>
        {
            var facts = await api.Get($"mempool?limit={parsed.GetValue(count)}", ApiJson.Default.MempoolFacts, cancellation);
            return context.Show(facts, ApiJson.Indented.MempoolFacts, parsed.GetValue(json), MempoolText.WriteTo);
        }, cancellation));
        return command;
    }
}

/// <summary>Formats the mempool as text.</summary>
public static class MempoolText
{
    public static void WriteTo(this MempoolFacts facts, FactSheet sheet)
    {
        sheet.Add("count", $"{facts.Count}");
        sheet.Add("bytes", $"{facts.Bytes}");
        sheet.Add("max_bytes", $"{facts.MaxBytes}");
        foreach (var transaction in facts.Transactions) transaction.WriteTo(sheet);
    }

    public static void WriteTo(this WaitingFacts facts, FactSheet sheet)
    {
        var origin = facts.Local ? ", local" : "";
        sheet.Add("transaction", $"{facts.Txid} {facts.FeeRate:0.000} units/byte, {facts.Bytes} bytes, fee {facts.Fee} units, {facts.Received}{origin}");
        foreach (var txid in facts.DependsOn) sheet.Add("  depends_on", txid);
    }
}
