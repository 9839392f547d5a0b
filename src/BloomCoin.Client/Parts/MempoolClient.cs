using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client.Connection;

namespace BloomCoin.Client;

/// <summary>Queries pending transactions.</summary>
public interface IMempoolClient
{
    /// <summary>Returns the size of the mempool and its transactions with the highest fee rates.</summary>
    /// <param name="count">1 to 1000.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task<MempoolView> List(int count, CancellationToken cancellation = default);

    /// <summary>
    /// Returns the first of the requested transactions that fit <paramref name="maxBytes"/>, and at least one. Those that are not pending are
    /// reported as missing.
    /// </summary>
    /// <param name="txids">1 to 1000 txids.</param>
    /// <param name="maxBytes">The answer ends with the transaction that reaches this size.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task<TransactionAnswer> Find(IReadOnlyList<Hash256> txids, int maxBytes, CancellationToken cancellation = default);

    /// <summary>Returns for each output whether a pending transaction spends it. A payment that spends it too would be rejected.</summary>
    /// <param name="outputs">At most 1000 outputs.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task<bool[]> FindSpent(OutPoint[] outputs, CancellationToken cancellation = default);

    /// <summary>
    /// Returns for each txid whether it is a pending transaction that can still be lost, because another node has accepted one that spends the same output.
    /// A node learns this about a second after it has accepted the transaction.
    /// </summary>
    /// <param name="txids">At most 1000 txids.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task<bool[]> FindContested(Hash256[] txids, CancellationToken cancellation = default);

    /// <summary>
    /// Returns the txids of up to 500 transactions that pay an address, those with the largest amounts. <see cref="PaymentFollowing.FollowPayments"/> also says
    /// what becomes of them.
    /// </summary>
    Task<Hash256[]> FindPaying(Hash256 address, CancellationToken cancellation = default);
}

/// <inheritdoc cref="IMempoolClient"/>
internal sealed class MempoolClient(IGrainFactory grains, NodeCalls calls) : IMempoolClient
{
    private IMempoolGrain Mempool => field ??= grains.GetGrain<IMempoolGrain>(0);

    public Task<MempoolView> List(int count, CancellationToken cancellation = default) => calls.Retry(() => Mempool.List(count), cancellation);

    public Task<TransactionAnswer> Find(IReadOnlyList<Hash256> txids, int maxBytes, CancellationToken cancellation = default)
    {
        var blob = Hash256.Join([.. txids]);
        return calls.Retry(() => Mempool.Find(blob, maxBytes), cancellation);
    }

    public Task<bool[]> FindSpent(OutPoint[] outputs, CancellationToken cancellation = default) => calls.Retry(() => Mempool.FindSpent(outputs), cancellation);

    public Task<bool[]> FindContested(Hash256[] txids, CancellationToken cancellation = default) =>
        calls.Retry(() => Mempool.FindContested(txids), cancellation);

    public Task<Hash256[]> FindPaying(Hash256 address, CancellationToken cancellation = default) =>
        calls.Retry(() => Mempool.FindPaying(address), cancellation);
}
