using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Testing;

namespace BloomCoin.Web.Tests;

/// <summary>Many transactions in one request.</summary>
public sealed class SubmissionTests
{
    private static readonly Hash256 Txid = new(Enumerable.Repeat((byte)7, Hash256.Length).ToArray());

    [Fact]
    public async Task Each_transaction_of_a_batch_gets_its_answer_in_order()
    {
        var mempool = new Mempool();
        using var http = new HttpClient();
        using var node = await Start(mempool);
        using var answer = await Post(http, node, ["00", "0102", "03"]);
        var facts = (await answer.Content.ReadFromJsonAsync(ApiJson.Default.SubmittedListFacts, TestContext.Current.CancellationToken))!;
        Assert.Equal(
            [new(Txid.ToString(), "Accepted", null, null), new(null, "Invalid", null, "it breaks rule 1: too short"), new SubmissionFacts(Txid.ToString(), "Confirmed", 5, null)],
            facts.Transactions);
        Assert.Equal(["00", "0102", "03"], mempool.Submitted);
    }

    [Fact]
    public async Task Only_the_transaction_of_a_batch_whose_parent_is_unknown_has_a_cause()
    {
        using var http = new HttpClient();
        using var node = await Start(new Mempool
        {
            Verdicts =
            [
                new(Txid, SubmitOutcome.Invalid, 6, "") { IsOrphan = true }, new(null, SubmitOutcome.Invalid, 1, ""),
            ],
        });
        using var answer = await Post(http, node, ["00", "01"]);
        var results = (await answer.Content.ReadFromJsonAsync<JsonNode>(TestContext.Current.CancellationToken))!["transactions"]!.AsArray();
        Assert.Equal(["missing_input", null], results.Select(result => (string?)result!["cause"]));
    }

    [Theory]
    [InlineData(0, "00", "hex must be a list of 1 to 1000 transactions")]
    [InlineData(1001, "00", "hex must be a list of 1 to 1000 transactions")]
    [InlineData(2, "0g", "transaction 1 is not an even number of hexadecimal digits")]
    public async Task A_batch_that_cannot_be_read_is_refused_whole(int count, string digits, string detail)
    {
        var mempool = new Mempool();
        using var http = new HttpClient();
        using var node = await Start(mempool);
        using var answer = await Post(http, node, [.. Enumerable.Repeat(digits, count)]);
        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        Assert.Equal(detail, (await answer.Content.ReadFromJsonAsync(ApiJson.Default.ProblemFacts, TestContext.Current.CancellationToken))!.Detail);
        Assert.Empty(mempool.Submitted);
    }

    private static Task<NodeServer> Start(Mempool mempool)
    {
        var node = SilentNode.Make();
        node.Transactions = mempool;
        return NodeServer.Start(node.Client);
    }

    private static Task<HttpResponseMessage> Post(HttpClient http, NodeServer node, string[] hex) => http.PostAsJsonAsync(
        new Uri(new Uri(node.Address), "/api/v1/transactions/batch"), new SignedTransactions(hex), ApiJson.Default.SignedTransactions, TestContext.Current.CancellationToken);

    private sealed class Mempool : ITransactionsClient
    {
        public SubmitVerdict[] Verdicts { get; init; } =
            [new(Txid, SubmitOutcome.Accepted, 0, ""), new(null, SubmitOutcome.Invalid, 1, "too short"), new(Txid, SubmitOutcome.Confirmed, 0, "", Height: 5)];

        public IReadOnlyList<string> Submitted { get; private set; } = [];

        public Task<SubmitReport> Submit(TransactionBatch transactions, CancellationToken cancellation = default)
        {
            Submitted = [.. transactions.Split().Select(one => Convert.ToHexStringLower(one.Span))];
            return Task.FromResult(new SubmitReport(Verdicts));
        }
    }
}
