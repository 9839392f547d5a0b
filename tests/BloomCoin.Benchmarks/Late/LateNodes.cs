using System.Net.Http.Json;
using BloomCoin.Api;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Benchmarks.Late;

/// <summary>Starts and asks nodes of a <see cref="FastChain"/>.</summary>
internal sealed class LateNodes(FastChain chain, DirectoryInfo folder) : IDisposable
{
    private const string Token = "the token of the benchmark";

    /// <summary>A wait ends with an error after this time.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromHours(1), Pause = TimeSpan.FromMilliseconds(250);

    public HttpClient Http { get; } = new() { Timeout = Longest, DefaultRequestHeaders = { { "Authorization", $"Bearer {Token}" } } };

    /// <summary>The settings of every node. It trusts no address, so all limits apply.</summary>
    public string[] Settings => [$"--Bloom:Network={chain.NetworkFile}", $"--Bloom:Http:Token={Token}", "--Bloom:Gateway:Trusted="];

    /// <summary>Returns a new data folder.</summary>
    /// <param name="database">The file of its chain; null for an empty folder.</param>
    public DataFolder CreateFolder(string? database)
    {
        var created = folder.CreateSubdirectory(Path.GetRandomFileName());
        if (database is not null) File.Copy(database, Path.Combine(created.FullName, ChainStorage.ChainFile));
        return new DataFolder(created.FullName);
    }

    public Task<NodeUnderTest> Start(IEnumerable<string> settings, string[]? program = null) =>
        NodeUnderTest.Ready(program ?? NodeUnderTest.Program, [.. Settings, .. settings]);

    public async Task<TipFacts> ReadTip(NodeUnderTest node)
    {
        node.RequireRunning();
        return (await Transient.Read("the tip", () => Http.GetFromJsonAsync(node.Api("tip"), ApiJson.Default.TipFacts)))!;
    }

    /// <summary>Waits until a node has a height, and returns the height that it has.</summary>
    public async Task<int> AwaitHeight(NodeUnderTest node, int height)
    {
        var reached = 0;
        await Await($"height {height}", async () => (reached = (await ReadTip(node)).Height) >= height);
        return reached;
    }

    /// <summary>Waits for something that can take many minutes.</summary>
    public static async Task Await(string what, Func<Task<bool>> isTrue)
    {
        for (var start = TimeProvider.System.GetTimestamp(); !await isTrue(); await Task.Delay(Pause, TimeProvider.System))
        {
            if (TimeProvider.System.GetElapsedTime(start) > Longest) throw new TimeoutException($"still waiting for {what}");
        }
    }

    public void Dispose() => Http.Dispose();
}

/// <summary>A data folder that is deleted in the end, because it can have gigabytes.</summary>
internal sealed record DataFolder(string Path) : IDisposable
{
    public string Setting => $"--Bloom:DataDirectory={Path}";

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
