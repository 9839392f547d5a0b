using System.CommandLine;
using System.CommandLine.Parsing;
using BloomCoin.Chain;
using BloomCoin.Cli.Commands.Accounts;
using BloomCoin.Cli.Commands.Paying;
using BloomCoin.Cli.Http;
using BloomCoin.Wallet.Signing;

namespace BloomCoin.Cli.Commands.Signing;

/// <summary>bloom signers ADDRESS KEY..., and bloom submit FILE</summary>
public static class DraftCommands
{
    private const string SignersDescription = """
        Writes a draft that gives an address other signers. Enough of the present signers, enough of the new ones and every added key then
        run bloom sign, and anybody runs bloom submit. The address keeps its coins, its ids and its history. bloom balance shows its present
        signers, and the id of its next change. Only one of the drafts with that id can ever be made.
        """;

    private const string SubmitDescription = """
        Submits a draft that has enough signatures, and ends with 0 when what it does is final. It needs no key, and may be repeated, also
        by several people at once. If the draft's coins were spent meanwhile, write it anew into a new file: the same id is still paid once.
        A cancellation ends as bloom cancel does: with 0 if nobody was paid, with 1 if somebody was, and with 2 if it has failed.
        """;

    public static Command CreateSigners(CommandContext context, NodeOption node)
    {
        var address = new Argument<Hash256>("ADDRESS")
        {
            Description = "The address, or its key file.",
            CustomParser = result => RequestParser.Parse(result)?.Address ?? default,
        };
        var keys = new Argument<Hash256[]>("KEY")
        {
            Description = $"All future signers, 1 to {SignerSet.MaxKeys}: their key files, or what bloom address prints for each. "
                + "If it prints a key beside the address, name the key.",
            Arity = new ArgumentArity(1, SignerSet.MaxKeys),
            CustomParser = result => [.. result.Tokens.Select(token => ParseKey(result, token.Value))],
        };
        var threshold = new Option<int>("--threshold")
        {
            Description = "How many of them must sign.",
            HelpName = "M",
            Required = true,
            CustomParser = result => NumberParser.Parse(result, 1, SignerSet.MaxKeys),
        };
        var (file, json) = (new DraftOption { Required = true }, new JsonOption());
        var yes = new Option<bool>("--yes") { Description = "Do not ask before a threshold that needs all keys." };
        const string Example = "bloom signers 5914d7dd76d26e99bc263bc9fa339db314efd7b21db8913d218bbe78e393f4b4 "
            + "712c8d5eac95a29dcff0c000690d37ba7457f2e71b5e9f496a15131de618292b --threshold 1 --draft change.json";
        var command = new Verb("signers", SignersDescription, Example) { address, keys, threshold, file, yes, json };
        command.SetAction(async (parsed, cancellation) =>
        {
            if (!SignerSet.TryCreate(parsed.GetValue(threshold), parsed.GetRequiredValue(keys), out var signers, out var fault))
                return context.End(ExitCode.Unusable, fault);
            if (DraftRules.WarnOf(signers) is { } warning && !parsed.GetValue(yes)
                && !await context.Confirm($"{warning}. Go on?", cancellation))
                return context.End(ExitCode.Refused, "nothing was written: answer y to need all keys, or add --yes");
            return await NodeCommand.Run(context, node, parsed, async api =>
            {
                using var wallet = new BloomWallet(api, parsed.GetValue(address), keys: []);
                return await DraftFiles.Write(
                    context, parsed.GetValue(file)!, () => wallet.DraftSigners(signers, cancellation), "the address has these signers",
                    parsed.GetValue(json));
            }, cancellation);
        });
        return command;
    }

    public static Command CreateSubmit(CommandContext context, NodeOption node)
    {
        var (file, json) = (new Argument<string>("FILE") { Description = "The signed draft." }, new JsonOption());
        var command = new Verb("submit", SubmitDescription, "bloom submit order.json") { file, json };
        command.SetAction(async (parsed, cancellation) =>
        {
            var (draft, fault) = DraftFiles.Read(parsed.GetRequiredValue(file));
            if (draft is null) return context.End(ExitCode.Unusable, fault!);
            var asJson = parsed.GetValue(json);
            OrderStatus? status = null;
            var code = await NodeCommand.Run(context, node, parsed, async api =>
            {
                (status, var failed) = await Submit(context, api, draft, cancellation);
                return failed;
            }, cancellation);
            if (status is null) return draft.Cancels ? OrderCommands.Undecided(code) : code;
            if (draft.Cancels) return OrderCommands.EndCancellation(context, draft.Id, status, asJson);
            if (draft.NewSigners is { } signers && !asJson)
                return context.End(ExitCode.Done, $"the change to {signers} is final{status.Block.Describe()}");
            OrderCommands.Print(context, $"{DraftFiles.Escape(draft.Id)} is {status.NameState()}", draft.Id, status, asJson);
            return status.State == OrderState.Paid ? ExitCode.Done : ExitCode.Refused;
        });
        return command;
    }

    /// <summary>Returns the final status; or else the exit code, after it has said why.</summary>
    private static async Task<(OrderStatus? Status, int Code)> Submit(
        CommandContext context, NodeApi api, OrderDraft draft, CancellationToken cancellation)
    {
        using var wallet = new BloomWallet(api, draft.Payer, keys: [])
        {
            OnNote = line => context.Error.WriteLine($"bloom: {DraftFiles.Escape(line)}"),
        };
        try
        {
            return (await wallet.Submit(draft, cancellation), ExitCode.Done);
        }
        catch (PaymentException failure)
        {
            var isOpen = failure.Failure is PaymentFailure.NoAnswer or PaymentFailure.Vanished;
            var line = DraftFiles.Escape(failure.Message) + (isOpen ? $": {PaySession.Repeat}" : "");
            return (null, context.End(PaySession.CodeOf(failure), line));
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return (null, context.End(ExitCode.Stopped, $"stopped, but a node may have the order: {PaySession.Repeat}"));
        }
    }

    private static Hash256 ParseKey(ArgumentResult result, string text)
    {
        if (KeyAddressCommand.IsFile(text)) return KeyAddressCommand.ParseNames(result, text)?.PublicKey ?? default;
        if (!AddressText.TryParsePayee(text.Trim(), out var key, out var fault)) result.AddError($"{text} {fault}");
        return key;
    }
}
