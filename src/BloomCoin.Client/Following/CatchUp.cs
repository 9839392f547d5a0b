using System.Runtime.CompilerServices;
using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Client;

/// <summary>Lets the followers of a client wait until its node is current. They share their calls, however many they are.</summary>
internal sealed class CatchUp(IBloomClient node, TimeProvider time)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private static readonly ConditionalWeakTable<IBloomClient, CatchUp> Shared = [];

    private readonly Lock _lock = new();
    private Task<SyncStatus>? _asking;
    private Task<(int, Hash256?)>? _finding;
    private Task _pause = Task.CompletedTask;

    /// <summary>Returns the instance that all followers of a client share.</summary>
    public static CatchUp Of(IBloomClient node, TimeProvider time) => Shared.GetValue(node, _ => new CatchUp(node, time));

    /// <summary>Returns whether the node is current and lacks no block, not even one that is on its way.</summary>
    public async Task<bool> HasAllBlocks(CancellationToken cancellation) =>
        await ReadStatus(cancellation) is { MissingBlocks: 0, Doubt: SyncDoubt.None };

    /// <inheritdoc cref="FindLag" path="/remarks"/>
    public async Task<bool> IsCurrent(int? reached, CancellationToken cancellation) => await FindLag(reached, cancellation) is null;

    /// <summary>Waits until the node is current, and returns whether it had to wait.</summary>
    /// <inheritdoc cref="FindLag" path="/remarks"/>
    public async Task<bool> Wait(int? reached, CancellationToken cancellation)
    {
        var hasWaited = false;
        for (; await FindLag(reached, cancellation) is { } reason; hasWaited = true)
        {
            EventsClient.OutagesOf(node.Events).LogWait(reason);
            await WaitToAskAgain(cancellation);
        }

        return hasWaited;
    }

    /// <summary>Returns the last final block. A follower that waited for a turn to ask would begin later, and miss payments.</summary>
    public Task<(int Height, Hash256? Hash)> FindFinal(CancellationToken cancellation)
    {
        lock (_lock)
        {
            if (_finding is not { IsCompleted: false }) (_finding = Find()).Ignore();   // its callers may have left when it fails
            return _finding.WaitAsync(cancellation);
        }

        async Task<(int, Hash256?)> Find()
        {
            var end = CancellationToken.None;
            var final = await node.Chain.FindFinal(0, (await node.Chain.GetTip(end)).Height, end);
            return (final, await node.Chain.FindHashAt(final, end));
        }
    }

    /// <summary>Pauses for a moment. All followers continue together, and so share the next call.</summary>
    public Task WaitToAskAgain(CancellationToken cancellation)
    {
        lock (_lock)
        {
            if (_pause.IsCompleted) _pause = Task.Delay(Pause, time, CancellationToken.None);
            return _pause.WaitAsync(cancellation);
        }
    }

    /// <remarks>
    /// For a follower that has reached a height, a node with that height is current enough unless it knows that it lacks blocks. What the
    /// node has after that height is true, also while it is cut off.
    /// </remarks>
    private async Task<string?> FindLag(int? reached, CancellationToken cancellation) =>
        await ReadStatus(cancellation) is var status && status.MissingBlocks <= 1 && status.Height >= reached
            ? null
            : status.WhyNotCurrent();

    private Task<SyncStatus> ReadStatus(CancellationToken cancellation)
    {
        lock (_lock)
        {
            if (_asking is not { IsCompleted: false }) _asking = node.Sync.GetStatus(CancellationToken.None);
            return _asking.WaitAsync(cancellation);
        }
    }
}
