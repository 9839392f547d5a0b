using BloomCoin.Ledger.Restore;
using BloomCoin.Testing;

namespace BloomCoin.Ledger.Tests.Restore;

/// <summary>A restore names what it will drop or refuse, and keeps a copy of what the operator has added.</summary>
public sealed class SqliteOperatorsObjectsTests : IAsyncLifetime
{
    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-operator's-");
    private readonly List<string> _notices = [];

    public async ValueTask InitializeAsync() => await Start();

    public ValueTask DisposeAsync()
    {
        _folder.Delete(recursive: true);
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task A_folder_without_additions_gets_no_warning_and_no_copy()
    {
        await Run("chain.db", "ANALYZE");
        Assert.Empty(await Mark());
        await Start();
        await Start();

        Assert.Empty(_notices);
        Assert.Empty(_folder.GetFiles("*.replaced-*"));
    }

    [Theory]
    [InlineData("chain.db", "table mine", "CREATE TABLE mine AS SELECT 7", "SELECT * FROM mine")]
    [InlineData("mempool.db", "table mine", "CREATE TABLE mine AS SELECT 7", "SELECT * FROM mine")]
    [InlineData("orleans.db", "table mine", "CREATE TABLE mine AS SELECT 7", "SELECT * FROM mine")]
    [InlineData("chain.db", "column tip.mine", "ALTER TABLE tip ADD mine; UPDATE tip SET mine = 7", "SELECT mine FROM tip")]
    [InlineData("chain.db", "view coin", "DROP VIEW coin; CREATE VIEW coin AS SELECT 7", "SELECT * FROM coin")]
    [InlineData("chain.db", "index a b", "CREATE INDEX [a\nb] ON ban (since)", "SELECT 7 FROM sqlite_master WHERE name = 'a\nb'")]
    public async Task An_addition_is_named_beforehand_and_stays_in_the_former_file(string file, string name, string edit, string query)
    {
        await Run(file, edit);
        var announced = Assert.Single(await Mark());
        await Start();
        await Start();

        Assert.All([announced, Assert.Single(_notices)], line => Assert.Matches($"{file} the {name}. It keeps .*{file}.replaced-1$", line));
        Assert.Equal(7, await Run($"{file}.replaced-1", query));
    }

    [Fact]
    public async Task A_damaged_file_of_Orleans_is_set_aside()
    {
        await File.WriteAllTextAsync(PathOf("orleans.db"), "no database");
        Assert.Single(await Mark());
        await Start();
        Assert.Equal("no database", await File.ReadAllTextAsync(PathOf("orleans.db.replaced-1")));
    }

    [Theory]
    [InlineData("ALTER TABLE ban DROP reason", "refuses .* the column ban.reason")]
    [InlineData("UPDATE schema_version SET checksum = ''", "may refuse .* was edited")]
    public async Task A_refusal_is_named_beforehand(string edit, string line)
    {
        await Run("chain.db", edit);
        Assert.Matches(line, Assert.Single(await Mark()));
        await Assert.ThrowsAnyAsync<StorageException>(Start);
    }

    [Fact, NeedsLinux("sparse files")]
    public async Task A_lack_of_room_is_named_beforehand_with_the_former_database()
    {
        await Mark();
        await Run("chain.db", "PRAGMA journal_mode = DELETE");
        await File.WriteAllTextAsync(PathOf("chain.db.replaced-1"), "");
        await using (var file = File.OpenWrite(PathOf("chain.db"))) file.SetLength(2 * DiskSpace.ReadFree(_folder.FullName));

        var line = Assert.Single(await RestorePreview.Read(_folder.FullName, CancellationToken.None));

        Assert.Matches("will not start yet: .* MiB free .* move .*chain.db.replaced-1", line);
    }

    [Theory, InlineData("chain.db"), InlineData("mempool.db")]
    public async Task Each_start_warns_of_a_trigger_that_does_not_run(string file)
    {
        await Run(file, "CREATE TRIGGER audit AFTER INSERT ON mempool BEGIN SELECT 1; END");
        await Start();
        Assert.EndsWith($"{file} do not run the trigger audit", Assert.Single(_notices), StringComparison.Ordinal);
    }

    private string PathOf(string file) => Path.Combine(_folder.FullName, file);

    private async Task<IReadOnlyList<string>> Mark()
    {
        await Run("chain.db", ChainStore.MarkRestored);
        return await RestorePreview.Read(_folder.FullName, CancellationToken.None);
    }

    private async Task Start()
    {
        var opening = new StorageOpening(null, _notices.Add) { DoubtsRestored = true };
        await (await ChainStorage.OpenSqlite(_folder.FullName, opening, CancellationToken.None)).DisposeAsync();
    }

    private async Task<int> Run(string file, string sql)
    {
        await using var connection = SqliteDataSource.OpenAlone(PathOf(file));
        return await new StoreSession(connection, CancellationToken.None).First(sql, row => row.GetInt32(0));
    }
}

/// <summary>The same on PostgreSQL, where the copy is a table of statements.</summary>
[Trait("Needs", "PostgreSQL")]
public sealed class PostgreSqlOperatorsObjectsTests(PostgreSqlServer server)
{
    private static readonly StorageOpening Doubting = new(null, null) { DoubtsRestored = true };

    [Fact]
    public async Task What_is_dropped_is_named_beforehand_and_its_copy_makes_it_again()
    {
        var database = await server.CreateDatabase();
        await using var storage = await ChainStorage.OpenPostgreSql(database);
        await Sql.Run(database, "CREATE VIEW by_key AS SELECT id, height FROM header GROUP BY id");
        Assert.Empty(await RestorePreview.Read(storage, CancellationToken.None));
        await Sql.Run(database, """
            CREATE UNIQUE INDEX my_index ON ban (since); ALTER TABLE ban ADD CONSTRAINT my_key UNIQUE (until);
            CREATE TABLE orders (
                since bigint CONSTRAINT my_since REFERENCES ban (since), until bigint CONSTRAINT my_until REFERENCES ban (until))
                PARTITION BY LIST (since);
            CREATE TABLE all_orders PARTITION OF orders DEFAULT;
            CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
            CREATE TRIGGER my_trigger AFTER INSERT ON ban EXECUTE FUNCTION note();
            CREATE RULE my_rule AS ON DELETE TO ban DO ALSO NOTIFY bans; CREATE STATISTICS my_statistics ON (until - since) FROM ban
            """);
        await storage.MarkRestored();

        foreach (var copy in (string[])["dropped_by_restore_1", "dropped_by_restore_2"])
        {
            var line = Assert.Single(await RestorePreview.Read(storage, CancellationToken.None));
            Assert.Matches($"^the next start drops (.*my_){{7}}.*{copy}$", line);
            await (await ChainStorage.OpenPostgreSql(database, Doubting, CancellationToken.None)).DisposeAsync();
            Assert.Empty(await RestorePreview.Read(storage, CancellationToken.None));
            await Sql.Run(database, $"{await Sql.Run(database, $"SELECT string_agg(statement, ';' ORDER BY number) FROM {copy}")}");
        }
    }

    [Fact]
    public async Task All_that_is_refused_is_named_beforehand_and_nothing_is_dropped()
    {
        var database = await server.CreateDatabase();
        await using var storage = await ChainStorage.OpenPostgreSql(database);
        await Sql.Run(database, """
            ALTER TABLE ban ADD note text, ADD CHECK (since > 0); ALTER TABLE quorum ENABLE ROW LEVEL SECURITY;
            ALTER TABLE entry ADD PRIMARY KEY (height, position, owner_id);
            CREATE VIEW by_key AS SELECT sent FROM entry GROUP BY height, position, owner_id
            """);
        var lines = await RestorePreview.Read(storage, CancellationToken.None);
        await storage.MarkRestored();

        var refusal = await Assert.ThrowsAsync<RestoredChainException>(
            () => ChainStorage.OpenPostgreSql(database, Doubting, CancellationToken.None));

        foreach (var name in (string[])["column ban.note", "table or view quorum", "constraint entry_pkey"])
            Assert.All([lines[1], refusal.Message], line => Assert.Contains(name, line, StringComparison.Ordinal));
        Assert.Equal(lines, await RestorePreview.Read(storage, CancellationToken.None));
    }
}
