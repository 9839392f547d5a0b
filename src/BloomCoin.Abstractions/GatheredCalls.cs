using System.ComponentModel;
using BloomCoin.Chain;

namespace BloomCoin.Abstractions;

/// <summary>Looks up the funds or claims of many clients together. A service of each silo, and no grain.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IGatheredLookUps
{
    /// <summary>Returns what <see cref="IClaimsGrain.GetOrderFunds"/> would; null if the caller must ask that method instead.</summary>
    /// <exception cref="StoreUnavailableException">The database has failed, or is busy.</exception>
    Task<OrderFunds?> TryRead(Hash256 payer, UInt128[] names, CancellationToken cancellation);

    /// <summary>Returns what <see cref="IClaimsGrain.FindClaims"/> would; null if the caller must ask that method instead.</summary>
    /// <inheritdoc cref="TryRead" path="/exception"/>
    Task<FoundClaim[]?> TryFindClaims(Hash256 payer, UInt128[] names, CancellationToken cancellation);
}

/// <summary>Submits the single payments of many clients with one call. A service of each silo, and no grain.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IGatheredSubmissions
{
    /// <summary>Does what <see cref="IMempoolGrain.Submit"/> does for a client.</summary>
    Task<SubmitReport> Submit(TransactionBatch transactions, CancellationToken cancellation);
}

/// <summary>What a gathered look-up asks the mempool about one payer.</summary>
/// <param name="Payer">The address.</param>
/// <param name="Outputs">Its spendable outputs on the chain.</param>
/// <param name="Names">The names that it wants to claim.</param>
[GenerateSerializer, Immutable, SuppressReferenceTracking, Alias("mempool.payer.question.v1")]
internal sealed record PayerQuestion(
    [property: Id(0)] Hash256 Payer, [property: Id(1)] OutPoint[] Outputs, [property: Id(2)] UInt128[] Names)
{
    /// <summary>The most outputs of a payer on the chain, and the most pending ones. A payer with more is looked up alone.</summary>
    public const int MaxCoins = 256;

    /// <summary>Whether the answer may leave out the payer's pending coins.</summary>
    [Id(3)]
    public bool NeedsOnlyClaims { get; init; }
}

/// <summary>The mempool's answer to a <see cref="PayerQuestion"/>. Both parts are true at <see cref="PendingFunds.Tip"/>.</summary>
[GenerateSerializer, Immutable, SuppressReferenceTracking, Alias("mempool.payer.answer.v1")]
internal sealed record PendingPayer([property: Id(0)] PendingFunds Funds, [property: Id(1)] FoundClaim[] Claims);
