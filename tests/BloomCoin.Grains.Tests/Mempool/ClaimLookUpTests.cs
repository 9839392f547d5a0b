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
        Assert.True(before is { Claims: [], MustWait: false });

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
    public async Task A_payer_must_wait_until_the_rule_holds_for_the_next_block(bool isSealed)
    {
        var planned = Sealed with { Changes = [new(22, Sealed.Sealers) { AddsClaims = true }] };
        await using var cluster = await ChainCluster.StartFunded(network: isSealed ? ChainParameters.Sealed(planned) : null);
        Assert.True(await MustWait());
        await cluster.Append(cluster.Branch.Extend(1), 21);
        Assert.Equal(!isSealed, await MustWait());

        async Task<bool> MustWait() => (await cluster.Grains.GetGrain<IClaimsGrain>(0).GetOrderFunds(cluster.Miner.Address, [7])).MustWait;
    }

    [Fact]
    public async Task A_payer_must_wait_while_a_block_below_the_rule_is_not_final()
    {
        var planned = Sealed with { Quorum = 1, Changes = [new(10, Sealed.Sealers) { Quorum = 1, AddsClaims = true }] };
        await using var cluster = await ChainCluster.StartFunded(network: ChainParameters.Sealed(planned));
        var funds = await cluster.Grains.GetGrain<IClaimsGrain>(0).GetOrderFunds(cluster.Miner.Address, [7]);
        Assert.True(funds is { Funds.Available: > 0, MustWait: true });
    }
}
