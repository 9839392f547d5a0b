using System.Runtime.Versioning;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Released;
using BloomCoin.Node.Tests.Verbs;

namespace BloomCoin.Node.Tests.Backup;

/// <summary>
/// PostgreSQL takes a page of zeros for an empty page, so its rows vanish without an error. For each table, either deploy/postgresql/backup
/// must notice that, or a restore must not need the rows.
/// </summary>
[Trait("Needs", "Time"), Trait("Needs", "PostgreSQL"), UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
public sealed class LostPageTests(PostgreSqlServer server)
{
    /// <summary>The tables whose rows a restore discards, makes anew, or can do without. Every other table needs a check.</summary>
    private static readonly string[] Dispensable =
    [
        "address", "address_secret", "ban", "evidence", "mempool", "proposal", "quorum", "reputation", "restored", "undone", "writer",
        "orleansmembershipcertificate", "orleansmembershiptable", "orleansmembershipversiontable", "orleansquery", "orleansreminderstable",
        "orleansstorage",
    ];

    /// <summary>Lets a session change tables in spite of their foreign keys.</summary>
    private const string Unchecked = "SET session_replication_role = replica";

    [Fact]
    public async Task A_backup_that_lacks_rows_of_any_table_is_refused_or_can_be_restored()
    {
        using var network = new OwnNetwork(sealers: 1, allocation: 1_000_000_000_000, change: plain => plain with { Quorum = 1 });
        using var store = NodeStore.PostgreSql(await server.CreateDatabase());
        using var restored = NodeStore.PostgreSql(await server.CreateDatabase());
        var (database, file) = (store.Database!, Path.Combine(store.Directory, "good.dump"));
        await FillEveryTable(network, store);
        await BackUp(database, file);
        var good = await File.ReadAllBytesAsync(file);

        var tables = (string[])(await Sql.Run(database, "SELECT array_agg(tablename::text) FROM pg_tables WHERE schemaname = 'public'"))!;
        foreach (var table in tables.Except(Dispensable, StringComparer.Ordinal))
        {
            await Refuse(table, Half(table, "ASC"));
            await Refuse(table, Half(table, "DESC"));
        }

        // An update moves a row to a later page, so a page can have only spent outputs, or only a few rows of several transactions.
        await Refuse("output", "spent_height IS NOT NULL");
        await Refuse("output", "id & 1048575 = 2 AND data IS NOT NULL");
        await Refuse("entry", "position > 0 AND sent = 0");
        Assert.Equal(good, await File.ReadAllBytesAsync(file));

        await Sql.Run(database, $"{Unchecked}; TRUNCATE {string.Join(", ", Dispensable)}");
        await BackUp(database, file);
        Assert.Equal(0, (await BackupTests.Run("restore", restored.Database!, file)).Code);
        await using (var node = await HostedNode.Start(new NodeSettings(restored, network.Network)))
            await Eventually.Passes(async () => Assert.DoesNotMatch("(?m)^restored ", (await Bloom.Run(node, "status")).Line));

        // Before a network adopts the rule, anybody can pay for a malformed record, which has no row. That must not stop the backups.
        await Sql.Run(database, "DELETE FROM signer_record; UPDATE output SET data = set_byte(data, 30, 2) WHERE id & 1048575 = 2");
        await BackUp(database, file);

        async Task Refuse(string table, string rows)
        {
            await Sql.Run(database, $"""
                {Unchecked}; CREATE TABLE lost (LIKE {table});
                WITH gone AS (DELETE FROM {table} WHERE {rows} RETURNING *) INSERT INTO lost TABLE gone
                """);
            Assert.True(await Sql.Run(database, "SELECT count(*) FROM lost") is > 0L, $"let this test fill the table {table}: {rows}");
            var (code, lines) = await BackupTests.Run("backup", database, file);
            Assert.True(
                code == 1 && lines.EndsWith("so nothing was saved", StringComparison.Ordinal),
                $"let deploy/postgresql/backup check the table {table}, whose rows with {rows} are lost: {lines}");
            await Sql.Run(database, $"{Unchecked}; INSERT INTO {table} TABLE lost; DROP TABLE lost");
        }

        static string Half(string table, string order) =>
            $"ctid IN (SELECT ctid FROM {table} ORDER BY ctid {order} LIMIT (SELECT (count(*) + 1) / 2 FROM {table}))";
    }

    private static async Task FillEveryTable(OwnNetwork network, NodeStore store)
    {
        await using var node = await HostedNode.Start(network.Sealer(0, store));
        var (key, next) = (Path.Combine(store.Directory, "company.key"), Path.Combine(store.Directory, "next.key"));
        using var company = PrivateKey.Generate();
        KeyFile.Create(key, company);
        await Eventually.Passes(() => VerbOutput.Facts(node, "pay", network.KeyPath(0), $"{company.Address}", "10", "--id", "first"));
        await Succeed("network", "propose", "--signers");
        await Succeed("rekey", key, next);
        await Succeed("pay", next, ReleasedNetwork.Payee, "1", "--id", "second", "--reference", "INV-2");

        async Task Succeed(params string[] arguments)
        {
            var (code, line) = await Bloom.Run(node, arguments);
            Assert.True(code == 0, line);
        }
    }

    private static async Task BackUp(string database, string file)
    {
        var (code, lines) = await BackupTests.Run("backup", database, file);
        Assert.True(code == 0, lines);
    }
}
