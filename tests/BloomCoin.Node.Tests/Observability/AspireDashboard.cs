using System.Net;
using System.Text.Json.Nodes;

namespace BloomCoin.Node.Tests.Observability;

/// <summary>Reads from the API of Aspire's dashboard what the silos have sent to it.</summary>
/// <param name="login">The address that <c>./dev cluster --dashboard</c> prints.</param>
internal sealed class AspireDashboard(Uri login) : IDisposable
{
    private readonly HttpClient _http = new() { BaseAddress = new Uri(login, "/api/telemetry/"), DefaultRequestHeaders = { { "x-api-key", login.Query.Split('=')[1] } } };

    /// <summary>Returns the spans of a trace so far.</summary>
    public async Task<List<(string Silo, string Name)>> SpansOf(string trace) =>
    [
        .. from resource in (await Get($"traces/{trace}"))?["resourceSpans"]?.AsArray() ?? []
           let silo = resource["resource"]!["attributes"]!.AsArray().First(attribute => (string?)attribute!["key"] == "service.instance.id")
           from scope in resource["scopeSpans"]!.AsArray()
           from span in scope["spans"]!.AsArray()
           select ((string)silo["value"]!["stringValue"]!, (string)span["name"]!),
    ];

    /// <summary>Returns the log of a trace so far, as JSON.</summary>
    public async Task<string> LogOf(string trace) => $"{await Get($"logs?traceId={trace}")}";

    public void Dispose() => _http.Dispose();

    private async Task<JsonNode?> Get(string path)
    {
        using var answer = await _http.GetAsync(new Uri(path, UriKind.Relative));
        return answer.StatusCode == HttpStatusCode.NotFound ? null : JsonNode.Parse(await answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!["data"];
    }
}
