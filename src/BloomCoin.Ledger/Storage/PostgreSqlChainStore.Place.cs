using Npgsql;

namespace BloomCoin.Ledger.Storage;

// Where the database lives (spec/finality 4).
internal sealed partial class PostgreSqlChainStore
{
    /// <summary>The queries whose answers make up the place. An ordinary login may run all of them.</summary>
    private static readonly string[] PlaceParts =
    [
        "SELECT system_identifier::text FROM pg_control_system()",

        // The timeline that is being written. The one in pg_control_checkpoint() follows a promotion only with the next checkpoint.
        "SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)",

        // A dump that is restored into the same database creates the table anew.
        "SELECT oid || '/' || 'finality'::regclass::oid FROM pg_database WHERE datname = current_database()",
    ];

    protected override async Task<string?> ReadPlace(StoreSession db)
    {
        var parts = new List<string?>();
        foreach (var query in PlaceParts)
        {
            try
            {
                parts.Add(await db.First(query, row => row.GetString(0)));
            }
            catch (PostgresException refused) when (refused.SqlState is PostgresErrorCodes.InsufficientPrivilege
                or PostgresErrorCodes.FeatureNotSupported or PostgresErrorCodes.UndefinedFunction)
            {
                parts.Add("unknown");   // a managed server can withhold the function
            }
            catch (PostgresException standby) when (standby.SqlState == PostgresErrorCodes.ObjectNotInPrerequisiteState)
            {
                return null;   // a standby writes no timeline, and no writer can take over on it
            }
        }

        return $"postgresql {string.Join(' ', parts)}";
    }
}
