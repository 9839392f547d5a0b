using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Chain;
using BloomCoin.Grains.Orders;
using BloomCoin.Ledger.Storage;
using Orleans.Concurrency;

namespace BloomCoin.Grains.Workers;

/// <inheritdoc cref="IClaimsGrain"/>
[StatelessWorker, Reentrant]
internal sealed class ClaimsGrain(ICoinStore coins, BlockQueries blocks, ClaimsRule rule, TimeProvider time)
    : Grain, IClaimsGrain, IIncomingGrainCallFilter
{
    /// <summary>How long callers wait for an answer by default. Abandoned questions would slow down all others.</summary>
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(10);

    public Task Invoke(IIncomingGrainCallContext context) => ReaderQueue.AsReader(context.Invoke);

    /// <remarks>The mempool comes first, because a transaction is in the store before it leaves the mempool.</remarks>
    public async Task<FoundClaim[]> FindClaims(Hash256 payer, UInt128[] names)
    {
        if (names.Length > Mark.MaxLookedUp)
            throw new ArgumentException($"{names.Length} names were requested; the maximum is {Mark.MaxLookedUp}", nameof(names));
        using var end = new CancellationTokenSource(QueryTimeout, time);
        var pending = await GrainFactory.GetGrain<IMempoolFeed>(0).FindClaims(payer, names);
        var stored = await coins.FindClaimants([.. names.Select(name => new PayerClaim(payer, name))], end.Token);
        var confirmed = await blocks.Confirm([.. stored.Distinct()]);
        return [.. confirmed.Values.OfType<FoundClaim>().Concat(pending).DistinctBy(claim => claim.Name)];
    }

    /// <remarks>
    /// The longer way, for what <see cref="IGatheredLookUps"/> does not answer. The claims come last, so that they are not older than the
    /// funds.
    /// </remarks>
    public async Task<OrderFunds> GetOrderFunds(Hash256 payer, UInt128[] names)
    {
        var funds = await GrainFactory.GetGrain<ILedgerGrain>(0).GetAvailable(payer);
        var mustWait = await rule.MustWait();
        return new OrderFunds(funds, await FindClaims(payer, names)) { MustWait = mustWait };
    }
}
