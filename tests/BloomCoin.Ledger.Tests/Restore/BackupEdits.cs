using System.Data.Common;
using System.Text.Json.Nodes;
using BloomCoin.Ledger.Votes;

namespace BloomCoin.Ledger.Tests.Restore;

/// <summary>Lists the changes of one cell or one row of a database. It reads the tables, so it covers those that are added later.</summary>
internal static class BackupEdits
{
    /// <summary>Returns the edits, grouped by their column and their kind.</summary>
    public static async Task<ILookup<string, Statement>> List(StoreSession db, IEnumerable<string> tables, SmallBackup backup)
    {
        var edits = new List<(string Group, Statement Edit)>();
        foreach (var table in tables)
        {
            var rows = await db.All($"SELECT * FROM {table}", Cells);
            foreach (var (index, row) in rows.Index())
            {
                var (where, parameters) = Identify(row);
                edits.Add(($"{table} deleted", new($"DELETE FROM {table} WHERE {where}", parameters)));
                foreach (var (column, (name, value)) in row.Index())
                {
                    var others = rows.Skip(index + 1).Concat(rows).Select(other => other[column].Value);
                    var other = others.FirstOrDefault(one => one is not null && Show(one) != Show(value));
                    var copy = string.Join(", ", row.Select(cell => cell.Name == name ? "@new" : cell.Name));
                    var insert = $"INSERT INTO {table} SELECT {copy} FROM {table} WHERE {where}";
                    foreach (var (kind, changed) in Change(value ?? other, backup).Prepend(other).Prepend(null).Index())
                    {
                        (string, object?)[] all = [.. parameters, ("@new", changed)];
                        edits.Add(($"{table}.{name} {kind}", new($"UPDATE {table} SET {name} = @new WHERE {where}", all)));
                        if (kind is 2 or 4) edits.Add(($"{table}.{name} {kind} added", new(insert, all)));
                    }
                }
            }
        }

        var states = backup.ForgedStates.Select(FinalityJson.Write).Concat(ChangeJson(FinalityJson.Write(backup.State))).Append("null");
        edits.AddRange(states.Select((state, i) => ($"state {i}", new Statement("UPDATE finality SET state = @new", ("@new", state)))));
        return edits.ToLookup(edit => edit.Group, edit => edit.Edit, StringComparer.Ordinal);
    }

    /// <summary>Returns the edits of a table after which a careless conversion still reads the former value.</summary>
    public static async Task<IEnumerable<Disguise>> ListDisguises(StoreSession db, string table) =>
        from row in await db.All($"SELECT * FROM {table}", Cells)
        let key = Identify(row)
        from cell in row
        from changed in Pad(cell.Value).Index()
        let edit = new Statement($"UPDATE {table} SET {cell.Name} = @new WHERE {key.Where}", [.. key.Parameters, ("@new", changed.Item)])
        select new Disguise(cell.Name, changed.Index, cell.Value is byte[] { Length: 32 }, edit);

    public static string Show(Statement edit) =>
        $"{edit.Sql} with {string.Join(", ", edit.Parameters.Select(one => $"{one.Name} = {Show(one.Value)}"))}";

    private static string Show(object? value) => value is byte[] bytes ? Convert.ToHexString(bytes) : $"{value ?? "NULL"}";

    private static (string Name, object? Value)[] Cells(DbDataReader row) =>
        [.. Enumerable.Range(0, row.FieldCount).Select(i => (row.GetName(i), row.IsDBNull(i) ? null : row.GetValue(i)))];

    private static (string Where, (string, object?)[] Parameters) Identify((string Name, object? Value)[] row)
    {
        var key = row.Where(cell => cell.Value is not (null or DateTime)).ToList();
        var where = string.Join(" AND ", key.Select(cell => $"{cell.Name} = @{cell.Name}"));
        return (where, [.. key.Select(cell => ($"@{cell.Name}", cell.Value))]);
    }

    private static IEnumerable<object> Pad(object? value) => value switch
    {
        int number => Pad((long)number),
        long number => [number + (1L << 32)],
        byte[] { Length: <= 16 } sum => [(byte[])[0, .. sum], (byte[])[1, .. new byte[16 - sum.Length], .. sum]],
        byte[] bytes => [(byte[])[.. bytes, 0]],
        _ => [],
    };

    /// <summary>Returns other values, also of other types, which SQLite stores in any column.</summary>
    private static IEnumerable<object?> Change(object? value, SmallBackup backup) => value switch
    {
        int number => Change((long)number, backup),
        long number => [number + 1, number - 1, number + 100, number + (1L << 32), long.MaxValue, -1L, number + 0.5],
        double number => [number + 1, double.PositiveInfinity],
        bool flag => [!flag],
        string text => [text + "x", ""],
        byte[] bytes =>
        [
            Flip(bytes, bytes.Length - 1), Flip(bytes, 0), Flip(bytes, bytes.Length / 2), Flip(bytes, bytes.Length / 5),
            bytes.Append((byte)0).ToArray(), Array.Empty<byte>(), "text",
            .. bytes.Length == 32 ? backup.Future.Select(hash => hash.ToArray()) : [],
        ],
        _ => [],
    };

    private static byte[] Flip(byte[] bytes, int index) => [.. bytes.Select((one, i) => i == index ? (byte)(one ^ 1) : one)];

    /// <summary>Returns a document once without each value, once with null for it, and once with another number or text.</summary>
    private static IEnumerable<string> ChangeJson(string json)
    {
        var count = Values(JsonNode.Parse(json)!).Count();
        for (var i = 0; i < 3 * count; i++)
        {
            var root = JsonNode.Parse(json)!;
            var value = Values(root).ElementAt(i / 3);
            JsonNode? other = value is not JsonValue leaf || i % 3 == 1 ? null
                : leaf.TryGetValue(out int number) ? number + 1
                : leaf.TryGetValue(out string? text) ? (text[0] == '1' ? "2" : "1") + text[1..] : null;
            if (i % 3 > 0) value.ReplaceWith(other);
            else if (value.Parent is JsonArray list) list.Remove(value);
            else value.Parent!.AsObject().Remove(value.GetPropertyName());
            yield return root.ToJsonString();
        }

        static IEnumerable<JsonNode> Values(JsonNode node) =>
            (node is JsonObject members ? members.Select(member => member.Value) : node as JsonArray ?? [])
            .OfType<JsonNode>().SelectMany(child => Values(child).Prepend(child));
    }
}

/// <summary>An edit that pads the value of one cell.</summary>
internal sealed record Disguise(string Column, int Kind, bool IsHash, Statement Edit);
