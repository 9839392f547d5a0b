using BloomCoin.Chain;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Ledger.Tests.Blocks;

/// <summary>spec/chain 4.4: the writer judges a claim by the block's own branch. The rule begins at height 23.</summary>
public sealed class RepeatedClaimTests : IAsyncLifetime
{
    private static readonly Owner Miner = new("miner");

    private readonly ChainParameters _network = ChainParameters.Sealed(
        Owner.NetworkOf(Miner).Definition! with { Changes = [new(23, [Miner.Address]) { AddsClaims = true }] });

    private WriterScene _scene = null!;
    private PayingBranch _branch = null!;

    public async ValueTask InitializeAsync()
    {
        (_scene, _branch) = (await WriterScene.Start(_network), PayingBranch.FromGenesis(Miner, _network).Extend(20));
        await Accept(_branch, 1);
    }

    public ValueTask DisposeAsync() => _scene.DisposeAsync();

    [Fact]
    public async Task Blocks_before_the_rule_may_repeat_a_claim_and_it_counts_afterwards()
    {
        await Accept(_branch.Mine(1, Claim(1)).Mine(1, Claim(2)), 21);
        await _scene.Restart();
        await Refuse(_branch.Mine(1, Claim(3)), 23);
    }

    [Fact]
    public async Task A_claim_is_found_in_the_same_batch_and_for_a_payer_whose_coin_that_batch_creates()
    {
        await Accept(_branch.Extend(2), 21);
        await Refuse(_branch.ForkAt(22).Mine(1, Claim(1)).Mine(1, Claim(2)), 23);
        var maker = Miner.Pay(_branch.Coinbase(2), 1000);
        await Refuse(_branch.Mine(1, Claim(1)).Mine(2, maker, Miner.Claim(maker, 7)), 24);
    }

    [Fact]
    public async Task Only_the_claims_of_the_own_branch_count()
    {
        var fork = _branch.Extend(2).ForkAt(22);
        await Accept(_branch.Mine(1, Claim(1)).Extend(1), 21);
        await Accept(fork.Mine(2, Claim(2)), 23);
        await _scene.Restart();
        await Refuse(fork.ForkAt(23).Mine(3, Claim(3)), 24);

        await Accept(fork.Extend(2), 24);
        Assert.Equal(fork.Tip, _scene.Writer.Tip.Hash);
        Assert.Equal(Claim(2).Id, Assert.Single(await _scene.Coins.FindClaimants([new(Miner.Address, 7)])).Txid);
        await Refuse(fork.Mine(1, Claim(1)), 26);
    }

    private Transaction Claim(int coinbase) => Miner.Claim(_branch.Coinbase(coinbase), 7);

    private async Task Accept(PayingBranch branch, int from) => Assert.Null((await _scene.Writer.Append(branch.Batch(from))).Refusal);

    private async Task Refuse(PayingBranch branch, int from) => Assert.Contains(
        "has claimed already", (await _scene.Writer.Append(branch.Batch(from))).Refusal?.ToString(), StringComparison.Ordinal);
}
