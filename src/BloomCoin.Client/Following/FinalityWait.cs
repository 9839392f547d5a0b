using System.Runtime.CompilerServices;
using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Client;

/// <summary>Waits for transactions to become final. All who wait through one client share one reader of the node's events.</summary>
internal sealed class FinalityWait(IBloomClient node, TimeProvider time)
{
    /// <summary>
    /// How long one reader waits for news, so that none outlasts the last caller for long, and a lost event costs no more.
    /// </summary>
    private static readonly TimeSpan ReaderLifetime = TimeSpan.FromSeconds(2);

    private static readonly ConditionalWeakTable<IBloomClient, FinalityWait> Shared = [];

    private readonly Lock _lock = new();
    private (Task Started, Task Ended) _reader = (Task.CompletedTask, Task.CompletedTask);

    /// <summary>True once an event has shown that votes make blocks final. A new block alone is no news then.</summary>
    private volatile bool _hasVotes;

    public static FinalityWait Of(IBloomClient node, TimeProvider time) => Shared.GetValue(node, _ => new FinalityWait(node, time));

    /// <summary>Returns a transaction as soon as it is in a final block, or null after <paramref name="longest"/>.</summary>
    public async Task<FoundTransaction?> FindWhenFinal(Hash256 txid, TimeSpan longest, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(longest, time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        try
        {
            while (true)
            {
                // The reader has its position before the question, so it cannot miss what happens after the answer.
                var (started, ended) = JoinReader();
                await started.WaitAsync(end.Token);
                if (await node.Chain.FindTransaction(txid, end.Token) is { } found && found.Confirmations?.IsFinal != false) return found;
                await ended.WaitAsync(end.Token);
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    private (Task Started, Task Ended) JoinReader()
    {
        using var locked = _lock.EnterScope();
        if (!_reader.Ended.IsCompleted) return _reader;
        var position = node.Events.GetPosition();
        _reader = (position, ReadUntilNews(position));
        _reader.Ended.Ignore();   // its callers may have left when it fails
        return _reader;
    }

    private async Task ReadUntilNews(Task<EventPosition> position)
    {
        using var lifetime = new CancellationTokenSource(ReaderLifetime, time);
        try
        {
            await foreach (var what in node.Events.Read(await position, lifetime.Token))
            {
                if (what is TipMoved { FinalHeight: not null }) _hasVotes = true;
                if (what is EventsMissed || (what is TipMoved moved && (moved.FinalHeight is not null || !_hasVotes))) return;
            }

            // A client whose events end is asked again after the lifetime.
            await Task.Delay(Timeout.InfiniteTimeSpan, time, lifetime.Token);
        }
        catch (OperationCanceledException) when (lifetime.IsCancellationRequested)
        {
            // The callers ask again.
        }
    }
}
