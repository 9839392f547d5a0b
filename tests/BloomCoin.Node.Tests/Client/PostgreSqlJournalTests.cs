using System.Transactions;
using BloomCoin.Client;
using BloomCoin.Testing.Writes;
using Npgsql;

namespace BloomCoin.Node.Tests.Client;

[Trait("Needs", "PostgreSQL")]
public sealed class PostgreSqlJournalTests(PostgreSqlServer server)
{
    [Fact]
    public async Task Of_replicas_that_create_the_table_and_append_the_same_number_one_succeeds_and_ids_stay_apart()
    {
        await using var database = NpgsqlDataSource.Create(await server.CreateDatabase());
        string[] ids = ["refund 1", "Refund 1", "ü';--\n"];
        var journals = Enumerable.Range(0, 9).Select(_ => new PostgreSqlJournal(database)).ToList();
        var results = await Task.WhenAll(journals.Select((journal, i) => journal.TryAppend(ids[i % 3], 0, $"entry {i}", default)));

        var (later, winners) = (new PostgreSqlJournal(database), Enumerable.Range(0, 9).Where(i => results[i]).ToList());
        Assert.Equal(3, winners.Count);
        foreach (var i in winners) Assert.Equal([$"entry {i}"], await later.Read(ids[i % 3], default));
        Assert.Equal((true, false), (journals.Exists(journal => journal.IsNew), later.IsNew));
    }

    [Theory, InlineData(StatementFault.IsCancelled), InlineData(StatementFault.Fails), InlineData(StatementFault.LosesConnection)]
    public Task An_acknowledged_entry_is_stored_whatever_happens_to_a_step(StatementFault fault) => Search(fault);

    [Fact, Trait("Needs", "Time"), Trait("Part", "Shipping")]
    public Task An_acknowledged_entry_is_stored_whichever_step_times_out() => Search(StatementFault.TimesOut);

    [Fact, Trait("Needs", "Time")]
    public async Task No_call_reports_an_entry_that_the_synchronous_standby_lacks()
    {
        await using var pair = await SynchronousPair.Start();
        await Sql.Run(pair.Primary, """
            CREATE TABLE payment_journal (id text, number integer, entry text NOT NULL, PRIMARY KEY (id, number));
            CREATE ROLE shop LOGIN; GRANT SELECT, INSERT ON payment_journal TO shop; ALTER ROLE shop SET client_min_messages = error
            """);
        await using var database = NpgsqlDataSource.Create($"{pair.Primary};Username=shop");
        await using var impatient = NpgsqlDataSource.Create($"{pair.Primary};Username=shop;Command Timeout=3;Cancellation Timeout=0");
        var journal = new PostgreSqlJournal(database);
        pair.SetLink(isUp: false);

        Assert.Empty(await journal.Read("a", default));
        AssertUnconfirmed(await Record.ExceptionAsync(() => new PostgreSqlJournal(impatient).TryAppend("a", 0, "one", default)));
        Assert.Equal("one", await Sql.Run(pair.Primary, "SELECT entry FROM payment_journal"));
        AssertUnconfirmed(await pair.CancelWaitsOf(journal.Read("a", default)));
        AssertUnconfirmed(await pair.CancelWaitsOf(journal.TryAppend("a", 0, "again", default)));

        using var stop = new CancellationTokenSource();
        var cancelled = journal.TryAppend("a", 1, "two", stop.Token);
        await Eventually.True("the commit waits", async () =>
            await Sql.Run(pair.Primary, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'") is 1L);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);

        pair.SetLink(isUp: true);
        await Eventually.Passes(async () => Assert.Equal(["one", "two"], await journal.Read("a", default)));
        await pair.FailOver();
        Assert.Equal(2L, await Sql.Run(pair.Standby, "SELECT count(*) FROM payment_journal"));

        static void AssertUnconfirmed(Exception? failure) =>
            Assert.True(failure is NpgsqlException { IsTransient: true } && failure.Message.Contains("standby"), $"{failure}");
    }

    [Fact]
    public async Task An_entry_outlasts_the_rollback_of_its_caller_and_a_lost_entry_is_noticed()
    {
        await using var database = NpgsqlDataSource.Create(await server.CreateDatabase());
        var journal = new PostgreSqlJournal(database);
        using (new TransactionScope(TransactionScopeAsyncFlowOption.Enabled)) await journal.TryAppend("a", 0, "one", default);
        Assert.False(await journal.TryAppend("a", 2, "three", default));
        Assert.True(await journal.TryAppend("a", 1, "two", default));
        Assert.Equal(["one", "two"], await journal.Read("a", default));

        await using var delete = database.CreateCommand("DELETE FROM payment_journal WHERE number = 0");
        await delete.ExecuteNonQueryAsync();
        await Assert.ThrowsAsync<InvalidDataException>(() => journal.Read("a", default));
    }

    private async Task Search(StatementFault fault)
    {
        var twin = await server.CreateDatabase();
        using var search = new WriteSearch(await server.CreateDatabase(), twin, fault);
        await using NpgsqlDataSource faulty = NpgsqlDataSource.Create(search.ConnectionString), sound = NpgsqlDataSource.Create(twin);
        PostgreSqlJournal journal = new(faulty), twinJournal = new(sound);
        await search.Run<NpgsqlException>("the table", end => journal.Read("a", end), () => twinJournal.Read("a", default));
        foreach (var number in (int[])[0, 1])
        {
            await search.Run<NpgsqlException>(
                $"entry {number}", end => journal.TryAppend("a", number, "paid", end),
                () => twinJournal.TryAppend("a", number, "paid", default));
        }

        Assert.Empty(search.Violations);
    }
}
