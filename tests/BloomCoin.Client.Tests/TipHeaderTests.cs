using BloomCoin.Client.Facts;
using BloomCoin.Client.Tests.Fakes;

namespace BloomCoin.Client.Tests;

public sealed class TipHeaderTests
{
    [Fact]
    public async Task The_header_of_a_tip_is_found_after_it_was_replaced()
    {
        var chain = TestBlocks.Chain(4);
        var node = new FakeNode([.. chain.Select(block => block.Bytes.ToArray())]);
        var tip = await node.GetTip();
        var other = TestBlocks.On(chain[2], 77);
        node.Add(other.Bytes.ToArray());
        node.Add(TestBlocks.On(other, 78).Bytes.ToArray());

        Assert.Equal(chain[3].Hash, (await TipHeader.Read(node, tip, CancellationToken.None)).ComputeHash());
    }
}
