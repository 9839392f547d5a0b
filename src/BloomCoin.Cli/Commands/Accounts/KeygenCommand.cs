using System.CommandLine;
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

    public static Command Create(CommandContext context)
    {
        var file = new Argument<string>("FILE") { Description = "The file to create." };
        var devnet = new Option<bool>("--devnet")
        {
            Description = "Write the devnet's development key, which everybody has, instead of a new one. It owns the rewards of all blocks there.",
        };
        var encrypt = new Option<bool>("--password") { Description = "Encrypt the key. The command asks for the password, or reads it from the first line of redirected input." };
        var json = new JsonOption("Print JSON.");
        var command = new Verb("keygen", Description, Example) { file, devnet, encrypt, json };
        command.SetAction(parsed =>
            Run(context, parsed.GetRequiredValue(file), parsed.GetValue(devnet), parsed.GetValue(encrypt), parsed.GetValue(json)));
        return command;
    }

    private static int Run(CommandContext context, string path, bool isDevnet, bool isEncrypted, bool asJson)
    {
        if (File.Exists(path))
            return context.End(ExitCode.Unusable, $"cannot write {path}: the file exists, and keys are never overwritten");

        var password = isEncrypted ? context.AskPassword("Password: ") : null;
        if (isEncrypted && password is null) return context.End(ExitCode.Unusable, "the password is empty");
        if (password is not null && Password.FindFault(password) is { } fault) return context.End(ExitCode.Unusable, fault);
        if (isEncrypted && context.ReadHidden is not null && context.AskPassword("Again: ") != password) return context.End(ExitCode.Unusable, "the two passwords differ");

        using var key = isDevnet ? PrivateKey.OfDevnet() : PrivateKey.Generate();
        try
        {
            if (password is null) KeyFile.Create(path, key);
            else KeyFile.Create(path, key, password);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            return context.End(ExitCode.Unusable, BlockFile.Describe("write", path, e));
        }

        var facts = new KeyFacts($"{key.Address}", path);
        return context.Report($"created {path} with the key of {key.Address}", _ => facts.Print(context, asJson));
    }
}
