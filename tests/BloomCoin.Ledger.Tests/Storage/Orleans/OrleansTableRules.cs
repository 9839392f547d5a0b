using System.Data.Common;

namespace BloomCoin.Ledger.Tests.Storage.Orleans;

/// <summary>What Orleans' ADO.NET providers require of the node's tables and statements. Each test gets an empty database.</summary>
public abstract partial class OrleansTableRules : IAsyncLifetime
{
    private static readonly DateTime Noon = new(2026, 1, 2, 12, 0, 0, DateTimeKind.Utc);

    private ChainStorage _storage = null!;
    private OrleansQueries _queries = null!;

    protected abstract Task<ChainStorage> OpenEmpty();

    public async ValueTask InitializeAsync()
    {
        _storage = await OpenEmpty();
        _queries = await OrleansQueries.Read(_storage.Orleans);
    }

    public virtual async ValueTask DisposeAsync()
    {
        await _storage.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    [Fact]   // a silo does not start without the clustering keys; only version 0.1.0 needed the reminder keys
    public void Every_statement_that_Orleans_reads_exists()
    {
        const string Keys = """
            CleanupDefunctSiloEntriesKey ClearStorageKey DeleteMembershipTableEntriesKey DeleteReminderRowKey
            DeleteReminderRowsKey DeleteStorageKey GatewaysQueryKey InsertMembershipKey
            InsertMembershipVersionKey MembershipReadAllKey MembershipReadRowKey ReadFromStorageKey
            ReadRangeRows1Key ReadRangeRows2Key ReadReminderRowKey ReadReminderRowsKey UpdateIAmAlivetimeKey
            UpdateMembershipKey UpsertReminderRowKey WriteToStorageKey
            """;

        Assert.Equal(Keys.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries), _queries.Keys.Order(StringComparer.Ordinal));
    }

    [Fact]   // Orleans rejects a data source whose type is not the one that the invariant's factory creates
    public void The_invariant_matches_the_type_of_the_data_source()
    {
        using var connection = _storage.Orleans.CreateConnection();
        var factory = _storage.OrleansInvariant == "Npgsql" ? (DbProviderFactory)Npgsql.NpgsqlFactory.Instance : Microsoft.Data.Sqlite.SqliteFactory.Instance;

        Assert.IsAssignableFrom(factory.CreateConnection()!.GetType(), connection);
    }
}
