using BloomCoin.Chain;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Storage;
using BloomCoin.Node.Hosting;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Startup;

/// <summary>An edit of a network's identity never begins a new chain in the default data folder.</summary>
public sealed class DefaultFolderTests : IDisposable
{
    private static readonly NetworkDefinition Shop = NetworkDefinition.Devnet with { Name = "shop", GenesisTime = 1_767_225_600 };

    private static readonly NetworkDefinition[] Edits =
        [Shop with { MinBlockTimeMs = 200, Quorum = 1 }, Shop with { Reward = 1 }, Shop with { GenesisTime = 1_767_225_601 }];

    private static readonly NetworkDefinition Remade = Shop with { GenesisTime = 1_767_225_601, BlockTime = 9 };

    private readonly NodeStore _store = NodeStore.Sqlite();

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData(true), InlineData(false)]
    public async Task An_edited_definition_is_refused_and_the_stored_one_continues(bool isFirst)
    {
        if (!isFirst) await Store(NetworkDefinition.Devnet);
        var folder = await Store(Shop);
        foreach (var edited in Edits.Append(Remade))
        {
            var refusal = await Assert.ThrowsAsync<StorageException>(() => Find(edited));
            Assert.StartsWith($"{folder} holds the network shop", refusal.Message, StringComparison.Ordinal);
        }

        Assert.Equal(folder, await Find(Shop with { Symbol = "SHOP" }));
        Assert.NotEqual(folder, await Find(Shop with { Name = "other", BlockTime = 9 }));
    }

    [Fact]
    public async Task An_edit_is_also_refused_on_data_without_a_recorded_name()
    {
        var folder = await Store(Shop, isNamed: false);
        foreach (var edited in Edits) await Assert.ThrowsAsync<StorageException>(() => Find(edited));
        Assert.NotEqual(folder, await Find(Remade with { Name = "other" }));
    }

    [Fact]
    public async Task A_renamed_network_keeps_its_folder_and_is_guarded_under_its_new_name()
    {
        await Store(NetworkDefinition.Devnet);
        Assert.Equal(await Store(Shop), await Store(Shop with { Name = "store" }));
        await Assert.ThrowsAsync<StorageException>(() => Find(Remade with { Name = "store" }));
    }

    [Fact, Trait("Needs", "Time")]
    public async Task A_node_exits_with_2_and_names_the_stored_network_and_the_remedy()
    {
        Assert.Equal(0, (await Run(Shop, "--migrate")).Code);
        var (code, lines) = await Run(Remade);
        Assert.Equal(2, code);
        Assert.Matches($"network shop .*{ChainParameters.Sealed(Shop).GenesisHash.ToString()[..8]}.*Bloom:DataDirectory", lines);

        async Task<(int Code, string Lines)> Run(NetworkDefinition network, params string[] command)
        {
            await File.WriteAllTextAsync(Path.Combine(_store.Directory, "network.json"), network.ToJson());
            await using var node = ChildProcess.Start(
                "BloomCoin.Node", [.. command, "--Bloom:Network=network.json", .. NodePorts.Free().Arguments], _store.Directory);
            return await node.ExitAndLines();
        }
    }

    private Task<string> Find(NetworkDefinition network) =>
        new DefaultFolder(_store.Directory).Find(ChainParameters.Sealed(network), default);

    private async Task<string> Store(NetworkDefinition definition, bool isNamed = true)
    {
        var (folder, network) = (await Find(definition), ChainParameters.Sealed(definition));
        await using var storage = await ChainStorage.OpenSqlite(folder);
        await GenesisBlock.Plant(storage.Chain, network, default);
        if (isNamed) DefaultFolder.RecordName(folder, network);
        return folder;
    }
}
