using BloomCoin.Ledger.Tests.Storage.Chain;
using BloomCoin.Testing;

namespace BloomCoin.Ledger.Tests.Storage.Faults;

/// <summary>What an administrator has set up on the server does no harm, or is reported.</summary>
[Trait("Needs", "PostgreSQL")]
public sealed class ServerSettingsTests(PostgreSqlServer server)
{
    [Theory, InlineData("off", "on"), InlineData("local", "local"), InlineData("remote_apply", "remote_apply")]
    public async Task Every_kind_of_write_commits_durably_and_keeps_a_durable_default(string usual, string used)
    {
        var database = await server.CreateDatabase();
        await using var storage = await ChainStorage.OpenPostgreSql($"{database};Options=-c synchronous_commit={usual}");
        await Sql.Run(database, """
            CREATE TABLE commits (setting text, id bigint);
            CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS
                $$ BEGIN INSERT INTO commits VALUES (current_setting('synchronous_commit'), txid_current()); RETURN NULL; END $$;
            CREATE CONSTRAINT TRIGGER note AFTER UPDATE ON tip INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note();
            CREATE CONSTRAINT TRIGGER note AFTER INSERT ON writer INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note()
            """);

        await storage.Chain.Append(null, TestChain.New(2));
        await storage.Votes.TakeOver();
        await storage.Writers.TakeOver("mempool");

        var commits = await Sql.Run(database, "SELECT count(DISTINCT id) || ' ' || string_agg(DISTINCT setting, ',') FROM commits");
        Assert.Equal($"3 {used}", commits);
    }

    [Fact]
    public async Task A_publication_of_all_tables_stops_no_write()
    {
        var (database, chain) = (await server.CreateDatabase(), TestChain.New(5));
        await using var storage = await ChainStorage.OpenPostgreSql(database);
        await Sql.Run(database, "CREATE PUBLICATION p FOR ALL TABLES");
        await storage.Chain.Append(null, chain);
        var branch = TestChain.Extend(chain[1], 5, seed: 2);

        Assert.Equal(1, await storage.Chain.Reorganise(TestChain.Tip(chain[^1]), branch[^1].Hash, branch));
        await Sql.Run(database, (string)(await Sql.Run(
            database, "SELECT string_agg('DELETE FROM ' || tablename || ' WHERE false', ';') FROM pg_publication_tables"))!);
    }

    [Fact]
    public async Task A_primary_that_refuses_to_tell_the_position_of_its_log_is_a_risk()
    {
        var database = await server.CreateDatabase();
        await using var storage = await ChainStorage.OpenPostgreSql($"{database};Search Path=public,pg_catalog");
        await Sql.Run(database, """
            CREATE FUNCTION public.pg_current_wal_lsn() RETURNS pg_lsn LANGUAGE plpgsql AS
                $$ BEGIN RAISE object_not_in_prerequisite_state; END $$
            """);

        Assert.Contains(await storage.State.FindRisks(), risk => risk.Contains("hides its timeline", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_ordinary_login_finds_the_risks()
    {
        await using var own = PostgreSqlServer.On("127.0.0.1", under: []);   // without fsync
        var database = await own.CreateDatabase();
        await Sql.Run(database, "CREATE ROLE silo LOGIN VALID UNTIL 'infinity'; GRANT CREATE ON SCHEMA public TO silo");
        await using (var trusting = await ChainStorage.OpenPostgreSql($"{database};Username=silo"))
            Assert.Empty(await trusting.State.FindRisks());

        await Sql.Run(database, """
            ALTER ROLE silo SET bloomcoin.trust_disk = off; ALTER TABLE finality SET UNLOGGED; ALTER ROLE silo VALID UNTIL 'tomorrow'
            """);
        await using var storage = await ChainStorage.OpenPostgreSql($"{database};Username=silo");
        storage.DeclareSynchronousFailover();

        Assert.Matches(
            "^fsync is off.*\nfull_page_writes is off.*\n.*SynchronousFailover.*\n.*finality SET LOGGED\n.*silo is valid until 2.*$",
            string.Join('\n', await storage.State.FindRisks()));
        Assert.True(await storage.State.ReadSpace() is { Size: > 1_000_000, Free: null });
    }

    [Theory, InlineData("bloom_monitor IN ROLE pg_monitor"), InlineData("bloom_plain")]
    public async Task Other_databases_and_a_log_that_a_slot_retains_count_against_the_disk(string role)
    {
        const long MiB = 1 << 20;
        const string Fill = "CREATE TABLE filler AS SELECT repeat('x', 1000) FROM generate_series(1, 40000)";
        await using var own = PostgreSqlServer.Own("max_wal_size = 32MB", "min_wal_size = 32MB", "fsync = off");
        var (database, other, login) = (await own.CreateDatabase(), await own.CreateDatabase(), role.Split(' ')[0]);
        await Sql.Run(database, $"CREATE ROLE {role} LOGIN; GRANT CREATE ON SCHEMA public TO {login}");
        await using var storage = await ChainStorage.OpenPostgreSql($"{database};Username={login}");
        await Sql.Run(database, "SELECT pg_create_physical_replication_slot('forgotten', true)");
        var before = await storage.State.ReadOtherBytes();

        await Sql.Run(other, $"{Fill}; INSERT INTO filler SELECT * FROM filler");

        Assert.InRange(await storage.State.ReadOtherBytes() - before, 120 * MiB, 240 * MiB);   // 90 MiB of rows, and as much log
    }
}
