using System.Runtime.ExceptionServices;
using System.Security.Cryptography;
using BloomCoin.Chain;

namespace BloomCoin.Wallet.Paying;

/// <summary>Lets one call of a wallet at a time choose coins, so that the wallet's payments do not conflict.</summary>
/// <remarks>
/// One request for the coins serves all calls that were waiting when it was made, because none of them could have had a newer answer. So
/// does its failure: during an outage, the calls fail together, not one after another.
/// </remarks>
internal sealed class SigningTurn(IWalletNode node, Hash256 payer, TimeProvider time) : IDisposable
{
    /// <summary>How many lists are compared before one is believed. Behind a balancer, they come from several nodes.</summary>
    private const int Several = 4;

    private readonly SemaphoreSlim _turn = new(1, 1);

    /// <summary>The answer to the last request, and <see cref="OwnPayments.Changes"/> before it. Neither if it was cancelled.</summary>
    private (CoinList? List, NodeException? Failure, long Changes, int Reads) _last;

    /// <summary>The greatest height of a recent list. It expires, because a network can be restored from a backup.</summary>
    private (int Height, long At) _highest;

    private long _requests;
    private volatile bool _isOutdated;

    public OwnPayments Own { get; } = new(payer, time);

    public Ancestors Ancestors => LazyInitializer.EnsureInitialized(ref field, () => new Ancestors(node, Own));

    /// <summary>Runs work that chooses coins, with a list that was requested after this call began.</summary>
    /// <exception cref="NodeException">The node does not answer.</exception>
    public async Task<T> Run<T>(Func<CoinList, Task<T>> work, CancellationToken cancellation)
    {
        var before = Interlocked.Read(ref _requests);
        await _turn.WaitAsync(cancellation);
        try
        {
            var isShared = _requests != before && !_isOutdated;
            if (isShared && _last.Failure is { } failure) ExceptionDispatchInfo.Throw(failure);
            return await work(isShared && _last.List is { } list ? list : await Read(least: 1, cancellation));
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Returns a list that was requested after all submissions of the wallet. Only for the work of <see cref="Run"/>.</summary>
    public async Task<CoinList> ReadAfterSubmissions(CancellationToken cancellation)
    {
        await Own.WaitForReservations(cancellation);
        return _last.List is { } list && _last.Changes == Own.Changes ? list : await Read(least: 1, cancellation);
    }

    /// <summary>Returns the best of several lists; null if the last list is that already. Only for the work of <see cref="Run"/>.</summary>
    public async Task<CoinList?> ReadSeveral(CancellationToken cancellation) =>
        _last.Reads >= Several ? null : await Read(Several, cancellation);

    /// <summary>Returns whether another node has shown more of the chain a moment ago. Only for the work of <see cref="Run"/>.</summary>
    public bool IsBehind(CoinList list) => list.IsDisproved || list.Facts.Height < _highest.Height;

    /// <summary>Makes the next call read the coins again, because the list has proved wrong.</summary>
    public void Invalidate() => _isOutdated = true;

    public void Dispose() => _turn.Dispose();

    private static (bool, int, UInt128) Rank(CoinList list) =>
        (!list.IsDisproved, list.Facts.Height, (UInt128)list.Facts.Available + list.Facts.Waiting);

    /// <summary>Reads again while the best list is behind, up to a random number of times, so that no rotation repeats itself.</summary>
    private async Task<CoinList> Read(int least, CancellationToken cancellation)
    {
        (_last, _isOutdated) = (default, false);
        Interlocked.Increment(ref _requests);
        var (changes, reads, most) = (Own.Changes, 1, RandomNumberGenerator.GetInt32(Several, 2 * Several));
        try
        {
            var best = await ReadOnce(cancellation);
            for (; reads < (IsBehind(best) ? most : least); reads++)
            {
                var list = await ReadOnce(cancellation);
                if (Rank(list).CompareTo(Rank(best)) >= 0) best = list;
            }

            Own.Compare(best);
            _last = (best, null, changes, reads);
            return best;
        }
        catch (NodeException failure)
        {
            _last = (null, failure, changes, reads);
            throw;
        }
    }

    private async Task<CoinList> ReadOnce(CancellationToken cancellation)
    {
        var facts = await node.GetAvailable(payer, cancellation);
        if (facts.Height >= _highest.Height || time.GetElapsedTime(_highest.At) > OwnPayments.LongestLag)
            _highest = (facts.Height, time.GetTimestamp());
        return new CoinList(facts, Own);
    }
}
