using System.Text.Json;
using BloomCoin.Chain.Rules;
using BloomCoin.Chain.Tests.Vectors;

namespace BloomCoin.Chain.Tests;

// spec/payments 2
public sealed class PaymentReferenceTests
{
    private static readonly TransactionOutput Payment = new(5, DoubleSha256.Of("a"u8));

    [Fact]
    public void A_reference_has_the_outputs_of_the_vectors_and_is_read_from_them() => Assert.All(Vectors("references"), one =>
    {
        var text = one.GetProperty("text").GetString()!;
        Assert.True(PaymentReference.TryWrite(text, out var outputs, out var fault), fault);
        Assert.Equal(OutputsOf(one), outputs);
        Assert.Equal(text, PaymentReference.ReadAll([Payment, .. outputs])[0]);
    });

    [Fact]
    public void Other_outputs_of_amount_0_are_no_reference() => Assert.All(
        Vectors("not_references"), one => Assert.All(PaymentReference.ReadAll([Payment, .. OutputsOf(one)]), Assert.Null));

    [Fact]
    public void Each_payee_of_a_transaction_has_a_reference_of_its_own_and_all_rules_accept_it()
    {
        TransactionOutput[] outputs = [Payment, .. Write("one"), Payment, Payment, .. Write(new string('x', 33)), Payment];
        Assert.Equal(["one", null, null, new string('x', 33), null, null, null], PaymentReference.ReadAll(outputs));
        Assert.Null(TransactionRules.Check(Transaction.Create([new(new OutPoint(DoubleSha256.Of("b"u8), 0), default)], outputs)));
    }

    [Fact]
    public void Text_without_a_payment_before_it_belongs_to_nobody() => Assert.All(PaymentReference.ReadAll([.. Write("one"), Payment]), Assert.Null);

    [Theory]
    [InlineData("", "is empty")]
    [InlineData("two\nlines", "has control characters, line breaks or other characters that cannot be seen")]
    [InlineData("\u202egnorw", "has control characters, line breaks or other characters that cannot be seen")]
    [InlineData("\ue000", "has control characters, line breaks or other characters that cannot be seen")]
    public void What_readers_would_not_show_is_not_written(string text, string expected)
    {
        Assert.False(PaymentReference.TryWrite(text, out _, out var fault));
        Assert.Equal(expected, fault);
    }

    [Fact]
    public void Half_of_a_surrogate_pair_is_not_written() => Assert.False(PaymentReference.TryWrite("half " + (char)0xd83d, out _, out _));

    [Fact]
    public void A_reference_has_at_most_128_bytes()
    {
        Assert.Equal(4, Write(new string('é', 64)).Length);
        Assert.False(PaymentReference.TryWrite(new string('é', 64) + "x", out _, out var fault));
        Assert.Equal("has 129 bytes, and the most is 128", fault);
    }

    private static TransactionOutput[] Write(string text) => PaymentReference.TryWrite(text, out var outputs, out var fault) ? outputs : throw new FormatException(fault);

    private static JsonElement.ArrayEnumerator Vectors(string section) => ChainVectors.Money.GetProperty(section).EnumerateArray();

    private static TransactionOutput[] OutputsOf(JsonElement vector) =>
        [.. vector.GetProperty("outputs").EnumerateArray().Select(address => new TransactionOutput(0, Hash256.Parse(address.GetString())))];
}
