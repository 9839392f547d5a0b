using System.Data.Common;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Data.Sqlite;
using Npgsql;
using SQLitePCL;

namespace BloomCoin.Ledger.Storage;

/// <summary>
/// Upgrades one component of a database to this program's schema version. Several processes may run it at once; a lock lets one at a time
/// apply a script.
/// </summary>
/// <remarks>
/// On PostgreSQL, silos of the earlier version go on writing meanwhile, and their statements queue behind a script that waits for a table.
/// So a script waits only briefly for a lock, such as that of a backup, and is repeated after a pause in which the silos work.
/// </remarks>
internal sealed class SchemaMigration
{
    private const string SelectApplied = "SELECT name, checksum FROM schema_version WHERE component = @component ORDER BY version";

    /// <summary>The pause before a script that did not get its locks is repeated.</summary>
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(3);

    private readonly SqlDialect _dialect;
    private readonly IReadOnlyList<SchemaScript> _scripts;
    private readonly string _component;

    /// <summary>The session that <see cref="OnWait"/> has named last.</summary>
    private string? _reported;

    public SchemaMigration(SqlDialect dialect, string component)
        : this(dialect, component, SchemaScript.ReadAll(dialect, component))
    {
    }

    /// <param name="dialect">The kind of database.</param>
    /// <param name="component">The component, a folder of scripts such as "chain".</param>
    /// <param name="scripts">The scripts, numbered from 1 without gaps.</param>
    public SchemaMigration(SqlDialect dialect, string component, IReadOnlyList<SchemaScript> scripts)
    {
        for (var i = 0; i < scripts.Count; i++)
            if (scripts[i].Version != i + 1)
                throw new ArgumentException($"{scripts[i].Name} should have number {i + 1}", nameof(scripts));

        (_dialect, _component, _scripts) = (dialect, component, scripts);
    }

    /// <summary>Gets a line that names the session for which the migration waits, whenever that changes.</summary>
    public Action<string>? OnWait { get; init; }

    /// <summary>Applies the scripts that the database lacks. Waits for other sessions as long as they have locks.</summary>
    /// <exception cref="SchemaException">
    /// The database is newer than this program, an applied script was edited, or a script failed.
    /// </exception>
    public async Task Apply(DbDataSource source, CancellationToken cancellation)
    {
        await using var connection = await source.OpenConnectionAsync(cancellation);
        while (true)
        {
            await using var step = await Begin(connection, cancellation);
            await step.Transaction.CommitAsync(cancellation);
            if (step.IsLast) return;
        }
    }

    /// <summary>Runs the next scripts in a transaction, and leaves it open. On SQLite, that is every script that the file lacks.</summary>
    /// <inheritdoc cref="Apply" path="/exception"/>
    public async Task<Step> Begin(DbConnection connection, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                return await TryBegin(connection, cancellation);
            }
            catch (DbException e) when (IsLocked(e))
            {
                var holder = e is SqliteException
                    ? $"another program that writes {connection.DataSource}"
                    : await FindHolder(connection, cancellation);
                if (holder is not null && holder != _reported) OnWait?.Invoke($"the update of the schema waits for {_reported = holder}");
                await Task.Delay(RetryAfter, TimeProvider.System, cancellation);
            }
        }
    }

    /// <summary>Returns the scripts that a database has applied, without changing it.</summary>
    /// <exception cref="SchemaException">The database is newer than this program, or an applied script was edited.</exception>
    public async Task<IReadOnlyList<SchemaScript>> ReadApplied(StoreSession db)
    {
        if (!await db.First(_dialect.HasTable, _ => true, ("@name", "schema_version"))) return [];
        var applied = await db.All(SelectApplied, row => new AppliedScript(row.GetString(0), row.GetString(1)), ("@component", _component));
        Compare([.. applied]);
        return [.. _scripts.Take(applied.Count)];
    }

    private static bool IsLocked(DbException e) => e is SqliteException { SqliteErrorCode: raw.SQLITE_BUSY or raw.SQLITE_LOCKED }
        || e.SqlState is PostgresErrorCodes.LockNotAvailable or PostgresErrorCodes.DeadlockDetected;

    /// <summary>Names another migration, or else the oldest transaction that has locked a table; null if it has ended meanwhile.</summary>
    /// <remarks>
    /// An ordinary login cannot see when the transactions of other users began. They come first, because silos end theirs.
    /// </remarks>
    private static async Task<string?> FindHolder(DbConnection connection, CancellationToken cancellation)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = """
            SELECT CASE l.locktype WHEN 'advisory' THEN 'another process that updates it (' ELSE 'a session that has locked a table (' END
                || concat_ws(', ', 'pid ' || a.pid, 'application ' || nullif(a.application_name, ''), 'user ' || a.usename) || ')'
            FROM pg_locks l JOIN pg_stat_activity a USING (pid)
            WHERE l.granted AND l.locktype IN ('advisory', 'relation') AND a.datname = current_database() AND a.pid <> pg_backend_pid()
            ORDER BY l.locktype, a.xact_start NULLS FIRST LIMIT 1
            """;
        return await command.ExecuteScalarAsync(cancellation) as string;
    }

    private async Task<Step> TryBegin(DbConnection connection, CancellationToken cancellation)
    {
        var transaction = await connection.BeginTransactionAsync(cancellation);
        try
        {
            if (_dialect.Lock is not null)
                await Execute(transaction, _dialect.Lock, cancellation);
            await Execute(transaction, _dialect.CreateVersions, cancellation);

            var applied = await ReadApplied(transaction, cancellation);
            Compare(applied);
            var next = _scripts.Skip(applied.Count).Take(_dialect.ScriptsPerTransaction).ToList();
            if (next.Count > 0 && _dialect.StopWriters is not null)
                await Execute(transaction, _dialect.StopWriters, cancellation);
            foreach (var script in next) await ApplyScript(transaction, script, cancellation);
            return new Step(transaction, applied.Count + next.Count == _scripts.Count);
        }
        catch
        {
            await transaction.DisposeAsync();
            throw;
        }
    }

    /// <summary>Checks that the applied scripts are the first ones of this program.</summary>
    private void Compare(List<AppliedScript> applied)
    {
        if (applied.Count > _scripts.Count)
            throw new SchemaException(string.Create(CultureInfo.InvariantCulture,
                $"the database's {_component} schema is version {applied.Count} and this program knows {_scripts.Count}: run the newer program"));

        foreach (var (script, old) in _scripts.Zip(applied))
            if (script.Checksum != old.Checksum)
                throw new SchemaException($"{script.Name} was edited after it was applied to this database as {old.Name}: restore it and add a new script");
    }

    private async Task<List<AppliedScript>> ReadApplied(DbTransaction transaction, CancellationToken cancellation)
    {
        await using var command = Command(transaction, SelectApplied);
        AddParameter(command, "component", _component);
        await using var reader = await command.ExecuteReaderAsync(cancellation);
        var applied = new List<AppliedScript>();
        while (await reader.ReadAsync(cancellation))
            applied.Add(new AppliedScript(reader.GetString(0), reader.GetString(1)));
        return applied;
    }

    private static async Task ApplyScript(DbTransaction transaction, SchemaScript script, CancellationToken cancellation)
    {
        try
        {
            await using var change = Command(transaction, script.Text);
            change.CommandTimeout = 0;   // an index of a long chain takes minutes
            await change.ExecuteNonQueryAsync(cancellation);
        }
        catch (DbException e) when (!IsLocked(e))
        {
            throw new SchemaException($"{script.Name} failed: {CauseOf(e)}", e);
        }

        await using var command = Command(transaction,
            "INSERT INTO schema_version (component, version, name, checksum) VALUES (@component, @version, @name, @checksum)");
        AddParameter(command, "component", script.Component);
        AddParameter(command, "version", script.Version);
        AddParameter(command, "name", script.Name);
        AddParameter(command, "checksum", script.Checksum);
        await command.ExecuteNonQueryAsync(cancellation);
    }

    /// <summary>Returns the error in one line. Only its detail names the objects or rows that are in the way.</summary>
    private static string CauseOf(DbException failure)
    {
        if (failure is not PostgresException { Detail: { } detail } e) return failure.Message;
        var isInTheWay = e.SqlState == PostgresErrorCodes.DependentObjectsStillExist;
        var advice = isInTheWay ? ". Drop what depends on it, and create that again afterwards" : "";
        return $"{e.SqlState}: {e.MessageText}: {detail.TrimEnd('.').ReplaceLineEndings("; ")}{advice}";
    }

    private static async Task Execute(DbTransaction transaction, string sql, CancellationToken cancellation)
    {
        await using var command = Command(transaction, sql);
        await command.ExecuteNonQueryAsync(cancellation);
    }

    private static DbCommand Command(DbTransaction transaction, string sql)
    {
        var command = transaction.Connection!.CreateCommand();
        command.Transaction = transaction;
#pragma warning disable CA2100 // The text is a constant or one of our own embedded scripts.
        command.CommandText = sql;
#pragma warning restore CA2100
        return command;
    }

    private static void AddParameter(DbCommand command, string name, object value)
    {
        var parameter = command.CreateParameter();
        parameter.ParameterName = name;
        parameter.Value = value;
        command.Parameters.Add(parameter);
    }

    /// <summary>Scripts that have run, but are not committed. Disposing the step before its commit undoes them.</summary>
    /// <param name="Transaction">Their transaction.</param>
    /// <param name="IsLast">Whether the database lacks no further script.</param>
    public sealed record Step(DbTransaction Transaction, bool IsLast) : IAsyncDisposable
    {
        public ValueTask DisposeAsync() => Transaction.DisposeAsync();
    }

    private sealed record AppliedScript(string Name, string Checksum);
}

/// <summary>
/// One migration script, <c>sql/DIALECT/COMPONENT/NNN_name.sql</c>. A released script never changes; every change of the schema is a new
/// script.
/// </summary>
internal sealed record SchemaScript(string Component, int Version, string Name, string Text)
{
    /// <summary>The SHA-256 of the text with LF line ends, so that a checkout on Windows has the same checksum.</summary>
    public string Checksum =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Text.ReplaceLineEndings("\n"))));

    /// <summary>Reads the scripts of a component from this assembly's resources, in order.</summary>
    public static IReadOnlyList<SchemaScript> ReadAll(SqlDialect dialect, string component)
    {
        var folder = $"sql/{dialect.Name}/{component}/";
        var names = typeof(SchemaScript).Assembly.GetManifestResourceNames()
            .Where(name => name.StartsWith(folder, StringComparison.Ordinal))
            .Order(StringComparer.Ordinal);

        return [.. names.Select(name => new SchemaScript(component, VersionOf(name[folder.Length..]), name, ReadText(name)))];
    }

    /// <summary>Reads an embedded script by its path from the repository's root.</summary>
    public static string ReadText(string path)
    {
        using var stream = typeof(SchemaScript).Assembly.GetManifestResourceStream(path)
            ?? throw new InvalidOperationException($"{path} is not embedded in BloomCoin.Ledger");
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }

    private static int VersionOf(string file) => int.Parse(file.AsSpan(0, file.IndexOf('_', StringComparison.Ordinal)), CultureInfo.InvariantCulture);
}

/// <summary>The differences between the databases that matter to a migration.</summary>
/// <param name="Name">The folder under sql/.</param>
/// <param name="Lock">
/// The statement that locks out other migrating processes until the transaction ends; null if every transaction does.
/// </param>
/// <param name="HasChain">A query that returns a row if the tables of the chain exist.</param>
internal sealed record SqlDialect(string Name, string? Lock, string HasChain)
{
    /// <summary>Lets the statements of a transaction on PostgreSQL take long, but not the pauses between them.</summary>
    public const string Patient = "SET LOCAL idle_in_transaction_session_timeout = '10s'; SET LOCAL statement_timeout = 0";

    /// <summary>Waits for the lock of all changes of PostgreSQL's schema.</summary>
    public const string ExcludeMigrations = "SELECT pg_advisory_xact_lock(422809596781)";

    /// <summary>
    /// The statement that lets the current write of blocks end, and holds up the next before it has locked anything. Otherwise a script and
    /// a silo could each lock a table that the other needs. Null if a transaction excludes other writers anyway.
    /// </summary>
    public string? StopWriters { get; private init; }

    /// <summary>One where running silos wait for the transaction. Otherwise all, so that a failure leaves the former schema.</summary>
    public int ScriptsPerTransaction { get; private init; } = int.MaxValue;

    /// <summary>A query that returns a row if the table @name exists.</summary>
    public required string HasTable { get; init; }

    /// <summary>The statement that creates the table of the applied scripts, unless it exists.</summary>
    public string CreateVersions => SchemaScript.ReadText($"sql/{Name}/schema_version.sql");

    /// <summary>Microsoft.Data.Sqlite begins a transaction with BEGIN IMMEDIATE, which takes the file's write lock.</summary>
    public static readonly SqlDialect Sqlite = new("sqlite", Lock: null, "SELECT 1 FROM sqlite_master WHERE name = 'best_chain'")
    {
        HasTable = "SELECT 1 FROM sqlite_master WHERE name = @name COLLATE NOCASE",
    };

    /// <summary>
    /// The lock's number is arbitrary, but all versions of the node must use the same one. PostgreSQL ends the transaction of a process that is paused between two
    /// statements, so that the others can start. A wait for a lock lasts over a second, after which PostgreSQL cancels an autovacuum.
    /// </summary>
    public static readonly SqlDialect PostgreSql = new("postgresql", Lock: $"""
        {Patient};
        SET LOCAL lock_timeout = '1500ms';
        {ExcludeMigrations}
        """, "SELECT 1 FROM pg_tables WHERE tablename = 'best_chain' AND schemaname = ANY (current_schemas(false))")
    {
        HasTable = "SELECT 1 WHERE to_regclass(@name) IS NOT NULL",
        ScriptsPerTransaction = 1,
        StopWriters = "DO $$ BEGIN IF to_regclass('tip') IS NOT NULL THEN LOCK TABLE tip IN EXCLUSIVE MODE; END IF; END $$",
    };
}
