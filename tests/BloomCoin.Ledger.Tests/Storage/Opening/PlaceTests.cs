using BloomCoin.Ledger.Tests.Storage.Chain;
using BloomCoin.Testing;
using Npgsql;

namespace BloomCoin.Ledger.Tests.Storage.Opening;

/// <summary>What changes the place of a store, and what must not (spec/finality 4).</summary>
public sealed class PlaceTests(PostgreSqlServer server) : IDisposable
{
    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-place-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task A_data_folder_keeps_its_place_under_another_path_but_a_copy_has_its_own()
    {
        var (first, second, copy) = (PathOf("first"), PathOf("second"), PathOf("copy"));
        var place = (await Step(first)).Place;
        Directory.Move(first, second);
        Assert.Equal((place, false), await Step(second) is var moved ? (moved.Place, moved.IsRestored) : default);

        Copy(second, copy);
        File.SetCreationTimeUtc(Path.Combine(copy, "chain.db"), File.GetCreationTimeUtc(Path.Combine(second, "chain.db")));
        Assert.True((await Step(copy)).HasLeft(place));
    }

    [Theory]
    [InlineData("sqlite 638 unknown 71", false), InlineData("sqlite 638 unknown", false), InlineData(null, false)]
    [InlineData("sqlite 638 unknown 7", true), InlineData("sqlite 639 unknown", true)]
    public void A_place_that_was_recorded_without_the_number_of_the_file_still_holds(string? recorded, bool hasLeft) =>
        Assert.Equal(hasLeft, new StoredFinality(null, 0, false) { Place = "sqlite 638 unknown 71" }.HasLeft(recorded));

    /// <summary>A boot is a machine id, then "first" if systemd has just made it up, or "container".</summary>
    [Theory]
    [InlineData("a first", "a", false), InlineData("a", "a", false), InlineData("a", "a first", false)]
    [InlineData("a first", "b first", false)]   // a system with a read-only /etc
    [InlineData("a container", "b container", false), InlineData("a", "b container", false), InlineData("a container", "b", false)]
    [InlineData("a", "b", true), InlineData("a", "b first", true)]   // clones of a disk
    public void A_file_has_left_its_machine_only_if_both_machines_are_known_and_differ(string before, string now, bool hasLeft)
    {
        File.WriteAllText(PathOf("chain.db"), "");
        Assert.Equal(hasLeft, new StoredFinality(null, 0, false) { Place = Boot(now) }.HasLeft(Boot(before)));

        string Boot(string boot)
        {
            var root = _folder.CreateSubdirectory(boot);
            File.WriteAllText(Path.Combine(root.CreateSubdirectory("etc").FullName, "machine-id"), boot[..1]);
            if (boot[1..] == " first") File.WriteAllText(Path.Combine(root.CreateSubdirectory("run").FullName, "machine-id"), boot[..1]);
            if (boot[1..] == " container") File.WriteAllText(Path.Combine(root.FullName, ".dockerenv"), "");
            return SqlitePlace.Of(PathOf("chain.db"), root.FullName, _ => null);
        }
    }

    [Theory]
    [InlineData("sqlite 638 unknown", false), InlineData("sqlite 639 unknown", true), InlineData("sqlite 639 ~ab", true)]
    public void An_unknown_machine_excuses_no_other_file(string recorded, bool hasLeft) =>
        Assert.Equal(hasLeft, new StoredFinality(null, 0, false) { Place = "sqlite 638 ab" }.HasLeft(recorded));

    [Fact]
    public async Task A_copy_that_is_written_over_the_files_counts_as_restored_but_an_emptied_folder_does_not()
    {
        var (data, copy) = (PathOf("data"), PathOf("copy"));
        await Step(data);
        Copy(data, copy);
        await Step(data);
        Copy(copy, data);
        Assert.True((await Step(data)).IsRestored);
        Assert.Single(Directory.GetFiles(data, "*.revision-*"));

        File.Delete(Path.Combine(data, "chain.db"));
        Assert.False((await Step(data)).IsRestored);
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task A_database_keeps_its_place_through_a_vacuum_and_for_every_login_but_a_copy_has_its_own()
    {
        var database = await server.CreateDatabase();
        var place = await PlaceOf(database);
        Assert.DoesNotContain("unknown", place);

        await Execute(database, "VACUUM FULL");
        var ordinary = new NpgsqlConnectionStringBuilder(database) { Options = "-c role=pg_read_all_data" };
        await using (var hosts = new PostgreSqlHosts(ordinary))
        {
            await hosts.Start();
            Assert.Equal(place, (await new PostgreSqlChainStore(hosts).ReadState()).Place);
        }

        Assert.NotEqual(place, await PlaceOf(await server.CopyDatabase(database)));
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task A_table_that_is_restored_into_the_same_database_has_another_place()
    {
        var database = await server.CreateDatabase();
        var place = await PlaceOf(database);
        await Execute(database, "CREATE TABLE dumped AS TABLE finality; DROP TABLE finality; ALTER TABLE dumped RENAME TO finality");
        Assert.NotEqual(place, await PlaceOf(database));
    }

    /// <summary>Opens a folder as a node does, stores a step, and returns what the store has said before it.</summary>
    private static async Task<StoredFinality> Step(string folder)
    {
        await using var storage = await ChainStorage.OpenSqlite(folder);
        if (await storage.Chain.ReadTip() is null) await storage.Chain.Append(null, TestChain.New(1));
        var (stored, fence) = (await storage.Votes.ReadState(), await storage.Votes.TakeOver());
        Assert.NotNull(await storage.Votes.Save(fence, new FinalityWrite("{}", 0, fence.Tip, [])));
        return stored;
    }

    /// <summary>Copies as <c>cp</c> does: a file that exists is overwritten, and stays the same file.</summary>
    private static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var file in Directory.GetFiles(from))
            File.WriteAllBytes(Path.Combine(to, Path.GetFileName(file)), File.ReadAllBytes(file));
    }

    private static async Task<string?> PlaceOf(string database)
    {
        await using var storage = await ChainStorage.OpenPostgreSql(database);
        return (await storage.Votes.ReadState()).Place;
    }

    private static async Task Execute(string database, string sql)
    {
        await using var source = NpgsqlDataSource.Create(database);
        await using var command = source.CreateCommand(sql);
        await command.ExecuteNonQueryAsync();
    }

    private string PathOf(string name) => Path.Combine(_folder.FullName, name);
}
