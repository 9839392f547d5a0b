using BloomCoin.Chain;

namespace BloomCoin.Abstractions;

/// <summary>Looks up the claims of payers (spec/chain 4.5). A stateless worker on the caller's silo. Key: 0.</summary>
/// <remarks>Only clients call it, at least once for each order. Each call asks the mempool and reads the store.</remarks>
[Alias("claims.v1")]
public interface IClaimsGrain : IGrainWithIntegerKey
{
    /// <summary>Returns the transactions, pending or on the best chain, that claim some of these names for a payer.</summary>
    /// <param name="payer">The owner of their first inputs.</param>
    /// <param name="names">At most <see cref="Mark.MaxLookedUp"/> names.</param>
    [Alias("find"), Needs(Right.Read)]
    Task<FoundClaim[]> FindClaims(Hash256 payer, UInt128[] names);

    /// <summary>Returns all that a payer must know before it signs a marked transaction.</summary>
    /// <inheritdoc cref="FindClaims" path="/param"/>
    [Alias("funds"), Needs(Right.Read)]
    Task<OrderFunds> GetOrderFunds(Hash256 payer, UInt128[] names);
}

/// <summary>The transaction that has a claim.</summary>
/// <param name="Name">The name in its mark.</param>
/// <param name="Digest">The digest in its mark.</param>
/// <param name="Txid">The txid.</param>
[GenerateSerializer, Immutable, Alias("claims.found.v1")]
public sealed record FoundClaim([property: Id(0)] UInt128 Name, [property: Id(1)] UInt128 Digest, [property: Id(2)] Hash256 Txid)
{
    /// <summary>Its fee in units; null if it is in a block.</summary>
    [Id(3)]
    public ulong? Fee { get; init; }

    /// <summary>Its block; null if it is pending.</summary>
    [Id(4)]
    public BlockSummary? Block { get; init; }
}

/// <summary>What a payer can pay with, and which of its names are claimed.</summary>
/// <param name="Funds">The available funds.</param>
/// <param name="Claims">The claims. They are not older than the funds, so they include each transaction that has lowered the funds.</param>
[GenerateSerializer, Immutable, Alias("claims.funds.v1")]
public sealed record OrderFunds([property: Id(0)] AvailableFunds Funds, [property: Id(1)] FoundClaim[] Claims)
{
    /// <summary>Set only by a silo of version 0.15 or earlier, where it means the same as <see cref="MustWait"/>.</summary>
    [Id(2)]
    public AvailableOutput? MustSpend { get; init; }

    /// <summary>Whether the payer must not sign an order, because blocks of this network may still repeat a claim.</summary>
    [Id(3)]
    public bool MustWait { get; init; }
}
