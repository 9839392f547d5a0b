using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Verbs;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>Compiles each sample of docs/client.md as the only file of a console project, and runs it against a node.</summary>
[Trait("Needs", "Time"), Trait("Part", "Shipping")]
public sealed class ClientPageTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-samples-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Each_sample_compiles_and_runs()
    {
        string[] expected = ["mining: True", "Reputation: ", "TipMoved", "has a share of"];
        var page = await File.ReadAllTextAsync(RepositoryFile.Path("docs", "client.md"), TestContext.Current.CancellationToken);
        string[] samples = [.. page.Split("```csharp\n").Skip(1).Select(rest => rest.Split("```")[0])];
        Assert.Equal(expected.Length, samples.Length);
        var start = samples[0][..samples[0].IndexOf("\nvar tip", StringComparison.Ordinal)];   // the later samples go on from here
        await Build([samples[0], .. samples.Skip(1).Select(rest => Join(start, rest))]);

        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(new NodeSettings(store, Network: "devnet", RoundsPerSecond: 300)
        {
            More = ["--Bloom:Gossip:Interval=00:00:00.200"],   // so that its quick blocks have merges
        });
        await Eventually.True("the node has a block", async () =>
            (await VerbOutput.Json(node, "tip")).GetProperty("height").GetInt32() > 0);
        foreach (var (number, text) in expected.Index())
        {
            await using var sample = ChildProcess.StartCommand("sample",
            [
                "dotnet", $"{_folder}/{number}/bin/Debug/net10.0/sample{number}.dll",
                $"--Bloom:Client:Gateways:0={node.Ports.ClientAddress}", "--Bloom:Client:ConnectTimeout=00:02:00",
            ]);
            var (code, lines) = await sample.ExitAndLines();
            Assert.True(code == 0 && lines.Contains(text, StringComparison.Ordinal), lines);
        }
    }

    /// <summary>Puts a sample after the start of the first one, and the <c>using</c> lines of both at the top.</summary>
    private static string Join(string start, string sample)
    {
        var lines = $"{start}\n{sample}".Split('\n')
            .ToLookup(line => line.StartsWith("using ", StringComparison.Ordinal) && !line.Contains('=', StringComparison.Ordinal));
        return string.Join('\n', lines[true].Distinct().Concat(lines[false]));
    }

    /// <summary>Builds the samples with the libraries of the sample project, which are those that BloomCoin.Client brings.</summary>
    private async Task Build(string[] samples)
    {
        var libraries = Path.Combine(AppContext.BaseDirectory, "sample");
        var project = ConsoleProject.With(
            $"""<Reference Include="{libraries}/*.dll" Exclude="{libraries}/BloomCoin.Client.Sample.dll" />""");
        foreach (var (number, sample) in samples.Index())
        {
            var folder = _folder.CreateSubdirectory($"{number}");
            await File.WriteAllTextAsync($"{folder}/Program.cs", sample);
            await File.WriteAllTextAsync($"{folder}/sample{number}.csproj", project);
        }

        var projects = samples.Select((_, number) => $"<Project Path=\"{number}/sample{number}.csproj\" />");
        await File.WriteAllTextAsync($"{_folder}/samples.slnx", $"<Solution>{string.Concat(projects)}</Solution>");
        await using var build = ChildProcess.StartCommand(
            "build", ["dotnet", "build", "-v", "quiet", "-m:1", "-p:UseAppHost=false", "-p:RunAnalyzers=false", "--disable-build-servers"],
            _folder.FullName);
        var (code, lines) = await build.ExitAndLines();
        Assert.True(code == 0, lines);
    }
}
