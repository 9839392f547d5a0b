using BloomCoin.Chain.Rules;
using BloomCoin.Keys;

namespace BloomCoin.Chain.Tests.Keys.Payments;

public sealed class PayeeTests
{
    private const ulong Bloom = Constants.UnitsPerBloom;

    [Fact]   // spec/payments 2
    public void A_payment_has_its_reference_between_the_payee_and_the_change()
    {
        Assert.True(Payee.TryPay(new Purse([Purses.Coin(5 * Bloom, 1)]), [new(Purses.Bob, Bloom, "INV-42")], PaymentFee.PerByte(1), Purses.Alice, out var payment, out _, out _));
        var outputs = payment.Transaction.Outputs;
        Assert.Equal([Bloom, 0, payment.Change], outputs.Select(output => output.Amount));
        Assert.Equal(["INV-42", null, null], PaymentReference.ReadAll(outputs));
        Assert.Equal(((ulong)payment.Transaction.Bytes.Length, 4 * Bloom - payment.Fee), (payment.Fee, payment.Change));
        Assert.Null(TransactionRules.Check(payment.Transaction));
    }

    [Theory]
    [InlineData(1, 3)]       // one large coin: 1247 payees with a reference fit into 100 000 bytes
    [InlineData(4000, 8)]    // the money is in many coins, which need room too
    public void Many_payees_are_paid_by_few_transactions_in_their_order(int coins, int most)
    {
        var payees = Enumerable.Range(0, 3000).Select(i => new Payee(Purses.Bob, Bloom / 10 + (ulong)i, $"salary {i}")).ToList();
        var purse = new Purse(Enumerable.Range(0, coins).Select(i => Purses.Coin(400 * Bloom / (ulong)coins, i)));

        var (paid, transactions) = (new List<string?>(), 0);
        while (paid.Count < payees.Count)
        {
            Assert.True(Payee.TryPay(purse, payees[paid.Count..], PaymentFee.PerByte(1), Purses.Alice, out var payment, out var count, out var refusal), refusal?.Reason);
            Assert.InRange(payment.Transaction.Bytes.Length, 1, Payment.MaxLength);
            var references = PaymentReference.ReadAll(payment.Transaction.Outputs).Where(text => text is not null).ToList();
            Assert.Equal(count, references.Count);
            paid.AddRange(references);
            (purse, transactions) = (purse.After(payment), transactions + 1);
        }

        Assert.Equal(payees.Select(payee => payee.Reference), paid);
        Assert.InRange(transactions, 1, most);
    }
}
