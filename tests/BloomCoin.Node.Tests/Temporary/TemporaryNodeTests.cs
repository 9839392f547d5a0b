using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Wallet;

namespace BloomCoin.Node.Tests.Temporary;

/// <summary><c>bloomcoin --temporary</c> as a process.</summary>
[Trait("Needs", "Time")]
public sealed class TemporaryNodeTests : IDisposable
{
    private readonly DirectoryInfo _temp = StoreFolder.Create("bloom-temporary-");

    private DirectoryInfo[] Folders => _temp.GetDirectories("bloomcoin-*");

    public void Dispose() => _temp.Delete(recursive: true);

    [Fact]
    public async Task It_ignores_the_settings_of_the_machine_makes_payments_final_without_pauses_and_keeps_nothing()
    {
        const int Payments = 20;   // blocks a second apart would be too far ahead of the clock after 15
        await using var process = StartInstalled();
        var facts = JsonNode.Parse(await process.Line("{"))!;
        var (http, token) = ((string)facts["http"]!, (string)facts["token"]!);
        Assert.Single(Folders);

        using var key = PrivateKey.FromSeed(Convert.FromHexString((string)facts["key"]!));
        await using (var client = await ConnectedClient.To((string)facts["client"]!))
        {
            Assert.Equal(key.Address, Hash256.Parse((string)facts["address"]!));
            var funds = await client.Node.Ledger.GetBalance(key.Address, TestContext.Current.CancellationToken);
            Assert.Equal((ulong)facts["balance"]!, funds.Total);

            using var api = new NodeApi(new Uri(http));
            using var wallet = new BloomWallet(api, key);
            using var payee = PrivateKey.Generate();
            for (var number = 0; number < Payments; number++)
            {
                var payout = await wallet.Pay($"{number}", new Payee(payee.Address, 1), TestContext.Current.CancellationToken);
                Assert.NotNull(payout.Receipt);
            }

            // No block was early, so none had to wait or was harder to find than the one before.
            var headers = await client.Grains.GetChainSegment(0).GetHeaders(0, Payments);
            var times = Enumerable.Range(0, headers.Count).Select(index => BlockHeader.Read(headers[index]).Timestamp).ToList();
            Assert.True(times.Count > 1);
            Assert.All(times.Zip(times.Skip(1)), pair => Assert.InRange(pair.Second - pair.First, NetworkDefinition.MinBlockTime, 600u));
        }

        Assert.Equal(0, (await Bloom.RunAt(http, "the service's token", "pay", (string)facts["keyFile"]!, $"{key.Address}", "1")).Code);
        Assert.Equal(0, (await Bloom.RunAt(http, token, "bans")).Code);

        await process.Terminate();
        Assert.Equal(0, await process.Exit());
        Assert.Single(process.Output);
        Assert.DoesNotContain(process.Errors, line => line.Contains("[1030]", StringComparison.Ordinal));
        Assert.Empty(Folders);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task It_keeps_nothing_when_it_is_ended_while_it_starts(bool isKilled)
    {
        await using var process = Start();
        await Eventually.True("the folder has a key", () => Folders.Any(folder => File.Exists($"{folder}/funded.key")));
        if (isKilled) process.Kill();
        else await process.Terminate();
        Assert.Equal(isKilled ? ChildProcess.Killed : 0, await process.Exit());
        await Eventually.True("the folder is gone", () => Folders.Length == 0);
    }

    [Fact]
    public async Task It_ends_with_the_test_that_reads_its_output_and_survives_a_shell_that_leaves_it_to_later_steps()
    {
        await using var step = Script("mkfifo pipe; \"$0\" --temporary >pipe 2>left.log & echo $!; head -n 1 pipe");
        Assert.Equal(0, await step.Exit());
        using var left = Process.GetProcessById(int.Parse(step.Output.First(), CultureInfo.InvariantCulture));
        try
        {
            // The script closes the pipe after the first line, and waits.
            await using var test = Script(
                "read -r line < <(exec \"$0\" --temporary --end-with-caller 2>log); echo \"$line\"; exec sleep 600");
            await Answers(await test.Line("{"));
            Assert.Equal(2, Folders.Length);

            test.Kill();
            await Eventually.True("the node of the killed test has ended", () => Folders.Length == 1);
            await Answers(step.Output.Last());
        }
        finally
        {
            left.Kill();
            await Eventually.True("the folders are gone", () => Folders.Length == 0);
        }

        ChildProcess Script(string text) => ChildProcess.StartCommand(
            "script", ["bash", "-c", text, $"{AppContext.BaseDirectory}Temporary/bloomcoin"], _temp.FullName, [("TMPDIR", _temp.FullName)]);

        static async Task Answers(string line) =>
            Assert.Equal(0, (await Bloom.RunAt((string)JsonNode.Parse(line)!["http"]!, token: null, "tip")).Code);
    }

    [Theory, InlineData("--fee-rate 0", 0), InlineData("--fee-rate=7", 7)]
    public async Task With_a_fee_rate_an_account_needs_exactly_the_amount_and_that_fee(string option, ulong rate)
    {
        await using var process = Start(option.Split(' '));
        var facts = JsonNode.Parse(await process.Line("{"))!;
        using PrivateKey funded = PrivateKey.FromSeed(Convert.FromHexString((string)facts["key"]!)), account = PrivateKey.Generate();
        using var api = new NodeApi(new Uri((string)facts["http"]!));
        using BloomWallet bank = new(api, funded), wallet = new(api, account);
        var fee = rate * (Transaction.FixedLength + TransactionInput.Length + (2 * TransactionOutput.Length));

        await bank.Pay("deposit", new Payee(account.Address, 500 + fee), TestContext.Current.CancellationToken);
        var paid = await wallet.Pay("invoice", new Payee(funded.Address, 500), TestContext.Current.CancellationToken);
        Assert.Equal(fee, paid.Parts[0].Fee);
    }

    [Theory, InlineData("--fee-rate"), InlineData("--fee-rate 1000001"), InlineData("--fee-rate=0.5")]
    [InlineData("--fee-rate=1 --fee-rate=2")]
    public async Task It_refuses_a_wrong_fee_rate(string option)
    {
        await using var process = Start(option.Split(' '));
        Assert.Equal((2, "--fee-rate takes one whole number of units a byte, 0 to 1000000"), await process.ExitAndLines());
    }

    [Fact]
    public async Task It_refuses_a_setting_with_which_it_would_keep_something()
    {
        await using var process = Start($"--Bloom:DataDirectory={_temp}/kept");
        Assert.Equal(
            (2, "Bloom:DataDirectory cannot be set with --temporary, which makes a network of its own and keeps nothing"),
            await process.ExitAndLines());
        Assert.Empty(Folders);
    }

    /// <summary>Starts the node through the package's script, beside the settings of a service that waits for its network.</summary>
    private ChildProcess StartInstalled()
    {
        var (settings, script) = (_temp.CreateSubdirectory("etc").FullName, $"{_temp.CreateSubdirectory("bin").FullName}/bloomcoin");
        File.Copy(RepositoryFile.Path("deploy", "package", "settings.json"), $"{settings}/settings.json");
        File.WriteAllText($"{settings}/token", "the service's token");
        var launch = File.ReadAllText(RepositoryFile.Path("deploy", "package", "launch"));
        File.WriteAllText(script, launch.Replace("/etc/bloomcoin", settings, StringComparison.Ordinal));
        File.CreateSymbolicLink(
            $"{_temp.CreateSubdirectory("lib/bloomcoin").FullName}/BloomCoin.Node", $"{AppContext.BaseDirectory}Temporary/bloomcoin");
        return ChildProcess.StartCommand("bloomcoin", ["sh", script, "--temporary"], environment: [("TMPDIR", _temp.FullName)]);
    }

    /// <summary>Starts the node among variables of which each would stop another one.</summary>
    private ChildProcess Start(params string[] settings) => ChildProcess.Start("BloomCoin.Node", ["--temporary", .. settings], environment:
    [
        ("Storage__ConnectionString", "the database of the application under test"),
        ("TMPDIR", _temp.FullName), ("BLOOM_SETTINGS", $"{_temp}/missing.json"), ("BLOOM_DEFAULT_TOKEN", "short"),
        ("DOTNET_ENVIRONMENT", "Cluster"), ("Bloom__Roles", "Gateway"),
    ]);
}
