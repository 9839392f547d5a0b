using System.Runtime.Versioning;
using System.Text.Json;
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
    /// <summary>Lets the program's pauses only move its clock, and ends it after 30 of them. Its random numbers repeat.</summary>
    private const string WithoutPauses = """
        import os, random, time
        random.seed(1)
        pauses = []
        time.sleep = lambda seconds: pauses.append(seconds) or len(pauses) > 30 and os._exit(9)
        time.monotonic = lambda: 5 * len(pauses)

        """;

    private static readonly string Genesis = new('9', 64), Coin = $"{new string('1', 64)}:0";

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

            var result = code == 0 ? "final"
                : lines.Contains("nothing was paid", StringComparison.Ordinal) ? "refused"
                : code == 9 || lines.Contains("may be paid", StringComparison.Ordinal) ? "undecided"
                : lines;
            Assert.Equal((name, scenario.Result), (name, result));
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
            var coin = known.Count == 0 ? Coin : $"{known[^1]}:1";
            var answer = isLimited ? Results.StatusCode(429)
                : path is ["transactions", var txid] && !known.Contains(Hash256.Parse(txid)) ? Results.Problem(statusCode: 404)
                : Results.Text(Everything(0, coin));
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
        Assert.Equal((0, 0, 2), (first.Code, second.Code, submitted.DistinctBy(one => one.Id).Count()));
        Assert.Equal(submitted[0].Id, submitted[^1].Inputs[0].Spends.TxId);
    }

    [Fact]
    public async Task One_vanished_payment_keeps_its_other_coin_from_the_program_in_Python_only_for_a_minute()
    {
        await using var scene = await Scene.Start();
        var vanished = $"{new string('2', 64)}:0";
        scene.Nodes = [request => request.Path is ["transactions", ..] ? Results.Problem(statusCode: 403) : Funds(0, Coin, vanished)];
        Assert.Contains("may be paid", (await scene.Pay("first", 1500)).Lines, StringComparison.Ordinal);

        scene.Nodes = [request => request.Spends(vanished) ? MissingInput : scene.Serve(request, Funds(0, Coin))];
        Assert.Equal(0, (await scene.Pay("second", 100)).Code);
    }

    [Theory, InlineData(2), InlineData(3), InlineData(4)]
    public async Task The_program_in_Python_pays_once_in_every_rotation_with_a_sealer_that_is_cut_off(int nodes)
    {
        // The sealer has a block of its own with a payment that is lost, offers its change, and accepts everything.
        await using var scene = await Scene.Start();
        var lost = scene.Key.Sign(Transaction.Create([new(new OutPoint(default, 0), default)], [new(1000, scene.Key.Address)]));
        var rival = Results.Problem(statusCode: 422, extensions: [new("outcome", "Invalid"), new("rule", 6), new("rival", new { })]);
        Func<Request, IResult> frozen = request => request.Path switch
        {
            ["transactions", _, "raw"] => Results.Bytes(lost.Bytes),
            ["transactions", ..] => Results.Text("{}"),
            _ => Funds(8, $"{lost.Id}:0"),
        };
        Func<Request, IResult> current = request => request.Submitted?.Id == lost.Id ? rival
            : request.Spends($"{lost.Id}:0") ? MissingInput
            : scene.Serve(request, Funds(7, Coin));
        for (var place = 0; place < nodes; place++)
        {
            scene.Nodes = [.. Enumerable.Range(0, nodes).Select(number => number == place ? frozen : current)];
            var (code, lines) = await scene.Pay("order", 100);
            Assert.True(code == 0 && scene.Final.Count == place + 1, lines);
            scene.LoseJournal();
        }
    }

    [Fact]
    public async Task A_run_that_pays_nothing_on_another_network_does_not_bind_the_journal()
    {
        await using var scene = await Scene.Start();
        var other = new string('7', 64);
        scene.Nodes = [_ => Results.Text(Everything(0, Coin).Replace(Genesis, other, StringComparison.Ordinal))];
        scene.Networks = [other];
        Assert.Contains("not enough coins", (await scene.Pay("first", 1_000_000_000)).Lines, StringComparison.Ordinal);

        (scene.Nodes, scene.Networks) = ([request => scene.Serve(request, Funds(0, Coin))], [Genesis]);
        Assert.Equal((0, 1), ((await scene.Pay("first", 100)).Code, scene.Final.Count));
    }

    [Fact]
    public async Task The_program_in_Python_stays_on_the_network_that_is_expected_or_recorded()
    {
        await using var scene = await Scene.Start();
        var other = new string('7', 64);
        scene.Nodes = [_ => Funds(9, $"{other}:0"), request => scene.Serve(request, Funds(0, $"{Coin[..^1]}{scene.Final.Count}"))];
        scene.Networks = [other, Genesis];
        const string OldJournal = """
            import sqlite3
            sqlite3.connect("payments.db").execute("CREATE TABLE payment (id TEXT PRIMARY KEY, payee, units, txid, hex)")

            """;
        Assert.Equal((0, 1), ((await scene.Pay("expected", 100, Genesis[..8], OldJournal)).Code, scene.Final.Count));
        Assert.Equal((0, 2), ((await scene.Pay("recorded", 100)).Code, scene.Final.Count));
        Assert.Contains("belongs to the network 9999", (await scene.Pay("recorded", 100, other)).Lines, StringComparison.Ordinal);

        // A node before version 0.13.0 has no header.
        (scene.Nodes, scene.Networks) = ([_ => Results.Text(Everything(0, Coin).Replace(Genesis, other, StringComparison.Ordinal))], []);
        var (code, lines) = await scene.Pay("replaced", 100);
        Assert.True(code == 9 && lines.Contains("is on the network 7777", StringComparison.Ordinal), lines);
    }

    private static IResult MissingInput =>
        Results.Problem(statusCode: 422, extensions: [new("outcome", "Invalid"), new("rule", 6), new("cause", "missing_input")]);

    private static IResult Funds(int height, params string[] coins) => Results.Text(Everything(height, coins));

    /// <summary>Returns an answer that fits every route: it names the network, a final block, and coins of 1000 units.</summary>
    private static string Everything(int height, params string[] coins) => JsonSerializer.Serialize(new
    {
        genesis = Genesis,
        block = new { },
        height,
        fee_rate = 1,
        available = 1000 * coins.Length,
        outputs = coins.Select(output => new { output, amount = 1000 }),
    });

    private static async Task Answer(HttpContext context, PayingScenario scenario)
    {
        var answer = context.Request.Path.Value!.Split('/')[3..] switch
        {
            ["transactions"] => scenario.Submit(TxidOf((await context.Request.ReadFromJsonAsync(ApiJson.Default.SignedTransaction))!.Hex!)),
            ["transactions", var txid] when !Coin.StartsWith(txid, StringComparison.Ordinal) => scenario.Find(txid),
            _ => new(200, "application/json", Everything(0, Coin)),
        };
        if (answer.Status == 0) context.Abort();
        else await Results.Text(answer.Body, answer.ContentType, statusCode: answer.Status).ExecuteAsync(context);

        static string TxidOf(string hex) =>
            Transaction.TryParse(Convert.FromHexString(hex), out var transaction, out var violation) ? $"{transaction.Id}" : $"{violation}";
    }

    private sealed record Request(string[] Path, Transaction? Submitted)
    {
        public bool Spends(string coin) => Submitted?.Inputs.Any(input => $"{input.Spends}" == coin) == true;
    }

    /// <summary>A key in a folder, and scripted nodes behind a strict rotation.</summary>
    private sealed class Scene : IAsyncDisposable
    {
        private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-python-");
        private readonly WebApplication _server = TestWebServer.Create();
        private int _turn;

        public PrivateKey Key { get; } = PrivateKey.Generate();

        public Func<Request, IResult>[] Nodes { get; set; } = [];

        /// <summary>The header Bloom-Network of each node.</summary>
        public string[] Networks { get; set; } = [];

        public HashSet<string> Final { get; } = [];

        public static async Task<Scene> Start()
        {
            var scene = new Scene();
            KeyFile.Create(Path.Combine(scene._folder.FullName, "my.key"), scene.Key);
            scene._server.Run(scene.Answer);
            await scene._server.StartAsync();
            return scene;
        }

        /// <summary>Answers as a node that makes each submitted payment final.</summary>
        public IResult Serve(Request request, IResult funds)
        {
            if (request.Submitted is { } payment) Final.Add($"{payment.Id}");
            return request.Path is ["transactions", var txid, ..] && !Final.Contains(txid) ? Results.Problem(statusCode: 404)
                : request.Submitted is null ? funds
                : Results.Text("{}");
        }

        public Task<(int Code, string Lines)> Pay(string id, int units, string network = "", string before = "")
        {
            _turn = 0;
            var setUp = $"{before}{WithoutPauses}os.environ['BLOOM_GENESIS'] = '{network}'\n";
            return PythonPayer.Run(new Uri(_server.Urls.Single()), _folder.FullName, [id, $"{Key.Address}", $"{units}"], setUp);
        }

        public void LoseJournal() => File.Delete(Path.Combine(_folder.FullName, "payments.db"));

        public async ValueTask DisposeAsync()
        {
            await _server.DisposeAsync();
            Key.Dispose();
            _folder.Delete(recursive: true);
        }

        private async Task Answer(HttpContext context)
        {
            var (node, path) = (_turn++ % Nodes.Length, context.Request.Path.Value!.Split('/')[3..]);
            var hex = path is ["transactions"] ? (await context.Request.ReadFromJsonAsync(ApiJson.Default.SignedTransaction))!.Hex! : "";
            if (Networks.Length > 0) context.Response.Headers["Bloom-Network"] = Networks[node];
            await Nodes[node](new Request(path, Transaction.TryParse(Convert.FromHexString(hex), out var payment, out _) ? payment : null))
                .ExecuteAsync(context);
        }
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
            "payer", ["python3", "-c", before + program, .. arguments], folder, [("BLOOM_TOKEN", token), ("BLOOM_GENESIS", "")]);
        var (code, lines) = await python.ExitAndLines();
        if (lines.Contains("No module named 'cryptography'", StringComparison.Ordinal))
            Assert.Skip(MissingTool.SkipReason("Python's package cryptography is not installed"));
        return (code, lines);
    }
}
