using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text.Json.Serialization.Metadata;
using BloomCoin.Api;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>Asks all nodes twice a second what is final, as shops would, and records every false answer.</summary>
internal sealed class FinalityJudge : IAsyncDisposable
{
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(10) };

    private readonly ConcurrentDictionary<int, string> _final = new();
    private readonly ConcurrentQueue<string> _faults = new();
    private readonly CancellationTokenSource _end = new();
    private readonly Task _watching;

    /// <param name="nodes">The number of nodes.</param>
    /// <param name="node">Returns a node; null while it does not run.</param>
    public FinalityJudge(int nodes, Func<int, TestNode?> node) =>
        _watching = Task.WhenAll(Enumerable.Range(0, nodes).Select(number => Task.Run(() => Watch(number, node))));

    /// <summary>The number of blocks that some node has called final.</summary>
    public int FinalBlocks => _final.Count;

    /// <summary>Returns an answer of a node's API; null if it gives none, or none with status 200.</summary>
    /// <remarks>HttpClient throws a SocketException if a node that stops resets the connection right after it was opened.</remarks>
    public static async Task<T?> Ask<T>(TestNode node, string path, JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            using var answer = await Http.GetAsync(new Uri($"http://{node.Ports.HttpEndpoint}/api/v1/{path}"));
            return answer.IsSuccessStatusCode ? await answer.Content.ReadFromJsonAsync(type) : null;
        }
        catch (Exception exception) when (exception is HttpRequestException or TaskCanceledException or IOException or SocketException)
        {
            return null;
        }
    }

    /// <summary>Records that a node calls a block final.</summary>
    public void Record(int node, int height, string hash)
    {
        if (_final.GetOrAdd(height, hash) is var first && first != hash)
            _faults.Enqueue($"node {node} calls {hash} final at {height}, after {first}");
    }

    /// <summary>Checks that nothing false was said, and that a node has every block that any node has called final.</summary>
    public async Task Verify(TestNode node)
    {
        Assert.Empty(_faults.Distinct());
        foreach (var (height, hash) in _final.ToArray())
        {
            BlockFacts? block = null;
            await Eventually.True($"block {height} is final", async () =>
                (block = await Ask(node, $"blocks/{height}", ApiJson.Default.BlockFacts))?.Confirmations?.Final == true);
            Assert.Equal(hash, block!.Header.Hash);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _watching;
        _end.Dispose();
    }

    private async Task Watch(int number, Func<int, TestNode?> nodeOf)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(500));
        (TestNode? Node, int Height) said = default;
        while (!_end.IsCancellationRequested && await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            if (nodeOf(number) is not { } node || await Ask(node, "blocks?limit=10", ApiJson.Default.BlockPage) is not { } page) continue;
            var final = page.Blocks.Where(block => block.Confirmations?.Final == true).ToList();
            foreach (var block in final) Record(number, block.Height, block.Hash);

            // A restored node knows less than before, so each start has its own record.
            var height = final.Count > 0 ? final[0].Height : Math.Max(0, page.Blocks[^1].Height - 1);
            if (said.Node == node && height < said.Height)
                _faults.Enqueue($"node {number} called {said.Height} final, and now only {height}");
            if (final.Count > 0) said = (node, height);
        }
    }
}
