using System.Runtime.Versioning;
using System.Text.Json.Nodes;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Web;
using Microsoft.AspNetCore.Http;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>The program docs/samples/pay.py at a real node.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Collection<ShopNode>]
[Trait("Needs", "Python"), Trait("Part", "Shipping")]
public sealed class PythonPayerTests(ShopNode shop) : IAsyncLifetime
{
    private const ulong Coin = ShopNode.Coin;

    private const string OpenJournal = """
        import sqlite3
        old = sqlite3.connect("payments.db", isolation_level=None)
        old.execute("CREATE TABLE IF NOT EXISTS payment (id TEXT PRIMARY KEY, payee, units, txid, hex)")

        """;

    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-python-");
    private readonly PrivateKey _key = PrivateKey.Generate(), _payee = PrivateKey.Generate();

    public async ValueTask InitializeAsync()
    {
        KeyFile.Create(Path.Combine(_folder.FullName, "my.key"), _key);
        await shop.Pay(new Payee(_key.Address, 10 * Coin));
    }

    public ValueTask DisposeAsync()
    {
        _key.Dispose();
        _payee.Dispose();
        _folder.Delete(recursive: true);
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task Runs_that_share_only_the_key_pay_once_and_a_cancelled_id_is_never_paid()
    {
        Assert.All(await Task.WhenAll(Pay("one"), Pay("one"), Pay(" one\r")), run => Assert.Equal(0, run.Code));
        Assert.Equal((5, "one is paid"), await Run(["one", "cancel"]));
        Assert.Equal((0, "two is cancelled"), await Run(["two", "cancel"]));
        Assert.Equal((1, "two is cancelled"), await Pay("two"));
        Assert.Equal(1, await shop.BalanceOf(_payee.Address));
        Assert.Equal("my.key", Assert.Single(_folder.GetFiles()).Name);
    }

    [Fact, Trait("Needs", "Time")]
    public async Task A_payment_with_a_reference_has_the_fee_of_its_length_and_is_the_same_order_for_the_library()
    {
        await using var node = ChildProcess.Start("BloomCoin.Node", ["--temporary", "--fee-rate=7"]);
        var facts = JsonNode.Parse(await node.Line("{"))!;
        var url = new Uri((string)facts["http"]!);
        File.Copy((string)facts["keyFile"]!, Path.Combine(_folder.FullName, "my.key"), overwrite: true);
        using var key = KeyFile.Read((string)facts["keyFile"]!).Key!;
        using var api = new Wallet.NodeApi(url);
        using var wallet = new Wallet.BloomWallet(api, key);
        foreach (var (number, reference) in ((string[])["INV-42 & Müller+Söhne", new('é', 16), new('é', 64)]).Index())
        {
            var (id, payee) = ($"order-{number}", new Payee(_payee.Address, Coin, reference));
            string[] order = [id, $"{payee.Address}", $"{Coin}"];
            var (code, lines) = await PythonPayer.Run(url, _folder.FullName, [.. order, reference]);
            Assert.True(code == 0, lines);
            Assert.Equal((1, $"{id} has a payment with another order"), await PythonPayer.Run(url, _folder.FullName, order));

            var paid = await wallet.Pay(id, payee);
            Assert.Equal((true, 7 * (ulong)paid.Parts[0].Transaction.Bytes.Length), (paid.IsRepeated, paid.Parts[0].Fee));
            Assert.Equal([payee], (await wallet.FindOrder(id)).Paid);
        }
    }

    [Fact]
    public async Task A_typed_address_needs_its_letters_unless_the_id_has_begun()
    {
        var (plain, lettered) = ($"{_payee.Address}", AddressText.Format(_payee.Address));
        var single = plain == lettered ? plain.ToUpperInvariant() : plain;
        var refusal = $"nothing was paid: {single} lacks the letters that check it: get the address from its owner again";
        Assert.Equal((1, refusal), await Type(single));
        var paid = await Type(lettered);
        Assert.Equal((0, paid), (paid.Code, await Type(single)));

        Task<(int Code, string Lines)> Type(string address) =>
            PythonPayer.Run(Browser.At(shop.Node), _folder.FullName, ["one", address, "1"], isTyped: true);
    }

    [Fact]
    public async Task A_wrong_reference_or_node_is_refused_and_the_node_can_be_a_host_with_a_port()
    {
        await Refuses("nothing was paid: the reference has 129 bytes", [new string('x', 129)]);
        await Refuses("nothing was paid: the reference has control characters", ["two\nlines"]);
        await Refuses("without blanks around it", ["INV-42 "]);
        await Refuses("as one argument", ["INV", "42"]);
        await Refuses("BLOOM_NODE must be", [], At($"ftp://{Browser.At(shop.Node).Authority}"));
        Assert.Equal((0, "one is cancelled"), await Run(["one", "cancel"], At(Browser.At(shop.Node).Authority)));

        static string At(string node) => $"import os; os.environ['BLOOM_NODE'] = '{node}'\n";

        async Task Refuses(string reason, string[] reference, string before = "")
        {
            var (code, lines) = await Run(["one", $"{_payee.Address}", "1", .. reference], before);
            Assert.True(code == 1 && lines.Contains(reason, StringComparison.Ordinal), lines);
        }
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_journal_is_finished_with_its_bytes_unless_a_rival_is_final_and_learns_each_other_id(bool hasRival)
    {
        var hex = (await shop.Api.Sign(_key, new Payee(_payee.Address, Coin))).Hex!;
        Assert.True(Transaction.TryParse(Convert.FromHexString(hex), out var stored, out _));
        if (hasRival) await shop.Api.AwaitFinal(await shop.Api.Pay(_key, new Payee(shop.Treasury, Coin)));
        var row = $"{OpenJournal}old.execute(\"INSERT INTO payment VALUES ('old', '{_payee.Address}', {Coin}, '{stored.Id}', '{hex}')\")\n";
        Assert.Contains("another order", (await Run(["old", $"{_payee.Address}", "1"], row)).Lines, StringComparison.Ordinal);

        var (code, lines) = await Pay("old");
        Assert.Equal((0, !hasRival), (code, lines.EndsWith($"{stored.Id} is final", StringComparison.Ordinal)));
        Assert.Equal((0, 0), ((await Pay("old")).Code, (await Pay("new")).Code));
        Assert.Equal(2, await shop.BalanceOf(_payee.Address));
        var marked = await Run([], $"{OpenJournal}exit(old.execute(\"SELECT payee FROM payment WHERE id = 'new'\").fetchone()[0])\n");
        Assert.Equal("marked", marked.Lines);
    }

    [Fact]
    public async Task The_program_obeys_Retry_After_and_believes_no_node_of_another_network()
    {
        await using var proxy = await ReverseProxy.Start(Browser.At(shop.Node));
        var (answers, other) = (0, new string('7', 64));
        proxy.Intercept = (context, _) => ++answers % 3 == 1 ? AnswerAsForeigner(context) : null;
        var genesis = (await shop.Api.Get("network", ApiJson.Default.NetworkFacts)).Genesis;
        var setUp = $"""
            import os, time
            os.environ["BLOOM_GENESIS"], sleep = "{genesis[..8]}", time.sleep
            time.sleep = lambda seconds: print("pause", seconds) if seconds > 1 else sleep(seconds)

            """;
        var (code, lines) = await PythonPayer.Run(proxy.Address, _folder.FullName, ["one", $"{_payee.Address}", $"{Coin}"], setUp);
        Assert.True(code == 0 && lines.Contains("pause 7", StringComparison.Ordinal), lines);
        Assert.Contains("is on the network 7777", lines, StringComparison.Ordinal);

        var bound = $"{OpenJournal}{setUp}old.execute(\"CREATE TABLE network AS SELECT '{other}' AS genesis\")\n";
        Assert.Contains("belongs to the network 7777", (await Run(["two", "cancel"], bound)).Lines, StringComparison.Ordinal);

        Task AnswerAsForeigner(HttpContext context)
        {
            context.Response.Headers["Bloom-Network"] = other;
            context.Response.Headers.RetryAfter = "7";
            var name = context.Request.Query["names"].ToString().Split(',')[0];
            var cancelled = new { claims = new[] { new { name, digest = new string('0', 32), block = new { } } } };
            return (answers == 1 ? Results.StatusCode(429) : Results.Json(cancelled)).ExecuteAsync(context);
        }
    }

    [Fact]
    public async Task A_reserved_id_and_a_key_with_a_predecessor_are_refused()
    {
        Assert.Equal((1, "nothing was paid: an id must not begin with bloom:"), await Pay("bloom: predecessor 1"));
        using var api = new Wallet.NodeApi(Browser.At(shop.Node));
        await OldRecord.Write(api, _key, _payee.Address);
        Assert.Contains("nothing was paid: this key has succeeded another one", (await Pay("one")).Lines, StringComparison.Ordinal);
    }

    [Fact]   // the form NFC has two characters for U+09DC
    public async Task An_id_that_was_paid_under_its_form_NFC_stays_paid()
    {
        Assert.Equal((0, 0), ((await Pay("\u09a1\u09bc")).Code, (await Pay("\u09dc")).Code));
        Assert.Equal(1, await shop.BalanceOf(_payee.Address));
    }

    private Task<(int Code, string Lines)> Pay(string id) => Run([id, $"{_payee.Address}", $"{Coin}"]);

    private Task<(int Code, string Lines)> Run(string[] arguments, string before = "") =>
        PythonPayer.Run(Browser.At(shop.Node), _folder.FullName, arguments, before);
}

/// <summary>Runs docs/samples/pay.py, which pays once.</summary>
internal static class PythonPayer
{
    /// <param name="node">The address of the node.</param>
    /// <param name="folder">The folder with my.key.</param>
    /// <param name="arguments">The id, the payee, the amount in units, and perhaps a reference.</param>
    /// <param name="before">Python that runs first.</param>
    /// <param name="token">The token for the node.</param>
    /// <param name="isTyped">Whether a person has given the address, which then needs its check letters.</param>
    public static async Task<(int Code, string Lines)> Run(
        Uri node, string folder, string[] arguments, string before = "", string token = "", bool isTyped = false)
    {
        if (!isTyped) arguments = ["--unchecked", .. arguments];
        var program = await File.ReadAllTextAsync(RepositoryFile.Path("docs", "samples", "pay.py"));
        await using var python = ChildProcess.StartCommand(
            "payer", ["python3", "-c", before + program, .. arguments], folder,
            [("BLOOM_NODE", $"{node}"), ("BLOOM_TOKEN", token), ("BLOOM_GENESIS", "")]);
        var (code, lines) = await python.ExitAndLines();
        if (lines.Contains("No module named 'cryptography'", StringComparison.Ordinal))
            Assert.Skip(MissingTool.SkipReason("Python's package cryptography is not installed"));
        return (code, lines);
    }
}
