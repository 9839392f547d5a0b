using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Cli.Tests.Fakes;

namespace BloomCoin.Cli.Tests.Commands;

/// <summary>Who is paid must not take a payment for sure that can still be lost.</summary>
public sealed class ContestedTests : IDisposable
{
    private readonly FakeNode _node = new([.. TestBlocks.Chain(3).Select(block => block.Bytes.ToArray())]);
    private readonly TestApp _app;

    public ContestedTests() => _app = new(_node);

    public void Dispose() => _app.Dispose();

    [Theory]
    [InlineData(false, "pending", "pending")]
    [InlineData(true, "contested: another pending transaction spends the same coins, and only one of them can be in a block", "contested")]
    public async Task Tx_and_history_say_whether_a_pending_payment_can_still_be_lost(bool isContested, string state, string place)
    {
        var payment = TestBlocks.Spend(_node.Own(TestBlocks.Alice, 500), 200, TestBlocks.Bob);
        _node.Waiting.Add(payment);
        _node.IsContested = _ => isContested;

        Assert.Equal(0, await _app.Run("tx", payment.Id.ToString()));
        Assert.Equal(state, _app.Fact("state"));
        using var app = new TestApp(_node);
        Assert.Equal(0, await app.Run("history", TestBlocks.Bob.ToString()));
        Assert.StartsWith(place + " ", app.Output.Split(Environment.NewLine)[1], StringComparison.Ordinal);
    }
}
