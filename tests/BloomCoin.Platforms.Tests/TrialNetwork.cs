using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Wallet;

namespace BloomCoin.Platforms.Tests;

/// <summary>The folder of a network with fast blocks, and the settings of its nodes, which trust no address.</summary>
internal sealed class TrialNetwork : IAsyncDisposable
{
    public const string Token = "the-token-of-the-trial-network-0123456789";

    private readonly NodePorts[] _ports = [NodePorts.Free(), NodePorts.Free(), NodePorts.Free()];

    private int _orders;

    public string Folder { get; } = StoreFolder.Create("bloom-platforms-").FullName;

    /// <summary>Creates the network in the subfolder shop, and returns what bloom has printed.</summary>
    public Task<string> Create(Platform platform, int sealers, params string[] options) => platform.Run(
        Folder, Platform.Bloom,
        ["network", "new", "shop", "--sealers", $"{sealers}", "--coins", "1000000", "--min-block-time", "200ms", .. options]);

    public string AddressOf(int node) => _ports[node].HttpEndpoint;

    /// <summary>Returns the settings of a node, which connects to the nodes before it.</summary>
    public string[] SettingsOf(int node) =>
    [
        $"--Bloom:Network={Folder}/shop/network.json", $"--Bloom:Mining:KeyFile={Folder}/shop/sealer-{node + 1}.key",
        $"--Bloom:DataDirectory={Folder}/shop/node-{node + 1}", "--Bloom:Gateway:Trusted=", $"--Bloom:Http:Token={Token}",
        .. _ports[node].Arguments, .. _ports[..node].Select((other, index) => $"--Bloom:Gateway:Connect:{index}={other.GatewayAddress}"),
    ];

    /// <summary>Starts a node as a process, and waits until it is ready.</summary>
    public async Task<ChildProcess> Start(Platform platform, int node)
    {
        var process = platform.Start(Folder, await platform.PrepareNode(Folder), SettingsOf(node));
        try
        {
            using var limit = new CancellationTokenSource(Platform.Limit, TimeProvider.System);
            using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
            while (!process.Says("is ready on"))
            {
                if (process.HasExited || limit.IsCancellationRequested) Assert.Fail($"the node is not ready: {process.Everything}");
                await poll.WaitForNextTickAsync();
            }

            return process;
        }
        catch
        {
            await process.DisposeAsync();
            throw;
        }
    }

    /// <summary>Pays with bloom through the node at an address, and returns the txid when the payment is final there.</summary>
    /// <remarks>An emulated node can answer too late. Like a user, this then repeats the order, whose id lets it be paid once.</remarks>
    public async Task<string> Pay(Platform platform, string address)
    {
        const int MostAttempts = 5;
        var (payee, order) = (AddressText.Format(NetworkDefinition.Devnet.Sealers[0]), $"order-{++_orders}");
        string[] pay = ["--node", address, "pay", "shop/treasury.key", payee, "1.5", "--id", order, "--wait"];

        // One emulated attempt can take longer than Eventually waits for all.
        for (var attempt = 1; ; attempt++)
        {
            await using var process = platform.Start(Folder, Platform.Bloom, pay, (NodeApi.TokenVariable, Token));
            if (await process.Exit(Platform.Limit) != 0)
            {
                Assert.True(attempt < MostAttempts, process.Everything);
                continue;
            }

            var lines = (await process.ExitAndLines()).Lines;
            Assert.Matches("final +yes", lines);
            return lines.Split("txid ")[1].TrimStart()[..(2 * Hash256.Length)];
        }
    }

    /// <summary>Returns the peers of a node.</summary>
    public async Task<IReadOnlyList<PeerFacts>> ReadPeers(int node)
    {
        using var api = Open(node);
        return (await api.Get("peers", ApiJson.Default.PeersFacts, default)).Peers;
    }

    /// <summary>Returns the final ones of a node's latest blocks.</summary>
    public async Task<List<BlockSummaryFacts>> ReadFinalBlocks(int node)
    {
        using var api = Open(node);
        return [.. (await api.Get("blocks", ApiJson.Default.BlockPage, default)).Blocks.Where(block => block.Confirmations?.Final == true)];
    }

    /// <summary>Runs a command of bloom on this machine, and returns what it has printed.</summary>
    public Task<string> Ask(int node, params string[] command) =>
        Platform.Native.Run(Folder, Platform.Bloom, ["--node", AddressOf(node), .. command], code: 0, (NodeApi.TokenVariable, Token));

    /// <summary>Deletes the folder. Windows refuses that until all killed nodes have ended.</summary>
    public async ValueTask DisposeAsync() =>
        await Eventually.Passes(() => Assert.Null(Record.Exception(() => Directory.Delete(Folder, recursive: true))));

    private NodeApi Open(int node) => new(new Uri($"http://{AddressOf(node)}/"), Token, TimeProvider.System);
}
