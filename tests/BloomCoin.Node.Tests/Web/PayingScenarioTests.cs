using System.Runtime.Versioning;
using System.Text.Json;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Documentation;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Extensions;

namespace BloomCoin.Node.Tests.Web;

/// <summary>The wallet page and pay.py run the scenarios and vectors of spec/payments 4, as the library does.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
public sealed class PayingScenarioTests : IAsyncLifetime
{
    private const ulong Amount = 100;

    private const string Pay = """
        async ([payer, address, amount, cancels]) => {
          const { send, NotPaid } = await import("/order.js"), payees = [{ address, amount: Number(amount) }];
          window.setTimeout = (run, delay) => delay < 20_000 && queueMicrotask(run);   // no pauses, and no limit of silence
          const signer = { address: payer, sign: async () => new Uint8Array(64) };
          return send({ id: "order", payer, order: { payees, outputs: payees }, amount: BigInt(amount) }, { signer, cancels })
            .then(({ outcome }) => outcome, failure => failure instanceof NotPaid ? "refused" : "undecided");
        }
        """;

    /// <summary>Returns the vectors with the names, parts, digests and ids that the page derives.</summary>
    private const string Derive = """
        async json => {
          const { digestOf, idOf, nameOf, normalise, partsOf } = await import("/marks.js"), vectors = JSON.parse(json);
          for (const one of vectors.names) one.name = await nameOf(normalise(one.id), one.part);
          for (const one of vectors.orders) {
            const payees = Array(one.times).fill(one.payees).flat();
            const texts = ({ reference }) => Array(Math.ceil(new TextEncoder().encode(reference).length / 32)).fill({ amount: 0 });
            const outputs = payees.flatMap(payee => [{ amount: 1 }, ...texts(payee)]);
            const order = { payees, outputs, isTable: true, isAll: payees[0].amount === "all" };
            one.parts = partsOf(order).map(part => part.payees.length);
            [one.digest, one.id] = [await digestOf(order), await idOf(order)];
          }

          return JSON.stringify(vectors);
        }
        """;

    private readonly WebApplication _server = TestWebServer.Create();
    private readonly PrivateKey _key = PrivateKey.Generate();
    private readonly Hash256 _payee = Hash256.Parse("712c8d5eac95a29dcff0c000690d37ba7457f2e71b5e9f496a15131de618292b");
    private OrderScenario _scenario = null!;

    public async ValueTask InitializeAsync()
    {
        _server.MapGet("/", () => Results.Text("<base href='/'>", "text/html"));
        _server.MapGet("/{name}.js", (string name) =>
            Results.File(RepositoryFile.Path("src", "BloomCoin.Web", "Page", $"{name}.js"), "text/javascript"));
        _server.Map("/api/{**path}", Answer);
        await _server.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _key.Dispose();
    }

    [Fact, Trait("Needs", "Browser")]
    public async Task The_page_derives_the_vectors_and_ends_every_scenario_as_it_must()
    {
        await using var browser = await Browser.Open(400, 300);
        await browser.Page.GotoAsync(_server.Urls.Single());
        var derived = await browser.Page.EvaluateAsync<string>(Derive, OrderScenario.Vectors.GetRawText());
        Assert.True(JsonElement.DeepEquals(OrderScenario.Vectors, JsonElement.Parse(derived)), derived);
        await PlayAll(() =>
            browser.Page.EvaluateAsync<string>(Pay, new object[] { $"{_key.Address}", $"{_payee}", $"{Amount}", _scenario.Cancels }));
    }

    [Fact, Trait("Needs", "Python"), Trait("Part", "Shipping")]
    public async Task The_program_in_Python_ends_every_scenario_as_it_must()
    {
        var folder = StoreFolder.Create("bloom-python-");
        KeyFile.Create(Path.Combine(folder.FullName, "my.key"), _key);
        await PlayAll(async () =>
        {
            string[] arguments = _scenario.Cancels ? ["order", "cancel"] : ["order", $"{_payee}", $"{Amount}"];
            var (_, lines) = await PythonPayer.Run(new Uri(_server.Urls.Single()), folder.FullName, arguments);
            (string Words, string Result)[] ends =
            [
                ("is final", "paid"), ("order is paid", "paid"), ("is cancelled", "cancelled"), ("with another order", "other_order"),
                ("nothing was paid", "refused"), ("may be paid", "undecided"),
            ];
            return ends.FirstOrDefault(end => lines.Contains(end.Words, StringComparison.Ordinal)).Result ?? lines;
        });
        folder.Delete(recursive: true);
    }

    private async Task PlayAll(Func<Task<string>> pay)
    {
        foreach (var name in OrderScenario.Names)
        {
            _scenario = new OrderScenario(name, _key.Address, _payee, Amount);
            var result = await pay().WaitAsync(Eventually.Limit, TimeProvider.System);
            Assert.Equal((name, _scenario.Result, ""), (name, result, string.Join("; ", _scenario.Faults)));
            Assert.Equal((name, result is not ("refused" or "undecided")), (name, _scenario.IsFinal));
        }
    }

    private async Task Answer(HttpContext context)
    {
        using var reader = new StreamReader(context.Request.Body);
        var body = await reader.ReadToEndAsync(context.RequestAborted);
        var answer = _scenario.Answer(context.Request.Method, context.Request.GetEncodedPathAndQuery(), body)
            ?? new(200, "application/json", "{}"u8.ToArray());
        if (answer.Status == 0) context.Abort();
        else await Results.Text(answer.Body, answer.ContentType, answer.Status).ExecuteAsync(context);
    }
}
