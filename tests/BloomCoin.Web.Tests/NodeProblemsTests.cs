using System.Net;
using System.Text.Json.Nodes;

namespace BloomCoin.Web.Tests;

/// <summary>What clients and the log learn about failed requests.</summary>
public sealed class NodeProblemsTests
{
    [Fact]
    public async Task An_unexpected_error_is_logged_and_not_shown()
    {
        using var web = await WebServer.Start();
        var answer = await web.Get("/api/v1/tip");
        Assert.Equal(HttpStatusCode.InternalServerError, answer.StatusCode);
        Assert.DoesNotContain("the node is silent", await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken), StringComparison.Ordinal);
        Assert.Equal(["Error: GET /api/v1/tip failed with an unexpected error: the node is silent"], web.Log);
    }

    [Theory]
    [InlineData("application/json;charset=nope", "{}", 415, "the body must be JSON in UTF-8: Content-Type: application/json")]
    [InlineData("application/json; charset=\"utf-16\"", "{}", 415, "the body must be JSON in UTF-8: Content-Type: application/json")]
    [InlineData("text/plain", "{}", 415, "the body must be JSON in UTF-8: Content-Type: application/json")]
    [InlineData(null, "{}", 415, "the body must be JSON in UTF-8: Content-Type: application/json")]
    [InlineData("application/json; charset=\"UTF-8\"", "", 400, "the body does not match the schema in /openapi/v1.json")]
    [InlineData("application/json", "[", 400, "the body does not match the schema in /openapi/v1.json")]
    public async Task An_invalid_body_is_explained_in_the_terms_of_the_API(string? type, string body, int status, string detail)
    {
        using var web = await WebServer.Start();
        await IsProblem(await web.Post("/api/v1/transactions", type, body), status, detail);
        Assert.Empty(web.Log);
    }

    [Theory]
    [InlineData("/api/v1/peers?limit=many", "limit is missing or does not match the schema in /openapi/v1.json")]
    [InlineData("/api/v1/peers?descending=colour", "descending is missing or does not match the schema in /openapi/v1.json")]
    [InlineData("/api/v1/peers?limit=0", "The field limit must be between 1 and 1000")]
    public async Task An_invalid_parameter_is_reported_without_its_type(string path, string detail)
    {
        using var web = await WebServer.Start();
        await IsProblem(await web.Get(path), 400, detail);
    }

    [Fact]
    public async Task A_busy_mempool_is_no_fault_and_the_answer_says_when_to_repeat_the_payment()
    {
        using var web = await WebServer.Start();
        var answer = await web.Post("/api/v1/transactions", "application/json", """{ "hex": "00" }""");
        await IsProblem(answer, 503, "the node is busy and has not carried out the request; repeat it");
        Assert.NotNull(answer.Headers.RetryAfter?.Delta);
        Assert.Equal(["busy"], answer.Headers.GetValues("Bloom-Cause"));
        var problem = JsonNode.Parse(await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken))!;
        Assert.Equal("busy", (string?)problem["cause"]);
        Assert.Equal(["Warning: POST /api/v1/transactions failed because a part of the node is unavailable: LimitExceededException: 5000 transactions wait"], web.Log);
    }

    [Fact]
    public async Task Requests_that_a_busy_node_refuses_are_logged_once_a_minute()
    {
        using var web = await WebServer.Start();
        for (var minute = 1; minute <= 2; minute++, web.Time.Advance(TimeSpan.FromMinutes(1)))
        {
            for (var count = 0; count < 15; count++) await web.Post("/api/v1/transactions", "application/json", """{ "hex": "00" }""");
            Assert.Equal(minute, web.Log.Count(line => line.Contains("POST /api/v1/transactions failed", StringComparison.Ordinal)));
        }
    }

    [Fact]
    public async Task A_body_that_is_too_long_a_wrong_path_and_a_wrong_method_are_explained()
    {
        using var web = await WebServer.Start();
        await IsProblem(await web.Post("/api/v1/transactions", "application/json", $$"""{ "hex": "{{new string('0', 31_000_000)}}" }"""), 413, "the body is too long");
        await IsProblem(await web.Get("/api/v1/nothing"), 404, "there is no such path; /openapi/v1.json lists all of the API");
        await IsProblem(await web.Post("/api/v1/tip", "application/json", "{}"), 405, "the path does not accept POST");
    }

    private static async Task IsProblem(HttpResponseMessage answer, int status, string detail)
    {
        var problem = JsonNode.Parse(await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken))!;
        Assert.Equal((status, status, detail), ((int)answer.StatusCode, problem["status"]!.GetValue<int>(), problem["detail"]?.GetValue<string>()));
    }
}
