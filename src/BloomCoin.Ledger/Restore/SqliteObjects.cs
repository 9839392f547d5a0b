using System.Collections.Concurrent;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Restore;

/// <summary>Compares the tables, columns, views, indexes and triggers of a SQLite file with those that its scripts make.</summary>
/// <remarks>This protects the operator's work. The safety of a restore does not depend on it.</remarks>
internal static class SqliteObjects
{
    private const string SelectObjects = """
        SELECT lower(type), lower(name), iif(type = 'table', '', replace(sql, char(13), '')) FROM sqlite_master
        WHERE sql IS NOT NULL AND name NOT GLOB 'sqlite_*' AND name NOT IN ('schema_version', 'restored', 'restore_check')
        """;

    private const string SelectColumns = "SELECT 'column', @table || '.' || lower(name), '' FROM pragma_table_xinfo(@table)";

    private static readonly ConcurrentDictionary<(string Component, int Version), List<SchemaObject>> Own = [];

    public static async Task<SchemaDifference> Compare(string file, string component, CancellationToken cancellation)
    {
        await using var connection = SqliteDataSource.OpenAlone(file);
        var db = new StoreSession(connection, cancellation);
        var scripts = await new SchemaMigration(SqlDialect.Sqlite, component).ReadApplied(db);
        if (!Own.TryGetValue((component, scripts.Count), out var own))
        {
            await using var memory = SqliteDataSource.OpenAlone(":memory:");
            var empty = new StoreSession(memory, cancellation);
            foreach (var script in scripts) await empty.Execute(script.Text);
            Own[(component, scripts.Count)] = own = await Read(empty, _ => true);
        }

        var found = await Read(db, own.Contains);
        return new SchemaDifference(
            [.. found.Except(own).Select(one => $"{one.Kind} {one.Name}")],
            [.. own.Except(found).Where(one => one.Kind is "table" or "column").Select(one => $"{one.Kind} {one.Name}")]);
    }

    /// <summary>Returns a line about the triggers of a file in which the node lets none run; null if it has none.</summary>
    public static async Task<string?> DescribeTriggers(SqliteDataSource file, CancellationToken cancellation)
    {
        await using var connection = await file.OpenConnectionAsync(cancellation);
        var triggers = await new StoreSession(connection, cancellation)
            .All("SELECT 'trigger ' || name FROM sqlite_master WHERE type = 'trigger'", row => row.GetString(0));
        return triggers.Count == 0 ? null : $"warning: the node's writes to {file.Path} do not run {SchemaDifference.List(triggers)}";
    }

    private static async Task<List<SchemaObject>> Read(StoreSession db, Predicate<SchemaObject> isOwn)
    {
        List<SchemaObject> objects = [.. await Query(SelectObjects)];
        foreach (var table in objects.FindAll(one => one.Kind == "table" && isOwn(one)))
            objects.AddRange(await Query(SelectColumns, ("@table", table.Name)));
        return objects;

        Task<IReadOnlyList<SchemaObject>> Query(string sql, params (string, object?)[] parameters) =>
            db.All(sql, row => new SchemaObject(row.GetString(0), row.GetString(1), row.GetString(2)), parameters);
    }

    private sealed record SchemaObject(string Kind, string Name, string Definition);
}
