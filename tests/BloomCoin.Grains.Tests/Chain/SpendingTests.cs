using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Grains.Tests.Chain;

/// <summary>spec/chain 7.6: spending rules on the tip, on side branches, and for descendants of invalid blocks.</summary>
[Trait("Needs", "Time")]
public sealed class SpendingTests : IAsyncLifetime
{
    private readonly Owner _alice = new("alice");
    private ChainCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await ChainCluster.Start();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_double_spend_across_batches_is_refused_with_its_txid()
    {
        var branch = PayingBranch.FromGenesis(_alice).Extend(10);
        var payment = _alice.Pay(branch.Coinbase(1), fee: 5);
        branch.Mine(1, payment);
        Assert.Equal((11, null), await Append(branch, 1));

        var again = _alice.Pay(branch.Coinbase(1), fee: 6);
        branch.Mine(1, again);
        var refusal = (await _cluster.Chain.Append(branch.Batch(12))).Refusal!;
        Assert.Equal((12, 6, RefusalKind.Condemned, branch.Tip), (refusal.Height, refusal.Rule, refusal.Kind, refusal.Hash));
        Assert.Contains(again.Id.ToString(), refusal.Reason, StringComparison.Ordinal);
    }

    [Fact]   // a peer could send this copy first: its hash is correct, but a signature is invalid
    public async Task A_forged_signature_refuses_these_bytes_but_does_not_condemn_the_hash()
    {
        var branch = PayingBranch.FromGenesis(_alice).Extend(10);
        await Append(branch, 1);
        var payment = _alice.Pay(branch.Coinbase(1), fee: 5);
        var honest = branch.ForkAt(10).Mine(1, payment);
        var forged = branch.ForkAt(10).Mine(1, Owner.Forge(payment));
        Assert.Equal(honest.Tip, forged.Tip);

        var refusal = (await _cluster.Chain.Append(forged.Batch(11))).Refusal!;
        Assert.Equal((6, RefusalKind.Invalid), (refusal.Rule, refusal.Kind));
        Assert.Equal(-1, await _cluster.Chain.FindCondemned(honest.Tip.ToArray()));
        Assert.Equal((1, null), await Append(honest, 11));
    }

    [Fact]
    public async Task Blocks_before_an_invalid_signature_in_the_same_batch_are_stored()
    {
        var branch = PayingBranch.FromGenesis(_alice).Extend(10);
        branch.Mine(1, _alice.Pay(branch.Coinbase(1), fee: 5)).Mine(1, Owner.Forge(_alice.Pay(branch.Coinbase(2), fee: 5))).Extend(3);

        var report = await _cluster.Chain.Append(branch.Batch(1));
        Assert.Equal((11, 12), (report.Accepted, report.Refusal!.Height));
        Assert.Equal(11, (await _cluster.Store.ReadTip())!.Height);
    }

    [Fact]
    public async Task A_side_branch_keeps_the_payments_before_an_invalid_block_and_none_of_its_own()
    {
        var best = PayingBranch.FromGenesis(_alice).Extend(20);
        await Append(best, 1);
        var (earlier, payment) = (_alice.Pay(best.Coinbase(1), fee: 5), _alice.Pay(best.Coinbase(2), fee: 5));
        var side = best.ForkAt(10).Mine(2, earlier).Mine(2, payment, _alice.Pay(best.Coinbase(9), fee: 5));   // immature
        Assert.Equal((12, RefusalKind.Condemned), Short(await _cluster.Chain.Append(side.Batch(11))));

        Assert.Equal((1, null), await Append(side.ForkAt(11).Mine(3, payment, _alice.Pay(earlier, fee: 5)), 12));
    }

    [Fact]   // an invalid block marks its descendants invalid
    public async Task Descendants_of_an_invalid_block_are_invalid_whether_they_arrive_with_it_after_it_or_before_it()
    {
        var branch = PayingBranch.FromGenesis(_alice).Extend(10);
        await Append(branch, 1);
        branch.Mine(1, _alice.Pay(branch.Coinbase(9), fee: 5)).Extend(4);   // immature
        var before = branch.ForkAt(14).Batch(14);
        var with = branch.ForkAt(12).Batch(11);
        var after = branch.ForkAt(13).Batch(13);

        Assert.Equal(RefusalKind.Orphan, (await _cluster.Chain.Append(before)).Refusal!.Kind);
        Assert.Equal((11, RefusalKind.Condemned), Short(await _cluster.Chain.Append(with)));
        Assert.Equal((-1, RefusalKind.Condemned), Short(await _cluster.Chain.Append(after)));
        Assert.Equal((-1, RefusalKind.Condemned), Short(await _cluster.Chain.Append(before)));
        Assert.Equal(0, await _cluster.Chain.FindCondemned(branch.ForkAt(12).Tip.ToArray()));
    }

    [Fact]
    public async Task A_side_branch_is_judged_by_its_own_outputs_and_undone_blocks_release_the_outputs_they_spent()
    {
        var trunk = PayingBranch.FromGenesis(_alice).Extend(10);
        var best = trunk.ForkAt(10).Mine(1, _alice.Pay(trunk.Coinbase(1), fee: 5)).Extend(3);
        var side = trunk.ForkAt(10).Mine(2, _alice.Pay(trunk.Coinbase(1), fee: 9)).Extend(2, nonce: 2);
        await Append(best, 1);

        Assert.Equal((3, null), await Append(side, 11));   // spends an output that is spent on the best chain, but not here
        var stolen = side.ForkAt(13).Mine(2, _alice.Pay(best.Coinbase(11), fee: 1));
        Assert.Equal((14, RefusalKind.Condemned), Short(await _cluster.Chain.Append(stolen.Batch(14))));   // spends an output of the other branch

        var spent = new OutPoint(trunk.Coinbase(1).Id, 0);
        Assert.Equal(11, (await _cluster.Coins.ReadCoins([spent]))[0]!.Value.SpentHeight);
        side.Extend(1, nonce: 2).Mine(2, _alice.Pay(trunk.Coinbase(2), fee: 1));
        Assert.Equal((2, null), await Append(side, 14));
        Assert.Equal(side.Tip, (await _cluster.Chain.GetTip()).Hash);
        Assert.Equal(
            [11, 15, null],
            (await _cluster.Coins.ReadCoins([spent, new(trunk.Coinbase(2).Id, 0), new(trunk.Coinbase(3).Id, 0)])).Select(coin => coin!.Value.SpentHeight));
    }

    [Fact]
    public async Task After_a_reorganisation_from_the_first_block_only_the_outputs_of_the_new_chain_exist()
    {
        var old = PayingBranch.FromGenesis(_alice).Extend(400, nonce: 1);
        var heavier = PayingBranch.FromGenesis(_alice).Extend(420, nonce: 2, seconds: 4);
        await Append(old, 1);

        Assert.Equal((420, null), await Append(heavier, 1));
        var supply = await _cluster.Coins.ReadSupply();
        Assert.Equal((420, 420 * Rewards.First, 420), (supply.Outputs, supply.Total, supply.Height));
        Assert.Equal(heavier.Tip, (await _cluster.Store.ReadTip())!.Hash);
    }

    [Fact]   // internals/scenarios 20
    public async Task An_unsolicited_block_is_accepted_only_near_the_tip()
    {
        var branch = PayingBranch.FromGenesis(_alice).Extend(200);
        await Append(branch, 1);
        var far = branch.ForkAt(200 - ChainWriter.NewsDepth - 2).Extend(1, nonce: 2);
        var near = branch.ForkAt(200 - ChainWriter.NewsDepth - 1).Extend(1, nonce: 2);

        Assert.Equal(RefusalKind.NotNews, (await _cluster.Chain.Offer(far.Batch(far.Height), null)).Refusal!.Kind);
        Assert.Null(await _cluster.Store.FindHeader(far.Tip));
        Assert.Null((await _cluster.Chain.Offer(near.Batch(near.Height), null)).Refusal);
        Assert.False((await _cluster.Store.FindHeader(near.Tip))!.OnBestChain);
    }

    private async Task<(int Accepted, BlockRefusal? Refusal)> Append(PayingBranch branch, int from)
    {
        var report = await _cluster.Chain.Append(branch.Batch(from));
        return (report.Accepted, report.Refusal);
    }

    private static (int Height, RefusalKind Kind) Short(AppendReport report) => (report.Refusal!.Height, report.Refusal.Kind);
}
