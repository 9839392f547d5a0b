using System.CommandLine;
using BloomCoin.Chain;
using BloomCoin.Cli.Commands.Paying;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands.Accounts;

/// <summary>bloom keygen FILE</summary>
public static class KeygenCommand
{
    private const string Description = """
        Generates a key, writes it to a new file that only you can read, and prints its address. An existing file is never overwritten.
        Keep a copy of the file: without it, nobody can spend what the address owns. With --password, the file alone is not enough either. openssl pkey reads
        such a file too, and bloom uses Ed25519 keys that openssl has made.
        """;

    private const string Example = "bloom keygen my.key";

    private const int MaxListedKeys = 20;

    public static Command Create(CommandContext context)
    {
        var file = new Argument<string>("FILE") { Description = "The file to create." };
        var devnet = new Option<bool>("--devnet")
        {
            Description = "Write the devnet's development key, which everybody has, instead of a new one. It owns the rewards of all blocks there.",
        };
        var encrypt = new Option<bool>("--password") { Description = "Encrypt the key. The command asks for the password, or reads it from the first line of redirected input." };
        var agent = new Option<string?>("--agent")
        {
            Description = "Generate no key. Write a file that names the SSH agent at this socket, which signs with its Ed25519 key.",
            HelpName = "SOCKET",
        };
        var address = new Option<Hash256?>("--address")
        {
            Description = "Choose among several keys of the agent.",
            HelpName = "ADDRESS",
            CustomParser = result => HashParser.Parse(result, "an address"),
        };
        var from = new Option<string?>("--from")
        {
            Description = "Generate no key. Copy the key and the address of this file, with the new password of --password or with none. "
                + "The command asks for the old password first.",
            HelpName = "KEY",
        };
        var account = new Option<Hash256?>("--for")
        {
            Description = "Let the file pay from this address instead of the key's own, once bloom signers has made the key a signer.",
            HelpName = "ADDRESS",
            CustomParser = result =>
            {
                var text = result.Tokens[0].Value.Trim();
                if (!PaymentRequest.TryParseChecked(text, out var request, out var fault)) result.AddError($"{text} {fault}");
                return request?.Address;
            },
        };
        var json = new JsonOption("Print JSON.");
        var command = new Verb("keygen", Description, Example) { file, devnet, encrypt, agent, address, from, account, json };
        command.Validators.Add(result =>
        {
            var hasAgent = result.GetResult(agent) is not null;
            if (!hasAgent && result.GetResult(address) is not null) result.AddError("--address needs --agent");
            if (hasAgent && (result.GetValue(devnet) || result.GetValue(encrypt)))
                result.AddError("--agent cannot be combined with --devnet or --password");
            if (hasAgent && result.GetResult(account) is not null) result.AddError("--for cannot be combined with --agent");
            if (result.GetResult(from) is not null && (hasAgent || result.GetValue(devnet)))
                result.AddError("--from cannot be combined with --agent or --devnet");
        });
        command.SetAction(parsed =>
        {
            var (path, asJson) = (parsed.GetRequiredValue(file), parsed.GetValue(json));
            if (File.Exists(path))
                return context.End(ExitCode.Unusable, $"cannot write {path}: the file exists, and keys are never overwritten");
            if (parsed.GetValue(agent) is { } socket) return NameAgent(context, path, socket, parsed.GetValue(address), asJson);
            var (made, fault) = parsed.GetValue(from) is { } source
                ? PayCommand.Open(context, source)
                : (parsed.GetValue(devnet) ? PrivateKey.OfDevnet() : PrivateKey.Generate(), null);
            using var key = made;
            if (key is null) return context.End(ExitCode.Unusable, fault!);
            using var bound = parsed.GetValue(account) is { } other ? key.For(other) : null;
            return Store(context, path, bound ?? key, parsed.GetValue(encrypt), asJson);
        });
        return command;
    }

    private static int Store(CommandContext context, string path, PrivateKey key, bool isEncrypted, bool asJson)
    {
        var password = isEncrypted ? context.AskPassword("Password: ") : null;
        if (isEncrypted && password is null) return context.End(ExitCode.Unusable, "the password is empty");
        if (password is not null && Password.FindFault(password) is { } fault) return context.End(ExitCode.Unusable, fault);
        if (isEncrypted && context.ReadHidden is not null && context.AskPassword("Again: ") != password) return context.End(ExitCode.Unusable, "the two passwords differ");

        return Write(context, path, new(key.Address, key.PublicKey), asJson, () =>
        {
            if (password is null) KeyFile.Create(path, key);
            else KeyFile.Create(path, key, password);
        });
    }

    private static int NameAgent(CommandContext context, string path, string socket, Hash256? chosen, bool asJson)
    {
        if (!SshAgent.IsSocketPath(socket)) return context.End(ExitCode.Unusable, $"--agent needs {SshAgent.PathRule}");
        try
        {
            var keys = new SshAgent(socket, SshAgent.InteractiveTimeout).ListKeys();
            if (keys.FindAll(key => chosen is null || key == chosen) is [var address])
                return Write(context, path, new(address, address), asJson, () => KeyFile.CreateForAgent(path, address, socket));

            var fault = chosen is null ? $"has {keys.Count} Ed25519 keys" : $"lacks the key {chosen}";
            var choices = string.Join(", ", keys.Take(MaxListedKeys)) + (keys.Count > MaxListedKeys ? ", ..." : "");
            return context.End(ExitCode.Unusable, $"the agent at {socket} {fault}; --address accepts {choices}");
        }
        catch (SignerException failure)
        {
            return context.End(ExitCode.Unusable, failure.Message);
        }
    }

    private static int Write(CommandContext context, string path, KeyNames names, bool asJson, Action create)
    {
        try
        {
            create();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            return context.End(ExitCode.Unusable, BlockFile.Describe("write", path, e));
        }

        var facts = KeyFacts.Of(names, path);
        return context.Report($"created {path} with the key of {facts.Address}", _ => facts.Print(context, asJson));
    }
}
