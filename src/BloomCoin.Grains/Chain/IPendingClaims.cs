using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Grains.Chain;

/// <summary>The claims at the Mempool grain. Key: 0. The version moves the grain off a silo that lacks this interface.</summary>
[Alias("mempool.claims.v1"), Orleans.CodeGeneration.Version(1), SilosOnly]
internal interface IPendingClaims : IGrainWithIntegerKey
{
    /// <summary>Returns the pending transactions that claim some of these names for a payer.</summary>
    [Alias("claims")]
    Task<FoundClaim[]> FindClaims(Hash256 payer, UInt128[] names);
}
