using BloomCoin.Client.Tests.Fakes;

namespace BloomCoin.Client.Tests.Payments;

public sealed class KnownToWalletsTests
{
    private readonly FakeNode _node = new PaidChain(TestBlocks.Bob).Node;

    [Fact]
    public async Task The_wallets_of_a_client_ask_once_for_the_network_and_again_for_a_right_that_was_dropped()
    {
        var (before, cancellation) = (_node.Calls, TestContext.Current.CancellationToken);
        foreach (var wallet in Enumerable.Range(0, 3).Select(_ => new OrleansWalletNode(_node)))
        {
            Assert.Equal(_node.Network, (await wallet.GetNetwork(cancellation)).Name);
            await wallet.CheckRightToPay(cancellation);
        }

        Assert.Equal(2, _node.Calls - before);
        KnownToWallets.Of(_node).DropRightToPay();
        await new OrleansWalletNode(_node).CheckRightToPay(cancellation);
        Assert.Equal(3, _node.Calls - before);
    }
}
