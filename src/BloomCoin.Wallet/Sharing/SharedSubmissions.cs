using System.Diagnostics;
using BloomCoin.Chain;

namespace BloomCoin.Wallet.Sharing;

/// <summary>Submits the transactions of many concurrent calls as batches. Thread-safe.</summary>
/// <remarks>
/// Only the answer to a single transaction has all facts of a refusal, so a transaction that a batch did not place is submitted again.
/// </remarks>
internal sealed class SharedSubmissions(IWalletNode node, TimeProvider time)
{
    /// <summary>The most transactions of a batch, and the most bytes of each. Most proxies accept a body of a megabyte.</summary>
    private const int MostTogether = 200, LongestShared = 2400;

    /// <summary>How long no batch follows a refused one. A public node refuses all, but a token may be wrong for a moment only.</summary>
    private static readonly TimeSpan Abstention = TimeSpan.FromSeconds(10);

    private Gathering<Transaction, NodeAnswer<Hash256>?>? _gathering;
    private long _resumesAt = long.MinValue;

    private bool Abstains => time.GetTimestamp() < Volatile.Read(ref _resumesAt);

    /// <inheritdoc cref="IWalletNode.Submit"/>
    /// <remarks>A request belongs to one trace, so a payment whose trace is recorded goes alone.</remarks>
    public async Task<NodeAnswer<Hash256>> Submit(Transaction transaction, CancellationToken cancellation)
    {
        var gathering = LazyInitializer.EnsureInitialized(ref _gathering, () => new(time, Gathering.MostAlone, MostTogether, SubmitAll));
        var mayShare = !Abstains && transaction.Bytes.Length <= LongestShared && Activity.Current?.Recorded != true;
        return (mayShare ? await gathering.Ask(transaction, cancellation) : null) ?? await node.Submit(transaction, cancellation);
    }

    private async Task<NodeAnswer<Hash256>?[]> SubmitAll(Transaction[] transactions, CancellationToken cancellation)
    {
        if (transactions is [var only]) return [await node.Submit(only, cancellation)];
        if (Abstains) return new NodeAnswer<Hash256>?[transactions.Length];
        try
        {
            var (held, whyBehind) = await node.SubmitAll(transactions, cancellation);
            return Array.ConvertAll(transactions, one => held.Contains(one.Id) ? new(one.Id, whyBehind) : (NodeAnswer<Hash256>?)null);
        }
        catch (NodeException failure) when (failure is { IsOverload: false, Status: not null }
            && (int)(failure.ProxyStatus ?? failure.Status) is >= 400 and < 500 and not 408)
        {
            Volatile.Write(ref _resumesAt, time.GetTimestamp() + (long)(Abstention.TotalSeconds * time.TimestampFrequency));
            return new NodeAnswer<Hash256>?[transactions.Length];
        }
    }
}
