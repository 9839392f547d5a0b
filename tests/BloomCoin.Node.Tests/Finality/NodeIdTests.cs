using System.Runtime.Versioning;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>A sealer waits for each node itself (spec/finality 4.3). All nodes have one IP address, which is not trusted.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
[Collection(Waiting.First)]
public sealed class NodeIdTests : IAsyncDisposable
{
    private const int Sealer = 0, Standby = 1, Shop = 2, Kiosk = 3;

    private readonly RelayedNetwork _network =
        new(nodes: 4, all => all with { Sealers = [all.Sealers[Sealer]], Quorum = 1, MinBlockTimeMs = 200 }) { Trust = "Trusted=" };

    private readonly Dictionary<int, NodePorts> _ports = [];

    public ValueTask DisposeAsync() => _network.DisposeAsync();

    [Fact]
    public async Task The_only_sealer_is_restored_switched_and_switched_back_beside_a_standby_and_two_shops()
    {
        foreach (var node in _network.All) await Start(node, hasKey: node == Sealer);
        var backup = await BackUp(knownNodes: 3);
        await Stop(Shop, Kiosk);
        var (x, y) = await PayOnlyAt(Standby);

        await Restore(backup, y);
        Assert.Equal(3, (await ListAwaited(Sealer)).Length);
        Assert.Equal(1, (await Bloom.Run(_network[Sealer], "lost", "127.0.0.1", "--yes")).Code);   // which one?
        await Start(Shop);
        await Start(Kiosk);
        Assert.Matches(@"^[0-9a-f]{16}@127\.0\.0\.1$", await AwaitLast(Sealer));
        await Start(Standby);
        await _network.AwaitFinal(_network.All, x);
        await Bloom.Resume(_network[Sealer], Bloom.AllHaveAnswered);
        await _network.Pay(_network.All);

        await Stop(Sealer);
        await Start(Standby, hasKey: true);
        var during = await Offer(Shop);
        Assert.Equal(0, (await Bloom.Run(_network[Standby], "lost", await AwaitLast(Standby), "--yes")).Code);
        await Bloom.Resume(_network[Standby]);
        await _network.AwaitFinal([Standby, Shop, Kiosk], during);

        var dialsStandby = $"--Bloom:Gateway:Connect:0=127.0.0.1:{_ports[Standby].Gateway}";
        await Start(Sealer, hasKey: false, dialsStandby);
        await _network.Pay(_network.All);
        await Start(Standby);
        during = await Offer(Kiosk);
        await Start(Sealer, hasKey: true, dialsStandby);
        await Bloom.Resume(_network[Sealer]);
        await _network.AwaitFinal(_network.All, during);
        await _network.HealAndVerify();
    }

    [Fact]
    public async Task No_other_node_answers_for_a_seed_that_the_backup_has_never_met()
    {
        const int Seed = Kiosk;
        await Start(Sealer, hasKey: true);
        await Start(Shop);
        var backup = await BackUp(knownNodes: 1);
        await Stop(Shop);
        await Start(Seed);
        var (x, y) = await PayOnlyAt(Seed);

        var seed = $"127.0.0.1:{_ports[Seed].Gateway}";
        await Restore(backup, y, $"--Bloom:Gateway:Seeds:0={seed}", "--Bloom:Gateway:AllowPrivateAddresses=true");
        await Start(Shop);
        await Eventually.True("only the seed is awaited", async () => (await ListAwaited(Sealer)).SequenceEqual([seed]));

        await Start(Seed);   // the usual search for peers skips an IP address that has dialled in
        await Bloom.Resume(_network[Sealer], Bloom.AllHaveAnswered);
        await _network.Pay(Sealer, Shop, Seed);
        await _network.AwaitFinal([Sealer, Shop, Seed], x);
    }

    private async Task Start(int node, bool hasKey = false, params string[] more)
    {
        if (_network.IsRunning(node)) await Stop(node);
        var settings = _network.SettingsOf(node);
        List<string> all = [.. settings.More.Where(one => !one.Contains("KeyFile", StringComparison.Ordinal)), .. more];
        if (hasKey) all.Add($"--Bloom:Mining:KeyFile={_network.Files.KeyPath(Sealer)}");
        settings = settings with { More = all, RoundsPerSecond = hasKey ? settings.RoundsPerSecond : null };
        _network[node] = await HostedNode.Start(settings, _ports.GetValueOrDefault(node));
        _ports[node] = _network[node].Ports;
    }

    private Task Stop(params int[] nodes) => Task.WhenAll(nodes.Select(_network.Stop));

    private async Task<byte[]> BackUp(int knownNodes)
    {
        await _network.Pay(Sealer);
        await Eventually.True("the sealer knows all nodes", async () => await _network.CountKnownNodes(Sealer) == knownNodes);
        await using var database = SqliteBackup.Copy(_network.Stores[Sealer].Directory).Database;
        using var bytes = new MemoryStream();
        await database.CopyToAsync(bytes);
        return bytes.ToArray();
    }

    /// <summary>Makes a payment final at the sealer and one other node, stops both, and returns the payment with a rival.</summary>
    private async Task<(Transaction X, Transaction Y)> PayOnlyAt(int node)
    {
        var (x, y) = _network.Rivals();
        await _network.Seal(Sealer, x);
        await _network.AwaitFinal([node], x);
        await Stop(Sealer, node);
        return (x, y);
    }

    private async Task Restore(byte[] backup, Transaction rival, params string[] more)
    {
        await SqliteBackup.Restore(_network.Stores[Sealer].Directory, database => database.WriteAsync(backup).AsTask());
        await Start(Sealer, hasKey: true, more);
        await Eventually.True("the sealer accepts the rival", () => _network.Submit(Sealer, rival));
    }

    private async Task<Transaction> Offer(int node)
    {
        var (payment, _) = _network.Rivals();
        await Eventually.True($"node {node} accepts the payment", () => _network.Submit(node, payment));
        return payment;
    }

    private async Task<string[]> ListAwaited(int node)
    {
        var grains = ((HostedNode)_network[node]).Services.GetRequiredService<IGrainFactory>();
        return (await grains.GetGrain<IFinalityGrain>(0).DeclareLost("nobody")).Awaited;
    }

    /// <summary>Waits until a sealer waits for one node only, and returns its entry in the status.</summary>
    private async Task<string> AwaitLast(int node)
    {
        string[] awaited = [];
        await Eventually.True($"node {node} waits for one node", async () => (awaited = await ListAwaited(node)).Length == 1);
        await _network.AwaitReason(node, $"No answer from: {awaited[0]}. ");
        return awaited[0];
    }
}
