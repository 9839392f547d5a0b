using System.Net.WebSockets;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace BloomCoin.Node.Tests.Web;

/// <summary>
/// Plays the scenarios of spec/payments 4 against the state machine of the wallet page, with its own reading of HTTP answers.
/// </summary>
[Trait("Needs", "Browser")]
public sealed class PayingScenarioTests
{
    /// <summary>Lets the page ask the scenario over a WebSocket. Thousands of calls through Playwright would take a minute.</summary>
    private const string Connect = """
        () => new Promise(opened => {
          const socket = Object.assign(new WebSocket(`ws://${location.host}/scenario`), { onopen: () => opened() });
          window.ask = (txid, isSubmission, isLost) => new Promise(answered => {
            socket.onmessage = ({ data }) => answered(data);
            socket.send(JSON.stringify({ txid, isSubmission, isLost }));
          });
        })
        """;

    /// <summary>
    /// Pays one order. At one request the page is "reloaded": that run never continues, and a new one has only the entry.
    /// </summary>
    private const string Play = """
        async ([reloadAt, isSent, copies]) => {
          const { pay, NotPaid } = await import("/order.js"), { get, post } = await import("/api.js");
          const never = new Promise(() => {});
          window.setTimeout = (run, delay) => delay < 10_000 && queueMicrotask(run);   // no pauses, and no limit of silence
          let stored, signed = 0, requests = 0, pauses = 0;
          const result = await new Promise((end, fail) => {
            window.fetch = async (path, { body }) => {
              const isCut = ++requests === reloadAt, txid = body ? JSON.parse(body).hex : path.split("/").pop();
              const answer = (!isCut || isSent) && JSON.parse(await window.ask(txid, body !== undefined, isCut));
              if (isCut) return run(), never;
              if (answer.Status === 0) throw new TypeError("the connection was cut");
              return new Response(answer.Body, { status: answer.Status });
            };
            const run = () => pay({
              entry: {
                read: async () => stored,
                write: async one => { stored = one; },
                remove: async () => { stored = undefined; },
                exclusively: work => work(),
              },
              sign: async () => ({ hex: `tx${++signed}`, txid: `tx${signed}` }),
              raise: async () => undefined,
              submit: hex => post("transactions", { hex }),
              find: txid => get(`transactions/${txid}`),
              parentsOf: () => [],
              copies: () => copies,
              pause: async () => ++pauses < 12 || (end("undecided"), never),
              report: () => {},
            }).then(() => end("final"), failure => failure instanceof NotPaid ? end("refused") : fail(failure));
            run();
          });
          return { result, requests, signed, isStored: stored !== undefined };
        }
        """;

    /// <summary>
    /// Pays two orders with the page's journal. A rate limit turns the first requests away. The second order reads its coins from a node
    /// that lacks the first payment, and submits to another such node. Returns the submissions.
    /// </summary>
    private const string PayTwice = """
        async () => {
          const { send } = await import("/sending.js"), { spentBy } = await import("/payment.js");
          const { fromHex } = await import("/bytes.js"), me = "a".repeat(64), coin = `${"1".repeat(64)}:0`, log = [], known = new Set();
          window.setTimeout = (run, delay) => delay < 20_000 && queueMicrotask(run);
          let first, limits = [429, 503, 503, 503, 503], isAtThirdNode = false;
          const json = (body, status = 200) => new Response(JSON.stringify({ status, detail: "no", ...body }), { status });
          window.fetch = async (path, { body }) => {
            if (limits.length > 0) return new Response("", { status: limits.shift() });
            if (path.endsWith("network")) return json({ genesis: "9" });
            if (path.endsWith("available"))
              return json({ available: 1000, outputs: [{ output: known.has(coin) ? `${first.txid}:1` : coin, amount: 1000 }] });
            if (!body) return isAtThirdNode && !known.has(coin) ? json({}, 404) : json({ block: { height: 1 } });
            const { hex } = JSON.parse(body), [spent] = spentBy(fromHex(hex));
            log.push(spent !== coin ? "child" : !first || hex === first.hex ? "parent" : "rival");
            if (spent !== coin && !isAtThirdNode) isAtThirdNode = known.delete(coin);
            if (spent !== coin && !known.has(coin)) return json({ outcome: "Invalid", cause: "missing_input" }, 422);
            known.add(spent);
            return json({});
          };
          const signer = { address: me, sign: async () => new Uint8Array(64) }, outputs = [{ address: "b".repeat(64), amount: 100 }];
          const payOrder = id => send({ id, payer: me, order: { payees: outputs, outputs }, amount: 100n }, signer, () => {});
          first = (await payOrder("first")).paid;
          known.clear();
          await payOrder("second");
          return log.join(" ");
        }
        """;

    [Fact]
    public async Task The_page_signs_no_rival_of_its_last_payment_and_gives_a_node_the_parent_that_it_lacks()
    {
        await using var server = await Serve(() => throw new InvalidOperationException("no scenario is played"));
        await using var browser = await Browser.Open(400, 300);
        await browser.Page.GotoAsync(server.Urls.Single());
        Assert.Equal("parent parent child parent child", await browser.Page.EvaluateAsync<string>(PayTwice));
    }

    [Fact]
    public async Task Every_scenario_pays_at_most_once_also_with_a_reload_at_every_request()
    {
        PayingScenario scenario = null!;
        await using var server = await Serve(() => scenario);
        await using var browser = await Browser.Open(400, 300);
        await browser.Page.GotoAsync(server.Urls.Single());
        await browser.Page.EvaluateAsync(Connect);

        foreach (var name in PayingScenario.Names)
        {
            await Run(name, reloadAt: 0, isSent: true, copies: 3);
            var requests = await Run(name, reloadAt: 0, isSent: true);
            for (var at = 1; at <= Math.Min(requests, 10); at++)
            {
                await Run(name, at, isSent: true);
                await Run(name, at, isSent: false);
            }
        }

        async Task<int> Run(string name, int reloadAt, bool isSent, int copies = 1)
        {
            scenario = new PayingScenario(name);
            var run = await browser.Page.EvaluateAsync<JsonElement>(Play, new object[] { reloadAt, isSent, copies });
            var (result, what) = (run.GetProperty("result").GetString(), $"{name}, reload at {reloadAt}, sent: {isSent}");
            Assert.Equal((what, "", scenario.Result), (what, string.Join("; ", scenario.Faults), result));
            Assert.Equal((what, scenario.Transactions), (what, run.GetProperty("signed").GetInt32()));
            Assert.Equal((what, result == "final", result != "refused"),
                (what, scenario.IsFinal, run.GetProperty("isStored").GetBoolean()));
            return run.GetProperty("requests").GetInt32();
        }
    }

    /// <summary>Serves an empty page, the modules of the wallet, and the answers of the current scenario.</summary>
    private static async Task<WebApplication> Serve(Func<PayingScenario> current)
    {
        var server = TestWebServer.Create();
        server.UseWebSockets();
        server.MapGet("/", () => Results.Text("<base href='/'>", "text/html"));
        server.MapGet("/{name}.js", (string name) =>
            Results.File(RepositoryFile.Path("src", "BloomCoin.Web", "Page", $"{name}.js"), "text/javascript"));
        server.Map("/scenario", context => Answer(context, current));
        await server.StartAsync();
        return server;
    }

    private static async Task Answer(HttpContext context, Func<PayingScenario> current)
    {
        using var socket = await context.WebSockets.AcceptWebSocketAsync();
        var (buffer, aborted) = (new byte[1024], context.RequestAborted);
        while (await socket.ReceiveAsync(buffer, aborted) is { MessageType: WebSocketMessageType.Text, Count: var length })
        {
            var (scenario, question) = (current(), JsonElement.Parse(buffer.AsSpan(0, length)));
            var txid = question.GetProperty("txid").GetString()!;
            var answer = question.GetProperty("isSubmission").GetBoolean() ? scenario.Submit(txid) : scenario.Find(txid);
            if (question.GetProperty("isLost").GetBoolean()) scenario.LoseAnswer();
            await socket.SendAsync(JsonSerializer.SerializeToUtf8Bytes(answer), WebSocketMessageType.Text, endOfMessage: true, aborted);
        }
    }
}
