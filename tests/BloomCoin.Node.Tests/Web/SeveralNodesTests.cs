using System.Net;
using System.Net.Http.Json;
using System.Net.ServerSentEvents;
using System.Runtime.Versioning;
using System.Text.Json;
using System.Text.Json.Nodes;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Finality;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Web.Tests;

namespace BloomCoin.Node.Tests.Web;

/// <summary>What a program in any language gets from several nodes behind one name.</summary>
[Trait("Needs", "Time"), UnsupportedOSPlatform("windows")]
public sealed class SeveralNodesTests
{
    private const int PaymentsInEachPart = 4, MaxTable = 192 * 1024;

    private static readonly Hash256 Shop = PrivateKey.Generate().Address;

    [Fact]
    public async Task A_node_names_a_missing_parent_and_waits_for_the_receipt_of_a_payment_that_it_has_not_seen()
    {
        await using var network = new RelayedNetwork(nodes: 1);
        await network.Start(0);
        using var api = new ApiClient(new Uri($"http://{network[0].Ports.HttpEndpoint}"));
        await network.Pay(0);
        var parent = network.Rivals().X;
        var (child, rival) = (Spend(new OutPoint(parent.Id, 0)), Spend(parent.Inputs[0].Spends));

        using var early = await Submit(api, child);
        Assert.Equal(HttpStatusCode.UnprocessableEntity, early.StatusCode);
        Assert.Equal(["missing_input"], early.Headers.GetValues("Bloom-Cause"));
        Assert.Equal("missing_input", (string?)(await early.Content.ReadFromJsonAsync<JsonNode>())!["cause"]);

        await network.Seal(0, parent);
        using var lost = await Submit(api, rival);
        Assert.Equal((HttpStatusCode.UnprocessableEntity, false), (lost.StatusCode, lost.Headers.Contains("Bloom-Cause")));

        await Eventually.True("a request that came before its payment gets the receipt", async () =>
        {
            var payment = network.Rivals().X;
            var waiting = api.Status(HttpMethod.Get, $"transactions/{payment.Id}/receipt?wait=8");
            Assert.Equal(HttpStatusCode.NotFound, await api.Status(HttpMethod.Get, $"transactions/{payment.Id}/receipt?wait=1"));
            return !waiting.IsCompleted && await network.Submit(0, payment) && await waiting == HttpStatusCode.OK;
        });

        Transaction Spend(OutPoint coin) => network.Files.Keys[0].Sign(Transaction.Create([new(coin, default)], [new(1000, Shop)]));
    }

    [Theory, InlineData("nginx"), InlineData("Caddy")]
    [Trait("Needs", "Proxies"), Trait("Part", "Shipping"), NeedsLinux("nginx and Caddy")]
    public async Task The_examples_pass_the_longest_requests_and_streams_while_a_sealer_is_killed_and_returns(string proxy)
    {
        await using var network = await BalancedNetwork.Start(
            proxy, coins: 3 * PaymentsInEachPart, distance: TimeSpan.FromMilliseconds(40), isLastProcess: true);
        using var api = new ApiClient(network.Address, NodeProcess.Token);
        var (genesis, coin, position) = (network.Sealers.Files.Definition.CreateGenesisTransaction()!, 0u, "0");
        var file = Path.Combine(Path.GetDirectoryName(network.PayerFile)!, "chain.blocks");

        await UseEverything();
        await network.KillLast();
        var mayFail = proxy == "Caddy" ? 1 : 0;   // see the comment in its example
        for (var count = 0; count < 3; count++)
        {
            var status = await api.Status(HttpMethod.Post, "payees", JsonContent.Create(new { table = "" }));
            Assert.True(status == HttpStatusCode.OK || (status == HttpStatusCode.BadGateway && mayFail-- > 0), $"{status}");
        }

        await UseEverything();
        await network.RestartLast();
        await UseEverything();

        // A node logs who has sent a batch.
        var returned = (NodeProcess)network.Sealers[BalancedNetwork.Last];
        await Eventually.True("the proxy uses the sealer again", async () =>
        {
            await api.Status(HttpMethod.Post, "transactions/batch", JsonContent.Create(new { hex = (string[])["00"] }));
            return returned.Process.Says("/api/v1/transactions/batch");
        });
        await ImportIntoEmptyNodes(proxy, network.Sealers.Files.Network, file);

        async Task UseEverything()
        {
            for (var count = 0; count < PaymentsInEachPart; count++)
            {
                var payment = PayLongest(network.Payer, new OutPoint(genesis.Id, coin++));
                using var answer = await Submit(api, payment);
                Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
                position = await FollowUntilFinal(api, payment, position);
                await Eventually.True("the receipt is there", async () =>
                    await api.Status(HttpMethod.Get, $"transactions/{payment.Id}/receipt?wait=8") == HttpStatusCode.OK);
            }

            var table = JsonSerializer.Serialize(new { table = string.Concat(Enumerable.Range(1, 2500).Select(row => $"{Shop},{row}\n")) });
            using var longest = new StringContent(table.PadRight(MaxTable), null, "application/json");
            var payees = await ApiClient.Read(await api.Send(HttpMethod.Post, "payees", longest), ApiJson.Default.PayeesFacts);
            Assert.Equal(2500, payees.Count);

            File.Delete(file);
            await Succeeds(network.Address, "export", file);
            await Succeeds(network.Address, "import", file);
        }
    }

    /// <summary>The nodes are not connected, so the import fails unless all its parts reach the same one.</summary>
    private static async Task ImportIntoEmptyNodes(string program, string network, string file)
    {
        Assert.True(new FileInfo(file).Length > 1 << 20, "the import has several parts");
        using NodeStore first = NodeStore.Sqlite(), second = NodeStore.Sqlite();
        await using var one = await HostedNode.Start(BalancedNetwork.BehindProxy(new NodeSettings(first, network)));
        await using var other = await HostedNode.Start(BalancedNetwork.BehindProxy(new NodeSettings(second, network)));
        await using var proxy = await ProxyProcess.Several(program, [one.Ports.HttpEndpoint, other.Ports.HttpEndpoint]);
        await Succeeds(proxy.Address, "import", file);
    }

    private static async Task Succeeds(Uri proxy, params string[] command)
    {
        var (code, output) = await Bloom.RunAt(proxy.Authority, NodeProcess.Token, command);
        Assert.True(code == 0, output);
    }

    private static Task<HttpResponseMessage> Submit(ApiClient api, Transaction payment) =>
        api.Send(HttpMethod.Post, "transactions", JsonContent.Create(new { hex = Convert.ToHexString(payment.Bytes.Span) }));

    /// <summary>Returns a payment to the shop that has no room for a further output.</summary>
    private static Transaction PayLongest(PrivateKey payer, OutPoint coin)
    {
        var (one, two) = (With(1).Bytes.Length, With(2).Bytes.Length);
        return With(1 + ((Payment.MaxLength - one) / (two - one)));

        Transaction With(int outputs) => payer.Sign(Transaction.Create(
            [new(coin, default)], [new(1000, Shop), .. Enumerable.Repeat(new TransactionOutput(1000, payer.Address), outputs - 1)]));
    }

    /// <summary>Opens the stream again after each event, and so at another node. Returns the last position.</summary>
    private static async Task<string> FollowUntilFinal(ApiClient api, Transaction payment, string position)
    {
        await Eventually.True("the stream calls the payment final", async () =>
        {
            using var answer = await api.Send(HttpMethod.Get, $"addresses/{Shop}/payments?after={position}");
            var events = SseParser.Create(await answer.EnsureSuccessStatusCode().Content.ReadAsStreamAsync()).EnumerateAsync();
            var news = JsonNode.Parse((await events.FirstAsync(one => one.Data != "").AsTask().WaitAsync(Eventually.Limit)).Data)!;

            // A block can lose to a rival, which is a true "undone". A pending payment has no rival here.
            Assert.False((string?)news["state"] == "undone" && IsOnlyPending(position), "a good payment was called undone");
            position = (string)news["position"]!;
            return (string?)news["state"] == "final" && (string?)news["output"] == $"{payment.Id}:0";
        });
        return position;

        static bool IsOnlyPending(string position) => position.Split('-') is [var final, var last, ..] && final == last;
    }
}
