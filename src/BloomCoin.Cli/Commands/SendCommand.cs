using System.CommandLine;
using BloomCoin.Chain;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.Terminal;

namespace BloomCoin.Cli.Commands;

/// <summary>bloom send FILE|HEX</summary>
public static class SendCommand
{
    private const string Description =
        "Submits a signed transaction and prints its txid. You can submit it again at any time, to see whether it is in a block and who has confirmed it.";

    private const string Example = "bloom send payment.tx";

    public static Command Create(CommandContext context, NodeOption node)
    {
        var source = new Argument<string>("FILE|HEX")
        {
            Description = "The transaction as hexadecimal digits, or a file that contains it as bytes or hexadecimal digits.",
        };
        var command = new Verb("send", Description, Example) { source };
        command.SetAction(async (parsed, cancellation) =>
        {
            var (transaction, code, fault) = TransactionSource.Read(parsed.GetRequiredValue(source));
            return transaction is null
                ? context.End(code, fault)
                : await NodeCommand.Run(context, node, parsed, api => Send(context, api, transaction, cancellation), cancellation);
        });
        return command;
    }

    private static async Task<int> Send(CommandContext context, NodeApi node, Transaction transaction, CancellationToken cancellation)
    {
        var submitted = await Submission.Send(node, transaction, cancellation);
        context.Report($"sent: txid {submitted.Txid}", sheet =>
        {
            sheet.Add("txid", submitted.Txid);
            sheet.Add("state", submitted.Height is { } height ? $"in block {height}" : (FormattableString)$"{(submitted.WasHeld ? "already pending" : "accepted")}");
        });
        if (submitted.Height is not null && await node.Find($"transactions/{submitted.Txid}", ApiJson.Default.FoundTransactionFacts, cancellation) is { } found)
            found.Block?.Confirmations.WriteTo(new FactSheet(context.Output));
        return ExitCode.Done;
    }
}

/// <summary>Submits transactions.</summary>
internal static class Submission
{
    /// <summary>The outcome when a pending transaction spends the same output.</summary>
    public const string Conflict = "Conflict";

    /// <summary>The outcome when the transaction depends on too many pending ones.</summary>
    public const string NotRelayed = "NotRelayed";

    /// <exception cref="NodeException">The node has rejected the transaction, or there was no answer.</exception>
    public static Task<SubmittedFacts> Send(NodeApi node, Transaction transaction, CancellationToken cancellation) => node.Post(
        "transactions", new SignedTransaction(Convert.ToHexStringLower(transaction.Bytes.Span)), ApiJson.Default.SignedTransaction, ApiJson.Default.SubmittedFacts, cancellation);
}
