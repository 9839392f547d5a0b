using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Cli.Tests.Fakes;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Tests.Commands;

/// <summary>Since block 0, two of the keys 0 to 2 sign for Alice. Keys 0 and 2 sign a change to two of the keys 3 to 5.</summary>
public sealed class WhoSignedTests : IDisposable
{
    private static readonly Hash256 Alice = TestBlocks.Alice;

    private readonly PrivateKey[] _keys = [.. Enumerable.Range(0, 6).Select(TestBlocks.VectorKey)];
    private readonly FakeNode _node = new([TestBlocks.Genesis.Bytes.ToArray()]);
    private readonly TestApp _app;
    private readonly SignerSet _next;
    private readonly Transaction _change;

    public WhoSignedTests()
    {
        _app = new(_node);
        var first = new SignerSet(2, _keys[..3].Select(key => key.Address));
        _next = new(2, _keys[3..].Select(key => key.Address));
        _node.SignerChanges.Add((Alice, new(0, first)));
        var unsigned = Transaction.Create(
            [new(_node.Own(Alice, 5), default), new(_node.Own(Alice, 5), default), new(_node.Own(Alice, 5), default)],
            [new Mark(1, 1).ToOutput(), new(15, Alice), .. SignerRecord.Write(_next)]);
        _change = first.Attach(unsigned, Alice, new[] { _keys[0], _keys[2] }
            .ToDictionary(key => key.Address, key => key.Sign(unsigned).Inputs[0].Signature.ToArray()));
    }

    private IEnumerable<string> Signers => new[] { _keys[0].Address, _keys[2].Address }.Order().Select(key => $"{key}");

    public void Dispose()
    {
        _app.Dispose();
        Array.ForEach(_keys, key => key.Dispose());
    }

    [Theory, InlineData("tx"), InlineData("block")]
    public async Task A_transaction_in_a_block_is_signed_by_the_signers_from_before_that_block(string command)
    {
        AddBlock(_change);
        _node.SignerChanges.Add((Alice, new(1, _next)));
        Assert.Equal(0, await _app.Run(command, command == "tx" ? $"{_change.Id}" : "1"));
        Assert.Equal(Signers, Facts("signed by"));
        Assert.Equal(["2 of 3 keys of the payer"], Facts("new signers"));
        Assert.Equal(_next.Keys.Select(key => $"{key}"), Facts("key"));
        Assert.Single(Facts("data"));   // the mark
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_pending_transaction_names_no_key_that_has_not_signed_it(bool isOvertaken)
    {
        _node.Waiting.Add(_change);
        if (isOvertaken) _node.SignerChanges.Add((Alice, new(1, _next)));
        Assert.Equal(0, await _app.Run("tx", $"{_change.Id}"));
        Assert.Equal(isOvertaken ? [] : Signers, Facts("signed by"));
    }

    [Fact]
    public async Task An_address_without_signers_signs_itself_and_a_cancellation_says_what_it_is()
    {
        var cancellation = Cancel(_keys[0]);
        AddBlock(cancellation);
        Assert.Equal(0, await _app.Run("tx", $"{cancellation.Id}"));
        Assert.Equal([$"{_keys[0].Address}", "an order of the payer"], [.. Facts("signed by"), .. Facts("cancels")]);
    }

    [Theory, InlineData("--statement"), InlineData("--csv"), InlineData("--count=9")]
    public async Task A_history_names_a_change_of_signers_and_the_cancellations_of_its_own_address(string form)
    {
        var payer = _keys[0].Address;
        Transaction own = Cancel(_keys[0]), foreign = Cancel(_keys[1]), pending = Cancel(_keys[0]);
        AddBlock(own, foreign);
        _node.Waiting.Add(pending);
        foreach (var output in own.Outputs.Concat(foreign.Outputs)) _node.Owned.TryAdd(output.Address, []);
        foreach (var transaction in (Transaction[])[own, foreign])
        {
            foreach (var (index, output) in transaction.Outputs.Index())
                _node.Owned[output.Address].Add(new(new(transaction.Id, (uint)index), output.Amount, 1, IsCoinbase: false));
        }

        // The address has only added an input to the other payer's cancellation.
        var row = new AddressPayment(own.Id, new(1, 2), 5, 5, TestBlocks.Genesis.Header.Timestamp) { Balance = 5 };
        _node.History[payer] =
            [row with { Txid = foreign.Id, Place = new(1, 3) }, row, row with { Txid = _change.Id, Place = new(1, 1), Signers = _next }];

        Assert.Equal(0, await _app.Run("history", $"{payer}", form));
        Assert.Equal(["cancelled", "cancelled", "signers"], _app.Output.Split(',', ' ').Where(cell => cell is "signers" or "cancelled"));
    }

    private Transaction Cancel(PrivateKey key)
    {
        var coin = _node.Own(key.Address, 5);
        var mark = new Mark(Mark.ReadHalf(coin.TxId.ToArray()), 0);
        return key.Sign(Transaction.Create([new(coin, default)], [mark.ToOutput(), new(5, key.Address)]));
    }

    private void AddBlock(params Transaction[] transactions) => _node.Add(
        TestBlocks.On(TestBlocks.Genesis, 1, [Transaction.CreateCoinbase(1, 1, TestBlocks.Bob), .. transactions]).Bytes.ToArray());

    private IEnumerable<string> Facts(string name) => _app.Output.Split(Environment.NewLine)
        .Where(line => line.StartsWith($"  {name} ", StringComparison.Ordinal)).Select(line => line[(name.Length + 2)..].Trim());
}
