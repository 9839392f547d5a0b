using System.Text.Json;
using BloomCoin.Client.Tests.Fakes;
using BloomCoin.Client.Tests.Packages;
using BloomCoin.Node.Tests.Tls;
using BloomCoin.Testing;

namespace BloomCoin.Client.Tests.Silo;

/// <summary>Every way to call AddBloomCoinClient that has worked with a release still works.</summary>
[Collection(TestSilo.Alone), Trait("Needs", "Time"), NeedsLinux("TLS with keys in PEM files, and the builds of releases")]
public sealed class SetUpTests : IAsyncDisposable
{
    /// <summary>The releases with which each <see cref="SetUp"/> works: 5 stands for 0.5.0, and so on. 9 includes later ones.</summary>
    /// <remarks>
    /// The application's own client has no clustering (bare), the node's port (local), the node's port and id (node), a provider that finds
    /// the node (finds), another cluster (other), or another node with the same id (twin). With +, it is added after ours.
    /// </remarks>
    private const string Table = """
        own client   | none   | bare   | local  | node   | finds  | other  | twin   | +bare  | +local | +node  | +finds | +other
        nothing      | 56789  | 56789  | 5789   | 56789  | 56789  | 6789   | 6789   | 56789  | 56789  | 56789  | 56789  | -
        UseTls       | -      | 56789  | 579    | 579    | 59     | 6789   | 6789   | 56789  | 56789  | 56789  | 56789  | -
        our TLS      | 56789  | 56789  | 5789   | 5789   | 59     | 6789   | 6789   | 56789  | 56789  | 56789  | 56789  | -
        both TLS     | 56789  | 9      | 9      | 69     | 6789   | 6789   | 6789   | -      | -      | -      | -      | -
        both, later  | -      | -      | 9      | 69     | 6789   | 6789   | 6789   | -      | -      | -      | -      | -
        filter, log  | 56789  | 56789  | 579    | 579    | 59     | 6789   | 6789   | 56789  | 56789  | 56789  | 56789  | -
        own context  | -      | -      | 89     | 689    | 6789   | 6789   | 6789   | -      | -      | -      | -      | -
        id in code   | 56789  | 56789  | 579    | 579    | 59     | 6789   | 6789   | 56789  | 56789  | 56789  | 56789  | -
        node in code | 56789  | 56789  | 589    | 56789  | 56789  | 6789   | 6789   | 56789  | 56789  | 56789  | 56789  | -
        """;

    private readonly TestAuthority _authority = new("cluster CA");
    private readonly List<TestSilo> _silos = [];

    [Fact]
    public async Task What_has_worked_with_any_release_works()
    {
        var faults = new List<string>();
        foreach (var (setUp, _) in (await StartClusters()).Where(cell => cell.Releases != "-"))
        {
            if (await setUp.FindFault(Eventually.Limit) is { } fault) faults.Add($"{setUp.Client}, {setUp.Extra}: {fault}");
        }

        Assert.True(faults.Count == 0, string.Join('\n', faults));
    }

    [Theory, InlineData('5', "0.5.0"), InlineData('6', "0.6.0"), InlineData('7', "0.7.0"), InlineData('8', "0.8.0")]
    [InlineData('9', "0.9.0"), InlineData('9', "0.10.0"), InlineData('9', "0.11.0"), Trait("Needs", "Releases")]
    public async Task The_table_is_true_of_a_release(char release, string version)
    {
        var cells = (await StartClusters()).ToLookup(cell => cell.Releases.Contains(release), cell => cell.SetUp);
        var libraries = await ReleasedBuild.PathOf(version, "Node");
        var packages = "Api Chain Phases Keys Wallet Abstractions Client".Split(' ').Select(name => $"{libraries}/BloomCoin.{name}.dll");
        _authority.Write("works.json", JsonSerializer.Serialize(cells[true]));
        _authority.Write("fails.json", JsonSerializer.Serialize(cells[false]));
        _authority.Write("application.csproj", ConsoleProject.With($"""
            <FrameworkReference Include="Microsoft.AspNetCore.App" />
            <Reference Include="{libraries}/*.dll" Exclude="{libraries}/BloomCoin.*.dll" />
            <Reference Include="{string.Join(';', packages)}" />
            <Compile Include="{Repository.Root}/tests/BloomCoin.Client.Tests/Silo/SetUp.cs" />
            """));

        // An application that cannot connect tries for long, so those that should fail run together.
        _authority.Write("Program.cs", """
            using BloomCoin.Client.Tests.Silo;

            [assembly: Orleans.ApplicationPart("BloomCoin.Abstractions"), Orleans.ApplicationPart("BloomCoin.Client")]

            foreach (var setUp in Read("works.json")) await Expect(setUp, works: true);
            await Task.WhenAll(Read("fails.json").Select(setUp => Expect(setUp, works: false)));

            static SetUp[] Read(string file) => System.Text.Json.JsonSerializer.Deserialize<SetUp[]>(File.ReadAllText(file))!;

            static async Task Expect(SetUp setUp, bool works)
            {
                var fault = await setUp.FindFault(TimeSpan.FromSeconds(works ? 120 : 30));
                if (works != fault is null) Console.WriteLine($"{setUp.Client}, {setUp.Extra}: {fault ?? "works"}");
            }
            """);
        await DotNet.Run(_authority.Directory, "build", "-o", "out", "-v", "quiet", "-p:UseAppHost=false", "-p:RunAnalyzers=false");

        var surprises = await DotNet.Run(_authority.Directory, "out/application.dll");
        Assert.True(surprises.Length == 0, surprises);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_silos.Select(silo => silo.DisposeAsync().AsTask()));
        _authority.Dispose();
    }

    /// <summary>Starts the clusters that the table needs, and returns its cells.</summary>
    private async Task<List<(SetUp SetUp, string Releases)>> StartClusters()
    {
        var (files, clusters) = (_authority.Issue("all"), new Dictionary<(string, bool), SetUp.Cluster>());
        var rows = Table.Split('\n').Select(line => line.Split('|', StringSplitOptions.TrimEntries)).ToList();
        var cells = new List<(SetUp, string)>();
        foreach (var row in rows.Skip(1))
        {
            foreach (var (client, releases) in rows[0].Zip(row).Skip(1))
            {
                var (kind, extra, both) = (client.TrimStart('+'), row[0], row[0] is "both TLS" or "both, later");
                var own = kind is "other" or "twin" ? await Get(kind, both || extra == "UseTls") : null;
                var name = own is null && extra == "id in code" ? "other" : "node";
                var node = await Get(name, both || extra == "our TLS" || (own is null && extra == "UseTls"));
                cells.Add((new SetUp(client, extra, node, own ?? node, files), releases));
            }
        }

        return cells;

        async Task<SetUp.Cluster> Get(string name, bool hasTls)
        {
            if (clusters.TryGetValue((name, hasTls), out var known)) return known;
            var (id, node) = (name == "other" ? "shop" : "bloomcoin", new FakeNode(LinkedBlocks.Build(clusters.Count + 1)));
            _silos.Add(await TestSilo.Start(node, id, adjust: hasTls ? silo => silo.UseTls(tls => SetUp.Secure(tls, files)) : null));
            return clusters[(name, hasTls)] = new(id, _silos[^1].ClientPort, (await node.GetTip(CancellationToken.None)).Height);
        }
    }
}
