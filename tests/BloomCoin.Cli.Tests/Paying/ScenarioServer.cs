using BloomCoin.Chain;
using BloomCoin.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace BloomCoin.Cli.Tests.Paying;

/// <summary>A node on loopback with one coin, which says about the payments of that coin what a scenario says.</summary>
internal sealed class ScenarioServer(string name) : IAsyncDisposable
{
    /// <summary>The transaction with the coin. It is in a block that only this node has.</summary>
    private static readonly Transaction Funding = TestBlocks.Spend(TestBlocks.Somewhere(1), 100_000, TestBlocks.Alice);

    private WebApplication? _app;

    public PayingScenario Scenario { get; } = new(name);

    /// <summary>Runs before the first submission is judged.</summary>
    public Func<string, Task>? BeforeFirstSubmission { get; set; }

    /// <summary>Starts the server, and returns its address.</summary>
    public async Task<string> Start()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(System.Net.IPAddress.Loopback, 0));
        _app = builder.Build();
        _app.Run(async http =>
        {
            var answer = await Answer(http.Request);
            if (answer.Status == 0) http.Abort();
            else await Write(http.Response, answer);
        });
        await _app.StartAsync();
        return _app.Urls.Single();
    }

    public ValueTask DisposeAsync() => _app?.DisposeAsync() ?? ValueTask.CompletedTask;

    private static ScenarioAnswer Ok(string json) => new(200, "application/json", json);

    private static async Task Write(HttpResponse response, ScenarioAnswer answer)
    {
        (response.StatusCode, response.ContentType) = (answer.Status, answer.ContentType);
        if (answer.ContentType == "application/octet-stream") await response.Body.WriteAsync(Funding.Bytes);
        else await response.WriteAsync(answer.Body);
    }

    private async Task<ScenarioAnswer> Answer(HttpRequest request) => request.Path.Value!.Split('/')[3..] switch
    {
        ["network"] => Ok($$"""{"name": "test", "genesis": "{{TestBlocks.Genesis.Hash}}"}"""),
        ["addresses", _, "available"] => Ok($$"""{"available": 100000, "outputs": [{"output": "{{Funding.Id}}:0", "amount": 100000}]}"""),
        ["addresses", _, "history"] => Ok("""{"transactions": []}"""),
        ["transactions"] => await Submit(request),
        ["transactions", var txid] when txid == $"{Funding.Inputs[0].Spends.TxId}" => PayingScenario.FindFinal(txid),
        ["transactions", var txid] when txid != $"{Funding.Id}" => Scenario.Find(txid),
        ["transactions", var txid, "raw"] when txid == $"{Funding.Id}" => new(200, "application/octet-stream", ""),
        _ => new(404, "application/problem+json", """{"detail": "the node does not have this"}"""),
    };

    private async Task<ScenarioAnswer> Submit(HttpRequest request)
    {
        var signed = await request.ReadFromJsonAsync(ApiJson.Default.SignedTransaction);
        Assert.True(Transaction.TryParse(Convert.FromHexString(signed!.Hex!), out var transaction, out _));
        if (transaction.Id == Funding.Id) return Ok($$"""{"txid": "{{Funding.Id}}", "was_held": true}""");
        (var before, BeforeFirstSubmission) = (BeforeFirstSubmission, null);
        if (before is not null) await before($"{transaction.Id}");
        return Scenario.Submit($"{transaction.Id}");
    }
}
