using System.Net;
using System.Net.Http.Json;
using System.Text;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Testing;

namespace BloomCoin.Wallet.Tests;

/// <summary>Runs the scenarios that the wallet page runs too, over HTTP.</summary>
public sealed class ScenarioTests : IDisposable
{
    /// <summary>More requests than any scenario needs to reach its last situation.</summary>
    private const int MostRequests = 25;

    private readonly PrivateKey _key = TestBlocks.VectorKey(0);

    public static TheoryData<string> Names => [.. PayingScenario.Names];

    public void Dispose() => _key.Dispose();

    [Theory, MemberData(nameof(Names))]
    public async Task An_order_is_paid_at_most_once(string name)
    {
        var scenario = new PayingScenario(name);
        Assert.Equal(scenario.Result, await Pay(new ScenarioNode(scenario), new MemoryJournal()));
        AssertOnce(scenario);
    }

    [Theory, MemberData(nameof(Names))]
    [Trait("Needs", "Time")]
    public async Task An_order_is_paid_at_most_once_when_the_program_is_killed_at_any_request(string name)
    {
        foreach (var (request, arrives) in Enumerable.Range(2, 2 * MostRequests).Select(step => (step / 2, step % 2 == 1)))
        {
            var (scenario, journal) = (new PayingScenario(name), new MemoryJournal());
            if (await Pay(new ScenarioNode(scenario) { Kill = (request, arrives) }, journal) != "killed") break;
            var result = await Pay(new ScenarioNode(scenario), journal);
            Assert.True(result == scenario.Result, $"{result} after request {request}");
            AssertOnce(scenario);
        }
    }

    [Fact]   // another program has read the bytes from the journal and submitted them
    public async Task Bytes_that_a_second_program_has_submitted_are_not_replaced_after_the_signers_first_refusal()
    {
        var (here, there) = (new PayingScenario("a conflict after a 503"), new PayingScenario("nothing fails"));
        var journal = new MemoryJournal();
        var node = new ScenarioNode(here)
        {
            BeforeFirstSubmission = async txid =>
            {
                here.Submit(txid);   // what follows the 503 is a conflict
                Assert.Equal("final", await Pay(new ScenarioNode(there), journal));
            },
        };
        Assert.Equal("final", await Pay(node, journal));
        Assert.Equal(there.Txids, here.Txids);
    }

    [Fact]   // without votes, the first answer with a final rival is no proof yet
    public async Task Send_reports_no_success_for_bytes_whose_first_answer_has_named_a_rival()
    {
        var scenario = new PayingScenario("a node that is behind accepts bytes that are lost");
        using var api = new NodeApi(new Uri("http://127.0.0.1/"), token: null, new SkippingTime(), new ScenarioNode(scenario));
        using var wallet = new BloomWallet(api, _key, new MemoryJournal());
        var payout = await wallet.Send("order 1", new WalletOrder(new Payee(TestBlocks.Bob, 100)), TimeSpan.Zero);
        Assert.Equal(1, scenario.Txids.ToList().IndexOf($"{payout.Parts[0].Transaction.Id}"));
    }

    private static void AssertOnce(PayingScenario scenario)
    {
        Assert.Empty(scenario.Faults);
        Assert.Equal((scenario.Transactions, scenario.Result == "final"), (scenario.Txids.Count, scenario.IsFinal));
    }

    private async Task<string> Pay(ScenarioNode node, IPaymentJournal journal)
    {
        using var api = new NodeApi(new Uri("http://127.0.0.1/"), token: null, new SkippingTime(), node);
        using var wallet = new BloomWallet(api, _key, journal);
        try
        {
            var payout = await wallet.Pay("order 1", new Payee(TestBlocks.Bob, 100));
            Assert.Equal((true, null, "this network has no votes"), (payout.IsFinal, payout.Receipt, payout.Parts[0].WhyNoReceipt));
            return "final";
        }
        catch (PaymentException failure)
        {
            Assert.Equal(failure.Undecided, (await wallet.ListTransactions("order 1")).SingleOrDefault()?.Id);
            return failure.Failure == PaymentFailure.Refused ? "refused" : "undecided";
        }
        catch (KilledException)
        {
            return "killed";
        }
    }

    private sealed class KilledException : Exception;

    /// <summary>A node with one coin, which says about transactions what a scenario says.</summary>
    private sealed class ScenarioNode(PayingScenario scenario) : HttpMessageHandler
    {
        private int _requests, _submissions;

        /// <summary>The request at which the wallet's program is killed, and whether it reaches the node before.</summary>
        public (int Request, bool Arrives) Kill { get; init; }

        public Func<string, Task>? BeforeFirstSubmission { get; init; }

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var isKilled = ++_requests == Kill.Request;
            if (isKilled && !Kill.Arrives) throw new KilledException();
            var path = request.RequestUri!.AbsolutePath.Split('/')[3..];
            var answer = path switch
            {
                ["network"] =>
                    new ScenarioAnswer(200, "application/json", $$"""{"name": "test", "genesis": "{{TestBlocks.Genesis.Hash}}"}"""),
                ["addresses", _, "available"] => new ScenarioAnswer(
                    200, "application/json",
                    $$"""{"available": 1000, "outputs": [{"output": "{{TestBlocks.Somewhere(1)}}", "amount": 1000}]}"""),
                ["transactions"] => await Submit(request.Content!, cancellationToken),
                ["transactions", var txid] when txid == $"{TestBlocks.Somewhere(1).TxId}" => PayingScenario.FindFinal(txid),
                ["transactions", var txid] => scenario.Find(txid),
                ["transactions", _, "receipt"] =>
                    new ScenarioAnswer(404, "application/problem+json", """{"detail": "this network has no votes"}"""),
                _ => throw new InvalidOperationException($"{request.RequestUri} is not expected"),
            };
            if (isKilled && path[0] == "transactions") scenario.LoseAnswer();
            if (isKilled) throw new KilledException();
            if (answer.Status == 0) throw new HttpRequestException("the connection was reset");
            var body = new StringContent(answer.Body, Encoding.UTF8, answer.ContentType);
            return new HttpResponseMessage((HttpStatusCode)answer.Status) { Content = body };
        }

        private async Task<ScenarioAnswer> Submit(HttpContent body, CancellationToken cancellation)
        {
            var signed = await body.ReadFromJsonAsync(ApiJson.Default.SignedTransaction, cancellation);
            Assert.True(Transaction.TryParse(Convert.FromHexString(signed!.Hex!), out var transaction, out _));
            if (_submissions++ == 0 && BeforeFirstSubmission is not null) await BeforeFirstSubmission(transaction.Id.ToString());
            return scenario.Submit(transaction.Id.ToString());
        }
    }
}
