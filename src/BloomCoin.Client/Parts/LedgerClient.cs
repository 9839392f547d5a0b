using System.ComponentModel;
using System.Runtime.CompilerServices;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client.Connection;

namespace BloomCoin.Client;

/// <summary>Queries balances, unspent outputs and the supply at the tip. Amounts are in units: 10^8 units are one BLOOM.</summary>
public interface ILedgerClient
{
    /// <summary>Returns the balance of an address; zero if the address never received a payment.</summary>
    Task<Balance> GetBalance(Hash256 address, CancellationToken cancellation = default);

    /// <summary>
    /// Returns a page of the unspent outputs of an address, largest first. The last page has fewer than <paramref name="count"/> outputs.
    /// </summary>
    /// <param name="address">An Ed25519 public key.</param>
    /// <param name="after">The last output of the previous page; null for the first page.</param>
    /// <param name="count">1 to 1000.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task<Unspent[]> GetUnspent(Hash256 address, OutPoint? after, int count, CancellationToken cancellation = default);

    /// <summary>
    /// Returns what a payment from an address can spend now, the change of pending payments included. <see cref="Holdings"/> makes a purse of it, from
    /// which BloomCoin.Keys makes payments.
    /// </summary>
    Task<AvailableFunds> GetAvailable(Hash256 address, CancellationToken cancellation = default);

    /// <summary>Returns the transactions, pending or on the best chain, whose marks claim some of these names for a payer.</summary>
    /// <param name="payer">The owner of their first inputs.</param>
    /// <param name="names">At most <see cref="Mark.MaxLookedUp"/> names.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task<FoundClaim[]> FindClaims(Hash256 payer, UInt128[] names, CancellationToken cancellation = default);

    /// <summary>Returns the available funds together with those claims: all that a payer must know before it signs an order.</summary>
    /// <inheritdoc cref="FindClaims" path="/param"/>
    Task<OrderFunds> GetOrderFunds(Hash256 payer, UInt128[] names, CancellationToken cancellation = default);

    /// <summary>Returns the amounts and owners of those outputs that are on the best chain, spent or not.</summary>
    /// <param name="outputs">At most 1000 outputs.</param>
    /// <param name="cancellation">Ends the wait.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<KnownOutput[]> FindOutputs(OutPoint[] outputs, CancellationToken cancellation = default);

    /// <summary>Returns one page of the transactions that paid an address or were paid by it, newest first. Contains no pending transactions.</summary>
    /// <param name="address">An Ed25519 public key.</param>
    /// <param name="before">The place of the last transaction of the previous page; null for the first page.</param>
    /// <param name="count">1 to 1000.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task<AddressPayments> GetHistory(Hash256 address, TransactionPlace? before, int count, CancellationToken cancellation = default);

    /// <summary>
    /// Returns the first payments of each block of the best chain in a range of heights, newest block first. Coinbases are not payments, and neither are
    /// outputs that return to an address that paid the transaction.
    /// </summary>
    /// <param name="start">The height of the first block.</param>
    /// <param name="count">The number of blocks, 1 to 1000.</param>
    /// <param name="perBlock">The most payments of one block, 1 to 10.</param>
    /// <param name="cancellation">Ends the wait.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<BlockPayment[]> ListPayments(int start, int count, int perBlock, CancellationToken cancellation = default);

    /// <summary>Returns the number of all unspent outputs and their sum in units.</summary>
    Task<Supply> GetSupply(CancellationToken cancellation = default);
}

/// <inheritdoc cref="ILedgerClient"/>
internal sealed class LedgerClient(IGrainFactory grains, NodeCalls calls) : ILedgerClient
{
    private ILedgerGrain Ledger => field ??= grains.GetGrain<ILedgerGrain>(0);

    private IClaimsGrain Claims => field ??= grains.GetGrain<IClaimsGrain>(0);

    public Task<Balance> GetBalance(Hash256 address, CancellationToken cancellation = default) => calls.Retry(() => Ledger.GetBalance(address), cancellation);

    public Task<Unspent[]> GetUnspent(Hash256 address, OutPoint? after, int count, CancellationToken cancellation = default) =>
        calls.Retry(() => Ledger.GetUnspent(address, after, count), cancellation);

    public Task<AvailableFunds> GetAvailable(Hash256 address, CancellationToken cancellation = default) =>
        calls.Retry(() => Ledger.GetAvailable(address), cancellation);

    public Task<FoundClaim[]> FindClaims(Hash256 payer, UInt128[] names, CancellationToken cancellation = default) =>
        calls.Retry(() => Claims.FindClaims(payer, names), cancellation);

    public Task<OrderFunds> GetOrderFunds(Hash256 payer, UInt128[] names, CancellationToken cancellation = default) =>
        calls.Retry(() => Claims.GetOrderFunds(payer, names), cancellation);

    public Task<KnownOutput[]> FindOutputs(OutPoint[] outputs, CancellationToken cancellation = default) =>
        calls.Retry(() => Ledger.FindOutputs(outputs), cancellation);

    public Task<AddressPayments> GetHistory(Hash256 address, TransactionPlace? before, int count, CancellationToken cancellation = default) =>
        calls.Retry(() => Ledger.GetHistory(address, before, count), cancellation);

    public Task<BlockPayment[]> ListPayments(int start, int count, int perBlock, CancellationToken cancellation = default) =>
        calls.Retry(() => Ledger.ListPayments(start, count, perBlock), cancellation);

    public Task<Supply> GetSupply(CancellationToken cancellation = default) => calls.RetryLong(() => Ledger.GetSupply(), cancellation);
}
