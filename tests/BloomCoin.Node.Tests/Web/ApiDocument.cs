using System.Text.Json.Nodes;

namespace BloomCoin.Node.Tests.Web;

/// <summary>The parts of /openapi/v1.json from which tests are generated.</summary>
internal sealed class ApiDocument(JsonNode root)
{
    public IEnumerable<Operation> Operations =>
        from path in root["paths"]!.AsObject()
        from method in path.Value!.AsObject()
        select new Operation(path.Key, method.Key, method.Value!, this);

    /// <summary>Returns a schema, or the one that it references.</summary>
    public JsonNode Resolve(JsonNode schema) =>
        schema["$ref"]?.GetValue<string>() is { } reference
            ? reference.Split('/')[1..].Aggregate(root, (node, part) => node[part]!)
            : schema;

    /// <summary>Returns the paths of members that do not match the schema.</summary>
    public IEnumerable<string> Mismatches(JsonNode? value, JsonNode schema, string at = "$")
    {
        var resolved = Resolve(schema);
        if (resolved["oneOf"] is JsonArray choices) return choices.Select(choice => Mismatches(value, choice!, at).ToList()).MinBy(found => found.Count)!;
        return (TypesOf(resolved), value) switch
        {
            ([], _) => [],
            (var types, null) => types.Contains("null") ? [] : [$"{at} is null"],
            (var types, JsonObject found) when types.Contains("object") => Members(found, resolved, at),
            (var types, JsonArray found) when types.Contains("array") => found.SelectMany((item, i) => Mismatches(item, resolved["items"]!, $"{at}[{i}]")),
            (var types, JsonValue found) => types.Contains(KindOf(found)) || (types.Contains("number") && KindOf(found) == "integer") ? [] : [$"{at} is {found}, not {string.Join('|', types)}"],
            _ => [$"{at} is {value}"],
        };
    }

    private IEnumerable<string> Members(JsonObject value, JsonNode schema, string at)
    {
        var properties = schema["properties"]?.AsObject() ?? [];
        foreach (var (name, member) in value)
        {
            if (properties[name] is not { } known) yield return $"{at}.{name} is not described";
            else foreach (var mismatch in Mismatches(member, known, $"{at}.{name}")) yield return mismatch;
        }

        foreach (var needed in schema["required"]?.AsArray() ?? [])
        {
            // Null values are omitted in answers.
            if (!value.ContainsKey(needed!.GetValue<string>()) && !TypesOf(Resolve(properties[needed.GetValue<string>()]!)).Contains("null"))
                yield return $"{at}.{needed} is missing";
        }
    }

    private string[] TypesOf(JsonNode schema) => schema["type"] switch
    {
        JsonArray several => [.. several.Select(one => one!.GetValue<string>())],
        { } one => [one.GetValue<string>()],
        null when schema["oneOf"] is JsonArray choices => [.. choices.SelectMany(choice => TypesOf(Resolve(choice!)))],
        null => [],
    };

    private static string KindOf(JsonValue value) => value.GetValueKind() switch
    {
        System.Text.Json.JsonValueKind.String => "string",
        System.Text.Json.JsonValueKind.True or System.Text.Json.JsonValueKind.False => "boolean",
        _ => value.ToJsonString().AsSpan().IndexOfAny('.', 'e', 'E') < 0 ? "integer" : "number",
    };

    /// <summary>An operation.</summary>
    internal sealed record Operation(string Path, string Method, JsonNode Node, ApiDocument Document)
    {
        public string Name => Node["operationId"]!.GetValue<string>();

        public IEnumerable<Parameter> Parameters => (Node["parameters"]?.AsArray() ?? []).Select(parameter => new Parameter(
            parameter!["name"]!.GetValue<string>(), parameter["in"]!.GetValue<string>() == "path", parameter["required"]?.GetValue<bool>() == true, Document.Resolve(parameter["schema"]!)));

        /// <summary>Returns the schema of an answer; null if the status is not documented or has no JSON.</summary>
        public JsonNode? SchemaOf(int status) => Node["responses"]![$"{status}"]?["content"]?["application/json"]?["schema"];

        /// <summary>Whether the answer is a stream of events.</summary>
        public bool IsEndless => Node["responses"]!["200"]?["content"]?["text/event-stream"] is not null;

        public bool Describes(int status) => Node["responses"]![$"{status}"] is not null;
    }

    /// <summary>A parameter of an operation.</summary>
    internal sealed record Parameter(string Name, bool IsInPath, bool IsRequired, JsonNode Schema)
    {
        private const string Payee = "48ec2c9c2c2ccec5d115c7842466104a1106c96a583dbbf0250c9d31f53e0812";

        /// <summary>A valid value.</summary>
        public string Valid => Name switch
        {
            "block" => "1",
            "txid" or "address" => new string('a', 64),
            "peer" => "203.0.113.7:8333",
            "sort" => "Bytes",
            "q" => "1",
            "to" => Payee,
            "link" => $"bloom:{Payee}",
            "amount" => "1.5",
            "reference" => "INV-42",
            "after" => $"{new string('a', 64)}:0",
            "before" when Schema["minimum"] is null => "5:0",
            _ when Schema["minimum"] is { } least => $"{least}",
            _ when Has("boolean") => "true",
            _ => throw new InvalidOperationException($"no test value for {Name}: {Schema}"),
        };

        /// <summary>Invalid values.</summary>
        public IEnumerable<string> Wrong
        {
            get
            {
                yield return Name == "reference" ? "%0A%01" : "wrong";
                if (Schema["minimum"] is { } least) yield return $"{least.GetValue<long>() - 1}";
                if (Schema["maximum"] is { } most) yield return $"{most.GetValue<long>() + 1}";
            }
        }

        private bool Has(string type) => Schema["type"] is JsonArray types ? types.Any(one => one!.GetValue<string>() == type) : Schema["type"]?.GetValue<string>() == type;
    }
}
