using BloomCoin.Chain;

namespace BloomCoin.Ledger.Tests.Pool;

/// <summary>
/// Who submits a payment again learns whether a block has made it impossible. A payer pays again for this reason alone, so a wrong answer could pay twice.
/// </summary>
public sealed class LostTransactionsTests : IAsyncLifetime
{
    private PoolScene _scene = null!;
    private Transaction _payment = null!, _child = null!, _grandchild = null!, _rival = null!;

    public async ValueTask InitializeAsync()
    {
        _scene = await PoolScene.Start();
        _payment = _scene.Pay(1);
        _child = _scene.Miner.Pay(_payment, 5);
        _grandchild = _scene.Miner.Pay(_child, 5);
        _rival = _scene.Pay(1, fee: 7);
        Assert.All(await _scene.Submit(_payment, _child, _grandchild), verdict => Assert.Equal(SubmitOutcome.Accepted, verdict.Outcome));
    }

    public ValueTask DisposeAsync() => _scene.DisposeAsync();

    [Fact]
    public async Task A_payment_and_all_that_depends_on_it_are_lost_to_the_block_that_spends_its_coin()
    {
        await _scene.Append(_scene.Branch.Extend(1).Mine(1, _rival), 21);
        foreach (var one in (Transaction[])[_grandchild, _payment, _child]) Assert.Equal(22, await RivalOf(one));

        await _scene.Append(_scene.Branch.Extend(1), 23);
        foreach (var one in (Transaction[])[_grandchild, _payment, _child]) Assert.Equal(22, await RivalOf(one));
    }

    [Fact]   // the coin is spent, but by the payment itself
    public async Task After_a_reorganisation_that_confirms_the_payment_its_child_is_not_lost()
    {
        var fork = _scene.Branch.ForkAt(20);
        await _scene.Append(_scene.Branch.Mine(1, _rival), 21);
        Assert.Equal(21, await RivalOf(_grandchild));

        await _scene.Append(fork.Mine(2, _payment).Extend(1, nonce: 2), 21);
        Assert.Null(await RivalOf(_grandchild));   // its parent has vanished, and may come back
        Assert.Equal([SubmitOutcome.Confirmed, SubmitOutcome.Accepted, SubmitOutcome.Accepted], (await _scene.Submit(_payment, _child, _grandchild)).Select(one => one.Outcome));
    }

    [Fact]
    public async Task After_a_reorganisation_without_the_rival_nothing_is_lost()
    {
        var fork = _scene.Branch.ForkAt(20);
        await _scene.Append(_scene.Branch.Mine(1, _rival), 21);
        Assert.Equal(21, await RivalOf(_child));
        await _scene.Append(fork.Extend(2, nonce: 2), 21);
        Assert.Null(await RivalOf(_child));
    }

    [Fact]   // the transactions of the undone block were confirmed here, and never lost in this mempool
    public async Task Payments_of_an_undone_block_are_lost_to_the_block_that_replaces_it()
    {
        var fork = _scene.Branch.ForkAt(20);
        await _scene.Append(_scene.Branch.Mine(1, _payment, _child), 21);
        await _scene.Append(fork.Extend(1, nonce: 2).Mine(2, _rival), 21);
        Assert.Equal(22, await RivalOf(_payment));
        Assert.Equal(22, await RivalOf(_child));
    }

    [Fact]
    public async Task A_transaction_whose_parent_was_never_seen_is_not_lost()
    {
        var unseen = _scene.Miner.Pay(_scene.Pay(2), 5);
        Assert.Null(await RivalOf(unseen));
    }

    /// <summary>Submits a transaction again and returns the height of the block that makes it impossible.</summary>
    private async Task<int?> RivalOf(Transaction transaction)
    {
        var verdict = Assert.Single(await _scene.Submit(transaction));
        Assert.Equal(SubmitOutcome.Invalid, verdict.Outcome);
        return verdict.RivalHeight;
    }
}
