using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.Json.Serialization;
using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands.Accounts;

/// <summary>bloom address KEY</summary>
public static class KeyAddressCommand
{
    private const string Description = """
        Prints the address of a key file, also of one that openssl has made. bloom balance, history, request and pay take a key file in
        place of its address too. After bloom rekey, the public key differs from the address, and is printed as well. To make
        the file a signer of another address, pass on that key. Keep the upper and lower case: the letters reveal typing mistakes.
        """;

    public static Command Create(CommandContext context)
    {
        var file = new Argument<string>("KEY") { Description = "The key file." };
        var json = new JsonOption("Print JSON.");
        var command = new Verb("address", Description, "bloom address my.key") { file, json };
        command.SetAction(parsed =>
        {
            var path = parsed.GetRequiredValue(file);
            var (names, fault) = Read(path, () => context.AskPassword($"Password of {path}: "));
            if (names is null) return context.End(ExitCode.Unusable, fault!);
            return KeyFacts.Of(names, path).Print(context, parsed.GetValue(json));
        });
        return command;
    }

    /// <summary>Returns whether an argument names a file. A file with the name of an address never stands for another address.</summary>
    internal static bool IsFile(string argument) =>
        !Hash256.TryParse(argument, out _) && !argument.Contains("bloom:", StringComparison.OrdinalIgnoreCase) && File.Exists(argument);

    /// <summary>Returns the address of the key file that an argument names, or adds an error to the argument.</summary>
    internal static Hash256 Parse(ArgumentResult result, string path) => ParseNames(result, path)?.Address ?? default;

    /// <summary>Returns what the key file of an argument names, or adds an error to the argument.</summary>
    internal static KeyNames? ParseNames(ArgumentResult result, string path)
    {
        var needsPassword = false;
        var (names, fault) = Read(path, () =>
        {
            needsPassword = true;
            return null;
        });
        if (names is null) result.AddError(needsPassword ? $"{path} is encrypted: bloom address {path} asks for its password" : fault!);
        return names;
    }

    internal static (KeyNames? Names, string? Fault) Read(string path, Func<string?> password)
    {
        try
        {
            var (names, fault) = KeyFile.ReadNames(path, password);
            return (names, $"cannot use {path}: {fault}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            return (null, BlockFile.Describe("read", path, e));
        }
    }
}

/// <summary>A key file and its address, with check letters.</summary>
/// <param name="Key">The public key; null if that is the address.</param>
internal sealed record KeyFacts(
    string Address, string File, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Key = null)
{
    public static KeyFacts Of(KeyNames names, string path) =>
        new(AddressText.Format(names.Address), path, names.PublicKey == names.Address ? null : AddressText.Format(names.PublicKey));

    public int Print(CommandContext context, bool asJson) => context.Show(this, KeyJson.Default.KeyFacts, asJson, (_, sheet) =>
    {
        sheet.Add("address", Address);
        if (Key is not null) sheet.Add("key", Key);
        sheet.Add("file", File);
    });
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, WriteIndented = true)]
[JsonSerializable(typeof(KeyFacts))]
internal sealed partial class KeyJson : JsonSerializerContext;
