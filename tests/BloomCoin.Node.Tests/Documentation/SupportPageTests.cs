using System.Globalization;
using System.Runtime.Versioning;
using System.Text.Json;
using System.Text.RegularExpressions;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Web;
using BloomCoin.Wallet;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>
/// Runs every command of docs/support.md in its order. The test replaces only the placeholders, the node's address and the day. The
/// comments say what a command "prints" or "shows", or that it "fails".
/// </summary>
[Collection<ShopNode>, Trait("Needs", "Time"), Trait("Needs", "Curl"), Trait("Needs", "Sqlite3")]
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
public sealed partial class SupportPageTests(ShopNode shop) : IDisposable
{
    private const string Day = "2026-03-31";
    private const ulong Coin = ShopNode.Coin;

    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-support-");
    private readonly NodeApi _api = new(Browser.At(shop.Node), token: null, TimeProvider.System);
    private readonly Dictionary<string, string> _values = new(StringComparer.Ordinal) { ["127.0.0.1:8080"] = shop.Node.Ports.HttpEndpoint };

    [GeneratedRegex(@"^```bash\n(?<text>.*?)\n```", RegexOptions.Singleline | RegexOptions.Multiline, Timeout.Infinite)]
    private static partial Regex Block { get; }

    [GeneratedRegex(@"^address +(?<value>\w{64})", RegexOptions.Multiline, Timeout.Infinite)]
    private static partial Regex Printed { get; }

    [Fact]
    public async Task The_commands_answer_refund_collect_again_and_recover_an_account()
    {
        await Follow("bloom keygen customer.key # prints CUSTOMER");
        await Follow("bloom keygen biller.key # prints BILLER");
        await Follow("bloom network export > network.json");
        var (customer, biller) = (Hash256.Parse(_values["CUSTOMER"]), Hash256.Parse(_values["BILLER"]));
        await shop.Pay(new Payee(customer, 100 * Coin));
        var page = await File.ReadAllTextAsync(RepositoryFile.Path("docs", "support.md"), TestContext.Current.CancellationToken);
        var commands = Block.Matches(page).SelectMany(block => block.Groups["text"].Value.Replace("\n    ", " ", StringComparison.Ordinal)
            .Split('\n')).ToList();

        await Follow(commands[0]);
        var invoice = JsonSerializer.Deserialize(await Follow("bloom history BILLER --json"), ApiJson.Default.HistoryPage)!.Transactions[0];
        var output = invoice.Payments![0].Output;
        (_values[Day], _values["PAYER"], _values["OUTPUT"]) = (invoice.Time, invoice.Other!, output[..12] + output[64..]);
        await Follow($"bloom balance CUSTOMER --at {Day} # fails, and shows is not final");

        // A deposit after the moment makes the past balance final, and another one than the present balance.
        var paidAt = DateTimeOffset.Parse(invoice.Time, CultureInfo.InvariantCulture);
        await Eventually.True("the next second has begun", () => TimeProvider.System.GetUtcNow() > paidAt.AddSeconds(1));
        await shop.Pay(new Payee(customer, Coin));
        foreach (var command in commands.Skip(1)) await Follow(command);

        // The refund is repeated. The invoice is paid twice and refunded once, and the new key has paid 5.
        await Follow(commands.Single(command => command.Contains("'Refund ", StringComparison.Ordinal)));
        Assert.Equal((71 * Coin, 30 * Coin), ((await _api.GetBalance(customer)).Total, (await _api.GetBalance(biller)).Total));

        // What the page calls impossible.
        await Follow("bloom pay new.key BILLER 1000 --id INV-45 # fails");
        await Follow("bloom order CUSTOMER INV-45 # fails, and shows unknown");
        await Follow("bloom signers CUSTOMER BANK --threshold 1 --draft alone.json");
        await Follow("bloom sign alone.json bank.key --network network.json");
        await Follow("bloom submit alone.json");
        await Follow("bloom pay new.key BILLER 1 --id INV-46 # fails");
    }

    public void Dispose()
    {
        _api.Dispose();
        _folder.Delete(recursive: true);
    }

    /// <summary>Runs a command in a shell, for a person who answers each question with y, and returns its output.</summary>
    private async Task<string> Follow(string line)
    {
        var (command, comment) = Fill(line).Split(" # ") is [var before, var after] ? (before, after) : (Fill(line), "");
        var bloom = $"bloom() {{ echo y | dotnet '{AppContext.BaseDirectory}cli/bloom.dll' \"$@\"; }}";
        await using var shell = ChildProcess.StartCommand(
            line, ["sh", "-ec", $"{bloom}\n{command}"], _folder.FullName, [("BLOOM_NODE", shop.Node.Ports.HttpEndpoint)]);
        var (code, output) = (await shell.Exit(), string.Join('\n', shell.Output));
        var all = string.Join('\n', shell.Errors.Prepend(output));
        Report.Line($"$ {line}\n{all}");
        Assert.True(code == (comment.StartsWith("fails", StringComparison.Ordinal) ? 1 : 0), $"{line}\nended with {code}: {all}");
        if (comment.Split("shows ") is [_, var shown]) Assert.Contains(shown, all, StringComparison.Ordinal);
        if (comment.Split(' ') is ["prints", var name]) _values[name] = Printed.Match(output).Groups["value"].Value;
        return output;
    }

    private string Fill(string text) =>
        _values.Aggregate(text, (filled, value) => filled.Replace(value.Key, value.Value, StringComparison.Ordinal));
}
