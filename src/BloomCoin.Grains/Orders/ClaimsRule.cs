using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Grains.Workers;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Grains.Orders;

/// <summary>Finds whether the rule against repeated claims holds yet. Reads nothing on a network that has had it from the start.</summary>
internal sealed class ClaimsRule(IChainStore chain, IVoteStore votes, BlockQueries blocks, ChainParameters parameters)
{
    /// <summary>Returns <see cref="OrderFunds.MustWait"/>. Call it before the claims are read.</summary>
    /// <remarks>Every block that can still be added lies above the final one.</remarks>
    public async Task<bool> MustWait()
    {
        var final = parameters.Definition?.HasClaims == true ? 0 : await FindFinal();
        return !parameters.Rules.HasClaims(final + 1);
    }

    /// <summary>Returns the height of a final block, usually the last one. On mainnet, payers count every block as final.</summary>
    private async Task<int> FindFinal()
    {
        var tip = (await chain.ReadTip())?.Height ?? 0;
        if (parameters.Definition is not { } network) return tip;
        if (network.QuorumAt(tip) is not null) return await votes.ReadFinalHeight();
        var newest = await blocks.ListBlocks(Math.Max(0, tip - SealerHistory.Length), SealerHistory.Length + 1);
        return newest.LastOrDefault(block => block.Confirmations?.IsFinal == true)?.Height ?? 0;
    }
}
