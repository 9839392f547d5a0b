using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Grains.Chain;
using BloomCoin.Ledger.Storage;
using Orleans.Concurrency;

namespace BloomCoin.Grains.Workers;

/// <inheritdoc cref="IClaimsGrain"/>
[StatelessWorker, Reentrant]
internal sealed class ClaimsGrain(IChainStore chain, ICoinStore coins, IVoteStore votes, ChainParameters parameters, TimeProvider time)
    : Grain, IClaimsGrain, IIncomingGrainCallFilter
{
    /// <summary>How long callers wait for an answer by default. Abandoned questions would slow down all others.</summary>
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(10);

    private ILedgerGrain Ledger => GrainFactory.GetGrain<ILedgerGrain>(0);

    public Task Invoke(IIncomingGrainCallContext context) => ReaderQueue.AsReader(context.Invoke);

    /// <remarks>The mempool comes first, because a transaction is in the store before it leaves the mempool.</remarks>
    public async Task<FoundClaim[]> FindClaims(Hash256 payer, UInt128[] names)
    {
        if (names.Length > Mark.MaxLookedUp)
            throw new ArgumentException($"{names.Length} names were requested; the maximum is {Mark.MaxLookedUp}", nameof(names));
        using var end = new CancellationTokenSource(QueryTimeout, time);
        var pending = await GrainFactory.GetGrain<IMempoolFeed>(0).FindClaims(payer, names);
        var stored = await coins.FindClaimants([.. names.Select(name => new PayerClaim(payer, name))], end.Token);
        var found = new List<FoundClaim>();
        foreach (var claims in stored.GroupBy(claim => (claim.Height, claim.Block)))
        {
            // A reorganisation can have undone the block since, and the confirmations would be those of another one.
            if (await Ledger.ListBlocks(claims.Key.Height, 1) is [var block] && BlockHeader.HashOf(block.Header) == claims.Key.Block)
                found.AddRange(claims.Select(claim => new FoundClaim(claim.Mark.Name, claim.Mark.Digest, claim.Txid) { Block = block }));
        }

        return [.. found.Concat(pending).DistinctBy(claim => claim.Name)];
    }

    /// <remarks>The claims come last, so that they are not older than the funds.</remarks>
    public async Task<OrderFunds> GetOrderFunds(Hash256 payer, UInt128[] names)
    {
        var funds = await Ledger.GetAvailable(payer);
        var final = parameters.Definition?.HasClaims == true ? 0 : await FindFinal();

        // Every block that can still be added lies above the final one.
        return new OrderFunds(funds, await FindClaims(payer, names)) { MustWait = !parameters.Rules.HasClaims(final + 1) };
    }

    /// <summary>Returns the height of a final block, usually the last one. On mainnet, payers count every block as final.</summary>
    private async Task<int> FindFinal()
    {
        var tip = (await chain.ReadTip())?.Height ?? 0;
        if (parameters.Definition is not { } network) return tip;
        if (network.QuorumAt(tip) is not null) return await votes.ReadFinalHeight();
        var newest = await Ledger.ListBlocks(tip - SealerHistory.Length, SealerHistory.Length + 1);
        return newest.LastOrDefault(block => block.Confirmations?.IsFinal == true)?.Height ?? 0;
    }
}
