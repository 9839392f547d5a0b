using System.Reflection;
using System.Text.Json;
using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Client.Facts;
using BloomCoin.Client.Tests.Fakes;
using BloomCoin.Keys;
using BloomCoin.Testing;
using BloomCoin.Wallet;
using BloomCoin.Wallet.Tests;

namespace BloomCoin.Client.Tests.Payments;

/// <summary>Runs the scenarios of all wallets through the Orleans client's interfaces.</summary>
public sealed class WalletScenarioTests
{
    public static TheoryData<string> Names => [.. OrderScenario.Names];

    [Theory, MemberData(nameof(Names))]
    public async Task An_order_is_paid_at_most_once(string name)
    {
        using var key = TestBlocks.VectorKey(0);
        var payee = new Payee(TestBlocks.Bob, 100);
        var scenario = new OrderScenario(name, key.Address, payee.Address, payee.Amount);
        var node = Interceptor.Of<IWalletNode>(   // a scenario answers only polls
            new OrleansWalletNode(new ScenarioNode(scenario, key.Address).CreateClient()),
            (method, _) => method == nameof(IWalletNode.WaitUntilFinal) ? Task.FromResult<FinalPlace?>(null) : null);
        using var wallet = new BloomWallet(node, key) { Time = new SkippingTime(), Random = new Random(1) };

        Assert.Equal(scenario.Result, await ScenarioRun.End(wallet, scenario, payee));
        Assert.Empty(scenario.Faults);
        Assert.Equal(scenario.Result is not ("refused" or "undecided"), scenario.IsFinal);
    }

    [Theory, InlineData(false), InlineData(true)]   // every wallet reads an answer without must_wait as "the network has the rule"
    public void The_answer_of_an_earlier_silo_that_names_a_coin_tells_the_payer_to_wait(bool namesCoin)
    {
        var coin = new AvailableOutput(new OutPoint(TestBlocks.Bob, 0), 5, IsPending: false);
        var funds = new OrderFunds(new(1, 5, 0, 0, [coin]), []) { MustSpend = namesCoin ? coin : null };
        var facts = AvailableFacts.Of($"{TestBlocks.Alice}", funds);
        Assert.Equal((namesCoin, null), (facts.MustWait == true, facts.MustSpend));
    }

    /// <summary>Passes the calls of an interface on, except those for which a function has an answer.</summary>
    public class Interceptor : DispatchProxy
    {
        private (object Target, Func<string, object?[], object?> Answer) _to;

        public static T Of<T>(T target, Func<string, object?[], object?> answer)
            where T : class
        {
            var proxy = Create<T, Interceptor>();
            ((Interceptor)(object)proxy)._to = (target, answer);
            return proxy;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            _to.Answer(targetMethod!.Name, args!) ?? targetMethod.Invoke(_to.Target, BindingFlags.DoNotWrapExceptions, null, args, null);
    }

    /// <summary>Turns the scenario's answers into the verdicts and failures of the grains.</summary>
    private sealed class ScenarioNode(OrderScenario scenario, Hash256 payer)
    {
        private readonly FakeNode _node = new([.. TestBlocks.Chain(10).Select(block => block.Bytes.ToArray())]);

        public IBloomClient CreateClient()
        {
            var parts = new Dictionary<string, object>(StringComparer.Ordinal)
            {
                ["get_Transactions"] = Interceptor.Of<ITransactionsClient>(_node, (_, args) => Submit((TransactionBatch)args[0]!)),
                ["get_Mempool"] = Interceptor.Of<IMempoolClient>(_node, (method, args) =>
                    method == nameof(IMempoolClient.Find) ? Read(((IReadOnlyList<Hash256>)args[0]!)[0]) : null),
                ["get_Ledger"] = Interceptor.Of<ILedgerClient>(_node, (method, args) => method switch
                {
                    nameof(ILedgerClient.FindClaims) => FindClaims((UInt128[])args[1]!),
                    nameof(ILedgerClient.GetOrderFunds) => GetFunds((UInt128[])args[1]!),
                    _ => null,
                }),
            };
            return Interceptor.Of<IBloomClient>(_node, (method, _) => parts.GetValueOrDefault(method));
        }

        private static FoundClaim Convert(ClaimFacts claim) => new(
            Mark.ReadHalf(System.Convert.FromHexString(claim.Name)), Mark.ReadHalf(System.Convert.FromHexString(claim.Digest)),
            Hash256.Parse(claim.Txid))
        {
            Block = claim.Block is { } block
                ? new(block.Height, TestBlocks.Genesis.Bytes[..BlockHeader.Length].ToArray(), 0, 0, null, new(block.IsFinal() ? 2 : 1, 3))
                : null,
        };

        private static AvailableOutput Convert(AvailableOutputFacts coin) =>
            new(Wallet.Paying.Funds.Convert(coin).Output, coin.Amount, coin.Pending);

        private static Exception Failure(OrderAnswer answer) => answer.Status switch
        {
            403 => new UnauthorizedAccessException("this needs the right to pay"),
            429 => new Orleans.Runtime.LimitExceededException("too many calls"),
            503 => new StoreUnavailableException("the database does not answer"),
            _ => new TimeoutException(),
        };

        private async Task<byte[]> Get(string route)
        {
            await Task.Yield();
            var answer = scenario.Answer("GET", $"/api/v1/{route}", body: null)!;
            return answer.Status == 200 ? answer.Body : throw Failure(answer);
        }

        private Task<byte[]> LookUp(string route, UInt128[] names) =>
            Get($"addresses/{payer}/{route}?names={string.Join(',', names.Select(Mark.ToText))}");

        private async Task<FoundClaim[]> FindClaims(UInt128[] names) =>
            [.. JsonSerializer.Deserialize(await LookUp("claims", names), ApiJson.Default.ClaimsFacts)!.Claims.Select(Convert)];

        private async Task<OrderFunds> GetFunds(UInt128[] names)
        {
            var facts = JsonSerializer.Deserialize(await LookUp("available", names), ApiJson.Default.AvailableFacts)!;
            var claims = facts.Claims ?? throw new OrleansException("this silo lacks the method");
            return new(new(facts.Height, facts.Available, 0, 0, [.. facts.Outputs.Select(Convert)]), [.. claims.Select(Convert)])
            {
                MustSpend = facts.MustSpend is { } named ? Convert(named) : null,
                MustWait = facts.MustWait == true,
            };
        }

        private async Task<TransactionAnswer> Read(Hash256 txid) =>
            new(TransactionBatch.Of([await Get($"transactions/{txid}/raw")]), 1, []);

        private async Task<SubmitReport> Submit(TransactionBatch batch)
        {
            await Task.Yield();
            if (batch.Split() is not [var bytes]) return new([]);
            Assert.True(Transaction.TryParse(bytes, out var transaction, out _));
            var answer = scenario.Answer("POST", "/api/v1/transactions", $$"""{"hex": "{{System.Convert.ToHexString(bytes.Span)}}"}""")!;
            if (answer.Status == 200) return new([new(transaction.Id, SubmitOutcome.Accepted, 0, "")]);
            if (answer.Status != 422) throw Failure(answer);
            var problem = JsonSerializer.Deserialize(answer.Body, ApiJson.Default.ProblemFacts)!;
            var outcome = Enum.Parse<SubmitOutcome>(problem.Outcome!);
            return new([new(transaction.Id, outcome, problem.Rule ?? 0, problem.Detail!) { RivalHeight = problem.Rival?.Height }]);
        }
    }
}
