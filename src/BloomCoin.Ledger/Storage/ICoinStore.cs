using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Ledger.Storage;

/// <summary>
/// The outputs of the best chain. Spent outputs stay, with the height that spent them, so that a reorganisation can restore the outputs at
/// any height.
/// </summary>
/// <remarks>
/// Only <see cref="IChainStore.Append"/> and <see cref="IChainStore.Reorganise"/> write them, in their own transactions. The questions
/// about an address omit outputs of amount 0, which are only data.
/// </remarks>
public interface ICoinStore
{
    /// <summary>Reads outputs in the order given; null for an output that is not on the best chain.</summary>
    Task<IReadOnlyList<StoredCoin?>> ReadCoins(IReadOnlyList<OutPoint> outputs, CancellationToken cancellation = default);

    /// <summary>
    /// Reads outputs like <see cref="ReadCoins"/>, and in the same query whether any payer may have claimed one of some names. Only then
    /// does the caller need <see cref="ReadClaims"/>.
    /// </summary>
    Task<StoredInputs> ReadInputs(IReadOnlyList<OutPoint> outputs, IReadOnlyList<UInt128> names, CancellationToken cancellation = default);

    /// <summary>Finds transactions of the best chain without parsing the others in their blocks; null for one that is not there.</summary>
    Task<IReadOnlyList<StoredTransaction?>> FindTransactions(IReadOnlyList<Hash256> txids, CancellationToken cancellation = default);

    /// <summary>Returns for each claim the place of the first transaction of the best chain that has it; null if there is none.</summary>
    Task<IReadOnlyList<TransactionPlace?>> ReadClaims(IReadOnlyList<PayerClaim> claims, CancellationToken cancellation = default);

    /// <summary>Returns the transactions that <see cref="ReadClaims"/> finds, in any order.</summary>
    /// <remarks>Reads their blocks only while the history is incomplete.</remarks>
    Task<IReadOnlyList<StoredClaim>> FindClaimants(IReadOnlyList<PayerClaim> claims, CancellationToken cancellation = default);

    /// <summary>Finds the transactions of claims with one query, which reads no block and writes nothing.</summary>
    /// <returns>
    /// An entry for each of the claims that the best chain has, which is null if only its block can tell the transaction. Null while the
    /// claims or the history do not reach the tip.
    /// </returns>
    Task<IReadOnlyDictionary<PayerClaim, StoredClaim?>?> TryFindClaimants(
        IReadOnlyList<PayerClaim> claims, CancellationToken cancellation = default);

    /// <summary>Reads the tip, and the largest outputs and the claims of payers, from one snapshot.</summary>
    /// <param name="payers">At least one payer.</param>
    /// <param name="count">The most outputs of each.</param>
    /// <param name="cancellation">Ends the query.</param>
    /// <returns>Null while the store is empty, or while its claims do not reach the tip.</returns>
    Task<StoredFunds?> ReadFunds(IReadOnlyList<PayerNames> payers, int count, CancellationToken cancellation = default);

    /// <summary>
    /// Returns the last record of signers up to a height, for each address that has one. <see cref="SignerLookUp"/> says which of them
    /// count.
    /// </summary>
    /// <param name="addresses">The addresses. Those that have never had a record cost no query.</param>
    /// <param name="height">The height.</param>
    /// <param name="block">The hash of the best chain's block at that height. Zero costs a query.</param>
    /// <param name="cancellation">Ends the query.</param>
    Task<IReadOnlyDictionary<Hash256, SignerChange>> ReadSignerRecords(
        IReadOnlyCollection<Hash256> addresses, int height, Hash256 block, CancellationToken cancellation = default);

    /// <summary>
    /// Returns the balance of an address. Reads its last row in the history, however many outputs it has; only while <see cref="ExtendHistory"/> has
    /// work to do, it may have to read all of them.
    /// </summary>
    Task<AddressBalance> ReadBalance(Hash256 address, CancellationToken cancellation = default);

    /// <summary>
    /// Reads one page like <see cref="ReadLargest"/>, for a caller that does not know the amount of <paramref name="after"/>. Returns the
    /// first page if that output is no longer on the best chain.
    /// </summary>
    Task<IReadOnlyList<Unspent>> ReadUnspent(Hash256 address, OutPoint? after, int count, CancellationToken cancellation = default);

    /// <summary>
    /// Reads one page of an address's unspent outputs, largest first. <paramref name="after"/> is the last one of the previous page, which may have been
    /// spent since; null for the first page.
    /// </summary>
    Task<IReadOnlyList<Unspent>> ReadLargest(Hash256 address, Unspent? after, int count, CancellationToken cancellation = default);

    /// <summary>
    /// Reads one page of the transactions that paid an address or were paid by it, newest first. <paramref name="before"/> is the last one of the
    /// previous page; null for the first page.
    /// </summary>
    Task<AddressPayments> ReadHistory(Hash256 address, TransactionPlace? before, int count, CancellationToken cancellation = default);

    /// <summary>
    /// Reads the first payments of each of <paramref name="count"/> blocks from height <paramref name="start"/> on, newest block first. Outputs that
    /// return to an address that paid the transaction are not payments, and neither are coinbases.
    /// </summary>
    Task<IReadOnlyList<BlockPayment>> ReadPayments(int start, int count, int perBlock, CancellationToken cancellation = default);

    /// <summary>
    /// Adds the next blocks to the history of addresses, or the balances to its next rows, in one short transaction. Needed for a chain that was stored
    /// before schema version 8, and after a program that does not know this schema has written blocks. Otherwise every write keeps the history complete.
    /// Completes the claims in the same way.
    /// </summary>
    /// <returns>Whether the history is complete now.</returns>
    Task<bool> ExtendHistory(CancellationToken cancellation = default);

    /// <summary>Returns the sum of all unspent outputs. Reads one row, or all outputs when <see cref="ReadBalance"/> does.</summary>
    Task<Supply> ReadSupply(CancellationToken cancellation = default);
}

/// <summary>
/// An output of the best chain. <paramref name="SpentHeight"/> is the height of the block that spends it; null while it is unspent.
/// </summary>
public readonly record struct StoredCoin(Coin Coin, int? SpentHeight);

/// <summary>The result of <see cref="ICoinStore.ReadInputs"/>.</summary>
/// <param name="Coins">The outputs in the order given; null for an output that is not on the best chain.</param>
/// <param name="MayBeClaimed">False if the best chain has no claim with any of the names.</param>
public sealed record StoredInputs(IReadOnlyList<StoredCoin?> Coins, bool MayBeClaimed);

/// <summary>A transaction of the best chain.</summary>
/// <param name="Bytes">The encoded transaction; null for <see cref="StoredBlock.GenesisTransaction"/>, which is not stored.</param>
/// <param name="Height">The height of its block.</param>
/// <param name="Header">The 92 bytes of that block's header.</param>
public sealed record StoredTransaction(byte[]? Bytes, int Height, byte[] Header);

/// <summary>A marked transaction of the best chain, with the height and the hash of its block.</summary>
public sealed record StoredClaim(Mark Mark, Hash256 Txid, int Height, Hash256 Block);

/// <summary>The balance of an address at a tip, in units.</summary>
/// <param name="Tip">The tip; null while the store is empty.</param>
/// <param name="Total">The sum of its unspent outputs.</param>
/// <param name="Immature">
/// The part of <paramref name="Total"/> that the next block may not spend: coinbase outputs that are younger than 7 blocks.
/// </param>
/// <param name="Outputs">The number of unspent outputs.</param>
public sealed record AddressBalance(ChainTip? Tip, UInt128 Total, ulong Immature, long Outputs);

/// <summary>Single questions to an <see cref="ICoinStore"/>.</summary>
public static class CoinQuestions
{
    /// <summary>Finds a transaction of the best chain; null if there is none.</summary>
    public static async Task<StoredTransaction?> FindTransaction(
        this ICoinStore coins, Hash256 txid, CancellationToken cancellation = default) =>
        (await coins.FindTransactions([txid], cancellation))[0];
}
