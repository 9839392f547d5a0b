using System.Collections.Concurrent;
using BloomCoin.Chain;

namespace BloomCoin.Wallet.Paying;

/// <summary>Knows which call of a wallet has taken which coin. Thread-safe; no request and no plan is made under its lock.</summary>
/// <remarks>This memory only avoids conflicts; paying once does not rest on it.</remarks>
/// <param name="time">The clock.</param>
/// <param name="salt">Makes this wallet prefer other coins than another one with the same key.</param>
internal sealed class Reservations(TimeProvider time, uint salt)
{
    /// <summary>How long a node may lack what another one has. After that, a transaction is more likely lost than late.</summary>
    public static readonly TimeSpan LongestLag = TimeSpan.FromSeconds(20);

    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<OutPoint, Taker> _taken = [];
    private readonly Queue<Taker> _oldestFirst = [];

    /// <summary>The last list, and how many coins the payments add that it does not show.</summary>
    private (CoinList? List, int Coming) _last;

    private int _calls, _extra, _submissions;
    private TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when the next submission ends, whose change may help a call that has found all coins taken.</summary>
    public Task NextChange => Volatile.Read(ref _ended).Task;

    public int Calls => Volatile.Read(ref _calls);

    public bool IsSubmitting => Volatile.Read(ref _submissions) > 0;

    public void BeginCall() => Interlocked.Increment(ref _calls);

    public void EndCall() => Interlocked.Decrement(ref _calls);

    /// <summary>Returns what the part with a name must respect when it chooses from a list. It may use its own coins again.</summary>
    public CoinStock Describe(CoinList list, UInt128 name)
    {
        lock (_lock)
        {
            while (_oldestFirst.TryPeek(out var oldest) && time.GetElapsedTime(oldest.Since) > LongestLag)
                Remove(_oldestFirst.Dequeue().Coins, taker => ReferenceEquals(taker, oldest));
            if (list != _last.List) _last = (list, list.Coins.Sum(coin => GrowthAt(coin.Output)));
            return new(coin => IsTaken(coin, name), _calls, _last.Coming, _extra, salt ^ (uint)name);
        }
    }

    /// <summary>Takes the coins of some steps, unless another call was faster. Call <see cref="EndSubmission"/> after success.</summary>
    /// <param name="steps">The steps.</param>
    /// <param name="name">The name of their part.</param>
    /// <param name="insists">Whether to take the coins in any case, as a replacement must, which cannot choose others.</param>
    public bool TryTake(IReadOnlyList<CoinStep> steps, UInt128 name, bool insists)
    {
        lock (_lock)
        {
            if (!insists && steps.Any(step => step.Payment.Transaction.Inputs.Any(input => IsTaken(input.Spends, name)))) return false;
            foreach (var (payment, part) in steps)
            {
                var growth = payment.ListChange().Count - payment.Transaction.Inputs.Count;
                Add(payment.Transaction, part?.Mark.Name, growth);
                (_extra, _last.Coming) = (Math.Max(_extra + growth, 0), _last.Coming + growth);
            }

            _submissions++;
            return true;
        }
    }

    /// <summary>Takes the coins of a transaction that is submitted again.</summary>
    public void Renew(Transaction transaction, UInt128 name)
    {
        lock (_lock) Add(transaction, name, growth: 0);
    }

    public void EndSubmission()
    {
        lock (_lock)
        {
            _submissions--;
            Interlocked.Exchange(ref _ended, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        }
    }

    /// <summary>Frees the coins of a transaction that has lost, or that no node has accepted.</summary>
    public void Release(Transaction transaction)
    {
        lock (_lock) Remove(transaction.Inputs.Select(input => input.Spends), taker => taker.Txid == transaction.Id);
    }

    private bool IsTaken(OutPoint coin, UInt128 name) => _taken.TryGetValue(coin, out var taker) && taker.Name != name;

    /// <summary>Returns how many coins the transaction adds that has a coin as its first input.</summary>
    private int GrowthAt(OutPoint coin) => _taken.TryGetValue(coin, out var taker) && taker.Coins[0] == coin ? taker.Growth : 0;

    private void Add(Transaction transaction, UInt128? name, int growth)
    {
        var taker = new Taker(transaction.Id, [.. transaction.Inputs.Select(input => input.Spends)], name, time.GetTimestamp(), growth);
        foreach (var coin in taker.Coins) _taken[coin] = taker;
        _oldestFirst.Enqueue(taker);
    }

    private void Remove(IEnumerable<OutPoint> coins, Func<Taker, bool> isMeant)
    {
        foreach (var coin in coins)
        {
            if (_taken.TryGetValue(coin, out var taker) && isMeant(taker)) _taken.TryRemove(coin, out _);
        }
    }

    /// <summary>A transaction that has taken coins. A join has no name.</summary>
    private sealed record Taker(Hash256 Txid, OutPoint[] Coins, UInt128? Name, long Since, int Growth);
}
