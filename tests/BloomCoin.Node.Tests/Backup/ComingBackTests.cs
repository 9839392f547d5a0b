using System.Runtime.Versioning;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Restore;
using BloomCoin.Ledger.Storage;
using BloomCoin.Node.Hosting;
using BloomCoin.Node.Tests.Finality;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Startup;
using BloomCoin.Peering;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Node.Tests.Backup;

/// <summary>The ways to a node with the whole chain that need no sync: a keyless standby, and the backup of another node.</summary>
[UnsupportedOSPlatform("windows"), Trait("Needs", "Time")]   // a key file is protected by its mode
public sealed class ComingBackTests
{
    [Fact]
    public async Task A_new_member_starts_from_a_sealers_backup_and_later_takes_the_key_of_a_lost_sealer()
    {
        const int Lost = 2, Spare = 3;
        await using var network = new RelayedNetwork(nodes: 4, all => all with { Sealers = [.. all.Sealers.Take(3)], Quorum = 2 });
        await network.Start(0, 1, Lost);
        for (var payments = 0; payments < 3; payments++) await network.Pay(0, 1, Lost);

        var (backup, store) = (Path.Combine(network.Stores[0].Directory, "shared.backup"), network.Stores[Spare]);
        Assert.Equal(0, (await Bloom.Run(network[0], "backup", backup)).Code);
        string[] restore = ["--restore", backup, $"--Bloom:Network={network.Files.Network}", .. store.Arguments];
        Assert.Equal(0, (await ChildProcess.Run("BloomCoin.Node", restore)).Code);
        var sealer = network.SettingsOf(Spare);
        string[] links = [.. sealer.More.Where(setting => !setting.Contains("KeyFile", StringComparison.Ordinal))];
        network[Spare] = await HostedNode.Start(sealer with { RoundsPerSecond = null, More = links });
        await network.Pay(Spare, 0);
        await Eventually.True("the chain is checked", async () => await ReadStatus(network[Spare]) is { CheckedHeight: null });

        await network.Stop(Lost);
        await network.Stop(Spare);
        network[Spare] = await HostedNode.Start(sealer with { More = [.. links, $"--Bloom:Mining:KeyFile={network.Files.KeyPath(Lost)}"] });
        await network.AwaitReason(Spare, "neither seals nor votes");
        await Eventually.True("the wait ends by itself", () => !network.ConditionsOf(Spare).Contains(ConditionKind.SealerWaits));

        await network.Stop(1);   // now no block becomes final without the standby
        await network.Pay(0, Spare);
        await network.Pay(Spare, 0);
        await network.Judge.Verify(network[Spare]);
    }

    [Fact]
    public async Task A_node_works_on_a_long_restored_chain_says_how_far_it_is_checked_and_stops_for_good_at_a_difference()
    {
        const int Height = RestoreCheck.ShortChain + 1;
        using var files = new OwnNetwork(sealers: 1, change: plain => plain with { GenesisTime = plain.GenesisTime - (2 * Height) });
        using var store = NodeStore.Sqlite();
        await WriteRestored(store, files, Height);
        await using (var file = new SqliteConnection($"Data Source={store.Directory}/chain.db;Pooling=false"))
        {
            await file.OpenAsync();
            await using var edit = new SqliteCommand("UPDATE output SET amount = amount + 9000000 WHERE height = 1200", file);
            await edit.ExecuteNonQueryAsync();
        }

        var (settings, gate) = (new NodeSettings(store, files.Network), new TaskCompletionSource());
        await using (var node = await HostedNode.Start(settings with { Services = services => Hold(services, gate.Task) }))
        {
            Assert.Equal((Height, 0), await ReadStatus(node) is { } status ? (status.Height, status.CheckedHeight) : default);
            Assert.Contains("checked up to height 0", (await Bloom.Run(node, "status")).Line, StringComparison.Ordinal);
            await Eventually.True("the first step of finality clears the mark", async () =>
                !(await node.Services.GetRequiredService<IVoteStore>().ReadState()).IsRestored);
            var failure = node.WatchForFailure();
            gate.SetResult();
            Assert.IsType<RestoredChainException>(await failure.WaitAsync(Eventually.Limit, TimeProvider.System));
        }

        var line = Assert.Single(await FailingStart.Run([$"--Bloom:Network={files.Network}", .. store.Arguments]));
        Assert.Matches("^the restored chain is wrong: .* is not as block 1200 has created it", line);
        await using var trusting = await HostedNode.Start(settings with { More = ["--Bloom:Storage:CheckRestored=false"] });
    }

    [Fact]
    public async Task Marking_a_store_names_the_operators_table_and_the_next_start_keeps_it()
    {
        using var files = new OwnNetwork(sealers: 1);
        using var store = NodeStore.Sqlite();
        await WriteRestored(store, files, height: 1);
        await using (var file = new SqliteConnection($"Data Source={store.Directory}/chain.db;Pooling=false"))
        {
            await file.OpenAsync();
            await using var edit = new SqliteCommand("DELETE FROM restored; CREATE TABLE orders (id)", file);
            await edit.ExecuteNonQueryAsync();
        }

        foreach (var (command, isKept) in ((string, bool)[])[("--mark-restored", false), ("--migrate", true)])
        {
            var (code, text) = await ChildProcess.Run("BloomCoin.Node", [command, $"--Bloom:Network={files.Network}", .. store.Arguments]);
            Assert.Matches("the table orders. It keeps .*chain.db.replaced-1", text);
            Assert.Equal((0, isKept), (code, File.Exists($"{store.Directory}/chain.db.replaced-1")));
        }
    }

    private static Task<StatusFacts?> ReadStatus(TestNode node) => FinalityJudge.Ask(node, "status", ApiJson.Default.StatusFacts);

    /// <summary>Lets the check begin only when a task has completed.</summary>
    private static void Hold(IServiceCollection services, Task gate)
    {
        services.Remove(services.Single(service => service.ImplementationType == typeof(RestoreWatch)));
        services.AddHostedService(provider => new LateService(gate, ActivatorUtilities.CreateInstance<RestoreWatch>(provider)));
    }

    private static async Task WriteRestored(NodeStore store, OwnNetwork files, int height)
    {
        var network = ChainParameters.Sealed(files.Definition);
        var blocks = new List<StoredBlock> { GenesisBlock.Of(network) };
        while (blocks.Count <= height)
        {
            var (last, header) = (blocks[^1], blocks[^1].Block.Header);
            var next = SealedBlocks.Next(
                network, new(last.Hash, last.Height, header.Timestamp, header.Difficulty), files.Keys[0], header.Timestamp + 2);
            blocks.Add(new StoredBlock(next, last.Height + 1, last.Work + new ChainWork(1)));
        }

        await using var storage = await store.Open();
        await storage.Chain.Append(null, blocks);
        await storage.MarkRestored();
    }

    private sealed class LateService(Task gate, BackgroundService service) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await gate.WaitAsync(stoppingToken);
            await service.StartAsync(stoppingToken);
            await service.ExecuteTask!;
        }
    }
}
