using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Verbs;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>Runs the commands of the first payment in docs/getting-started.md in a folder of their own.</summary>
[Trait("Needs", "Time")]
public sealed class FirstPaymentPageTests : IDisposable
{
    private const string Title = "\n## Make a first payment\n";

    private static readonly string Page = File.ReadAllText(RepositoryFile.Path("docs", "getting-started.md"));

    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-page-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task The_first_payment_works_as_written()
    {
        var section = Page[Page.IndexOf(Title, StringComparison.Ordinal)..];
        var commands = CommandTests.CommandsOf(section[..section.IndexOf("\n## ", Title.Length, StringComparison.Ordinal)]).Select(CommandTests.WordsOf).ToList();
        Assert.Equal(["keygen", "keygen", "pay", "balance"], commands.Select(command => command[2]));

        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(new NodeSettings(store, Network: "devnet", RoundsPerSecond: 1000));
        await Eventually.True("a reward can be spent", async () => (await VerbOutput.Json(node, "tip")).GetProperty("height").GetInt32() >= 8);

        var address = "";
        foreach (var command in commands)
        {
            var output = await Run(node, [.. command[2..].Select(word => word == "ADDRESS" ? address : word)]);
            if (command[2] == "keygen") address = ValueOf("address", output);
            if (command[2] == "balance") Assert.Equal("1.50000000 BLOOM", ValueOf("total", output));
        }
    }

    private async Task<string[]> Run(TestNode node, string[] arguments)
    {
        await using var bloom = ChildProcess.Start("cli/bloom", ["--node", node.Ports.HttpEndpoint, .. arguments], _folder.FullName);
        var (code, output) = await bloom.ExitAndLines();
        Assert.True(code == 0, output);
        return output.Split('\n');
    }

    private static string ValueOf(string name, string[] lines) => lines.Select(line => line.Split(' ', 2)).First(fact => fact[0] == name)[1].Trim();
}
