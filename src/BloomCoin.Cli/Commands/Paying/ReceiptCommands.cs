using System.CommandLine;
using System.Text.Json;
using BloomCoin.Chain;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.Terminal;

namespace BloomCoin.Cli.Commands.Paying;

/// <summary>bloom receipt TXID</summary>
public static class ReceiptCommand
{
    private const string Description = """
        Prints the receipt of a final transaction as JSON. It proves the payment to anybody who has the definition of the network: see
        bloom verify. Only networks whose sealers vote have receipts. A receipt discloses its whole transaction, with all rows of a table.
        """;

    private const string Example = "bloom receipt 4f3c5cfd1ee64b0df4cbb7d2f0d49c0ce3b9c2d3a5e6f7081920a1b2c3d4e5f6";

    /// <summary>How many seconds the node may wait for a payment that another node has just called final.</summary>
    private const int Wait = 3;

    public static Command Create(CommandContext context, NodeOption node)
    {
        var txid = new Argument<Hash256>("TXID")
        {
            Description = "The 64 hexadecimal digits of the transaction id.",
            CustomParser = result => HashParser.Parse(result, "a transaction id"),
        };
        var source = new Option<bool>("--source")
        {
            Description = "Prove the payer on a private network too. That discloses the whole transaction which gave the payer its coin.",
        };
        var json = new JsonOption("Changes nothing: a receipt is always JSON.");
        var command = new Verb("receipt", Description, Example) { txid, source, json };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, async api =>
        {
            var path = $"transactions/{parsed.GetValue(txid)}/receipt?wait={Wait}{(parsed.GetValue(source) ? "&source=true" : "")}";
            var receipt = await api.Get(path, ApiJson.Default.Receipt, cancellation);
            return context.Show(JsonSerializer.Serialize(receipt, ApiJson.Indented.Receipt));
        }, cancellation));
        return command;
    }
}

/// <summary>bloom verify RECEIPT NETWORK</summary>
public static class VerifyCommand
{
    private const string Description = """
        Verifies a receipt without a node, and prints who has paid whom, how much, what for, and when. Ends with 1 and the reason if the
        receipt is false, if replaced sealers could have forged it, or if a repair of the network may have undone it. Ends with 2 if the
        file cannot be read as a receipt. The same receipt can be shown twice: compare its reference with your order.
        """;

    private const string Example = "bloom verify receipt.json shop/network.json";

    public static Command Create(CommandContext context)
    {
        var file = new Argument<string>("RECEIPT") { Description = "The file with the receipt." };
        var definition = new Argument<string>("NETWORK") { Description = "The definition of the network, from a source that you trust." };
        var json = new JsonOption();
        var command = new Verb("verify", Description, Example) { file, definition, json };
        command.SetAction(
            parsed => Run(context, parsed.GetRequiredValue(file), parsed.GetRequiredValue(definition), parsed.GetValue(json)));
        return command;
    }

    private static int Run(CommandContext context, string path, string definition, bool asJson)
    {
        using var content = new MemoryStream();
        try
        {
            // A pipe or a device has no length, and may have no end.
            using var file = File.OpenRead(path);
            var piece = new byte[1 << 16];
            if (file.CanSeek) content.Capacity = (int)Math.Min(file.Length, Receipts.MaxFileLength + piece.Length);
            while (content.Length <= Receipts.MaxFileLength && file.Read(piece) is > 0 and var read) content.Write(piece, 0, read);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            return context.End(ExitCode.Unusable, BlockFile.Describe("read", path, e));
        }

        var (network, unusable) = NetworkName.Read(definition);
        if (network is null) return context.End(ExitCode.Unusable, $"cannot use {definition}: {unusable ?? "there is no such file"}");
        var bytes = content.Length == content.Capacity ? content.GetBuffer() : content.ToArray();
        if (!Receipts.TryRead(bytes, out var receipt, out var fault))
            return context.End(ExitCode.Unusable, $"cannot read {path}: {fault}; it may be damaged, so ask for the original file");
        if (!receipt.TryVerify(network, out var proof, out fault)) return context.End(ExitCode.Refused, $"{path} proves nothing: {fault}");

        context.Symbol = network.Symbol;
        var facts = new VerifiedFacts(
            network.Name, proof.Transaction.Id.ToString(), proof.Height, UtcTime.Format(proof.Time),
            [.. proof.Payees.Select(VerifiedPayeeFacts.Of)],
            [.. proof.Sealers.Select(key => key.ToString())], proof.Payer?.ToString(), proof.Payer is null ? null : proof.Change,
            proof.Payer is null ? null : [.. proof.SourceOutputs.Select(VerifiedPayeeFacts.Of)]);
        return context.Show(facts, PayingJson.Default.VerifiedFacts, asJson, Write);
    }

    private static void Write(VerifiedFacts facts, FactSheet sheet)
    {
        sheet.Add("state", $"final, by the votes of {facts.Sealers.Count} sealers");
        sheet.Add("network", facts.Network);
        sheet.Add("txid", facts.Txid);
        sheet.Add("block", $"{facts.Height}");
        sheet.Add("time", facts.Time);
        sheet.Add("payer", facts.Payer is { } payer ? sheet.Address(payer) : "not in this receipt, so a payee may be the payer's change");
        foreach (var payee in facts.Payees)
        {
            sheet.Add("payee", $"{sheet.Address(payee.Address)} {sheet.Coins(payee.Amount)}");
            if (payee.Reference is not null) sheet.Add("  reference", payee.Reference);
        }

        if (facts.Change > UInt128.Zero) sheet.Add("change", sheet.Coins(facts.Change.Value));
        if (facts.SourceOutputs is null) return;
        sheet.Add("source", "the receipt also discloses the earlier transaction that gave the payer its coin");
        foreach (var output in facts.SourceOutputs)
            sheet.Add("  discloses", $"{sheet.Address(output.Address)} {sheet.Coins(output.Amount)} {output.Reference}".TrimEnd());
    }
}
