using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Paying;
using BloomCoin.Wallet.Signing;
using static BloomCoin.Wallet.Tests.Searches;

namespace BloomCoin.Wallet.Tests;

/// <summary>The choice of coins, for random coins, orders, signers and loads.</summary>
public sealed class CoinPlanTests : IDisposable
{
    private readonly PrivateKey[] _keys = [.. Enumerable.Range(0, 3).Select(TestBlocks.VectorKey)];

    private Hash256 Address => _keys[0].Address;

    public void Dispose() => Array.ForEach(_keys, key => key.Dispose());

    [Fact]
    public void A_plan_pays_each_part_from_free_coins_at_the_fee_and_is_refused_only_for_lack_of_money()
    {
        var kinds = new HashSet<string>();
        Search((random, _) =>
        {
            var (list, wish, stock) = Draw(random);
            var plan = CoinPlan.Of(list, wish, stock);
            Assert.Equal(IdsOf(plan), IdsOf(CoinPlan.Of(list, wish, stock)));
            kinds.Add(plan.Shortfall is { } lack ? lack.Obstacle ?? "poor" : $"{Math.Min(plan.Steps.Count, 2)}");
            if (plan.Shortfall is null) AssertPays(list, wish, stock, plan);
            if (plan.Shortfall == Shortfall.Taken) Assert.Contains(list.Coins, coin => stock.IsTaken(coin.Output));
            if (plan.Shortfall is not { Obstacle: null }) return;

            // No choice can cost more than spending every coin, and a transaction of the greatest length for each part.
            var fees = wish.FeeAt(list).For((100 * list.Coins.Length) + 10_000) * (uint)wish.Parts.Count;
            Assert.True(list.Coins.Length < list.Signers.Threshold || list.Listed < Funds.Sum(wish.Order.Payees) + fees + 10);
        }, seeds: 1500);
        Assert.Equal(["1", "2", "poor", Shortfall.Taken.Reason], kinds.Order(StringComparer.Ordinal));

        static IEnumerable<Hash256> IdsOf(CoinPlan plan) => plan.Steps.Select(step => step.Payment.Transaction.Id);
    }

    [Fact]
    public void One_coin_of_the_missing_amount_pays_a_refused_order_and_little_is_left()
    {
        var refusals = 0;
        Search((random, _) =>
        {
            var (list, wish, _) = Draw(random);
            if (CoinPlan.Of(list, wish, CoinStock.Idle).Shortfall is not { } lack) return;
            var more = ListOf([.. list.Coins, new(new(TestBlocks.Bob, 0), (ulong)lack.Missing!.Value)], list.Signers.Threshold);
            var plan = CoinPlan.Of(more, wish, CoinStock.Idle);
            Assert.Null(plan.Shortfall);
            refusals++;
            var most = wish.Parts.Count == 1 ? 1000ul : 3000ul;
            if (list.Coins.Length >= list.Signers.Threshold) Assert.InRange(plan.Steps[^1].Payment.Change, 0ul, most);
        }, seeds: 3000);
        Assert.InRange(refusals, 200, 2800);
    }

    [Fact]
    public void The_parts_of_an_order_cost_what_was_estimated_whenever_blocks_come() => Search((random, _) =>
    {
        var (list, wish, _) = Draw(random);
        var planned = CoinPlan.Of(list, wish, CoinStock.Idle);
        var (coins, before, fees) = (list.Coins.ToList(), (Hash256?)null, UInt128.Zero);
        if (planned.Shortfall is not null || coins.Exists(coin => coin.IsPending)) return;
        foreach (var part in wish.Parts)
        {
            var now = wish with { Parts = before is null ? wish.Parts : [part], Follows = before };
            var payment = CoinPlan.Of(ListOf(coins, list.Signers.Threshold), now, CoinStock.Idle).Steps[0].Payment;
            coins.RemoveAll(coin => payment.Transaction.Inputs.Any(input => input.Spends == coin.Output));
            coins.AddRange(payment.ListChange().Select(coin => coin with { IsPending = random.Next(2) == 0 }));
            (before, fees) = (payment.Transaction.Id, fees + payment.Fee);
        }

        Assert.Equal(planned.ToEstimate(list, wish).Fee, fees);
    }, seeds: 500);

    private void AssertPays(CoinList list, CoinWish wish, CoinStock stock, CoinPlan plan)
    {
        var free = list.Coins.Where(coin => !stock.IsTaken(coin.Output)).ToDictionary(coin => coin.Output, coin => coin.Amount);
        Assert.Equal(wish.Parts, plan.Steps.Select(step => step.Part));
        Hash256? before = null;
        foreach (var (payment, part) in plan.Steps)
        {
            var (transaction, spent) = (payment.Transaction, UInt128.Zero);
            foreach (var input in transaction.Inputs)
            {
                Assert.True(free.Remove(input.Spends, out var amount), "a coin is not free");
                spent += amount;
            }

            Assert.Equal(spent, Funds.Sum(transaction.Outputs) + payment.Fee);
            Assert.Equal(Funds.Sum(part!.Payees), Funds.Sum(transaction.Outputs.Where(output => output.Address != Address)));
            Assert.True(new Claim(Address, transaction.Id, Mark.Of(transaction)!.Value.Digest, null) { Transaction = transaction }
                .Pays(part, paysAll: false));
            var fee = wish.FeeAt(list);
            Assert.InRange(payment.Fee, fee.For(transaction.Bytes.Length), fee.For(transaction.Bytes.Length + TransactionOutput.Length));
            Assert.True(transaction.Inputs.Count >= list.Signers.Threshold);
            Assert.True(before is null || transaction.Inputs.Any(input => input.Spends.TxId == before), "a part does not follow");
            foreach (var coin in payment.ListChange()) free.Add(coin.Output, coin.Amount);
            before = transaction.Id;
        }
    }

    private (CoinList, CoinWish, CoinStock) Draw(Random random)
    {
        var (bits, pending, taken) = (random.Next(8, 30), random.GetItems([0, 0, 30], 1)[0], random.GetItems([0, 0, 50, 100], 1)[0]);
        var coins = Enumerable.Range(0, random.GetItems([1, 2, 5, 40], 1)[0]).Select(at =>
            new SpendableCoin(new(TestBlocks.Alice, (uint)at), (ulong)random.Next(1, 1 << random.Next(4, bits)))
            {
                IsPending = random.Next(100) < pending,
            }).ToList();
        var payees = Enumerable.Range(0, random.GetItems([1, 1, 1, 3, 450], 1)[0])
            .Select(_ => new Payee(TestBlocks.Bob, (ulong)random.Next(1, 1 << random.Next(1, 16))));
        var fee = random.GetItems<PaymentFee?>([null, PaymentFee.PerByte(3), PaymentFee.Fixed(900)], 1)[0];
        var order = new WalletOrder(payees) { Fee = fee };
        var wish = new CoinWish(order, Marks.Split("x", order, Enumerable.Range(0, order.Payees.Count)), new Keyring(Address, _keys), 7);
        var others = coins.Where(_ => random.Next(100) < taken).Select(coin => coin.Output).ToHashSet();
        var stock = new CoinStock(others.Contains, random.GetItems([1, 1, 500], 1)[0], 0, random.Next(2) * 50, (uint)random.Next());
        return (ListOf(coins, random.Next(1, 3)), wish, stock);
    }

    private CoinList ListOf(List<SpendableCoin> coins, int threshold)
    {
        var outputs = coins.Order(SpendableCoin.LargestFirst)
            .Select(coin => new AvailableOutputFacts($"{coin.Output}", coin.Amount, coin.IsPending)).ToList();
        var signers = new SignersFacts(threshold, [.. _keys.Select(key => $"{key.PublicKey}")]);
        return new(new($"{Address}", 1, (ulong)Funds.Sum(coins), 0, 0, outputs) { Signers = signers }, Address);
    }
}
