using System.Data.Common;
using BloomCoin.Ledger.Votes;
using BloomCoin.Testing;
using CsCheck;

namespace BloomCoin.Ledger.Tests.Restore;

/// <summary>Whatever somebody changes in a backup, the node refuses it, or answers like a node that has synced.</summary>
public abstract class EditedBackupRules : IAsyncLifetime
{
    private protected static readonly StorageOpening Doubting = new(null, null) { DoubtsRestored = true };

    private List<string> _synced = [];

    private protected SmallBackup Backup { get; } = new();

    /// <summary>A query for the tables and their columns.</summary>
    protected abstract string SelectColumns { get; }

    /// <summary>Changes of the schema that would make the store lie.</summary>
    protected abstract IEnumerable<string> ObjectEdits { get; }

    public async ValueTask InitializeAsync()
    {
        await using (var synced = await OpenEmpty())
        {
            await Backup.Sync(synced);
            _synced = await Backup.ReadAnswers(synced);
        }

        await MakeBackup();
    }

    public abstract ValueTask DisposeAsync();

    [Fact]
    public async Task Somebody_has_decided_what_a_restore_does_with_each_column()
    {
        var columns = await ReadColumns();
        Assert.DoesNotContain(columns, column => RestoredColumns.Find(column.Table, column.Name) is null);

        // Otherwise the edits would leave a table out.
        await using var backup = await ConnectToBackup();
        var db = new StoreSession(backup, CancellationToken.None);
        foreach (var table in columns.Select(column => column.Table).Distinct().Where(RestoredColumns.HasRows))
            Assert.True(await db.First($"SELECT 1 FROM {table}", _ => true), $"the small backup has no row in {table}");
    }

    [Fact]
    public async Task An_own_backup_brings_back_pending_payments_bans_proposals_known_nodes_and_the_sealers_votes()
    {
        await using var storage = (await Restore(new Statement("SELECT 1")))!;
        await SmallBackup.Check(storage);

        Assert.Equal([Backup.Pending.Id, Backup.Undone.Id], (await storage.Mempool.ReadTransactions(0, 9)).Select(kept => kept.Id));
        Assert.Single(await storage.Reputation.ReadBans(SmallBackup.Time.GetUtcNow(), 9));
        Assert.Single(await storage.Reputation.ReadScores(9));
        Assert.Single(await storage.Addresses.ReadAddresses(null, 9));
        Assert.Single(await storage.Votes.ReadProposals());
        var stored = await storage.Votes.ReadState();
        Assert.Equal((FinalityJson.Write(Backup.State), true), (stored.State, stored.IsRestored));
        await Backup.AssertTrue(storage);
        Assert.Equal(_synced, await Backup.ReadAnswers(storage));
    }

    [Fact]
    public Task No_object_of_the_schema_changes_an_answer() =>
        AssertHarmless([.. ObjectEdits.Select(edit => new Statement(edit))], mustApply: true);

    [Fact]
    public async Task A_check_that_an_earlier_version_has_begun_begins_anew_and_the_sealer_does_not_wait()
    {
        await using var storage = (await Restore(new Statement("SELECT 1"), afterRestore: """
            DELETE FROM restored;
            CREATE TABLE restore_check (id integer PRIMARY KEY, height integer, hash bytea, outputs bigint, spent bigint, fault text);
            INSERT INTO restore_check SELECT 1, height, hash, 99, 99, NULL FROM tip
            """))!;
        await SmallBackup.Check(storage);

        Assert.False((await storage.Votes.ReadState()).IsRestored);
        Assert.False(await storage.Audit.IsForeign(CancellationToken.None));
        await Backup.AssertTrue(storage);
        Assert.Equal(_synced, await Backup.ReadAnswers(storage));
    }

    /// <summary>Tries each kind of edit on each column, in a row that the seed chooses, or a sample of these edits.</summary>
    protected async Task AssertCellsHarmless(int most = int.MaxValue)
    {
        var tables = (await ReadColumns()).Select(column => column.Table).Distinct();
        var random = new Random(Gen.Int.Seeded().Single());
        Statement[] edits;
        await using (var backup = await ConnectToBackup())
        {
            var kinds = await BackupEdits.List(new(backup, CancellationToken.None), tables.Where(RestoredColumns.HasRows), Backup);
            edits = [.. kinds.Select(kind => kind.ElementAt(random.Next(kind.Count())))];
        }

        random.Shuffle(edits);
        await AssertHarmless([.. edits.Take(most)], mustApply: false);
    }

    protected abstract Task<ChainStorage> OpenEmpty();

    protected abstract Task MakeBackup();

    protected abstract Task<DbConnection> ConnectToBackup();

    /// <summary>Edits a copy of the backup, restores it and opens it.</summary>
    /// <returns>Null if the database cannot hold the edit.</returns>
    private protected abstract Task<ChainStorage?> Restore(Statement edit, string afterRestore = "SELECT 1");

    private protected static async Task<bool> TryEdit(DbConnection connection, Statement edit)
    {
        try
        {
            await new StoreSession(connection, CancellationToken.None).Execute(edit.Sql, edit.Parameters);
            return true;
        }
        catch (DbException)
        {
            return false;
        }
    }

    private async Task<IReadOnlyList<(string Table, string Name)>> ReadColumns()
    {
        await using var backup = await ConnectToBackup();
        return await new StoreSession(backup, CancellationToken.None).All(SelectColumns, row => (row.GetString(0), row.GetString(1)));
    }

    private async Task AssertHarmless(IReadOnlyList<Statement> edits, bool mustApply)
    {
        var (faults, refused, passed) = (new List<string>(), 0, 0);
        foreach (var edit in edits)
        {
            var isChecked = false;
            try
            {
                await using var storage = await Restore(edit);
                Assert.False(storage is null && mustApply, "the edit cannot be made");
                if (storage is null) continue;
                await SmallBackup.Check(storage);
                isChecked = true;
                await Backup.AssertTrue(storage);
                Assert.Equal(_synced, await Backup.ReadAnswers(storage));
                passed++;
            }
            catch (Exception refusal) when (!isChecked && refusal is (StorageException or InvalidDataException))
            {
                refused++;
            }
            catch (Exception failure) when (failure is not OperationCanceledException)
            {
                faults.Add($"{BackupEdits.Show(edit)}\n    {failure.GetType().Name}: {failure.Message.ReplaceLineEndings(" ")}");
            }
        }

        Report.Line($"of {edits.Count} edits, {refused} were refused, {passed} had no effect, and {faults.Count} had one");
        Assert.True(faults.Count == 0, string.Join('\n', faults));
        Assert.True(refused > 0 && passed > 0);
    }
}
