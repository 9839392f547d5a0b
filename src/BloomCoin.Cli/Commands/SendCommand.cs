using System.CommandLine;
using BloomCoin.Chain;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.Terminal;

namespace BloomCoin.Cli.Commands;

/// <summary>bloom send FILE|HEX...</summary>
public static class SendCommand
{
    private const string Description = """
        Submits a signed transaction and prints its txid. You can submit it again at any time, to see whether it is in a block and who has confirmed it.
        Several transactions are submitted together, which needs the node's token. Name one that spends an output of another after that one.
        """;

    private const string Example = "bloom send payment.tx";

    /// <summary>The most transactions in one request, and the most bytes of them.</summary>
    private const int MaxBatch = 1000, MaxBatchBytes = 4_000_000;

    public static Command Create(CommandContext context, NodeOption node)
    {
        var source = new Argument<string[]>("FILE|HEX")
        {
            Description = "The transaction as hexadecimal digits, or a file that contains it as bytes or hexadecimal digits.",
            Arity = ArgumentArity.OneOrMore,
        };
        var command = new Verb("send", Description, Example) { source };
        command.SetAction(async (parsed, cancellation) =>
        {
            var (sources, transactions) = (parsed.GetRequiredValue(source), new List<Transaction>());
            foreach (var one in sources)
            {
                var (transaction, code, fault) = TransactionSource.Read(one);
                if (transaction is null) return context.End(code, sources.Length == 1 ? fault : $"transaction {transactions.Count + 1}: {fault}; nothing was sent");
                transactions.Add(transaction);
            }

            return await NodeCommand.Run(
                context, node, parsed, api => transactions is [var only] ? Send(context, api, only, cancellation) : SendAll(context, api, transactions, cancellation), cancellation);
        });
        return command;
    }

    private static async Task<int> SendAll(CommandContext context, NodeApi node, List<Transaction> transactions, CancellationToken cancellation)
    {
        var (sent, rejected) = (0, 0);
        foreach (var batch in transactions.Chunk(Math.Min(MaxBatch, MaxBatchBytes / transactions.Max(one => one.Bytes.Length))))
        {
            var hex = new SignedTransactions(Array.ConvertAll(batch, one => Convert.ToHexStringLower(one.Bytes.Span)));
            var results = (await node.Post("transactions/batch", hex, ApiJson.Default.SignedTransactions, ApiJson.Default.SubmittedListFacts, cancellation)).Transactions;
            (sent, rejected) = (sent + batch.Length, rejected + results.Count(result => result.Detail is not null));
            context.Report($"sent: the first {sent} transactions", sheet =>
            {
                foreach (var result in results) sheet.Add("txid", $"{result.Txid} {StateOf(result)}");
            });
        }

        return rejected == 0 ? ExitCode.Done : context.End(ExitCode.Refused, $"{rejected} of {sent} transactions were rejected");

        static string StateOf(SubmissionFacts result) => result.Detail is { } why ? $"rejected: {why}" : result.Height is { } height ? $"in block {height}" : "pending";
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
