using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Grains.Tests.Mempool;

/// <summary>spec/chain 4.5: what a payer learns before it signs an order.</summary>
public sealed class ClaimLookUpTests
{
    private static readonly NetworkDefinition Sealed = Owner.NetworkOf(new Owner("miner")).Definition!;

    [Fact]
    public async Task A_claim_is_found_for_its_payer_while_it_is_pending_and_in_its_block()
    {
        await using var cluster = await ChainCluster.StartFunded(network: ChainParameters.Sealed(Sealed with { HasClaims = true }));
        var (claims, payer) = (cluster.Grains.GetGrain<IClaimsGrain>(0), cluster.Miner.Address);
        var before = await claims.GetOrderFunds(payer, [7]);
        Assert.True(before is { Claims: [], MustSpend: null, MustWait: false });

        var payment = cluster.Miner.Claim(cluster.Branch.Coinbase(1), 7, fee: 300);
        await cluster.Submit(payment);
        var pending = await claims.GetOrderFunds(payer, [6, 7, 7]);
        Assert.Equal([new FoundClaim(7, 300, payment.Id) { Fee = 300 }], pending.Claims);
        Assert.Equal(before.Funds.Available - 300, pending.Funds.Available);

        await cluster.Append(cluster.Branch.Mine(1, payment), 21);
        var found = Assert.Single(await claims.FindClaims(payer, [6, 7]));
        Assert.Equal((payment.Id, 21, true, null), (found.Txid, found.Block?.Height, found.Block?.Confirmations?.IsFinal, found.Fee));
        Assert.Empty(await claims.FindClaims(new Owner("stranger").Address, [7]));
        await Assert.ThrowsAsync<ArgumentException>(() => claims.FindClaims(payer, new UInt128[Mark.MaxLookedUp + 1]));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Until_the_rule_holds_an_order_must_spend_the_oldest_coin_and_waits_while_that_is_taken(bool isSealed)
    {
        var planned = Sealed with { Changes = [new(23, Sealed.Sealers) { AddsClaims = true }] };
        await using var cluster = await ChainCluster.StartFunded(network: isSealed ? ChainParameters.Sealed(planned) : null);
        Assert.Equal((Coin(1), false), await Ask(cluster.Miner));
        Assert.Equal((null, true), await Ask(new Owner("stranger")));

        await cluster.Submit(cluster.Pay(1));
        Assert.Equal((null, true), await Ask(cluster.Miner));
        await cluster.Append(cluster.Branch.Mine(1, cluster.Pay(1)), 21);
        Assert.Equal((Coin(2), false), await Ask(cluster.Miner));
        await cluster.Append(cluster.Branch.Extend(1), 22);
        Assert.Equal((isSealed ? null : Coin(2), false), await Ask(cluster.Miner));

        OutPoint? Coin(int height) => new OutPoint(cluster.Branch.Coinbase(height).Id, 0);

        async Task<(OutPoint?, bool)> Ask(Owner payer)
        {
            var funds = await cluster.Grains.GetGrain<IClaimsGrain>(0).GetOrderFunds(payer.Address, [7]);
            return (funds.MustSpend?.Output, funds.MustWait);
        }
    }

    [Fact]
    public async Task Without_the_rule_no_coin_counts_before_votes_have_made_it_final()
    {
        await using var cluster = await ChainCluster.StartFunded(network: ChainParameters.Sealed(Sealed with { Quorum = 1 }));
        var funds = await cluster.Grains.GetGrain<IClaimsGrain>(0).GetOrderFunds(cluster.Miner.Address, [7]);
        Assert.True(funds is { Funds.Available: > 0, MustSpend: null, MustWait: true });
    }
}
