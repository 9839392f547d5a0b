using System.Data.Common;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Restore;

/// <summary>Leaves a restored PostgreSQL database with the schema that the node's own scripts make, and Orleans' tables as new.</summary>
/// <remarks>
/// The scripts run once more among the temporary tables, and the catalog describes both results. Whatever else hangs on the node's tables
/// is dropped, and any other difference is refused. The tables themselves stay, with the operator's grants, views and publications. Their
/// indexes need no check, because a restore builds them from the rows. A new table keeps the statements that make the dropped objects.
/// </remarks>
internal static class RestoredSchema
{
    /// <summary>Lists the names of the tables, views and functions that the scripts have made.</summary>
    private const string SelectNames = """
        SELECT relname::text FROM pg_class WHERE relnamespace = pg_my_temp_schema() AND relkind IN ('r', 'v')
        UNION SELECT proname::text FROM pg_proc WHERE pronamespace = pg_my_temp_schema()
        """;

    /// <summary>
    /// Describes the objects with these names in a schema, and all that hangs on them. A row has the object, its definition, and for an
    /// attachment the statements that drop it and make it. The first is empty for a plain index, which cannot change a result. It is NULL
    /// for a key on which a view relies, because the view would go with it. A table may differ only in its owner, grants, tablespace and
    /// replica identity, and in how its columns are compressed and sampled.
    /// </summary>
    private const string Describe = """
        WITH own AS (
            SELECT * FROM pg_class
            WHERE relnamespace = CAST(@schema AS regnamespace) AND relname = ANY (@names))
        SELECT 'table or view ' || relname, concat_ws(' ', relkind, relpersistence IN ('p', 't'), relam, reloftype, relrowsecurity,
            relforcerowsecurity, pg_get_viewdef(oid, true), EXISTS (SELECT FROM pg_inherits WHERE own.oid IN (inhrelid, inhparent))),
            NULL, NULL
        FROM own
        UNION ALL
        SELECT concat('setting ', prefix, option_name, ' of ', relname), concat(prefix, option_name, '=', option_value, ' of ', relname),
            format('ALTER TABLE %s RESET (%s%I)', own.oid::regclass, prefix, option_name),
            format('ALTER TABLE %s SET (%s%I = %L)', own.oid::regclass, prefix, option_name, option_value)
        FROM own,
            LATERAL (VALUES ('', reloptions), ('toast.', (SELECT reloptions FROM pg_class WHERE oid = own.reltoastrelid))) o (prefix, list),
            pg_options_to_table(list)
        UNION ALL
        SELECT 'column ' || relname || '.' || attname, concat_ws(' ', atttypid, atttypmod, attnotnull, attidentity, attgenerated,
            (SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE (adrelid, adnum) = (attrelid, attnum)),
            (SELECT collisdeterministic FROM pg_collation WHERE oid = attcollation),
            (SELECT (seqincrement, seqmin, seqmax, seqcache, seqcycle, s.relpersistence IN ('p', 't'))::text
                FROM pg_sequence JOIN pg_class s ON s.oid = seqrelid
                WHERE seqrelid = pg_get_serial_sequence(attrelid::regclass::text, attname)::regclass)), NULL, NULL
        FROM own JOIN pg_attribute ON attrelid = own.oid WHERE attnum > 0 AND NOT attisdropped
        UNION ALL
        SELECT 'function ' || proname,
            concat_ws(' ', proargtypes, proargnames, prorettype, prolang, provolatile, proisstrict, proconfig, replace(prosrc, e'\r', '')),
            NULL, NULL
        FROM pg_proc WHERE pronamespace = CAST(@schema AS regnamespace) AND proname = ANY (@names)
        UNION ALL
        SELECT 'constraint ' || conname, conrelid::regclass || ' ' || pg_get_constraintdef(c.oid, true),
            CASE WHEN NOT EXISTS (SELECT FROM pg_depend WHERE (refclassid, refobjid, deptype) = (c.tableoid, c.oid, 'n'))
                THEN format('ALTER TABLE %s DROP CONSTRAINT IF EXISTS %I CASCADE', conrelid::regclass, conname) END,
            format('ALTER TABLE %s ADD CONSTRAINT %I %s', conrelid::regclass, conname, pg_get_constraintdef(c.oid))
        FROM pg_constraint c
        WHERE contype NOT IN ('n', 't') AND conparentid = 0 AND EXISTS (SELECT FROM own WHERE own.oid IN (conrelid, confrelid))
        UNION ALL
        SELECT 'index ' || indexrelid::regclass, pg_get_indexdef(indexrelid, 0, true) || indisvalid,
            CASE WHEN indisunique OR indexprs IS NOT NULL OR indpred IS NOT NULL THEN 'DROP INDEX ' || indexrelid::regclass ELSE '' END,
            pg_get_indexdef(indexrelid)
        FROM own JOIN pg_index ON indrelid = own.oid
        WHERE NOT EXISTS (SELECT FROM pg_constraint WHERE conindid = indexrelid AND contype <> 'f')
        UNION ALL
        SELECT 'trigger ' || tgname, concat(tgname, ' on ', relname), format('DROP TRIGGER %I ON %s', tgname, tgrelid::regclass),
            pg_get_triggerdef(pg_trigger.oid)
        FROM own JOIN pg_trigger ON tgrelid = own.oid WHERE NOT tgisinternal
        UNION ALL
        SELECT 'rule ' || rulename, concat(rulename, ' for ', relname), format('DROP RULE %I ON %s', rulename, ev_class::regclass),
            pg_get_ruledef(pg_rewrite.oid)
        FROM own JOIN pg_rewrite ON ev_class = own.oid WHERE ev_type <> '1'
        UNION ALL
        SELECT 'statistics ' || stxname, concat(stxname, ' of ', relname),
            format('DROP STATISTICS %s.%I', stxnamespace::regnamespace, stxname), pg_get_statisticsobjdef(pg_statistic_ext.oid)
        FROM own JOIN pg_statistic_ext ON stxrelid = own.oid WHERE 'e' = ANY (stxkind)
        """;

    /// <summary>Finds the functions and operators that a statement could call in place of PostgreSQL's own, or of the node's.</summary>
    private const string FindOverloads = """
        SELECT kind || ' ' || name FROM (
            SELECT 'function', p.oid, proname, pronamespace FROM pg_proc p
            WHERE proname IN (SELECT proname FROM pg_proc WHERE pronamespace = 'pg_catalog'::regnamespace)
                OR (proname = ANY (@names) AND pronamespace <> CAST(@schema AS regnamespace))
            UNION ALL
            SELECT 'operator', oid, oprname, oprnamespace FROM pg_operator) AS found (kind, id, name, place)
        WHERE place IN (SELECT oid FROM pg_namespace WHERE nspname = ANY (@path) AND nspname <> 'pg_catalog')
            AND NOT EXISTS (SELECT FROM pg_depend WHERE objid = id AND deptype = 'e')
        """;

    /// <summary>Deletes the silos that were there before the restore. Those that have started since are this node's own.</summary>
    private const string ClearOrleans = """
        DELETE FROM OrleansMembershipTable WHERE age(xmin) >= (SELECT min(age(xmin)) FROM restored);
        DELETE FROM OrleansMembershipVersionTable WHERE age(xmin) >= (SELECT min(age(xmin)) FROM restored)
            AND DeploymentId NOT IN (SELECT DeploymentId FROM OrleansMembershipTable);
        DELETE FROM OrleansStorage;
        DELETE FROM OrleansRemindersTable;
        DELETE FROM OrleansQuery;
        INSERT INTO OrleansQuery (QueryKey, QueryText) SELECT * FROM unnest(@keys, @texts)
        """;

    /// <summary>Deletes the certificates that came with the backup, because whoever has edited it may have added their own.</summary>
    private const string ClearCertificate =
        "DELETE FROM OrleansMembershipCertificate WHERE age(xmin) >= (SELECT min(age(xmin)) FROM restored)";

    /// <summary>Each restore takes a new table, because one that came with the backup could have a trigger.</summary>
    private const string NameCopy = """
        WITH RECURSIVE tried (number) AS (
            SELECT 1 UNION ALL SELECT number + 1 FROM tried WHERE to_regclass(@prefix || number) IS NOT NULL)
        SELECT @prefix || max(number) FROM tried
        """;

    private static readonly SqlDialect Dialect = SqlDialect.PostgreSql;

    /// <summary>The components whose scripts make tables, in their order.</summary>
    private static readonly string[] Components = ["chain", "orleans", "cluster", "compact", "claims", "signers"];

    /// <summary>Does nothing unless the database is restored. Runs before a migration, which would fire the backup's triggers.</summary>
    /// <param name="source">The database.</param>
    /// <param name="onDrop">Gets a line that names the objects before they are dropped.</param>
    /// <param name="cancellation">Stops the call.</param>
    /// <exception cref="RestoredChainException">The schema differs in a way that cannot be dropped. Nothing was changed.</exception>
    public static async Task Clean(DbDataSource source, Action<string>? onDrop, CancellationToken cancellation)
    {
        await using var connection = await source.OpenConnectionAsync(cancellation);
        var db = new StoreSession(connection, cancellation) { IsUnhurried = true };
        if (!await RestoreFlag.IsForeign(db, Dialect)) return;

        await using var transaction = await connection.BeginTransactionAsync(cancellation);
        var (schema, own, attached, (dropped, refused), copy) = await Compare(db);
        if (refused.Count > 0)
        {
            var verdict = refused.Count == 1 ? "is not as the node makes it" : "are not as the node makes them";
            throw new RestoredChainException($"{SchemaDifference.List(refused)} {verdict}");
        }

        if (attached.Count > 0)
        {
            onDrop?.Invoke($"the node drops from the restored database {SchemaDifference.List(dropped)}. It keeps {DescribeCopy(copy)}");
            await db.Execute($"CREATE TABLE {copy} (number integer PRIMARY KEY, object text NOT NULL, statement text NOT NULL)");
            foreach (var (index, one) in attached.Index())
            {
                await db.Execute(
                    $"INSERT INTO {copy} VALUES (@number, @object, @statement)",
                    ("number", attached.Count - index), ("object", one.Name), ("statement", one.Make));
                await db.Execute(one.Drop!);
            }
        }

        await db.Execute($"SET LOCAL search_path = {schema}");
        if (own.Queries.Count > 0)
            await db.Execute(ClearOrleans, ("keys", own.Queries.Keys.ToArray()), ("texts", own.Queries.Values.ToArray()));
        if (own.Names.Contains("orleansmembershipcertificate", StringComparer.Ordinal)) await db.Execute(ClearCertificate);
        await transaction.CommitAsync(cancellation);
    }

    /// <summary>Says what <see cref="Clean"/> would drop or refuse.</summary>
    public static async Task<IReadOnlyList<string>> Preview(DbDataSource source, CancellationToken cancellation)
    {
        await using var connection = await source.OpenConnectionAsync(cancellation);
        await using var undone = await connection.BeginTransactionAsync(cancellation);
        var comparison = await Compare(new StoreSession(connection, cancellation) { IsUnhurried = true });
        return [.. comparison.Difference.Announce("the database", DescribeCopy(comparison.Copy))];
    }

    private static string DescribeCopy(string table) => $"the statements that make them again in the table {table}";

    private static async Task<Comparison> Compare(StoreSession db)
    {
        await db.Execute($"{SqlDialect.Patient}; {SqlDialect.ExcludeMigrations}");
        var path = (await db.First("SELECT pg_catalog.current_schemas(false)::text[]", row => row.GetFieldValue<string[]>(0)))!;
        var schema = (await db.First("SELECT pg_catalog.quote_ident(pg_catalog.current_schema()::text)", row => row.GetString(0)))!;
        var own = await MakeOwn(db, schema);

        await db.Execute("SET LOCAL search_path = pg_catalog");
        var overloads = await db.All(FindOverloads, row => row.GetString(0), ("names", own.Names), ("schema", schema), ("path", path));
        var found = await ReadObjects(db, schema, own.Names, schema);
        var foreign = found.Where(one => own.Objects.All(made => made.Key != one.Key)).ToList();
        var different = own.Objects.ExceptBy(found.Select(one => one.Key), one => one.Key).Concat(foreign.Where(one => one.Drop is null));

        // A foreign key is dropped before the key that it refers to, and made again after it.
        var attached = foreign.Where(one => one.Drop is [_, ..])
            .OrderByDescending(one => one.Definition.Contains(" FOREIGN KEY ", StringComparison.Ordinal)).ToList();
        SchemaDifference difference = new(attached.ConvertAll(one => one.Name), [.. overloads.Union(different.Select(one => one.Name))]);
        var copy = await db.First(NameCopy, row => row.GetString(0), ("prefix", $"{schema}.dropped_by_restore_"));
        return new Comparison(schema, own, attached, difference, copy!);
    }

    /// <summary>Applies the scripts that the database has applied to temporary tables, describes the result, and takes it back.</summary>
    private static async Task<OwnSchema> MakeOwn(StoreSession db, string schema)
    {
        var scripts = new List<SchemaScript>();
        foreach (var component in Components) scripts.AddRange(await new SchemaMigration(Dialect, component).ReadApplied(db));

        // PostgreSQL finds no temporary function by its name alone, so a script that calls its own function gets the restored one.
        await db.Execute($"SAVEPOINT own; SET LOCAL search_path = pg_temp, {schema}; {Dialect.CreateVersions}; {ChainStore.MarkRestored}");
        foreach (var script in scripts) await db.Execute(script.Text);
        await db.Execute("SET LOCAL search_path = pg_catalog");
        string[] names = [.. await db.All(SelectNames, row => row.GetString(0))];
        var temporary = (await db.First("SELECT pg_my_temp_schema()::regnamespace::text", row => row.GetString(0)))!;
        var queries = names.Contains("orleansquery", StringComparer.Ordinal)
            ? await db.All("SELECT QueryKey, QueryText FROM pg_temp.OrleansQuery", row => (row.GetString(0), row.GetString(1)))
            : [];
        var made = new OwnSchema(names, await ReadObjects(db, temporary, names, schema), queries.ToDictionary(StringComparer.Ordinal));
        await db.Execute("ROLLBACK TO own");
        return made;
    }

    /// <summary>Describes objects without the name of the node's schema, which the catalog prints only for the restored ones.</summary>
    private static Task<IReadOnlyList<SchemaObject>> ReadObjects(StoreSession db, string schema, string[] names, string omitted) => db.All(
        Describe,
        row => new SchemaObject(
            row.GetString(0), row.GetString(1).Replace($"{omitted}.", "", StringComparison.Ordinal),
            row.IsDBNull(2) ? null : row.GetString(2), row.IsDBNull(3) ? null : row.GetString(3)),
        ("schema", schema), ("names", names));

    private sealed record Comparison(string Schema, OwnSchema Own, List<SchemaObject> Attached, SchemaDifference Difference, string Copy);

    private sealed record OwnSchema(string[] Names, IReadOnlyList<SchemaObject> Objects, Dictionary<string, string> Queries);

    private sealed record SchemaObject(string Name, string Definition, string? Drop, string? Make)
    {
        /// <summary>What must be equal. The definition of an attachment names its table, and its own name does not matter.</summary>
        public string Key => Make is null ? $"{Name} {Definition}" : Definition;
    }
}
