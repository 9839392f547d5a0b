using BloomCoin.Node.Tests.Processes;
using BloomCoin.Peering;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Backup;

/// <summary>The backup of a damaged database fails, and leaves the earlier backup. See also <see cref="LostPageTests"/>.</summary>
[Trait("Needs", "Time")]
public sealed class DamageTests
{
    [Theory]
    [InlineData(null)]   // a page of zeros
    [InlineData("UPDATE output SET amount = amount + 1 WHERE NOT is_coinbase")]
    [InlineData("UPDATE body SET bytes = zeroblob(length(bytes)) WHERE header_id = 3")]
    public async Task On_SQLite_the_damage_becomes_a_condition(string? damage)
    {
        using var store = NodeStore.Sqlite();
        var (file, chain) = (Path.Combine(store.Directory, "good.backup"), Path.Combine(store.Directory, "chain.db"));
        await using var node = await HostedNode.Start(new NodeSettings(store));
        Assert.Equal(0, (await Bloom.Run(node, "import", ReferenceChain.Path)).Code);
        Assert.Equal(0, (await Bloom.Run(node, "backup", file)).Code);
        var good = await File.ReadAllBytesAsync(file);

        await using var database = SqliteFactory.Instance.CreateDataSource($"Data Source={chain};Pooling=False");
        await using var command = database.CreateCommand(damage ?? "PRAGMA wal_checkpoint(TRUNCATE)");
        await Eventually.True("the statement is done", async () => await command.ExecuteScalarAsync() is not 1L);
        if (damage is null)
        {
            using var pages = File.OpenHandle(chain, access: FileAccess.Write, share: FileShare.ReadWrite);
            await RandomAccess.WriteAsync(pages, new byte[4096], 200 * 4096);
        }

        await Eventually.True("the backup fails", async () =>
            await Bloom.Run(node, "backup", file) is (not 0, var line) && line.Contains("database is damaged", StringComparison.Ordinal));
        Assert.Equal(good, await File.ReadAllBytesAsync(file));
        await Eventually.True("the damage is a condition", () =>
            node.Services.GetRequiredService<SiloConditions>().Active.Any(condition => condition.Kind == ConditionKind.DatabaseDamaged));
    }
}
