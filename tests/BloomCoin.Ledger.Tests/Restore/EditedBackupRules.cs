using System.Data.Common;
using BloomCoin.Chain;
using BloomCoin.Ledger.Tests.Support;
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
        await AssertRestoredAgain(storage);
    }

    /// <summary>A repair undoes blocks as a reorganisation does. A restore deletes the unused address, so the ids have a gap.</summary>
    [Fact]
    public async Task A_store_that_has_undone_the_only_payment_to_an_address_is_backed_up_and_restored_again_and_again()
    {
        var (storage, paid) = (await OpenEmpty(), new Owner("paid"));
        var chain = new RestoredChain(storage);
        await chain.Add(1);
        await chain.Add(1, change: payment => PayTo(new Owner("undone"), payment));
        await chain.Add(1, parent: 1, change: payment => PayTo(paid, payment));
        await chain.Commit(2);
        var balance = await storage.Coins.ReadBalance(paid.Address);
        for (var round = 0; round < 3; round++)
        {
            await using (var former = storage) storage = await RestoreFile(await BackUp(former));
            await RestoredChain.Finish(await RestoredChain.Open(storage, chain.Network, TimeProvider.System));
            Assert.Equal(balance, await storage.Coins.ReadBalance(paid.Address));
        }

        await storage.DisposeAsync();

        static Transaction PayTo(Owner payee, Transaction payment) => RestoredChain.Payer.Key.Sign(
            Transaction.Create([.. payment.Inputs], [payment.Outputs[0], new(RestoredChain.Price, payee.Address)]));
    }

    [Theory]
    [InlineData("DELETE FROM claim WHERE height = 3", "a claim of block 3 is missing")]
    [InlineData("UPDATE claim SET position = 0 WHERE height = 3", "a claim of block 3 is missing")]
    [InlineData(
        "INSERT INTO claim (name, owner_id, height, position) SELECT name, owner_id, 9, 1 FROM claim", "no block has 3 of its claims")]
    public Task A_backup_that_would_let_an_order_be_paid_twice_or_never_is_refused(string edit, string reason) =>
        AssertRefused(edit, reason);

    [Theory]
    [InlineData("DELETE FROM signer_record", "the signers at height 3 do not follow")]
    [InlineData("UPDATE signer_record SET height = 2", "the signers at height 2 do not follow")]
    [InlineData(
        "INSERT INTO signer_record (address, height, position, signers) SELECT address, 9, 1, signers FROM signer_record", "outside")]
    public Task A_backup_that_would_let_other_keys_sign_is_refused(string edit, string reason) => AssertRefused(edit, reason);

    [Fact]
    public Task No_object_of_the_schema_changes_an_answer() => AssertHarmless([.. ObjectEdits.Select(edit => new Statement(edit))]);

    /// <summary>Queries find rows by these values, and the harm depends on the row. So nothing is left to a sample.</summary>
    [Fact]
    public async Task No_longer_hash_or_address_in_any_row_changes_an_answer()
    {
        var edits = (await ListDisguises()).Where(one => one.Disguise.IsHash).Select(one => one.Disguise.Edit).ToList();
        Assert.NotEmpty(edits);
        await Judge(await KeepPossible(edits));
    }

    [Fact, Trait("Needs", "Time")]
    public async Task A_padded_value_in_any_column_of_the_outputs_or_the_history_is_refused()
    {
        var edits = await KeepPossible((await ListDisguises())
            .Where(one => one.Table is "owner" or "maker" or "output" or "entry" or "coin" or "history")
            .Where(one => RestoredColumns.Find(one.Table, one.Disguise.Column) == RestoredColumns.Fate.Proved)
            .GroupBy(one => (one.Table, one.Disguise.Column, one.Disguise.Kind), (_, rows) => rows.Last().Disguise.Edit));
        Assert.NotEmpty(edits);
        Assert.Empty((await Judge(edits)).Select(BackupEdits.Show));
    }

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
        await AssertRestoredAgain(storage);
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
        await AssertHarmless(await KeepPossible(edits.Take(most)));
    }

    protected async Task AssertRefused(string edit, string reason)
    {
        var refusal = await Assert.ThrowsAnyAsync<StorageException>(async () =>
        {
            await using var storage = (await Restore(new Statement(edit)))!;
            await SmallBackup.Check(storage);
        });
        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
    }

    /// <summary>Gives the payer's allocation and its later history to a second owner, whose address has one more byte.</summary>
    protected Task AssertSplitOwnerRefused(string longerAddress) => AssertRefused(
        $"""
        INSERT INTO owner SELECT 99, {longerAddress} FROM owner WHERE id = (SELECT owner_id FROM output WHERE amount = 1000000);
        UPDATE entry SET owner_id = 99 WHERE height > 0 AND owner_id = (SELECT owner_id FROM output WHERE amount = 1000000);
        UPDATE output SET owner_id = 99 WHERE amount = 1000000
        """,
        "owner.address");

    protected abstract Task<ChainStorage> OpenEmpty();

    protected abstract Task MakeBackup();

    protected abstract Task<DbConnection> ConnectToBackup();

    /// <summary>Backs the store up that was opened last, with the operator's command and its check, and returns the file.</summary>
    protected abstract Task<string> BackUp(ChainStorage storage);

    /// <summary>Restores such a file with the operator's command, and opens the result.</summary>
    protected abstract Task<ChainStorage> RestoreFile(string file);

    /// <summary>Whether each edit that passes is also restored a second time, and not only backed up.</summary>
    protected virtual bool RestoresEachAgain => true;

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

    /// <summary>What the check of a restore has accepted must pass the check of a backup, and that of a restore again.</summary>
    private async Task AssertRestoredAgain(ChainStorage storage)
    {
        await using var again = await RestoreFile(await BackUp(storage));
        await SmallBackup.Check(again);
        Assert.Equal(await storage.Coins.ReadSupply(), await again.Coins.ReadSupply());
    }

    private async Task<IReadOnlyList<(string Table, string Name)>> ReadColumns()
    {
        await using var backup = await ConnectToBackup();
        return await new StoreSession(backup, CancellationToken.None).All(SelectColumns, row => (row.GetString(0), row.GetString(1)));
    }

    private async Task<List<(string Table, Disguise Disguise)>> ListDisguises()
    {
        var disguises = new List<(string, Disguise)>();
        await using var backup = await ConnectToBackup();
        foreach (var table in (await ReadColumns()).Select(column => column.Table).Distinct().Where(RestoredColumns.HasRows))
            disguises.AddRange((await BackupEdits.ListDisguises(new(backup, CancellationToken.None), table)).Select(one => (table, one)));
        return disguises;
    }

    /// <summary>Leaves out the edits that the database cannot hold, without the cost of a copy for each.</summary>
    private async Task<List<Statement>> KeepPossible(IEnumerable<Statement> edits)
    {
        var possible = new List<Statement>();
        await using var backup = await ConnectToBackup();
        foreach (var edit in edits)
        {
            await using var undone = await backup.BeginTransactionAsync();
            if (await TryEdit(backup, edit)) possible.Add(edit);
        }

        return possible;
    }

    private async Task AssertHarmless(List<Statement> edits) => Assert.InRange((await Judge(edits)).Count, 1, edits.Count - 1);

    /// <summary>Asserts that each edit is refused or has no effect, and returns those of the second kind.</summary>
    private async Task<List<Statement>> Judge(List<Statement> edits)
    {
        var (faults, refused, passed) = (new List<string>(), 0, new List<Statement>());
        foreach (var edit in edits)
        {
            var isChecked = false;
            try
            {
                await using var storage = await Restore(edit);
                Assert.NotNull(storage);
                await SmallBackup.Check(storage);
                isChecked = true;
                await Backup.AssertTrue(storage);
                Assert.Equal(_synced, await Backup.ReadAnswers(storage));
                await (RestoresEachAgain ? AssertRestoredAgain(storage) : BackUp(storage));
                passed.Add(edit);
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

        Report.Line($"of {edits.Count} edits, {refused} were refused, {passed.Count} had no effect, and {faults.Count} had one");
        Assert.True(faults.Count == 0, string.Join('\n', faults));
        return passed;
    }
}
