using System.Globalization;
using Npgsql;

namespace BloomCoin.Ledger.Storage;

// Where the database lives (spec/finality 4).
internal sealed partial class PostgreSqlChainStore
{
    /// <summary>
    /// Whether the server has streamed from a primary since it started, and has replayed without a target. A restore to a point in time
    /// begins a new timeline as a failover does, but reads an archive or has a target.
    /// </summary>
    private const string WasStandby = """
        SELECT (pg_last_wal_receive_lsn() IS NOT NULL
            AND NOT EXISTS (SELECT 1 FROM pg_settings WHERE name ~ '^recovery_target(_lsn|_name|_time|_xid)?$' AND setting <> ''))::text
        """;

    /// <summary>The queries whose answers make up the place. An ordinary login may run all of them.</summary>
    private static readonly string[] PlaceParts =
    [
        "SELECT system_identifier::text FROM pg_control_system()",

        // The timeline that is being written. The one in pg_control_checkpoint() follows a promotion only with the next checkpoint.
        "SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)",

        // A dump that is restored into the same database creates the table anew.
        "SELECT oid || '/' || 'finality'::regclass::oid FROM pg_database WHERE datname = current_database()",
    ];

    /// <summary>Whether the operator has declared that only a standby with every commit is ever promoted.</summary>
    public bool HasSynchronousFailover { get; set; }

    protected override async Task<string?> ReadPlace(StoreSession db)
    {
        try
        {
            var parts = new List<string?>();
            foreach (var query in PlaceParts) parts.Add(await AskServer(db, query));
            return $"postgresql {string.Join(' ', parts)}";
        }
        catch (PostgresException standby) when (standby.SqlState == PostgresErrorCodes.ObjectNotInPrerequisiteState)
        {
            return null;   // a standby writes no timeline, and no writer can take over on it
        }
    }

    /// <remarks>The server knows only how its own timeline began, so it vouches for no earlier one than the last.</remarks>
    protected override async Task<string?> ReadPromotedFrom(StoreSession db, string place) =>
        HasSynchronousFailover && place.Split(' ') is [var kind, var system, var timeline, var table]
        && uint.TryParse(timeline, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var number)
        && await AskServer(db, WasStandby) == "true"
            ? $"{kind} {system} {number - 1:X8} {table}"
            : null;

    private static async Task<string?> AskServer(StoreSession db, string query)
    {
        try
        {
            return await db.First(query, row => row.GetString(0));
        }
        catch (PostgresException refused) when (refused.SqlState is PostgresErrorCodes.InsufficientPrivilege
            or PostgresErrorCodes.FeatureNotSupported or PostgresErrorCodes.UndefinedFunction)
        {
            return "unknown";   // a managed server can withhold the function
        }
    }
}
