using BloomCoin.Keys;
using CsCheck;

namespace BloomCoin.Chain.Tests.Keys.Payments;

// spec/payments 3
public sealed class PaymentRequestTests
{
    private const string Address = "F8ec1bCAc79f0864e618e456fC0937A99840fCf7F0aB9335E312AE888c1C2d20",
    Link = $"bloom:{Address}?reference=INV-42&network=73552790&amount=12.5";

    [Fact]
    public void A_link_is_written_and_read_without_loss()
    {
        var request = new PaymentRequest(Hash256.Parse(Address)) { Amount = 1_250_000_000, Reference = "INV-42", Network = "73552790" };
        Assert.Equal(Link, request.ToString());
        Assert.Equal(request, Read(Link));
        request = request with { Reference = "50 % + ½ & more?=#é" };
        Assert.Equal(request, Read(request.ToString()));
    }

    [Theory]
    [InlineData(Address)]
    [InlineData($"bloom:{Address}")]
    [InlineData($"BLOOM:{Address}?")]
    [InlineData($"bloom:{Address}?label=Shop&message")]   // unknown parameters do not matter
    public void An_address_alone_is_enough(string text) => Assert.Equal(new PaymentRequest(Hash256.Parse(Address)), Read(text));

    [Fact]
    public void A_plus_is_a_plus_and_parameters_have_any_order() => Assert.Equal(
        new PaymentRequest(Hash256.Parse(Address)) { Amount = 100_000_000, Reference = "a+b c" }, Read($"bloom:{Address}?reference=a+b%20c&amount=1"));

    [Theory]
    [InlineData($"bloom:{Address}?amount=1&amount=1", "has amount twice")]
    [InlineData($"bloom:{Address}?x=1&x=2", "has x twice")]
    [InlineData($"bloom:{Address}?req-until=2030", "requires req-until, which this program does not know")]
    [InlineData($"bloom:{Address}?amount=1,5", "has the amount 1,5, which is not an amount in coins with up to 8 decimals, as in 1.5")]
    [InlineData($"bloom:{Address}?reference=a%0Ab", "cannot be used: its reference has control characters, line breaks or other characters that cannot be seen")]
    [InlineData($"bloom:{Address}?network=devnet", "has the network devnet, which is not 8 hexadecimal digits")]
    [InlineData($"bloom:{Address}?amount=1&amp;reference=7", "has amp;reference, which should be reference")]
    [InlineData($"bloom:{Address}?amount=1&#38;network=73552790", "has #38;network, which should be network")]
    [InlineData($"bloom:{Address}?Reference=7", "has Reference, which should be reference")]
    [InlineData($"bloom:{Address}?ref=7", "has ref, which should be reference")]
    [InlineData($"bloom:{Address}?refrence=7", "has refrence, which should be reference")]
    [InlineData($"bloom:{Address}?ammount=7", "has ammount, which should be amount")]
    [InlineData($"bloom:{Address}?amuont=7", "has amuont, which should be amount")]
    [InlineData($"bloom:{Address}??network=73552790", "has ?network, which should be network")]
    [InlineData($"bloom:{Address}?REQ-until=2030", "requires REQ-until, which this program does not know")]
    [InlineData($"bloom:{Address}?reference=M%FCller", "has a reference whose letters are not in UTF-8")]
    [InlineData("bloom:f8ec", "names nobody to pay: f8ec is not an address of 64 hexadecimal digits")]
    public void A_faulty_link_is_refused_with_the_reason(string link, string expected)
    {
        Assert.False(PaymentRequest.TryParse(link, out _, out var fault));
        Assert.Equal(expected, fault);
    }

    [Fact]
    public void What_the_payer_says_may_complete_a_link_but_not_contradict_it()
    {
        var request = Read(Link);
        Assert.True(request.TryComplete(null, null, out var payee, out _));
        Assert.Equal(new Payee(request.Address, 1_250_000_000, "INV-42") { Network = "73552790" }, payee);
        Assert.True(request.TryComplete(1_250_000_000, "INV-42", out _, out _));
        AssertRefused(request, 1_000_000_000, null, "the link asks for 12.50000000 coins, not for 10.00000000");
        AssertRefused(request, null, "INV-43", "the link has another reference: INV-42");
        AssertRefused(Read(Address), null, null, "the amount is missing");
        AssertRefused(Read(Address), 1, new string('x', 129), "the reference has 129 bytes, and the most is 128");

        static void AssertRefused(PaymentRequest request, ulong? amount, string? reference, string expected)
        {
            Assert.False(request.TryComplete(amount, reference, out _, out var fault));
            Assert.Equal(expected, fault);
        }
    }

    [Fact]
    public void Every_written_link_reads_back_and_cannot_be_paid_when_a_shell_has_cut_it() =>
        Gen.Select(Gen.ULong[1, Constants.MaxAmount], Gen.String[Gen.Char["aZ09 &=?#%+;'\"é€"], 1, 40]).Seeded().Sample(
            (amount, reference) =>
            {
                var request = new PaymentRequest(Hash256.Parse(Address)) { Amount = amount, Reference = reference, Network = "73552790" };
                var link = request.ToString();
                Assert.Equal(request, Read(link));
                Assert.DoesNotContain('\'', link);   // it would end the quotes around the link
                foreach (var end in Enumerable.Range(0, link.Length).Where(at => link[at] == '&'))
                    Assert.False(Read(link[..end]).TryComplete(null, null, out _, out _));
            },
            iter: 300, threads: 1);

    [Fact]
    public void The_fast_check_of_a_payee_agrees_with_that_of_the_chain()
    {
        var (random, bytes, accepted) = (new Random(46), new byte[Hash256.Length], 0);
        string[] ofSmallOrder =
            [new('0', 64), "01" + new string('0', 62), "c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a"];
        foreach (var text in Enumerable.Range(0, 400).Select(_ => Next()).Concat(ofSmallOrder))
        {
            var isKey = AddressText.TryParsePayee(text, out _, out _);
            Assert.True(isKey == PaymentRequest.TryParse(text, out _, out _), text);
            if (isKey) accepted++;
        }

        Assert.InRange(accepted, 10, 50);   // one number in 16

        string Next()
        {
            random.NextBytes(bytes);
            return Convert.ToHexStringLower(bytes);
        }
    }

    private static PaymentRequest Read(string text) => PaymentRequest.TryParse(text, out var request, out var fault) ? request : throw new FormatException(fault);
}
