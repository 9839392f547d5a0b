using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Web;

/// <summary>Calls every operation in the OpenAPI document with valid and invalid parameters.</summary>
[Collection<ApiNode>]
[Trait("Needs", "Time")]
public sealed class ApiDescriptionTests(ApiNode api)
{
    private static readonly HttpClient Http = new() { DefaultRequestHeaders = { Authorization = new AuthenticationHeaderValue("Bearer", ApiNode.Token) } };

    [Fact]
    public async Task Every_operation_matches_its_description_and_rejects_invalid_parameters()
    {
        var node = api.Node;
        await Eventually.True("there are blocks and phases", async () => (await Get(node, "/api/v1/blocks/3")).IsSuccessStatusCode && (await Get(node, "/api/v1/phases")).IsSuccessStatusCode);
        var document = await api.Document;
        var operations = document.Operations.ToList();
        Assert.True(operations.Count >= 33, $"{operations.Count} operations are described");
        foreach (var operation in operations.Where(operation => operation is { Method: "get", IsEndless: false }))
        {
            await Answers(node, operation, []);
            await Answers(node, operation, [.. operation.Parameters]);
            foreach (var parameter in operation.Parameters)
            {
                foreach (var wrong in parameter.Wrong) await Refuses(node, operation, parameter, wrong);
            }

            Assert.Equal(HttpStatusCode.MethodNotAllowed, (await Http.PatchAsync(UrlOf(node, operation, []), null, TestContext.Current.CancellationToken)).StatusCode);
        }
    }

    [Theory]   // the only valid form is {"hex": ...}
    [InlineData("", 400)]
    [InlineData("{", 400)]
    [InlineData("[]", 400)]
    [InlineData("{}", 400)]
    [InlineData("{\"hex\": 5}", 400)]
    [InlineData("{\"hex\": \"abc\"}", 400)]
    [InlineData("{\"hex\": \"zz\"}", 400)]
    [InlineData("{\"hex\": \"00ff\"}", 422)]
    public async Task An_invalid_transaction_is_rejected_with_the_reason(string body, int status)
    {
        using var content = new StringContent(body, Encoding.UTF8, "application/json");
        var answer = await Http.PostAsync(Browser.At(api.Node, "/api/v1/transactions"), content, TestContext.Current.CancellationToken);
        await IsProblem(answer, status, body);
        await (await api.Document).Validate(answer);
    }

    [Fact]
    public async Task A_body_that_is_too_long_is_not_read()
    {
        using var content = new StringContent($"{{\"hex\": \"{new string('0', 300_000)}\"}}", Encoding.UTF8, "application/json");
        var answer = await Http.PostAsync(Browser.At(api.Node, "/api/v1/transactions"), content, TestContext.Current.CancellationToken);
        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, answer.StatusCode);
    }

    private static async Task Answers(TestNode node, ApiDocument.Operation operation, IReadOnlyList<ApiDocument.Parameter> given)
    {
        var url = UrlOf(node, operation, given.ToDictionary(parameter => parameter.Name, parameter => parameter.Valid, StringComparer.Ordinal));
        var answer = await Http.GetAsync(url, TestContext.Current.CancellationToken);
        var status = (int)answer.StatusCode;
        var body = await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        Assert.True(operation.Describes(status) && status is 200 or 404, $"{url}: {status} {body}");
        await operation.Document.Validate(answer);
    }

    private static async Task Refuses(TestNode node, ApiDocument.Operation operation, ApiDocument.Parameter parameter, string wrong)
    {
        var url = UrlOf(node, operation, new(StringComparer.Ordinal) { [parameter.Name] = wrong });
        var answer = await Http.GetAsync(url, TestContext.Current.CancellationToken);
        await IsProblem(answer, 400, url.ToString());
        await operation.Document.Validate(answer);
    }

    private static async Task IsProblem(HttpResponseMessage answer, int status, string what)
    {
        var body = await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        Assert.True((int)answer.StatusCode == status, $"{what}: {(int)answer.StatusCode} {body}");
        Assert.Equal("application/problem+json", answer.Content.Headers.ContentType?.MediaType);
        Assert.Equal(status, JsonNode.Parse(body)!["status"]!.GetValue<int>());
    }

    private static Uri UrlOf(TestNode node, ApiDocument.Operation operation, Dictionary<string, string> given)
    {
        var path = operation.Path;
        foreach (var parameter in operation.Parameters.Where(parameter => parameter.IsInPath))
            path = path.Replace($"{{{parameter.Name}}}", given.GetValueOrDefault(parameter.Name, parameter.Valid), StringComparison.Ordinal);
        var query = operation.Parameters
            .Where(parameter => !parameter.IsInPath && (parameter.IsRequired || given.ContainsKey(parameter.Name)))
            .Select(parameter => $"{parameter.Name}={given.GetValueOrDefault(parameter.Name, parameter.Valid)}");
        return Browser.At(node, $"{path}?{string.Join('&', query)}");
    }

    private static Task<HttpResponseMessage> Get(TestNode node, string path) => Http.GetAsync(Browser.At(node, path), TestContext.Current.CancellationToken);
}
