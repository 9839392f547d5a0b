using BloomCoin.Chain.Rules;
using BloomCoin.Keys;

namespace BloomCoin.Chain.Tests.Keys.Payments;

public sealed class PaymentTests
{
    private const ulong Bloom = Constants.UnitsPerBloom;

    [Fact]
    public void The_largest_coins_are_spent_first()
    {
        var coins = new[] { Purses.Coin(2 * Bloom, 1), Purses.Coin(5 * Bloom, 2), Purses.Coin(3 * Bloom, 3) };
        var payment = Build(coins, 7 * Bloom, PaymentFee.Fixed(100));
        Assert.Equal([coins[1].Output, coins[2].Output], payment.Transaction.Inputs.Select(input => input.Spends));
        Assert.Equal((100ul, Bloom - 100), (payment.Fee, payment.Change));
    }

    [Fact]   // otherwise two payments that are made at the same time are one transaction, and only one of them is paid
    public void Two_payments_of_the_same_order_from_the_same_coins_are_two_transactions_which_all_rules_accept()
    {
        var payments = Enumerable.Range(0, 1000).Select(_ => Build([Purses.Coin(5 * Bloom, 1)], Bloom, PaymentFee.PerByte(1)).Transaction).ToList();
        Assert.Distinct(payments.Select(payment => payment.Id));
        var coins = new CoinView(_ => CoinState.Unspent(new Coin(5 * Bloom, Purses.Alice, Height: 0, IsCoinbase: false)));
        Assert.All(payments, payment => Assert.Null(TransactionRules.Check(payment) ?? SpendingRules.Check(payment, height: 1, coins, [], out _)));
    }

    [Fact]   // a payment of pending coins depends on other payments
    public void Coins_of_pending_transactions_are_spent_only_if_the_others_do_not_suffice()
    {
        SpendableCoin change = Purses.Coin(9 * Bloom, 1) with { IsPending = true }, small = Purses.Coin(Bloom, 2), medium = Purses.Coin(2 * Bloom, 3);
        Assert.Equal([medium.Output, small.Output], Spent(Build([change, small, medium], 2 * Bloom, PaymentFee.Fixed(1))));
        Assert.Equal([change.Output], Spent(Build([change, small, medium], 4 * Bloom, PaymentFee.Fixed(1))));

        static IEnumerable<OutPoint> Spent(Payment payment) => payment.Transaction.Inputs.Select(input => input.Spends);
    }

    [Fact]   // 16 fixed bytes, 100 per input, 40 per output
    public void A_fee_rate_counts_the_bytes_of_the_signed_transaction()
    {
        var payment = Build([Purses.Coin(5 * Bloom, 1)], Bloom, PaymentFee.PerByte(3));
        Assert.Equal(196, payment.Transaction.Bytes.Length);
        Assert.Equal(3 * 196ul, payment.Fee);
    }

    [Theory]   // with one output the fee is 156, and another output costs 40
    [InlineData(156, 156, 0), InlineData(157, 157, 0), InlineData(196, 196, 0), InlineData(197, 196, 1)]
    public void Change_that_is_worth_less_than_its_output_costs_goes_to_the_miner(ulong over, ulong fee, ulong change)
    {
        var payment = Build([Purses.Coin(Bloom + over, 1)], Bloom, PaymentFee.PerByte(1));
        Assert.Equal((fee, change), (payment.Fee, payment.Change));
    }

    [Fact]
    public void Insufficient_funds_are_reported_with_the_available_and_the_needed_amount() => AssertRefused(
        PaymentFault.InsufficientFunds,
        "the balance is 5.00 coins, and 5.00000001 coins are needed, the fee included",
        [Purses.Coin(2 * Bloom, 1), Purses.Coin(3 * Bloom, 2)],
        5 * Bloom,
        PaymentFee.Fixed(1),
        missing: 1);

    [Fact]
    public void Coins_that_cost_more_than_they_are_worth_do_not_count() => AssertRefused(
        PaymentFault.InsufficientFunds,
        "the balance is 1.00000199 coins (with 2 outputs that are worth less than the fee for spending them), "
        + "and 1.00000156 coins are needed, the fee included",
        [Purses.Coin(Bloom, 1), Purses.Coin(100, 2), Purses.Coin(99, 3)],
        Bloom,
        PaymentFee.PerByte(1),
        missing: 256);   // the fee with a second input

    [Fact]
    public void An_empty_purse_pays_nothing() => AssertRefused(
        PaymentFault.InsufficientFunds,
        "the balance is 0.00 coins, and 0.00000001 coins are needed, the fee included",
        [],
        1,
        PaymentFee.Fixed(0),
        missing: 1);

    [Fact]
    public void An_amount_of_zero_is_rejected() =>
        AssertRefused(PaymentFault.NoAmount, "the amount is zero", [Purses.Coin(Bloom, 1)], 0, PaymentFee.Fixed(0));

    [Fact]   // spec/chain 7.3
    public void An_amount_over_21_million_BLOOM_is_rejected() => AssertRefused(
        PaymentFault.AmountTooLarge, "the amount is 21000000.00000001 coins, and the most is 21000000.00000000",
        [Purses.Coin(Constants.MaxAmount, 1), Purses.Coin(Constants.MaxAmount, 2)], Constants.MaxAmount + 1, PaymentFee.Fixed(0));

    [Fact]   // spec/wire-protocol 2: a TX has at most 100 000 bytes
    public void A_payment_can_have_as_many_inputs_as_fit_in_a_relayed_transaction()
    {
        var payment = Build(Hoard(Payment.MaxInputs), Payment.MaxInputs * 1000ul - 1, PaymentFee.Fixed(0));
        Assert.Equal((999, 1ul), (payment.Transaction.Inputs.Count, payment.Change));
        Assert.InRange(payment.Transaction.Bytes.Length, Payment.MaxLength - 100, Payment.MaxLength);
    }

    [Fact]
    public void A_payment_that_needs_more_inputs_is_rejected() => AssertRefused(
        PaymentFault.TooManyInputs,
        "one transaction of 100000 bytes spends at most 999 outputs, and the largest hold 0.00999000 coins "
        + "where 0.00999001 are needed, the fee included: pay in parts",
        Hoard(Payment.MaxInputs + 1), Payment.MaxInputs * 1000ul + 1, PaymentFee.Fixed(0));

    [Fact]
    public void Insufficient_funds_in_many_coins_are_reported_with_the_total_sum() => AssertRefused(
        PaymentFault.InsufficientFunds, "the balance is 0.012 coins, and 1.00 coins are needed, the fee included",
        Hoard(1200), Bloom, PaymentFee.Fixed(0), missing: 99_002_000);   // the further coin has room for only 998 beside it

    [Fact]   // anyone can send tiny outputs to an address
    public void A_purse_keeps_the_largest_coins_and_the_sum_of_all()
    {
        var purse = new Purse(Enumerable.Range(1, 5000).Select(i => Purses.Coin((ulong)i, i)));
        Assert.Equal(Enumerable.Range(0, 999).Select(i => 5000ul - (ulong)i), purse.Largest.Select(coin => coin.Amount));
        Assert.Equal((5000L, (UInt128)12_502_500), (purse.Count, purse.Total));
    }

    private static IEnumerable<SpendableCoin> Hoard(int count) => Enumerable.Range(1, count).Select(i => Purses.Coin(1000, i));

    private static Payment Build(IEnumerable<SpendableCoin> coins, ulong amount, PaymentFee fee)
    {
        var order = new PaymentOrder(Purses.Bob, amount, fee, Purses.Alice);
        Assert.True(Payment.TryBuild(new Purse(coins), order, out var payment, out var refusal), refusal?.Reason);
        return payment;
    }

    private static void AssertRefused(
        PaymentFault fault, string reason, IEnumerable<SpendableCoin> coins, ulong amount, PaymentFee fee, ulong missing = 0)
    {
        Assert.False(Payment.TryBuild(new Purse(coins), new(Purses.Bob, amount, fee, Purses.Alice), out _, out var refusal));
        Assert.Equal(new PaymentRefusal(fault, reason) { Missing = missing }, refusal);
    }
}
