using System.CommandLine;
using BloomCoin.Chain;
using BloomCoin.Cli.Commands.Paying;
using BloomCoin.Cli.Terminal;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands.Signing;

/// <summary>bloom sign FILE KEY</summary>
public sealed class SignCommand
{
    private const string Description = """
        Shows what a draft will do, asks, and adds your signature to its file. It needs no node. What it shows is checked against the bytes
        that you sign, and against the definition. Only you can tell whether the order is due: compare its id with your records, letter by
        letter. Without a key, it only shows the draft. A signature cannot be withdrawn: to stop a signed order, cancel its id.
        """;

    private readonly Argument<string> _file = new("FILE") { Description = "The draft, from bloom pay, cancel or signers with --draft." };

    private readonly Argument<string[]> _keys =
        new("KEY") { Description = "Your key file.", Arity = new ArgumentArity(0, 2 * SignerSet.MaxKeys) };

    private readonly Option<string?> _network = new("--network")
    {
        Description = "The definition of the network whose coins you mean to spend. Needed with a key.",
        HelpName = "FILE",
    };

    private readonly Option<bool> _yes = new("--yes") { Description = "Do not ask before signing." };
    private readonly JsonOption _json = new();

    private SignCommand()
    {
    }

    public static Command Create(CommandContext context)
    {
        var sign = new SignCommand();
        var command = new Verb("sign", Description, "bloom sign order.json my.key --network network.json")
        {
            sign._file, sign._keys, sign._network, sign._yes, sign._json,
        };
        command.SetAction((parsed, cancellation) =>
            WriteLock.Run(context, parsed.GetRequiredValue(sign._file), () => sign.Run(context, parsed, cancellation)));
        return command;
    }

    private async Task<int> Run(CommandContext context, ParseResult parsed, CancellationToken cancellation)
    {
        var (path, asJson, definition) = (parsed.GetRequiredValue(_file), parsed.GetValue(_json), parsed.GetValue(_network));
        var (draft, fault) = DraftFiles.Read(path);
        if (draft is null) return context.End(ExitCode.Unusable, fault!);
        context.Symbol = "coins";
        var (keyFiles, isProved) = (parsed.GetValue(_keys) ?? [], false);
        if (definition is null && keyFiles.Length > 0)
            return context.End(ExitCode.Unusable, $"{path} is not signed: add --network with the definition of your network");
        if (definition is not null)
        {
            var (network, unusable) = NetworkName.Read(definition);
            if (network is null) return context.End(ExitCode.Unusable, $"cannot use {definition}: {unusable ?? "there is no such file"}");

            // A network without votes has no receipts, so only the author's word can be checked there.
            isProved = network.Definition?.HasVotes == true;
            if (draft.FindFault(network) is { } refusal) return context.End(ExitCode.Refused, $"{path} is not signed: {refusal}");
            context.Symbol = network.Symbol;
        }

        // With --json, the output has only the document.
        if (asJson) DraftFiles.Describe(new FactSheet(context.Error) { Symbol = context.Symbol }, draft, isProved);
        else context.Report(null, sheet => DraftFiles.Describe(sheet, draft, isProved));

        var signed = draft;
        foreach (var keyFile in keyFiles)
        {
            var (opened, unusable) = PayCommand.Open(context, keyFile);
            using var key = opened;
            if (key is null) return context.End(ExitCode.Unusable, unusable!);
            if (!draft.Signers.Keys.Union(draft.NewSigners?.Keys ?? []).Contains(key.PublicKey))
                return context.End(ExitCode.Refused, $"{keyFile} has not signed: it has the key {key.PublicKey}, which is no signer");
            if (draft.Payer == key.PublicKey) await context.Error.WriteLineAsync($"bloom: the payer is the own address of {keyFile}");
            if (!parsed.GetValue(_yes) && !await context.Confirm($"Sign with {keyFile}?", cancellation))
                return context.End(ExitCode.Refused, $"{keyFile} has not signed: answer y to sign, or add --yes");
            try
            {
                // Each signature is saved at once, because the next key may fail.
                if (signed.SignedBy.Contains(key.PublicKey)) continue;
                var (saved, unsaved) = DraftFiles.Save(path, signed.Sign(key));
                if (saved is null) return context.End(ExitCode.Unusable, unsaved!);
                signed = saved;
            }
            catch (SignerException failure)
            {
                return context.End(ExitCode.Unusable, failure.Message);
            }
        }

        var change = signed == draft ? null : $"signed {path}";
        return DraftFiles.Report(context, change, signed, asJson, sheet => DraftFiles.DescribeState(sheet, signed, path));
    }
}
