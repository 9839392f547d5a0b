using System.Diagnostics;
using BloomCoin.Chain;

namespace BloomCoin.Wallet.Sharing;

/// <summary>Submits the transactions of many concurrent calls as batches. Thread-safe.</summary>
/// <remarks>
/// Only the answer to a single transaction has all facts of a refusal, so a transaction that a batch did not place is submitted again.
/// </remarks>
internal sealed class SharedSubmissions(IWalletNode node)
{
    /// <summary>The most transactions of a batch, and the most bytes of each. Most proxies accept a body of a megabyte.</summary>
    private const int MostTogether = 200, LongestShared = 2400;

    private Gathering<Transaction, Hash256>? _gathering;

    /// <summary>Whether a batch was refused for good. A public node, for example, takes only single payments without a token.</summary>
    private volatile bool _isRefused;

    /// <inheritdoc cref="IWalletNode.Submit"/>
    /// <remarks>A request belongs to one trace, so a payment whose trace is recorded goes alone.</remarks>
    public Task<NodeAnswer<Hash256>> Submit(Transaction transaction, CancellationToken cancellation) =>
        _isRefused || transaction.Bytes.Length > LongestShared || Activity.Current?.Recorded == true
            ? node.Submit(transaction, cancellation)
            : LazyInitializer.EnsureInitialized(ref _gathering, () => new(MostTogether, node.Submit, SubmitAll))
                .Ask(transaction, cancellation);

    private async Task<NodeAnswer<Hash256>?[]> SubmitAll(Transaction[] transactions)
    {
        try
        {
            var (held, whyBehind) = await node.SubmitAll(transactions, CancellationToken.None);
            return Array.ConvertAll(transactions, one => held.Contains(one.Id) ? new(one.Id, whyBehind) : (NodeAnswer<Hash256>?)null);
        }
        catch (NodeException failure) when (failure is { IsOverload: false, Status: not null }
            && (int)(failure.ProxyStatus ?? failure.Status) is >= 400 and < 500 and not 408)
        {
            _isRefused = true;
            return new NodeAnswer<Hash256>?[transactions.Length];
        }
    }
}
