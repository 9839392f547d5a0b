using BloomCoin.Chain.Rules;
using BloomCoin.Keys;

namespace BloomCoin.Chain.Tests.Keys.Payments;

public sealed class PayeeTests
{
    private const ulong Bloom = Constants.UnitsPerBloom;

    [Fact]   // spec/payments 2
    public void A_payment_has_its_reference_between_the_payee_and_the_change()
    {
        var order = Payee.Order([new(Purses.Bob, Bloom, "INV-42")], PaymentFee.PerByte(1), Purses.Alice);
        Assert.True(Payment.TryBuild(new Purse([Purses.Coin(5 * Bloom, 1)]), order, out var payment, out _));
        var outputs = payment.Transaction.Outputs;
        Assert.Equal([Bloom, 0, payment.Change], outputs.Select(output => output.Amount));
        Assert.Equal(["INV-42", null, null], PaymentReference.ReadAll(outputs));
        Assert.Equal(((ulong)payment.Transaction.Bytes.Length, 4 * Bloom - payment.Fee), (payment.Fee, payment.Change));
        Assert.Null(TransactionRules.Check(payment.Transaction));
    }
}
