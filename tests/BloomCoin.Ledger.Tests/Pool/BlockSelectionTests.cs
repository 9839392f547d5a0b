using BloomCoin.Chain;

namespace BloomCoin.Ledger.Tests.Pool;

/// <summary>The selection of transactions for a miner's next block: valid on the returned tip, with the sum of their fees.</summary>
public sealed class BlockSelectionTests : IAsyncLifetime
{
    private PoolScene _scene = null!;

    public async ValueTask InitializeAsync() => _scene = await PoolScene.Start();

    public ValueTask DisposeAsync() => _scene.DisposeAsync();

    [Fact]   // spec/chain 4.3: the coinbase may take all fees
    public async Task The_highest_fee_rates_come_first_but_after_their_parents_and_the_fees_are_summed()
    {
        var parent = _scene.Pay(1, fee: 10);
        var child = _scene.Miner.Pay(parent, 9000);
        var (best, worst) = (_scene.Pay(2, fee: 50_000), _scene.Pay(3, fee: 1));
        await _scene.Submit(worst, parent, child, best);

        var selection = await _scene.Mempool.SelectForBlock(1_000_000);
        Assert.Equal((_scene.Branch.Tip, 59_011ul), (selection.Tip, selection.Fees));
        Assert.Equal([best.Id, parent.Id, child.Id, worst.Id], IdsOf(selection));
    }

    [Fact]   // spec/chain 6.1: a u32 length precedes each transaction
    public async Task The_selection_does_not_exceed_the_requested_size_including_length_prefixes()
    {
        var (first, second) = (_scene.Pay(1, fee: 2000), _scene.Pay(2, fee: 1000));
        await _scene.Submit(second, first);
        var both = first.Bytes.Length + second.Bytes.Length + (2 * sizeof(uint));

        Assert.Equal([first.Id, second.Id], IdsOf(await _scene.Mempool.SelectForBlock(both)));
        var one = await _scene.Mempool.SelectForBlock(both - 1);
        Assert.Equal(first.Id, Assert.Single(IdsOf(one)));
        Assert.Equal((2000ul, first.Bytes.Length + sizeof(uint)), (one.Fees, one.Transactions.Blob.Length));
        Assert.Empty(IdsOf(await _scene.Mempool.SelectForBlock(0)));
    }

    [Fact]
    public async Task An_empty_mempool_returns_the_tip_and_no_transactions()
    {
        var selection = await _scene.Mempool.SelectForBlock(1_000_000);
        Assert.Equal((_scene.Branch.Tip, 0ul, 0), (selection.Tip, selection.Fees, selection.Transactions.Blob.Length));
    }

    [Fact]   // the answer is for the current tip, even if its notification was lost
    public async Task Confirmed_transactions_are_not_selected_again()
    {
        var parent = _scene.Pay(1);
        var child = _scene.Miner.Pay(parent, 500);
        await _scene.Submit(parent, child);
        await _scene.Append(_scene.Branch.Mine(1, parent), 21);

        var selection = await _scene.Mempool.SelectForBlock(1_000_000);
        Assert.Equal((_scene.Branch.Tip, 500ul), (selection.Tip, selection.Fees));
        Assert.Equal([child.Id], IdsOf(selection));
    }

    [Fact]   // spec/chain 8: transactions of undone blocks return if rule 6 holds on the new branch
    public async Task After_a_reorganisation_a_block_with_the_selection_is_valid_on_the_new_tip()
    {
        var fork = _scene.Branch.ForkAt(20);
        var undone = _scene.Pay(1, fee: 100);
        var (onBoth, rival) = (_scene.Pay(2), _scene.Pay(3, fee: 1));
        var undoneChild = _scene.Miner.Pay(undone, 7000);
        await _scene.Append(_scene.Branch.Mine(1, undone, onBoth).Mine(1, undoneChild, rival), 21);
        var grandchild = _scene.Miner.Pay(undoneChild, 9000);
        await _scene.Submit(grandchild);

        await _scene.Append(fork.Mine(2, onBoth, _scene.Pay(3, fee: 2)).Extend(2, nonce: 2), 21);
        var selection = await _scene.Mempool.SelectForBlock(1_000_000);
        Assert.Equal((fork.Tip, 16_100ul), (selection.Tip, selection.Fees));
        Assert.Equal([undone.Id, undoneChild.Id, grandchild.Id], IdsOf(selection));

        var chosen = selection.Transactions.Split().Select(bytes => Transaction.TryParse(bytes, out var one, out _) ? one : null!);
        await _scene.Append(fork.Mine(2, [.. chosen]), 24);
        Assert.Equal(fork.Tip, (await _scene.Mempool.SelectForBlock(1_000_000)).Tip);
        await _scene.AwaitHeld();
    }

    private static Hash256[] IdsOf(BlockSelection selection) =>
        [.. selection.Transactions.Split().Select(bytes => Transaction.TryParse(bytes, out var one, out _) ? one.Id : default)];
}
