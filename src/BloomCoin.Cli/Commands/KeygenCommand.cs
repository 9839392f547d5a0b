using System.CommandLine;
using BloomCoin.Cli.Terminal;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands;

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
        var command = new Verb("keygen", Description, Example) { file, devnet, encrypt };
        command.SetAction(parsed => Run(context, parsed.GetRequiredValue(file), parsed.GetValue(devnet), parsed.GetValue(encrypt)));
        return command;
    }

    private static int Run(CommandContext context, string path, bool isDevnet, bool isEncrypted)
    {
        if (File.Exists(path))
            return context.End(ExitCode.Unusable, $"cannot write {path}: the file exists, and keys are never overwritten");

        var password = isEncrypted ? context.AskPassword("Password: ") : null;
        if (isEncrypted && password is null) return context.End(ExitCode.Unusable, "the password is empty");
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

        return context.Report($"created {path} with the key of {key.Address}", sheet =>
        {
            sheet.Add("address", sheet.Address(key.Address));
            sheet.Add("file", path);
        });
    }
}
