using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Web;

/// <summary>A mining node that the tests of the API share.</summary>
[CollectionDefinition]
public sealed class ApiNode : ICollectionFixture<ApiNode>, IAsyncLifetime
{
    /// <summary>The token for restricted data.</summary>
    public const string Token = "a token for this test";

    private readonly NodeStore _store = NodeStore.Sqlite();
    private HostedNode? _node;

    internal HostedNode Node => _node!;

    /// <summary>The node's OpenAPI document.</summary>
    internal Task<ApiDocument> Document => field ??= ReadDocument();

    public async ValueTask InitializeAsync() => _node = await HostedNode.Start(new NodeSettings(_store, Network: "devnet", RoundsPerSecond: 300)
    {
        More =
        [
            "--Bloom:Http:RequestsPerSecond=100000", $"--Bloom:Http:Token={Token}", "--Bloom:Gossip:Interval=00:00:00.500",
            HostedNode.WithDashboard,
        ],
    });

    public async ValueTask DisposeAsync()
    {
        if (_node is not null) await _node.DisposeAsync();
        _store.Dispose();
    }

    private async Task<ApiDocument> ReadDocument()
    {
        using var client = new ApiClient(Browser.At(Node));
        return await ApiDocument.Read(client);
    }
}
