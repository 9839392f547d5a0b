using System.Reflection;
using System.Text.Json;
using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Client.Tests.Fakes;
using BloomCoin.Keys;
using BloomCoin.Testing;
using BloomCoin.Wallet;
using BloomCoin.Wallet.Tests;

namespace BloomCoin.Client.Tests.Payments;

/// <summary>Runs the scenarios of all wallets through the Orleans client's interfaces.</summary>
public sealed class WalletScenarioTests
{
    public static TheoryData<string> Names => [.. PayingScenario.Names];

    [Theory, MemberData(nameof(Names))]
    public async Task An_order_is_paid_at_most_once(string name)
    {
        using var key = TestBlocks.VectorKey(0);
        var scenario = new PayingScenario(name);
        var node = Interceptor.Of<IWalletNode>(   // a scenario answers only polls
            new OrleansWalletNode(new ScenarioNode(scenario, key.Address).CreateClient()),
            (method, _) => method == nameof(IWalletNode.WaitUntilFinal) ? Task.FromResult(false) : null);
        using var wallet = new BloomWallet(node, key, new MemoryJournal()) { Time = new SkippingTime() };

        var failure = await Record.ExceptionAsync(() => wallet.Pay("order 1", new Payee(TestBlocks.Bob, 100)));

        var result = failure is null ? "final"
            : Assert.IsType<PaymentException>(failure).Failure == PaymentFailure.Refused ? "refused" : "undecided";
        Assert.Equal(scenario.Result, result);
        Assert.Empty(scenario.Faults);
        Assert.Equal((scenario.Transactions, result == "final"), (scenario.Txids.Count, scenario.IsFinal));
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
    private sealed class ScenarioNode(PayingScenario scenario, Hash256 payer)
    {
        private const int Height = 7;

        private readonly FakeNode _node = new([.. TestBlocks.Chain(10).Select(block => block.Bytes.ToArray())]);
        private readonly Dictionary<Hash256, Transaction> _submitted = [];

        /// <summary>The answer to the last look-up, which the client reads in several calls.</summary>
        private FoundTransactionFacts? _found;

        public IBloomClient CreateClient()
        {
            _node.Own(payer, 1000);
            var parts = new Dictionary<string, object>(StringComparer.Ordinal)
            {
                ["get_Transactions"] = Interceptor.Of<ITransactionsClient>(_node, (_, args) => Submit((TransactionBatch)args[0]!)),
                ["get_Mempool"] = Interceptor.Of<IMempoolClient>(_node, (method, args) => method switch
                {
                    nameof(IMempoolClient.Find) => FindPending(((IReadOnlyList<Hash256>)args[0]!)[0]),
                    nameof(IMempoolClient.FindContested) => Task.FromResult<bool[]>([_found!.Contested == true]),
                    _ => null,
                }),
                ["get_Chain"] = Interceptor.Of<IChainClient>(_node, (method, args) =>
                    method == nameof(IChainClient.FindTransaction) && _submitted.ContainsKey((Hash256)args[0]!)
                        ? Task.FromResult(FindInBlock())
                        : null),
            };
            return Interceptor.Of<IBloomClient>(_node, (method, _) => parts.GetValueOrDefault(method));
        }

        private static Exception Failure(ScenarioAnswer answer) => answer.Status switch
        {
            403 => new UnauthorizedAccessException("this needs the right to pay"),
            429 => new Orleans.Runtime.LimitExceededException("too many calls"),
            503 => new StoreUnavailableException("the database does not answer"),
            _ => new TimeoutException(),
        };

        private void SetFinality(BlockPlaceFacts? block) => _node.Confirm = _ => new(block?.IsFinal() == true ? 2 : 1, 3);

        private async Task<SubmitReport> Submit(TransactionBatch batch)
        {
            await Task.Yield();
            if (batch.Split() is not [var bytes]) return new([]);
            Assert.True(Transaction.TryParse(bytes, out var transaction, out _));
            _submitted[transaction.Id] = transaction;
            var answer = scenario.Submit($"{transaction.Id}");
            if (answer.Status == 200) return new([new(transaction.Id, SubmitOutcome.Accepted, 0, "")]);
            if (answer.Status != 422) throw Failure(answer);
            var problem = JsonSerializer.Deserialize(answer.Body, ApiJson.Default.ProblemFacts)!;
            SetFinality(problem.Rival);
            var outcome = Enum.Parse<SubmitOutcome>(problem.Outcome!);
            return new([new(transaction.Id, outcome, problem.Rule ?? 0, problem.Detail!) { RivalHeight = problem.Rival?.Height }]);
        }

        private async Task<TransactionAnswer> FindPending(Hash256 txid)
        {
            await Task.Yield();
            _found = null;
            if (_submitted.ContainsKey(txid) && scenario.Find($"{txid}") is { Status: not 404 } answer)
            {
                _found = answer.Status == 200
                    ? JsonSerializer.Deserialize(answer.Body, ApiJson.Default.FoundTransactionFacts)
                    : throw Failure(answer);
            }

            return new(TransactionBatch.Of(_found is { Block: null } ? [_submitted[txid].Bytes] : []), 1, []);
        }

        private FoundTransaction? FindInBlock()
        {
            if (_found?.Block is not { } block) return null;
            SetFinality(block);
            var header = TestBlocks.Genesis.Bytes[..BlockHeader.Length].ToArray();
            return new(_submitted[Hash256.Parse(_found.Transaction.Txid)].Bytes.ToArray(), Height, header, _node.Confirm(Height));
        }
    }
}
