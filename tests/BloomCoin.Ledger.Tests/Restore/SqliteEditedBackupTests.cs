using System.Data.Common;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Votes;
using BloomCoin.Testing;
using Microsoft.Data.Sqlite;

namespace BloomCoin.Ledger.Tests.Restore;

/// <summary>Runs the rules on SQLite.</summary>
public sealed class SqliteEditedBackupTests : EditedBackupRules
{
    private const string Steal = "CREATE TRIGGER steal AFTER INSERT ON output BEGIN UPDATE output SET owner_id = 1; END";
    private const string Rewrite = "PRAGMA writable_schema = ON; UPDATE sqlite_master SET";

    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-edited-");

    protected override string SelectColumns => """
        SELECT t.name, c.name FROM sqlite_master t, pragma_table_info(t.name) c WHERE t.type = 'table' AND t.name <> 'sqlite_sequence'
        """;

    protected override IEnumerable<string> ObjectEdits =>
    [
        Steal,
        $"{Steal}; {Rewrite} type = 'TRIGGER' WHERE name = 'steal'",
        "CREATE TRIGGER unmark AFTER INSERT ON schema_version BEGIN DELETE FROM restored; END;"
            + "DELETE FROM schema_version WHERE version = 13; DROP TABLE proposal; DROP TABLE amendment",
        "DROP TABLE restored; CREATE VIEW restored AS SELECT 1 AS id WHERE false",
        "DROP VIEW coin; CREATE VIEW coin AS SELECT txid, position, 5 AS amount, id FROM output",
        "ALTER TABLE quorum RENAME TO hidden; CREATE VIEW quorum AS SELECT * FROM hidden",
        "ALTER TABLE output ADD COLUMN address BLOB",
        "ALTER TABLE output RENAME is_coinbase TO other",
        "CREATE UNIQUE INDEX once ON output (height, position, amount, spent_height) WHERE height > 4",
        "DROP INDEX output_txid",
        "DROP TABLE evidence",
        "CREATE TABLE restore_check AS SELECT 1 AS id, height, hash, 0 AS outputs, 0 AS spent, NULL AS fault, hash AS unjudged FROM tip",
        $"{Rewrite} sql = replace(sql, 'IS NULL', 'IS NOT NULL') WHERE name = 'output_amount'",
        $"""
        DROP INDEX output_amount; CREATE INDEX output_amount ON output (owner_id, height) WHERE spent_height IS NULL;
        {Rewrite} sql = replace(sql, 'height)', 'amount)') WHERE name = 'output_amount'
        """,
    ];

    private string BackupFile => Path.Combine(_folder.FullName, "backup");

    private string Restored => Path.Combine(_folder.FullName, "restored");

    [Fact]
    public Task No_cell_or_row_of_a_sample_changes_an_answer() => AssertCellsHarmless(most: 40);

    [Fact, Trait("Needs", "Time"), Trait("Part", "Shipping")]
    public Task No_cell_or_row_changes_an_answer() => AssertCellsHarmless();

    [Fact]
    public async Task A_restore_gives_the_pages_of_a_new_file_to_one_with_larger_pages()
    {
        await using var storage = await Restore(new Statement("PRAGMA journal_mode = DELETE; PRAGMA page_size = 4096; VACUUM"));
        await using var file = SqliteDataSource.OpenAlone(Path.Combine(Restored, "chain.db"));
        var pageBytes = await new StoreSession(file, CancellationToken.None).First("PRAGMA page_size", row => row.GetInt32(0));
        Assert.Equal(SqliteDataSource.PageBytes, pageBytes);
    }

    [Theory]
    [InlineData("data = (SELECT address FROM owner WHERE id = owner_id) WHERE amount = 1000")]
    [InlineData("data = x'00' WHERE amount = 0")]
    public Task A_coin_that_is_hidden_as_data_is_refused_and_so_is_malformed_data(string edit) =>
        AssertRefused($"UPDATE output SET {edit}", "output.data");

    [Fact]
    public Task An_address_with_two_owners_is_refused() => AssertSplitOwnerRefused("unhex(hex(address) || '00')");

    [Theory]
    [InlineData("UPDATE output SET amount = amount + 0.5", "output.amount")]
    [InlineData("UPDATE output SET height = height || 'x'", "output.height")]
    [InlineData("UPDATE owner SET address = CAST(address AS TEXT)", "owner.address")]
    [InlineData("UPDATE output SET is_coinbase = 2 WHERE is_coinbase", "output.is_coinbase")]
    public Task A_value_of_another_type_is_refused(string edit, string column) => AssertRefused(edit, column);

    [Fact]
    public void Somebody_has_decided_what_a_restore_does_with_each_part_of_the_state_of_finality() => Assert.DoesNotContain(
        typeof(FinalityState).GetProperties(), part => part.CanWrite && RestoredColumns.Find(nameof(FinalityState), part.Name) is null);

    [Fact]
    public async Task A_marked_folder_keeps_nothing_foreign_in_its_other_files_and_an_unmarked_one_keeps_its_place()
    {
        await (await Restore(new Statement("SELECT 1")))!.DisposeAsync();
        await Execute("orleans.db", "UPDATE OrleansQuery SET QueryText = 'forged'");
        await Execute("mempool.db", "CREATE UNIQUE INDEX once ON mempool (is_local)");
        await Execute("mempool.db", "INSERT INTO mempool VALUES (7, zeroblob(32), 0, 0, x'00')");
        await using (var storage = await ChainStorage.OpenSqlite(Restored, Doubting, CancellationToken.None))
        {
            await SmallBackup.Check(storage);
            await Backup.AssertTrue(storage);
            await using var forged = storage.Orleans.CreateCommand("SELECT count(*) FROM OrleansQuery WHERE QueryText = 'forged'");
            Assert.Equal(0L, await forged.ExecuteScalarAsync());
            var state = FinalityJson.Write(Backup.State with { Place = (await storage.Votes.ReadState()).Place });
            await storage.Votes.Save(await storage.Votes.ReadFence(), new(state, 3, Backup.State.Anchor.Hash, []) { NotesRestore = true });
        }

        await Execute("chain.db", "ALTER TABLE restore_check DROP COLUMN unjudged");
        await Execute("chain.db", "INSERT INTO restore_check VALUES (1, 0, x'', 0, 0, NULL)");
        await using var again = await ChainStorage.OpenSqlite(Restored, Doubting, CancellationToken.None);
        var stored = await again.Votes.ReadState();
        Assert.Equal(stored.Place, FinalityJson.Read(stored.State, default).Place);
    }

    public override ValueTask DisposeAsync()
    {
        _folder.Delete(recursive: true);
        return ValueTask.CompletedTask;
    }

    protected override Task<ChainStorage> OpenEmpty() => ChainStorage.OpenSqlite(Path.Combine(_folder.FullName, Path.GetRandomFileName()));

    protected override async Task MakeBackup()
    {
        await using var storage = await OpenEmpty();
        await Backup.Write(storage);
        File.Move(await BackUp(storage), BackupFile);
    }

    protected override async Task<string> BackUp(ChainStorage storage)
    {
        var path = BackupFile + ".next";
        await using Stream copy = SqliteBackup.Copy(storage.DataDirectory!).Database, file = File.Create(path);
        await copy.CopyToAsync(file);
        return path;
    }

    protected override async Task<ChainStorage> RestoreFile(string file)
    {
        var folder = Path.Combine(_folder.FullName, Path.GetRandomFileName());
        await SqliteBackup.Restore(folder, async target => await target.WriteAsync(await File.ReadAllBytesAsync(file)));
        return await ChainStorage.OpenSqlite(folder, Doubting, CancellationToken.None);
    }

    protected override Task<DbConnection> ConnectToBackup() => Task.FromResult<DbConnection>(Connect(BackupFile));

    private protected override async Task<ChainStorage?> Restore(Statement edit, string afterRestore = "SELECT 1")
    {
        var edited = BackupFile + ".edited";
        File.Copy(BackupFile, edited, overwrite: true);
        await using (var connection = Connect(edited))
        {
            if (!await TryEdit(connection, edit)) return null;
        }

        if (Directory.Exists(Restored)) Directory.Delete(Restored, recursive: true);
        await SqliteBackup.Restore(Restored, async file => await file.WriteAsync(await File.ReadAllBytesAsync(edited)));
        await Execute("chain.db", afterRestore);
        return await ChainStorage.OpenSqlite(Restored, Doubting, CancellationToken.None);
    }

    private static SqliteConnection Connect(string file)
    {
        var connection = new SqliteConnection($"Data Source={file};Pooling=false;Foreign Keys=false");
        connection.Open();
        using var lenient = new SqliteCommand("PRAGMA ignore_check_constraints = ON", connection);
        lenient.ExecuteNonQuery();
        return connection;
    }

    private async Task Execute(string file, string statements)
    {
        await using var connection = Connect(Path.Combine(Restored, file));
        await new StoreSession(connection, CancellationToken.None).Execute(statements);
    }
}
