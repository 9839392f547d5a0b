using System.Text.Json.Nodes;

namespace BloomCoin.Node.Tests.Web;

/// <summary>The parts of /openapi/v1.json from which tests are generated.</summary>
internal sealed class ApiDocument(JsonNode root)
{
    public IEnumerable<Operation> Operations =>
        from path in root["paths"]!.AsObject()
        from method in path.Value!.AsObject()
        select new Operation(path.Key, method.Key, method.Value!, this);

    public static async Task<ApiDocument> Read(ApiClient node) => new(JsonNode.Parse(await node.GetBytes("/openapi/v1.json"))!);

    /// <summary>Fails unless the document describes the status and the type of an answer, and its JSON matches the schema.</summary>
    public async Task Validate(HttpResponseMessage answer)
    {
        var (method, parts) = (answer.RequestMessage!.Method.Method, answer.RequestMessage.RequestUri!.AbsolutePath.Split('/'));
        var operation =
            Operations.Where(one => one.Method.Equals(method, StringComparison.OrdinalIgnoreCase) && Matches(one.Path.Split('/')))
            .MinBy(one => one.Path.Count('{'))!;
        var (what, responses) = ($"{operation.Name} {(int)answer.StatusCode}", operation.Node["responses"]!);
        var described = responses[$"{(int)answer.StatusCode}"] ?? ((int)answer.StatusCode >= 400 ? responses["default"] : null);
        Assert.True(described is not null, $"{what} is not described");
        if (answer.Content.Headers.ContentType?.MediaType is not { } type) return;
        if (!type.EndsWith("json", StringComparison.Ordinal))
        {
            Assert.True(described["content"]?[type] is not null, $"{what}: {type} is not described");
            return;
        }

        await answer.Content.LoadIntoBufferAsync(TestContext.Current.CancellationToken);
        var body = await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        Validate(what, body, described["content"]?[type]?["schema"]);

        bool Matches(string[] template) =>
            template.Length == parts.Length && template.Zip(parts).All(part => part.First.StartsWith('{') || part.First == part.Second);
    }

    /// <summary>Fails unless the data of a server-sent event matches the schema of its operation.</summary>
    public void ValidateEvent(string operation, string data) => Validate(
        operation, data,
            Operations.Single(one => one.Name == operation).Node["responses"]!["200"]!["content"]!["text/event-stream"]!["schema"]);

    private void Validate(string what, string json, JsonNode? schema)
    {
        var mismatches = schema is null ? ["it has no schema"] : Mismatches(JsonNode.Parse(json), schema).ToList();
        Assert.True(mismatches.Count == 0, $"{what}: {string.Join("; ", mismatches)}");
    }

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
        if (resolved["enum"] is JsonArray values && !values.Any(one => JsonNode.DeepEquals(one, value))) return [$"{at} is {value}"];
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
        if (schema["properties"]?.AsObject() is not { } properties) yield break;   // a dictionary
        foreach (var (name, member) in value)
        {
            if (properties[name] is not { } known) yield return $"{at}.{name} is not described";
            else foreach (var mismatch in Mismatches(member, known, $"{at}.{name}")) yield return mismatch;
        }

        foreach (var needed in schema["required"]?.AsArray() ?? [])
        {
            if (!value.ContainsKey(needed!.GetValue<string>())) yield return $"{at}.{needed} is missing";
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
            "txid" or "address" or "id" or "genesis" => new string('a', 64),
            "names" => new string('a', 32),
            "peer" => "203.0.113.7:8333",
            "sort" => "Bytes",
            "q" or "text" or "gateway" => "1",
            "rank" => "stranger",
            _ when (string?)Schema["format"] == "date" => "2026-03-01",
            "to" => Payee,
            "link" => $"bloom:{Payee}",
            "amount" => "1.5",
            "reference" => "INV-42",
            "after" when Schema["minimum"] is null => $"{new string('a', 64)}:0",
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
                if (Name is "text" or "gateway") yield break;   // any text is valid
                yield return Name == "reference" ? "%0A%01" : Name == "id" && !IsInPath ? "%20" : "wrong";
                if (Schema["minimum"] is { } least) yield return $"{least.GetValue<long>() - 1}";
                if (Schema["maximum"] is { } most) yield return $"{most.GetValue<long>() + 1}";
            }
        }

        private bool Has(string type) => Schema["type"] is JsonArray types ? types.Any(one => one!.GetValue<string>() == type) : Schema["type"]?.GetValue<string>() == type;
    }
}
