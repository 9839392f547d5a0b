using System.CommandLine;
using BloomCoin.Chain;
using BloomCoin.Cli.Commands.Network;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.Terminal;

namespace BloomCoin.Cli.Commands.Queries;

/// <summary>bloom tx TXID</summary>
public static class TransactionCommand
{
    private const string Description = "Shows a transaction that is pending or in a block of the best chain: who pays and is paid, "
        + "which keys have signed, and who has confirmed its block.";

    private const string Example = "bloom tx 4f3c5cfd1ee64b0df4cbb7d2f0d49c0ce3b9c2d3a5e6f7081920a1b2c3d4e5f6";

    public static Command Create(CommandContext context, NodeOption node)
    {
        var txid = new Argument<Hash256>("TXID")
        {
            Description = "The 64 hexadecimal digits of the transaction id.",
            CustomParser = result => HashParser.Parse(result, "a transaction id"),
        };
        var json = new JsonOption();
        var raw = new RawOption(json);
        var command = new Verb("tx", Description, Example) { txid, raw, json };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, async api =>
        {
            var path = $"transactions/{parsed.GetValue(txid)}";
            return parsed.GetValue(raw)
                ? context.Show(Convert.ToHexStringLower(await RawBytes.ReadTransaction(api, parsed.GetValue(txid), cancellation)))
                : context.Show(
                    await api.Get(path, ApiJson.Default.FoundTransactionFacts, cancellation), ApiJson.Indented.FoundTransactionFacts, parsed.GetValue(json), TransactionText.WriteTo);
        }, cancellation));
        return command;
    }
}

/// <summary>Formats a transaction as text.</summary>
public static class TransactionText
{
    public static void WriteTo(this FoundTransactionFacts facts, FactSheet sheet)
    {
        sheet.Add("state", facts.Block is { } block ? $"in block {block.Height}"
            : facts.Contested == true ? $"contested: another pending transaction spends the same coins, and only one of them can be in a block"
            : (FormattableString)$"pending");
        if ((facts.Block?.Time ?? facts.Received) is { } time) sheet.Add("time", time);
        facts.Block?.Confirmations.WriteTo(sheet);
        if (facts.Transaction.Fee is { } fee) sheet.Add("fee", sheet.Coins(fee));
        sheet.Add("bytes", $"{facts.Transaction.Bytes}");
        facts.Transaction.WriteTo(sheet);
    }

    public static void WriteTo(this TransactionFacts facts, FactSheet sheet)
    {
        sheet.Add("transaction", facts.Coinbase ? $"{facts.Txid} coinbase" : facts.Inputs.Count == 0 ? $"{facts.Txid} allocations" : facts.Txid);
        foreach (var input in facts.Inputs) sheet.Add("  input", input.Amount is { } amount ? $"{input.Output} {sheet.Address(input.Address)} {sheet.Coins(amount)}" : input.Output);
        foreach (var key in facts.Inputs.Select(input => input.Signer).OfType<string>().Distinct(StringComparer.Ordinal))
            sheet.Add("  signed by", sheet.Address(key));
        if (facts.Cancels == true) sheet.Add("  cancels", "an order of the payer");
        facts.NewSigners?.WriteTo(sheet, "  new signers", "of the payer");

        var outputs = facts.Outputs.ToList();
        if (facts.NewSigners is { } signers) outputs.RemoveRange(SignerRecord.Position, 1 + signers.Keys.Count);
        var isText = false;
        foreach (var output in outputs)
        {
            isText = output.Amount == 0 && isText;   // the reference of the output before it
            if (isText) continue;
            if (output.Amount == 0) sheet.Add("  data", output.Address);
            else sheet.Add("  output", $"{sheet.Address(output.Address)} {sheet.Coins(output.Amount)}{(output.Change ? " change" : "")}");
            isText = output.Reference is not null;
            if (isText) sheet.Add("  reference", output.Reference!);
        }
    }
}
