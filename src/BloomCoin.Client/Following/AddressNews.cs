using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using BloomCoin.Chain;

namespace BloomCoin.Client;

/// <summary>
/// Runs one <see cref="NewsReader"/> for all who follow an address through a client. It calls nothing while nobody is subscribed.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore whose wait handle is never used holds no resource.")]
internal sealed class AddressNews(IBloomClient node, TimeProvider time)
{
    private static readonly ConditionalWeakTable<IBloomClient, AddressNews> Shared = [];

    private readonly Lock _lock = new();

    /// <summary>The current reader; null while there is none.</summary>
    private Reading? _reading;

    /// <summary>Gives the replays of an application their permits. It admits all: the application decides how many it starts.</summary>
    private readonly SemaphoreSlim _replays = new(Turns.MaxQueries);

    /// <summary>Returns the instance that all followers of a client share.</summary>
    public static AddressNews Of(IBloomClient node, TimeProvider time) => Shared.GetValue(node, _ => new AddressNews(node, time));

    /// <summary>Subscribes to an address. Whatever happens to it after the return wakes the subscription.</summary>
    public async Task<AddressSubscription> Subscribe(Hash256 address, CancellationToken cancellation)
    {
        Reading reading;
        AddressSubscription subscription;
        lock (_lock)
        {
            reading = _reading ??= Start();
            subscription = new AddressSubscription(reading.Followed, address, Turns.Of(node), time, onDisposed: StopIfUnused);
        }

        try
        {
            await reading.Started.Task.WaitAsync(cancellation);
            return subscription;
        }
        catch
        {
            subscription.Dispose();
            throw;
        }
    }

    public IReplay StartReplay() => new Replay(_replays);

    private Reading Start()
    {
        var reading = new Reading(new(), new(TaskCreationOptions.RunContinuationsAsynchronously), new());
        using (ExecutionContext.SuppressFlow()) _ = Task.Run(() => Run(reading), CancellationToken.None);
        return reading;
    }

    private void StopIfUnused()
    {
        lock (_lock)
        {
            if (_reading is not { Followed.IsEmpty: true } unused) return;
            _ = unused.End.CancelAsync();
            _reading = null;
        }
    }

    /// <summary>Runs the reader. Its failure ends all subscriptions, and the next one starts a new reader.</summary>
    private async Task Run(Reading reading)
    {
        try
        {
            await new NewsReader(node, reading.Followed, time).Run(reading.Started.SetResult, reading.End.Token);
        }
        catch (Exception failure)
        {
            lock (_lock)
            {
                if (_reading != reading) return;   // the last subscriber has left
                _reading = null;
                reading.Started.TrySetException(failure);
                reading.Followed.Fail(failure);
            }

            await reading.End.CancelAsync();
        }
    }

    /// <param name="Followed">What the reader has found.</param>
    /// <param name="Started">Completes when the reader has its first position, so that it misses nothing that happens afterwards.</param>
    /// <param name="End">Ends the reader.</param>
    private sealed record Reading(FollowedAddresses Followed, TaskCompletionSource Started, CancellationTokenSource End);

    private sealed class Replay(SemaphoreSlim permits) : IReplay
    {
        private bool _hasPermit;

        public async ValueTask Run(CancellationToken cancellation)
        {
            await permits.WaitAsync(cancellation);
            _hasPermit = true;
        }

        public void Pause()
        {
            if (Interlocked.Exchange(ref _hasPermit, false)) permits.Release();
        }

        public void Dispose() => Pause();
    }
}
