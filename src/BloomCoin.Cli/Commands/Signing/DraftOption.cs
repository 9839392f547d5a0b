using System.CommandLine;
using BloomCoin.Chain;
using BloomCoin.Cli.Commands.Accounts;
using BloomCoin.Cli.Commands.Paying;
using BloomCoin.Cli.Http;

namespace BloomCoin.Cli.Commands.Signing;

/// <summary>--draft FILE</summary>
internal sealed class DraftOption() : FileOption(
    "--draft", "Send nothing, and write the order into this file for bloom sign. It needs the payer's address, and no key.")
{
    /// <summary>Runs a command with the wallet of an address or a key file. The key is not read, but its journal is.</summary>
    public static async Task<int> WithWallet(
        CommandContext context, NodeOption node, ParseResult parsed, JournalOption journal, string payer,
        Func<NodeApi, BloomWallet, Task<int>> work, CancellationToken cancellation)
    {
        var (address, fault) = ReadPayer(context, payer);
        return address is null ? context.End(ExitCode.Unusable, fault!) : await NodeCommand.Run(context, node, parsed, async api =>
        {
            using var wallet = new BloomWallet(
                api, address.Value, keys: [], journal.Open(parsed, KeyAddressCommand.IsFile(payer) ? payer : null));
            return await work(api, wallet);
        }, cancellation);
    }

    private static (Hash256? Address, string? Fault) ReadPayer(CommandContext context, string text)
    {
        if (!Hash256.TryParse(text.Trim(), out _))
        {
            var (names, unusable) = KeyAddressCommand.Read(text, () => context.AskPassword($"Password of {text}: "));
            return (names?.Address, unusable);
        }

        return AddressText.TryParsePayee(text.Trim(), out var address, out var fault) ? (address, null) : (null, $"{text} {fault}");
    }
}
