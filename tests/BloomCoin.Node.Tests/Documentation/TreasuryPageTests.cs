using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using BloomCoin.Node.Hosting;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Extensions.Configuration;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>
/// Runs every command of docs/treasury.md in its order, on four nodes with the page's settings. The test replaces only the placeholders,
/// the servers' addresses and the folders. The comments say what a command "prints" or "shows", or that it "fails".
/// </summary>
[Trait("Needs", "Time")]
public sealed partial class TreasuryPageTests : IAsyncDisposable
{
    private const int Sealers = 4;

    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-treasury-");
    private readonly string _machines = $"127.{RandomNumberGenerator.GetInt32(1, 255)}.{RandomNumberGenerator.GetInt32(1, 255)}.";
    private readonly Dictionary<string, string> _values = new(StringComparer.Ordinal);
    private readonly List<(NodeHost Host, NodePorts Ports)> _nodes = [];

    [GeneratedRegex(@"^```(?<kind>bash|json)\n(?<text>.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline, Timeout.Infinite)]
    private static partial Regex Block { get; }

    [GeneratedRegex(@"(^address +|sign for )(?<address>\w{64})", RegexOptions.Multiline | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Printed { get; }

    [Fact]
    public async Task Three_organisations_issue_redeem_and_replace_keys_as_the_page_says()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux has a whole network of loopback addresses");
        var page = (await File.ReadAllTextAsync(RepositoryFile.Path("docs", "treasury.md")))
            .Replace("203.0.113.", _machines, StringComparison.Ordinal).Replace("\\\n", " ", StringComparison.Ordinal);
        var blocks = Block.Matches(page);
        for (var number = 1; number <= Sealers; number++)
        {
            var home = _folder.CreateSubdirectory($"{number}").FullName;
            await Follow($"{blocks[0].Groups["text"].Value.Split('\n')[0]} # prints SEALER{number}", home);
        }

        foreach (var block in blocks.Skip(1))
        {
            if (block.Groups["kind"].Value == "json") await Start(block.Groups["text"].Value);
            else foreach (var line in block.Groups["text"].Value.TrimEnd().Split('\n')) await Follow(line, _folder.FullName);
        }

        Assert.Equal(["network.json"], _folder.GetFiles("euro/*").Select(file => file.Name));
        await Follow("bloom balance COMPANY # shows 3700.00000000 EUR", _folder.FullName);
        await Follow("bloom submit issue.json # shows paid", _folder.FullName);
        await Follow("bloom pay RESERVE COMPANY 1 --id BANK-0002 --draft late.json # fails", _folder.FullName);
        await Follow("bloom balance RESERVE # shows 89996300.00000000 EUR", _folder.FullName);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var (host, _) in _nodes)
        {
            await host.Application.StopAsync();
            await host.DisposeAsync();
        }

        _folder.Delete(recursive: true);
    }

    private async Task Start(string json)
    {
        for (var number = 1; number <= Sealers; number++)
        {
            var file = json.Replace($"{_machines}1:", $"{_machines}{number}:", StringComparison.Ordinal)
                .Replace("0.0.0.0", $"{_machines}{number}", StringComparison.Ordinal)
                .Replace("/etc/bloomcoin/sealer.key", $"{_folder}/{number}/sealer.key", StringComparison.Ordinal)
                .Replace("/etc/bloomcoin", $"{_folder}/euro", StringComparison.Ordinal)
                .Replace("/var/lib/bloomcoin", $"{_folder}/{number}/data", StringComparison.Ordinal);
            var settings = new ConfigurationBuilder().AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(file))).Build().AsEnumerable();
            var ports = NodePorts.Free();
            string[] arguments = [.. ports.Arguments, "--Bloom:Gateway:Trusted=", "--Bloom:Http:Dashboard=false",
                .. settings.Where(setting => setting.Value is not null).Select(setting => $"--{setting.Key}={setting.Value}")];
            _nodes.Add((await Task.Run(() => NodeHost.Start(arguments)), ports));
        }
    }

    private async Task Follow(string line, string folder)
    {
        var (command, comment) = line.Split(" # ") is [var before, var after] ? (before, after) : (line, "");
        var words = CommandTests.WordsOf(Fill(command));
        Assert.Equal("bloom", words[0]);
        string[] arguments = [.. words[1..].Select(word => word == "euro" || Path.GetExtension(word) is ".key" or ".json"
            ? Path.Combine(folder, word) : word)];

        // A treasurer's machine reaches no node.
        using var closed = new ClosedPort();
        var (code, output) = await Bloom.RunAndType(
            words[1] == "sign" || _nodes.Count == 0 ? $"{closed}" : _nodes[0].Ports.HttpEndpoint, "y", arguments);
        Assert.True(code == (comment.StartsWith("fails", StringComparison.Ordinal) ? 1 : 0), $"{line}\nended with {code}: {output}");
        if (comment.Split(' ', 2) is ["shows", var shown]) Assert.Contains(Fill(shown), output, StringComparison.Ordinal);
        if (comment.Split(' ') is ["prints", var name]) _values[name] = Printed.Match(output).Groups["address"].Value;
        Report.Line($"$ {line}\n{output}");
    }

    private string Fill(string text) =>
        _values.Aggregate(text, (filled, value) => filled.Replace(value.Key, value.Value, StringComparison.Ordinal));
}
