using System.Transactions;
using BloomCoin.Client;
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
}
