using BloomCoin.Keys;

namespace BloomCoin.Chain.Tests.Keys.Payments;

// An input carries one signature, so an address with a threshold of m can pay only while it has m coins.
public sealed class ThresholdPaymentTests
{
    private static readonly Hash256 Payer = DoubleSha256.Of("payer"u8), Payee = DoubleSha256.Of("payee"u8);

    [Fact]
    public void Every_payment_spends_and_leaves_enough_coins_and_loses_no_unit()
    {
        var (random, made) = (new Random(150), 0);
        for (var round = 0; round < 5000; round++)
        {
            var (threshold, next) = (random.Next(1, 9), random.Next(3) == 0 ? random.Next(1, 9) : 0);
            var purse = new Purse(Enumerable.Range(0, random.Next(12)).Select(at => new SpendableCoin(new(Payer, (uint)at), Draw())));
            var order = new PaymentOrder(Payee, Draw(), PaymentFee.PerByte((ulong)random.Next(3)), Payer)
            {
                Threshold = threshold,
                KeptCoins = next,
            };
            Payment? payment;
            var isMade = (round % 3) switch
            {
                0 => Payment.TryBuild(purse, order, out payment, out _),
                1 => Payment.TryPayAll(purse, order, out payment, out _),
                _ => Payment.TryJoin(purse, order with { Recipient = Payer }, out payment),
            };
            if (purse.Count >= threshold && purse.Largest.First().Amount > order.Amount + 10_000 && round % 3 < 2) Assert.True(isMade);
            if (payment is null) continue;

            made++;
            var (transaction, change) = (payment.Transaction, payment.ListChange());
            Assert.InRange(transaction.Inputs.Count, threshold, purse.Count);
            Assert.InRange(change.Count, Math.Max(threshold > 1 ? threshold : 0, next), 20);
            Assert.Equal(transaction.Outputs.Count(output => output.Address == Payer), change.Count);
            Assert.All(transaction.Outputs, output => Assert.InRange(output.Amount, 1ul, Constants.MaxAmount));
            Assert.Equal(payment.Inputs, transaction.Outputs.Aggregate((UInt128)payment.Fee, (sum, output) => sum + output.Amount));
            Assert.True(payment.Fee >= order.Fee.For(transaction.Bytes.Length));
            Assert.Equal(purse.Count - transaction.Inputs.Count + change.Count, purse.After(payment).Count);
        }

        Assert.InRange(made, 1000, 5000);

        ulong Draw() => random.GetItems<ulong>([1, 90, 700, 5000, 1_000_000, Constants.MaxAmount], 1)[0];
    }

    [Fact]
    public void An_address_with_too_few_coins_is_told_that_anybody_can_add_one()
    {
        var purse = new Purse([new SpendableCoin(new(Payer, 0), 1_000_000)]);
        Assert.False(Payment.TryBuild(purse, new PaymentOrder(Payee, 5, default, Payer) { Threshold = 2 }, out _, out var refusal));
        Assert.Contains($"anybody can add an output by paying 0.00000001 to {Payer}", refusal.Reason, StringComparison.Ordinal);
    }
}
