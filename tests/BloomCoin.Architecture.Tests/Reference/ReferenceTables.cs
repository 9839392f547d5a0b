using System.CommandLine;
using System.ComponentModel;
using System.Globalization;
using System.Reflection;
using System.Text.Json.Nodes;
using BloomCoin.Cli.Commands;
using BloomCoin.Cli.Terminal;
using BloomCoin.Client;
using BloomCoin.Node.Configuration;
using BloomCoin.Peering;
using BloomCoin.Testing;
using BloomCoin.Web.Tests;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace BloomCoin.Architecture.Tests.Reference;

internal sealed record Table(string[] Columns, IReadOnlyList<Row> Rows);

/// <param name="Key">The name by which a page with several tables places the row.</param>
/// <param name="Cells">Markdown for each column.</param>
internal sealed record Row(string Key, params string[] Cells);

/// <summary>Makes the table of each reference page from the program's own descriptions.</summary>
internal static class ReferenceTables
{
    /// <summary>Returns null for a page without a generated table.</summary>
    public static async Task<Table?> Of(string page) => page switch
    {
        "bloom.md" => new(["command", "purpose", "options"], [.. Commands()]),
        "conditions.md" => new(["condition", "what has happened", "what to do"], [.. Conditions()]),
        "configuration.md" => new(["key", "default", "accepted", "meaning"], [.. Settings()]),
        "http.md" => new(["route", "right", "answer", "meaning"], [.. Routes(await ReadOpenApi())]),
        "telemetry.md" => new(["metric", "kind", "labels", "meaning"], [.. Metrics().OrderBy(row => row.Key, StringComparer.Ordinal)]),
        _ => null,
    };

    private static IEnumerable<Row> Settings() =>
        OptionSections.All.Append(new(BloomClientOptions.Section, typeof(BloomClientOptions)))
            .OrderBy(section => section.Key, StringComparer.Ordinal).SelectMany(section => Settings(section.Key, section.Value));

    /// <summary>
    /// The meaning is the summary of a property, and the accepted values are its Description. A default that the node computes is in the
    /// comment's value, after "by default". The client's options have no Description; their value begins with what is accepted.
    /// </summary>
    private static IEnumerable<Row> Settings(string section, Type type)
    {
        var (defaults, comments) = (Activator.CreateInstance(type), SourceCode.CommentsIn(type));
        foreach (var property in type.GetProperties().OrderBy(property => property.MetadataToken))
        {
            var (key, kind, comment) = ($"{section}:{property.Name}", property.PropertyType, comments[property.Name]);
            if (kind.IsClass && kind.Namespace!.StartsWith(nameof(BloomCoin), StringComparison.Ordinal))
            {
                foreach (var nested in Settings(key, kind)) yield return nested;
                continue;
            }

            var hasTokens = kind == typeof(IReadOnlyDictionary<string, TokenOptions>);
            key += hasTokens ? ":<NAME>" : kind == typeof(IReadOnlyDictionary<string, int>) ? ":<TYPE>" : kind.IsInterface ? ":0.." : "";
            var value = SourceCode.ToMarkdown(comment.Element("value")).TrimEnd('.');
            var computed = value.Replace("By default ", "by default ").Split("by default ").ElementAtOrDefault(1) ?? "";
            var initial = property.GetValue(defaults) switch
            {
                bool flag => flag ? "`true`" : "`false`",
                var other when other is string or ValueType => string.Create(CultureInfo.InvariantCulture, $"`{other}`"),
                _ => computed,
            };
            var accepted = type == typeof(BloomClientOptions) ? value.Split(';')[0] : property.GetCustomAttribute<DescriptionAttribute>()
                ?.Description ?? throw new InvalidOperationException($"{key} needs a Description of the accepted values");
            yield return new(key, $"`{key}`", initial, accepted, comment.Require("summary", property));
            foreach (var nested in hasTokens ? Settings(key, typeof(TokenOptions)) : []) yield return nested;
        }
    }

    private static IEnumerable<Row> Conditions()
    {
        var comments = SourceCode.CommentsIn(typeof(ConditionKind));
        return
            from kind in Enum.GetValues<ConditionKind>()
            let member = typeof(ConditionKind).GetField($"{kind}")!
            select new Row(
                member.Name,
                $"<a id=\"{member.Name.ToLowerInvariant()}\"></a>`{kind}`",
                comments[member.Name].Require("summary", member) + (kind.PreventsWork() ? " **The silo is not ready.**" : ""),
                comments[member.Name].Require("remarks", member));
    }

    /// <summary>
    /// Reads the calls that create instruments, because no single running node has them all. ScrapedNodeTests compares the names and the
    /// labels with those of real nodes.
    /// </summary>
    private static IEnumerable<Row> Metrics() =>
        from call in SourceCode.NodesNear("\"bloom.").OfType<InvocationExpressionSyntax>()
        let kind = (call.Expression as MemberAccessExpressionSyntax)?.Name.Identifier.Text switch
        {
            "CreateObservableGauge" or "CreateGauge" => "gauge",
            "CreateObservableCounter" or "CreateCounter" => "counter",
            "CreateTimes" or "CreateCounts" or "CreateHistogram" => "histogram",
            _ => null,
        }
        where kind is not null
        let arguments = call.ArgumentList.Arguments.Select(argument => argument.Expression).ToList()
        let unit = $"{call.Expression}".EndsWith("CreateTimes", StringComparison.Ordinal) ? "_seconds"
            : $"{arguments[^2]}" switch { "\"s\"" => "_seconds", "\"By\"" => "_bytes", _ => "" }
        let name = SourceCode.TextOf(arguments[0]).Replace('.', '_') + unit + (kind == "counter" ? "_total" : "")
        let description = SourceCode.TextOf(arguments[^1]).Split(" Labels: ")
        select new Row(name, $"`{name}`", kind, description.ElementAtOrDefault(1)?.TrimEnd('.') ?? "", description[0]);

    private static async Task<JsonNode> ReadOpenApi()
    {
        using var server = await NodeServer.Start(SilentNode.Make().Client, hasDashboard: false);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        return JsonNode.Parse(await http.GetStringAsync(new Uri($"{server.Address}/openapi/v1.json")))!;
    }

    private static IEnumerable<Row> Routes(JsonNode document) =>
        from path in document["paths"]!.AsObject()
        from method in path.Value!.AsObject()
        let operation = method.Value!
        let query = string.Join('&', (operation["parameters"]?.AsArray() ?? [])
            .Where(parameter => $"{parameter!["in"]}" == "query").Select(parameter => $"{parameter!["name"]}="))
        let route = $"{method.Key.ToUpperInvariant()} {path.Key["/api/v1".Length..]}?{query}".TrimEnd('?')
        let description = $"{operation["description"]}".Split("Needs the right to ")
        let success = operation["responses"]!.AsObject().First(answer => answer.Key.StartsWith('2'))
        select new Row(
            route,
            $"`{route}`" + (FormOf(operation["requestBody"]) is { } body ? $" with {body}" : ""),
            description.ElementAtOrDefault(1)?.TrimEnd('.') ?? "",
            FormOf(success.Value) ?? success.Key,
            $"{operation["summary"]}.");

    /// <summary>Returns the record of a body, or else its media type; null without a body.</summary>
    private static string? FormOf(JsonNode? message)
    {
        if (message?["content"]?.AsObject().FirstOrDefault() is not ({ } type, { } content)) return null;
        var record = content["schema"]?["$ref"]?.ToString().Split('/')[^1];
        Rule.Check<string>(
            "The body of a route is a record of the API. A service that only silos register would be described as a body.",
            "Mark the parameter [FromServices].", record is ['I', >= 'A' and <= 'Z', ..] ? [record] : []);
        return record is null or "JsonElement" or "Stream" ? type : type == "text/event-stream" ? $"events of `{record}`" : $"`{record}`";
    }

    private static IEnumerable<Row> Commands() => Commands("bloom", BloomCommand.Create(
        new CommandContext(new LineView(TextWriter.Null, TimeProvider.System), TextWriter.Null, TextWriter.Null)));

    /// <summary>The purpose is the first sentence of a command's help.</summary>
    private static IEnumerable<Row> Commands(string line, Command command)
    {
        if (command.Subcommands.Count > 0) return command.Subcommands.SelectMany(verb => Commands($"{line} {verb.Name}", verb));
        var arguments = command.Arguments.Select(argument =>
        {
            var name = (argument.HelpName ?? argument.Name).ToUpperInvariant() + (argument.Arity.MaximumNumberOfValues > 1 ? "..." : "");
            return argument.Arity.MinimumNumberOfValues == 0 ? $" [{name}]" : $" {name}";
        });
        var purpose = command.Description!.ReplaceLineEndings(" ").Split(". ")[0].TrimEnd('.');
        var options = command.Options.Where(option => !option.Hidden).Select(option => $"`{option.Name}`");
        return [new(line["bloom ".Length..], $"`{line}{string.Concat(arguments)}`", $"{purpose}.", string.Join(' ', options))];
    }
}
