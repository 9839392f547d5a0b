using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Paying;
using BloomCoin.Wallet.Signing;
using static BloomCoin.Wallet.Tests.Searches;

namespace BloomCoin.Wallet.Tests;

/// <summary>What a call does next. In a script, each line has what the call learns, and then the step that follows.</summary>
public sealed class OrderStepTests : IDisposable
{
    private static readonly string[] Claims = ["own", "other", "cancellation"], States = ["pending", "in a block", "final"];

    private readonly PrivateKey _key = TestBlocks.VectorKey(0);

    public void Dispose() => _key.Dispose();

    [Theory]
    [InlineData("""
        pay 1 part                        -> read funds 0
        funds                             -> sign 0
        0 own pending                     -> await 0, all sent
        next round                        -> look up
        looked up; 0 own final            -> Done
        """)]
    [InlineData("""
        pay 2 parts; funds                -> sign 0
        0 own pending                     -> read funds 1
        funds for 1                       -> await 0
        funds for 1 with change           -> sign 1
        1 own pending                     -> await 1, all sent
        """)]
    [InlineData("""
        pay 1 part; funds poor            -> Doubtful
        funds poor of all, behind         -> fail: the node is behind
        funds poor of all, lower          -> Waiting
        funds poor of all, with a claim   -> Waiting
        funds poor of all                 -> refuse: the balance is 0.000001 coins
        """)]
    [InlineData("""
        pay 1 part; sent 0                -> look up
        looked up                         -> submit 0 again
        refused 0                         -> read funds 0
        funds poor of all                 -> submit 0 again
        lost 0                            -> refuse: the balance is 0.000001 coins
        """)]
    [InlineData("""
        pay 1 part; funds without rule    -> Doubtful
        funds without rule of all         -> refuse: this network does not remember ids
        0 own final                       -> Done
        """)]
    [InlineData("""
        pay 1 part; funds taken           -> await others
        0 other pending                   -> await 0
        0 other final                     -> yield
        """)]
    [InlineData("""
        cancel                            -> look up
        looked up; 0 own pending          -> read funds 0
        funds                             -> outbid 0
        outbid                            -> await 0
        0 own final                       -> Done
        """)]
    public void A_call_follows_its_script(string script)
    {
        var call = new Call(_key);
        foreach (var line in script.Split('\n').Select(line => line.Split("->", StringSplitOptions.TrimEntries)))
        {
            Array.ForEach(line[0].Split("; "), call.Learn);
            Assert.StartsWith($"{line[0]}: {line[1]}", $"{line[0]}: {Describe(call.Decide())}", StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Whatever_a_call_knows_it_signs_refuses_and_ends_only_as_the_specification_allows()
    {
        var seen = new HashSet<Type>();
        Search((random, _) =>
        {
            var call = new Call(_key);
            call.Learn("pay 2 parts");
            call.Learn("looked up");
            for (var number = 0; number < 2; number++)
            {
                if (random.Next(2) == 0) call.Learn($"{number} {Draw(["own", .. Claims])} {Draw(States)}");
                if (random.Next(4) > 0) continue;
                call.Learn($"sent {number}");
                call.Learn($"{Draw("refused", "lost")} {number}");
            }

            call.Learn($"funds for {random.Next(2)} {Draw("", "poor", "taken", "with change", "without rule")} {Draw("", "of all")}"
                + Draw("", "", ", behind", ", lower"));
            var (next, claims, funds) = (call.Decide(), call.Facts.Claims, call.Facts.Funds!);
            seen.Add(next.GetType());
            if (next is Next.Sign(var part, var plan))
            {
                Assert.True(claims[part] is null && funds.Name == claims.NameOf(part) && funds.List.HasRule);
                Assert.True(part == 0 || (call.Goal.IsPaidBy(0, claims[0])
                    && (claims[0]!.IsFinal || plan.Steps[0].Payment.Transaction.Inputs.Any(one => one.Spends.TxId == claims[0]!.Txid))));
            }

            if (next is Next.Refuse)
            {
                Assert.True(funds is { IsOfAll: true, IsBehind: false, WhyBehind: null });
                Assert.Null(call.Facts.FindOpen(claims[0] is null ? 0 : 1));
            }

            if (next is Next.Yield(var other)) Assert.True(other.IsFinal && claims[0]!.IsFinal);
            Assert.Equal(
                Enumerable.Range(0, 2).All(number => call.Goal.IsPaidBy(number, claims[number]) && claims[number]!.IsFinal),
                next is Next.EndRound { Outcome: Outcome.Done });

            string Draw(params string[] choices) => choices[random.Next(choices.Length)];
        }, seeds: 3000);
        Assert.Superset(new HashSet<Type> { typeof(Next.Sign), typeof(Next.Refuse), typeof(Next.Yield), typeof(Next.SubmitAgain) }, seen);
    }

    private static string Describe(Next next) => next switch
    {
        Next.LookUp => "look up",
        Next.ReadFunds(var number) => $"read funds {number}",
        Next.Sign(var number, _) => $"sign {number}",
        Next.SubmitAgain(var sent) => $"submit {sent.Number} again",
        Next.Outbid(var number, not null) => $"outbid {number}",
        Next.Await(var number, var isSent) => $"await {number}{(isSent ? ", all sent" : "")}",
        Next.AwaitOthers => "await others",
        Next.EndRound(var outcome, _, var failure) => failure is null ? $"{outcome}" : $"fail: {failure.Message}",
        Next.Yield => "yield",
        Next.Refuse(var refusal) => $"refuse: {refusal.Message}",
        _ => $"{next}",
    };

    private sealed class Call(PrivateKey key)
    {
        private static readonly WalletOrder Short = new(new Payee(TestBlocks.Bob, 1000)),
            Long = new(Enumerable.Repeat(Short.Payees[0], 201));

        private CoinStock _stock = CoinStock.Idle;

        public OrderGoal Goal { get; private set; } = null!;

        public OrderFacts Facts { get; } = new(new("x"));

        public Next Decide() => new OrderStep(Goal, Facts, _stock).Decide();

        public void Learn(string fact)
        {
            var words = fact.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            var number = words.Contains("1") ? 1 : 0;
            switch (words)
            {
                case ["pay", var parts, _]:
                    var order = parts == "1" ? Short : Long;
                    var all = Enumerable.Range(0, order.Payees.Count);
                    Goal = new(order, new(key.Address, [key]), 7) { Parts = Marks.Split("x", order, all) };
                    break;
                case ["cancel"]:
                    Goal = new(DraftContent.OwnOrder(key.Address), new(key.Address, [key]), 7) { Cancels = true };
                    break;
                case ["next", "round"]: (Facts.IsLookedUp, Facts.Funds) = (false, null); break;
                case ["looked", "up"]: Facts.IsLookedUp = true; break;
                case ["outbid"]: Facts.HasOutbid = true; break;
                case ["sent", _]:
                    Facts.Sent.Add(new(number, ClaimOf(number, "own").Transaction!, 0) { IsOpen = true, IsCurrent = true });
                    break;
                case ["refused", _]: Facts.Sent[^1].IsCurrent = false; break;
                case ["lost", _]: (Facts.Sent[^1].IsCurrent, Facts.Sent[^1].IsOpen) = (false, false); break;
                case ["funds", ..]: LearnFunds(fact, number); break;
                default:
                    var block = words[2] == "pending" ? null : new BlockPlaceFacts(5, "", new(words[2] == "final" ? 2 : 1, 3, 2));
                    Facts.Claims.Set(number, ClaimOf(number, words[1]) with { Block = block });
                    break;
            }
        }

        private void LearnFunds(string fact, int number)
        {
            var coin = new OutPoint(Has("with change") ? Facts.Claims[0]?.Txid ?? default : TestBlocks.Alice, 3);
            var amount = Has("poor") ? 100ul : 100_000_000;
            var funds = new AvailableFacts($"{key.Address}", 5, amount, 0, 0, [new($"{coin}", amount, false)]);
            (_stock, Facts.IsLookedUp) = (new(_ => Has("taken")), true);
            Facts.Funds = new(Facts.Claims.NameOf(number), new(funds with { MustWait = Has("without rule") }, key.Address))
            {
                Claim = Has("with a claim") ? ClaimOf(number, "own") : null,
                IsOfAll = Has("of all"),
                IsBehind = Has("lower"),
                WhyBehind = Has("behind") ? "the node is behind" : null,
            };

            bool Has(string words) => fact.Contains(words, StringComparison.Ordinal);
        }

        private Claim ClaimOf(int number, string kind)
        {
            var part = Goal.Cancels ? Marks.Split("x", Short, [0])[0] : Goal.Parts[number];
            var mark = part.Mark with { Digest = kind == "cancellation" ? Marks.Cancelled : part.Mark.Digest };

            // Another order may copy the digest, so only the outputs prove anything.
            var outputs = part.Payees.Select(payee => new TransactionOutput(kind == "own" ? payee.Amount : 1, payee.Address));
            var transaction = Transaction.Create([new(TestBlocks.Somewhere((byte)number), default)], [mark.ToOutput(), .. outputs]);
            return new(key.Address, transaction.Id, mark.Digest, Block: null) { Transaction = transaction, Fee = 200 };
        }
    }
}
