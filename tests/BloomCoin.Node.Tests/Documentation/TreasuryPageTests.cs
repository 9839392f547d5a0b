using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Hosting;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>
/// Runs every command of docs/treasury.md in its order, and replaces keys as docs/keys.md says. The four nodes have the settings of
/// docs/own-network.md. The test replaces only the placeholders, the servers' addresses and the folders. The comments say what a command
/// "prints" or "shows", or that it "fails".
/// </summary>
[Trait("Needs", "Time")]
public sealed partial class TreasuryPageTests : IAsyncDisposable
{
    private const int Sealers = 4;
    private const decimal AllCoins = 90_000_000;
    private const string Issuing = "Issue coins", Correcting = "Cancel or correct a statement";
    private const string Replacing = "One of several signers", Repaired = "After a repair of the network";

    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-treasury-");
    private readonly string _machines = $"127.{RandomNumberGenerator.GetInt32(1, 255)}.{RandomNumberGenerator.GetInt32(1, 255)}.";
    private readonly Dictionary<string, string> _values = new(StringComparer.Ordinal);
    private readonly List<(NodeHost Host, NodePorts Ports)> _nodes = [];

    /// <summary>The blocks of code under each heading.</summary>
    private readonly OrderedDictionary<string, List<(string Kind, string Text)>> _page;

    /// <summary>The euros at the bank. It begins with what the page itself issues, corrects and redeems.</summary>
    private decimal _account = 5500 + 1001.50m - 1200 - 100;

    /// <summary>The number of the last statement. The page issues the first one, and cancels the second.</summary>
    private int _statement = 2;

    public TreasuryPageTests()
    {
        _page = Read("treasury.md");
        foreach (var heading in (string[])[Replacing, "The only key of an address"])
            _page.Insert(_page.IndexOf(Repaired), heading, Read("keys.md")[heading]);
    }

    [GeneratedRegex(@"^```(?<kind>bash|json|csv)\n(?<text>.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline, Timeout.Infinite)]
    private static partial Regex Block { get; }

    [GeneratedRegex(@"^(address|allocation) +(?<value>\w{64})", RegexOptions.Multiline | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Printed { get; }

    private List<(string Kind, string Text)> OnServers => Read("own-network.md")["On servers"];

    /// <summary>The sections with commands for the running network.</summary>
    private IEnumerable<KeyValuePair<string, List<(string Kind, string Text)>>> Work =>
        _page.SkipWhile(section => section.Key != Issuing).Where(section => section.Value.Count > 0);

    /// <summary>The definition that the nodes read. The treasurers have a copy of their own.</summary>
    private string NodesDefinition => Path.Combine(_folder.FullName, "etc", "network.json");

    [Fact]
    public async Task Three_organisations_issue_redeem_and_replace_keys_as_the_page_says()
    {
        await CreateNetwork();
        foreach (var (_, blocks) in Work) await Follow(blocks);
        await Follow("bloom pay RESERVE COMPANY 1 --id STATEMENT-2 --draft late.json # fails");
        await Reconcile();
    }

    [Fact, Trait("Part", "Shipping")]
    public async Task The_coins_equal_the_bank_account_after_a_month_with_mistakes_a_thief_and_a_repair()
    {
        await CreateNetwork();
        foreach (var (heading, blocks) in Work)
        {
            if (heading == Repaired) await LoseTwoSealers();
            await Follow(blocks);
            if (heading == Correcting) await RepeatFirstStatement();
            if (heading is Replacing or Repaired) await TryStolenKey();

            // Each week has a table of several transactions.
            for (var day = 0; day < 3; day++) await IssueNextStatement(rows: _statement % 5 == 0 ? 250 : 1 + day);
        }

        await RepeatFirstStatement();
        Assert.InRange(_statement, 22, 31);
        await Reconcile();
    }

    public async ValueTask DisposeAsync()
    {
        await Stop(keep: 0);
        _folder.Delete(recursive: true);
    }

    private OrderedDictionary<string, List<(string Kind, string Text)>> Read(string page) => new(
        File.ReadAllText(RepositoryFile.Path("docs", page))
            .Replace("203.0.113.", _machines, StringComparison.Ordinal).Replace("\\\n", " ", StringComparison.Ordinal)
            .Split("\n## ").Select(section => KeyValuePair.Create(
                section.Split('\n')[0],
                Block.Matches(section).Select(block => (block.Groups["kind"].Value, block.Groups["text"].Value.TrimEnd())).ToList())),
        StringComparer.Ordinal);

    private async Task CreateNetwork()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux has a whole network of loopback addresses");
        for (var number = 1; number <= Sealers; number++) await CreateSealerKey(number);
        await Follow(_page["Create the network"]);

        // The package's bloom leaves this file where the node of the same server finds it.
        Assert.Single(_folder.GetFiles("euro/first-start-*")).Delete();
        var network = NetworkName.Read(Path.Combine(_folder.FullName, "euro", "network.json")).Parameters!;
        FirstStartFile.Create(_folder.CreateSubdirectory("etc").FullName, network.GenesisHash);
        Assert.Equal(["network.json"], _folder.GetFiles("euro/*").Select(file => file.Name));
        File.Copy(Path.Combine(_folder.FullName, "euro", "network.json"), NodesDefinition);
        for (var number = 1; number <= Sealers; number++) await Start(number);
        var chain = _nodes[0].Host.Application.Services.GetRequiredService<IGrainFactory>().GetGrain<IChainGrain>(0);
        await Eventually.True("the first sealer has met the others", async () => !(await chain.GetEnd()).IsSealingHeld);
        await Eventually.Passes(() => Follow("bloom balance RESERVE"));   // which fails while the node is not current
    }

    private Task CreateSealerKey(int number) =>
        Follow($"{OnServers[0].Text.Split('\n')[1]} # prints SEALER{number}", _folder.CreateSubdirectory($"{number}").FullName);

    /// <summary>Follows the page's section for the next statement, with that statement's number and transfers.</summary>
    private Task IssueNextStatement(int rows)
    {
        var number = ++_statement;
        var amounts = Enumerable.Range(1, rows).Select(row => (100 * number) + (row / 100m)).ToList();
        _account += amounts.Sum();
        var lines = amounts.Select((amount, row) => string.Create(CultureInfo.InvariantCulture, $"COMPANY,{amount},BANK-{number}-{row}"));
        return Follow(_page[Issuing].Select(block => (block.Kind, block.Kind == "csv"
            ? string.Join('\n', lines.Prepend(block.Text.Split('\n')[0]))
            : Renumber(block.Text, number))), number);
    }

    private static string Renumber(string text, int number) => text
        .Replace("statement-1", $"statement-{number}", StringComparison.Ordinal)
        .Replace("STATEMENT-1", $"STATEMENT-{number}", StringComparison.Ordinal);

    /// <summary>The first statement arrives again, as it was and with the bank's correction, and somebody submits its old draft.</summary>
    private async Task RepeatFirstStatement()
    {
        var (table, drafting) = (_page[Issuing][0].Text, _page[Issuing][1].Text.Replace(".json", "-again.json", StringComparison.Ordinal));
        await Follow([("csv", table), ("bash", $"{drafting} # fails, and shows paid already")]);
        var corrected = table.Replace("5000", "5500", StringComparison.Ordinal);
        await Follow([("csv", corrected), ("bash", $"{drafting} # fails, and shows COMPANY 500.00000000 EUR: paid 6001.5")]);
        Assert.Empty(_folder.GetFiles("*-again.json"));
        await Follow($"{_page[Issuing][^1].Text} # shows paid");
    }

    private async Task TryStolenKey()
    {
        await Follow("bloom pay RESERVE THIRD 1000 --id LOOT --draft loot.json");
        await Follow("bloom sign loot.json third.key --network euro/network.json # fails");
        await Follow("bloom submit loot.json # fails");
    }

    /// <summary>Follows docs/recovery.md, with a new sealer for each lost one.</summary>
    private async Task LoseTwoSealers()
    {
        await Stop(keep: 2);
        await CreateSealerKey(5);
        await CreateSealerKey(6);
        var tips = new List<(int Height, string Hash)>();
        foreach (var (_, ports) in _nodes)
        {
            var (_, json) = await Bloom.RunAt(ports.HttpEndpoint, token: null, "tip", "--json");
            var final = JsonSerializer.Deserialize(json, ApiJson.Default.TipFacts)!.FinalBlock!;
            tips.Add((final.Height, final.Hash));
        }

        // The later commands go to the first node.
        if (tips[1].Height > tips[0].Height) _nodes.Reverse();
        (_values["LOST"], _values["GONE"], _values["NEW"]) = (_values["SEALER3"], _values["SEALER4"], _values["SEALER5"]);
        _values["HASH"] = tips.MaxBy(tip => tip.Height).Hash;
        var repair = Read("recovery.md")["When too few sealers are left"][0].Text;
        await Follow($"{repair} --add SEALER6", Path.GetDirectoryName(NodesDefinition));
        await Start(5);
        await Start(6);

        // The repair ends with one payment that is final at all nodes.
        await Follow("bloom pay company-2.key RESERVE 1 --id REDEEM-0004 --reference REDEEM-0004");
        _account -= 1;
        await Reconcile();
    }

    private async Task Reconcile()
    {
        await Follow(string.Create(CultureInfo.InvariantCulture, $"bloom balance COMPANY # shows {_account:F8} EUR"));
        var reserve = string.Create(CultureInfo.InvariantCulture, $"{AllCoins - _account:F8} EUR");
        foreach (var (_, ports) in _nodes)
        {
            await Eventually.Passes(async () => Assert.Contains(
                reserve, (await Bloom.RunAt(ports.HttpEndpoint, null, "balance", _values["RESERVE"])).Line, StringComparison.Ordinal));
        }
    }

    private async Task Start(int number)
    {
        var file = OnServers.Find(block => block.Kind == "json").Text
            .Replace($"{_machines}1:", $"{_machines}{number}:", StringComparison.Ordinal)
            .Replace("0.0.0.0", $"{_machines}{number}", StringComparison.Ordinal)
            .Replace("/etc/bloomcoin/sealer.key", $"{_folder}/{number}/sealer.key", StringComparison.Ordinal)
            .Replace("/etc/bloomcoin", $"{_folder}/etc", StringComparison.Ordinal)
            .Replace("/var/lib/bloomcoin", $"{_folder}/{number}/data", StringComparison.Ordinal);
        var settings = new ConfigurationBuilder().AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(file))).Build().AsEnumerable();
        var ports = NodePorts.Free();
        string[] arguments = [.. ports.Arguments, "--Bloom:Gateway:Trusted=", "--Bloom:Http:Dashboard=false",
            .. settings.Where(setting => setting.Value is not null).Select(setting => $"--{setting.Key}={setting.Value}")];
        _nodes.Add((await Task.Run(() => NodeHost.Start(arguments)), ports));
    }

    private async Task Stop(int keep)
    {
        foreach (var node in _nodes.Skip(keep).ToList())
        {
            _nodes.Remove(node);
            await node.Host.Application.StopAsync();
            await node.Host.DisposeAsync();
        }
    }

    private async Task Follow(IEnumerable<(string Kind, string Text)> blocks, int statement = 1)
    {
        foreach (var (kind, text) in blocks)
        {
            if (kind == "csv") await File.WriteAllTextAsync(Path.Combine(_folder.FullName, $"statement-{statement}.csv"), Fill(text));
            foreach (var line in kind == "bash" ? text.Split('\n') : []) await Follow(line);
        }
    }

    private async Task Follow(string line, string? folder = null)
    {
        var (command, comment) = line.Split(" # ") is [var before, var after] ? (before, after) : (line, "");
        folder ??= _folder.FullName;
        var words = Array.ConvertAll(CommandTests.WordsOf(Fill(command)), word =>
            word == "euro" || Path.GetExtension(word) is ".key" or ".json" or ".csv" ? Path.Combine(folder, word) : word);
        Assert.Equal("bloom", words[0]);

        // A treasurer's machine reaches no node.
        using var closed = new ClosedPort();
        var node = words[1] == "sign" || _nodes.Count == 0 ? $"{closed}" : _nodes[0].Ports.HttpEndpoint;
        var (code, output) = await Bloom.RunAndType(node, "y", [.. words.Skip(1).TakeWhile(word => word != ">")]);
        Report.Line($"$ {line}\n{string.Join('\n', output.Split('\n').Take(30))}");
        Assert.True(code == (comment.StartsWith("fails", StringComparison.Ordinal) ? 1 : 0), $"{line}\nended with {code}: {output}");
        if (words is [.., ">", var file]) await File.WriteAllTextAsync(file, output);
        if (comment.Split("shows ") is [_, var shown]) Assert.Contains(Fill(shown), output, StringComparison.OrdinalIgnoreCase);
        if (comment.Split(' ') is ["prints", var name]) _values[name] = Printed.Match(output).Groups["value"].Value;
    }

    private string Fill(string text) =>
        _values.Aggregate(text, (filled, value) => filled.Replace(value.Key, value.Value, StringComparison.Ordinal));
}
