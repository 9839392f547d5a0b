using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Cli.Tests.Fakes;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Tests.Commands;

/// <summary>References and payment links (spec/payments 2 and 3), from the request to the history.</summary>
[Trait("Needs", "Time")]
public sealed class ReferenceTests : IDisposable
{
    private const ulong Bloom = 100_000_000;

    private static readonly string Devnet = ChainParameters.Devnet.GenesisHash.ToString()[..8];

    private readonly FakeNode _node = new([.. TestBlocks.Chain(10).Select(block => block.Bytes.ToArray())]);
    private readonly PrivateKey _key = TestBlocks.VectorKey(0);
    private readonly TestApp _app;

    public ReferenceTests()
    {
        _app = new(_node);
        KeyFile.Create(_app.PathOf("my.key"), _key);
        _node.Own(_key.Address, 50 * Bloom);
    }

    public void Dispose()
    {
        _key.Dispose();
        _app.Dispose();
    }

    [Fact]
    public async Task A_requested_payment_has_the_amount_and_the_reference_of_its_link()
    {
        Assert.Equal(0, await _app.Run("request", TestApp.Bob, "12.50", "--reference", "INV-42"));
        var link = _app.Output.Trim();
        Assert.Equal($"bloom:{AddressText.Format(TestBlocks.Bob)}?reference=INV-42&network={Devnet}&amount=12.5", link);

        using var payer = new TestApp(_node);
        Assert.Equal(0, await payer.RunInTime("pay", _app.PathOf("my.key"), link, "--no-wait"));
        Assert.Equal(("12.50000000 BLOOM", "INV-42"), (payer.Fact("amount"), payer.Fact("reference")));

        using var reader = new TestApp(_node);
        Assert.Equal(0, await reader.Run("tx", payer.Fact("txid")!));
        Assert.Contains($"  output         {TestBlocks.Bob} 12.50000000 BLOOM{Environment.NewLine}  reference      INV-42{Environment.NewLine}  output         {_key.Address}", reader.Output, StringComparison.Ordinal);
        Assert.Equal(0, await reader.Run("history", TestBlocks.Bob.ToString()));
        Assert.EndsWith($"  {_key.Address}  INV-42     {payer.Fact("txid")}", reader.Output.TrimEnd(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("?amount=1&network=00000000", "", 1, "the payment link is for the network 00000000, and this node is on devnet, ")]
    [InlineData("?amount=1", "2", 2, "the link asks for 1.00000000 coins, not for 2.00000000")]
    [InlineData("", "", 2, "the amount is missing")]
    public async Task A_link_that_cannot_be_meant_is_refused(string parameters, string amount, int code, string error)
    {
        Assert.Equal(code, await _app.Run(["pay", _app.PathOf("my.key"), $"bloom:{TestApp.Bob}{parameters}", .. amount.Length > 0 ? [amount] : Array.Empty<string>()]));
        Assert.StartsWith($"bloom: {error}", _app.Error.TrimEnd().Split('\n')[^1], StringComparison.Ordinal);
        Assert.Empty(_node.Submitted);
    }

    [Fact]   // the outputs of a payment in a block: 1 BLOOM to Bob, its reference, and the change
    public async Task The_history_has_the_references_of_payments_in_blocks()
    {
        Assert.True(PaymentReference.TryWrite("Miete Januar", out var text, out _));
        var txid = DoubleSha256.Of("payment"u8);
        TransactionOutput[] outputs = [new(Bloom, TestBlocks.Bob), .. text, new(5, _key.Address)];
        for (var i = 0; i < outputs.Length; i++)
        {
            _node.Own(outputs[i].Address, outputs[i].Amount);
            _node.Owned[outputs[i].Address][^1] = new Unspent(new OutPoint(txid, (uint)i), outputs[i].Amount, 9, false);
        }

        _node.History[TestBlocks.Bob] = [new AddressPayment(txid, new TransactionPlace(9, 1), Bloom, 0, 1_735_689_900)];
        Assert.Equal(0, await _app.Run("history", TestBlocks.Bob.ToString(), "--json"));
        Assert.Contains("\"Miete Januar\"", _app.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_encrypted_key_pays_with_its_password()
    {
        KeyFile.Create(_app.PathOf("encrypted.key"), _key, "secret");
        Assert.Equal(2, await _app.Run("pay", _app.PathOf("encrypted.key"), TestApp.Bob, "1"));
        Assert.Equal($"bloom: cannot use {_app.PathOf("encrypted.key")}: it is encrypted, and its password is missing{Environment.NewLine}", _app.Error);
        _app.Input = new StringReader("secret\n");
        Assert.Equal(0, await _app.RunInTime("pay", _app.PathOf("encrypted.key"), TestApp.Bob, "1", "--no-wait"));
    }

    [Fact]
    public async Task The_history_is_a_table_for_spreadsheets_whose_amounts_add_up_to_the_balance()
    {
        _node.History[TestBlocks.Bob] =
        [
            new AddressPayment(DoubleSha256.Of("2"u8), new TransactionPlace(9, 1), 0, Bloom / 2, 1_735_689_900) { Balance = Bloom / 2, Other = _key.Address },
            new AddressPayment(DoubleSha256.Of("1"u8), new TransactionPlace(8, 0), Bloom, 0, 1_735_689_840) { Balance = Bloom },
        ];
        Assert.Equal(0, await _app.Run("history", TestBlocks.Bob.ToString(), "--csv"));
        Assert.Equal(
            "\ufefftime,block,state,other side,reference,amount,balance\r\n"
            + $"2025-01-01 00:05:00,9,final,{_key.Address},\"\",-0.50000000,0.50000000\r\n"
            + "2025-01-01 00:04:00,8,final,reward,\"\",1.00000000,1.00000000\r\n",
            _app.Output);
        Assert.Equal(2, await _app.Run("history", TestBlocks.Bob.ToString(), "--csv", "--json"));
    }
}
