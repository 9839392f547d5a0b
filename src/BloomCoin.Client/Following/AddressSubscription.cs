using System.Runtime.CompilerServices;
using System.Threading.Channels;
using BloomCoin.Chain;

namespace BloomCoin.Client;

/// <summary>
/// Gives one reader the news of an address. The reader queries the node once, and then gets the changes from memory, until the news have
/// a gap, such as a deep reorganisation.
/// </summary>
internal sealed class AddressSubscription : IDisposable
{
    /// <summary>The most news of a part of a query. They stay in memory until the reader has taken them.</summary>
    private const int NewsInAPart = 100;

    /// <summary>The pause after a query, so that a busy address is read in batches.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>The time after which a query that could not finish is repeated without an event.</summary>
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(2);

    /// <summary>The time after which a part of a query ends with its next step.</summary>
    private static readonly TimeSpan PartTime = TimeSpan.FromMilliseconds(20);

    private readonly Channel<bool> _signal = Channel.CreateBounded<bool>(1);
    private readonly FollowedAddresses _followed;
    private readonly Turns _turns;
    private readonly TimeProvider _time;
    private readonly Action _onDisposed;
    private volatile bool _isUnsettled = true;

    /// <summary>The <see cref="AddressState.Generation"/> at the last query; null before the first.</summary>
    private long? _generation;
    private long _version;
    private bool _hasQueried, _isOnChain;

    public AddressSubscription(FollowedAddresses followed, Hash256 address, Turns turns, TimeProvider time, Action onDisposed)
    {
        (_followed, Address, _turns, _time, _onDisposed) = (followed, address, turns, time, onDisposed);
        followed.Add(this);
    }

    public Hash256 Address { get; }

    /// <summary>The last block of the shared news.</summary>
    public NamedBlock Tip => _followed.Tip;

    /// <summary>Whether every change of the chain wakes it. True while its owner reads, who may find a payment that is not final.</summary>
    public bool IsUnsettled => _isUnsettled;

    /// <inheritdoc cref="Turns.Run"/>
    public Task<T> InTurn<T>(Func<Task<T>> query, CancellationToken cancellation) => _turns.Run(query, cancellation);

    /// <summary>Runs a query in short parts. The reader gets the news between them, so a slow reader holds nobody up.</summary>
    /// <param name="query">The news, and null after a step without any.</param>
    /// <param name="replay">The long read whose permits run the parts; null for a current follower, which must not wait for those.</param>
    /// <param name="cancellation">Ends the query.</param>
    public async IAsyncEnumerable<PaymentNews> ReadInParts(
        IAsyncEnumerable<PaymentNews?> query, IReplay? replay, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await using var steps = query.GetAsyncEnumerator(cancellation);
        var part = new List<PaymentNews>();
        for (var hasMore = true; hasMore; part.Clear())
        {
            if (replay is not null) await replay.Run(cancellation);
            hasMore = await (replay is null ? InTurn(ReadPart, cancellation) : ReadPart());
            replay?.Pause();
            foreach (var news in part) yield return news;
        }

        async Task<bool> ReadPart()
        {
            for (var start = _time.GetTimestamp(); await steps.MoveNextAsync();)
            {
                if (steps.Current is { } news) part.Add(news);
                if (part.Count == NewsInAPart || _time.GetElapsedTime(start) >= PartTime) return true;
            }

            return false;
        }
    }

    /// <summary>Notes that the owner is about to query the node, and so learns everything up to now.</summary>
    public void BeginQuery()
    {
        var view = _followed.GetView(Address, long.MaxValue);
        (_generation, _version, _hasQueried, _isOnChain) = (view.Generation, view.Version, true, false);
    }

    /// <summary>Has the pending transactions watched that a query has found.</summary>
    public void EndQuery(IEnumerable<Hash256> pending) => _followed.Watch(Address, pending);

    /// <summary>Returns whether the news continue a block. Once they do, that holds until the next query.</summary>
    public bool Continues(NamedBlock block) => _isOnChain = _isOnChain || _followed.Knows(block);

    /// <summary>Returns whether the news have yet to reach a block that a query has found.</summary>
    public bool IsBehind(NamedBlock block) =>
        _followed.GetView(Address, long.MaxValue) is var view && view.Generation == _generation && view.Tip.Height < block.Height;

    /// <summary>Returns the state of the address with the new pending payments; null if the owner must query the node.</summary>
    /// <param name="last">The last block that the owner has seen.</param>
    public AddressState? ReadNews(NamedBlock last = default)
    {
        var view = _followed.GetView(Address, _version, last);
        _version = view.Version;
        return view.Generation == _generation ? view : null;
    }

    /// <summary>Waits until the address may have changed since the last wait. Throws if the node's events cannot be read.</summary>
    /// <param name="isUnsettled">Whether the address has a payment that is not final.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task Wait(bool isUnsettled, CancellationToken cancellation)
    {
        _isUnsettled = isUnsettled;
        if (_hasQueried) await Task.Delay(Pause, _time, cancellation);
        await _signal.Reader.WaitToReadAsync(cancellation);
        (_isUnsettled, _hasQueried) = (true, false);
        _signal.Reader.TryRead(out _);
    }

    /// <summary>Waits until a query should be repeated: after the next news, or after two seconds.</summary>
    public async Task WaitToRetry(CancellationToken cancellation)
    {
        await using var timer = _time.CreateTimer(_ => Wake(), null, RetryAfter, Timeout.InfiniteTimeSpan);
        await Wait(isUnsettled: true, cancellation);
    }

    public void Wake() => _signal.Writer.TryWrite(true);

    public void Fail(Exception failure) => _signal.Writer.TryComplete(failure);

    public void Dispose()
    {
        _followed.Remove(this);
        _onDisposed();
    }
}
