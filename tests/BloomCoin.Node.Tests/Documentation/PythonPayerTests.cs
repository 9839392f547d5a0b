using System.Runtime.Versioning;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>The program docs/samples/pay.py runs the scenarios of the library and the wallet page.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Python"), Trait("Part", "Shipping")]
public sealed class PythonPayerTests
{
    /// <summary>Makes the program's pauses take no time, and ends it after 30 of them.</summary>
    private const string WithoutPauses = """
        import os, time
        pauses = iter(range(30))
        time.sleep = lambda seconds: next(pauses, None) is None and os._exit(9)

        """;

    [Fact]
    public async Task The_program_in_Python_pays_at_most_once_in_every_scenario()
    {
        using var key = PrivateKey.Generate();
        var folder = StoreFolder.Create("bloom-python-");
        KeyFile.Create(Path.Combine(folder.FullName, "my.key"), key);
        PayingScenario scenario = null!;
        await using var node = TestWebServer.Create();
        node.Run(context => Answer(context, scenario));
        await node.StartAsync();

        foreach (var name in PayingScenario.Names)
        {
            scenario = new PayingScenario(name);
            File.Delete(Path.Combine(folder.FullName, "payments.db"));   // all scenarios have the same coin
            var (code, lines) = await PythonPayer.Run(
                new Uri(node.Urls.Single()), folder.FullName, [name, $"{key.Address}", "100"], WithoutPauses);

            // It has no shortcut for a refusal of its only submission, and goes on waiting.
            Assert.True(code == (scenario.Result == "final" ? 0 : 9), $"{name}: {lines}");
            Assert.Empty(scenario.Faults);
            Assert.Equal((name, scenario.Transactions, code == 0), (name, scenario.Txids.Count, scenario.IsFinal));
        }

        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task The_program_in_Python_signs_no_rival_at_a_node_that_lacks_its_last_payment_and_obeys_Retry_After()
    {
        using var key = PrivateKey.Generate();
        var folder = StoreFolder.Create("bloom-python-");
        KeyFile.Create(Path.Combine(folder.FullName, "my.key"), key);
        var (submitted, known, isLimited) = (new List<Transaction>(), new List<Hash256>(), true);
        await using var node = TestWebServer.Create();
        node.Run(async context =>
        {
            var path = context.Request.Path.Value!.Split('/')[3..];
            if (path is ["transactions"])
            {
                var hex = (await context.Request.ReadFromJsonAsync(ApiJson.Default.SignedTransaction))!.Hex!;
                Assert.True(Transaction.TryParse(Convert.FromHexString(hex), out var transaction, out _));
                submitted.Add(transaction);
                known.Add(transaction.Id);
            }

            context.Response.Headers.RetryAfter = "7";
            var coin = known.Count == 0 ? $"{new string('1', 64)}:0" : $"{known[^1]}:1";
            var answer = isLimited ? Results.StatusCode(429)
                : path is ["transactions", var txid] && !known.Contains(Hash256.Parse(txid)) ? Results.Problem(statusCode: 404)
                : Results.Text($$"""{"block": {}, "fee_rate": 1, "outputs": [{"output": "{{coin}}", "amount": 1000}]}""");
            isLimited = false;
            await answer.ExecuteAsync(context);
        });
        await node.StartAsync();

        const string PrintsPauses = "import time\ntime.sleep = lambda seconds: print('pause', seconds)\n";
        var first = await PythonPayer.Run(new Uri(node.Urls.Single()), folder.FullName, ["first", $"{key.Address}", "100"], PrintsPauses);
        known.Clear();
        var second = await PythonPayer.Run(new Uri(node.Urls.Single()), folder.FullName, ["second", $"{key.Address}", "100"], PrintsPauses);
        folder.Delete(recursive: true);

        Assert.Contains("pause 7", first.Lines, StringComparison.Ordinal);
        Assert.Equal((0, 0, 3), (first.Code, second.Code, submitted.Count));
        Assert.Equal((submitted[0].Id, submitted[0].Id), (submitted[1].Id, submitted[2].Inputs[0].Spends.TxId));
    }

    private static async Task Answer(HttpContext context, PayingScenario scenario)
    {
        var answer = context.Request.Path.Value!.Split('/')[3..] switch
        {
            ["transactions"] => scenario.Submit(TxidOf((await context.Request.ReadFromJsonAsync(ApiJson.Default.SignedTransaction))!.Hex!)),
            ["transactions", var txid] => scenario.Find(txid),
            _ =>
                new(200, "application/json", $$"""{"fee_rate": 1, "outputs": [{"output": "{{new string('1', 64)}}:0", "amount": 1000}]}"""),
        };
        if (answer.Status == 0) context.Abort();
        else await Results.Text(answer.Body, answer.ContentType, statusCode: answer.Status).ExecuteAsync(context);

        static string TxidOf(string hex) =>
            Transaction.TryParse(Convert.FromHexString(hex), out var transaction, out var violation) ? $"{transaction.Id}" : $"{violation}";
    }
}

/// <summary>Runs docs/samples/pay.py, which pays once.</summary>
internal static class PythonPayer
{
    /// <param name="node">The address of the node.</param>
    /// <param name="folder">The folder with my.key.</param>
    /// <param name="arguments">The id, the payee and the amount in units.</param>
    /// <param name="before">Python that runs first.</param>
    /// <param name="token">The token for the node.</param>
    public static async Task<(int Code, string Lines)> Run(
        Uri node, string folder, string[] arguments, string before = "", string token = "")
    {
        var program = (await File.ReadAllTextAsync(RepositoryFile.Path("docs", "samples", "pay.py")))
            .Replace("127.0.0.1:8080", node.Authority, StringComparison.Ordinal);
        await using var python = ChildProcess.StartCommand(
            "payer", ["python3", "-c", before + program, .. arguments], folder, [("BLOOM_TOKEN", token)]);
        var (code, lines) = await python.ExitAndLines();
        if (lines.Contains("No module named 'cryptography'", StringComparison.Ordinal))
            Assert.Skip(MissingTool.SkipReason("Python's package cryptography is not installed"));
        return (code, lines);
    }
}
