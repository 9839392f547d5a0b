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
                Remove(_oldestFirst.Dequeue().Reservation, taker => ReferenceEquals(taker, oldest));
            if (list != _last.List) _last = (list, list.Coins.Sum(coin => GrowthAt(coin.Output)));
            return new(coin => IsTaken(coin, name), _calls, _last.Coming, _extra, salt ^ (uint)name);
        }
    }

    /// <summary>
    /// Takes the coins of each step; returns null if another call was faster. Call <see cref="EndSubmission"/> after success.
    /// </summary>
    /// <param name="steps">The steps.</param>
    /// <param name="name">The name of their part.</param>
    /// <param name="insists">Whether to take the coins in any case, as a replacement must, which cannot choose others.</param>
    public List<Reservation>? TryTake(List<CoinStep> steps, UInt128 name, bool insists)
    {
        lock (_lock)
        {
            if (!insists && steps.Any(step => step.Payment.Transaction.Inputs.Any(input => IsTaken(input.Spends, name)))) return null;
            _submissions++;
            return steps.ConvertAll(step =>
            {
                OutPoint[] coins = [.. step.Payment.Transaction.Inputs.Select(input => input.Spends)];
                var reservation = new Reservation(coins, step.Part?.Mark.Name, step.Payment.ListChange().Count - coins.Length);
                Add(reservation, reservation.Growth);
                return reservation;
            });
        }
    }

    /// <summary>Takes the coins of a transaction that is submitted again.</summary>
    public void Renew(Reservation reservation)
    {
        lock (_lock) Add(reservation, coming: 0);
    }

    public void EndSubmission()
    {
        lock (_lock)
        {
            _submissions--;
            Interlocked.Exchange(ref _ended, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        }
    }

    /// <summary>Undoes the reservation of a transaction that has lost, or that no node has accepted.</summary>
    public void Release(Reservation? reservation)
    {
        if (reservation is null) return;
        lock (_lock)
        {
            Remove(reservation, taker => taker.Reservation == reservation);
            (_extra, reservation.Extra) = (Math.Max(_extra - (reservation.Extra ?? 0), 0), null);
            _last = default;   // the coming coins are counted again
        }
    }

    private bool IsTaken(OutPoint coin, UInt128 name) => _taken.TryGetValue(coin, out var taker) && taker.Reservation.Name != name;

    /// <summary>Returns how many coins the transaction adds that has a coin as its first input.</summary>
    private int GrowthAt(OutPoint coin) => _taken.TryGetValue(coin, out var taker) && taker.Reservation.Coins[0] == coin ? taker.Coming : 0;

    private void Add(Reservation reservation, int coming)
    {
        var taker = new Taker(reservation, time.GetTimestamp(), coming);
        foreach (var coin in reservation.Coins) _taken[coin] = taker;
        _oldestFirst.Enqueue(taker);
        _last.Coming += coming;
        if (reservation.Extra is not null) return;
        reservation.Extra = Math.Max(reservation.Growth, -_extra);
        _extra += reservation.Extra.Value;
    }

    private void Remove(Reservation reservation, Func<Taker, bool> isMeant)
    {
        foreach (var coin in reservation.Coins)
        {
            if (_taken.TryGetValue(coin, out var taker) && isMeant(taker)) _taken.TryRemove(coin, out _);
        }
    }

    /// <summary>One submission of a transaction, and how many coins it adds that a list with its inputs lacks.</summary>
    private sealed record Taker(Reservation Reservation, long Since, int Coming);
}

/// <summary>What one transaction has taken from the <see cref="Reservations"/>.</summary>
/// <param name="coins">Its inputs.</param>
/// <param name="name">The name of its part; null for a join.</param>
/// <param name="growth">How many coins it adds to the address; negative if it joins some.</param>
internal sealed class Reservation(OutPoint[] coins, UInt128? name, int growth)
{
    public OutPoint[] Coins => coins;

    public UInt128? Name => name;

    public int Growth => growth;

    /// <summary>By how much it has changed <see cref="CoinStock.Extra"/>; null while it is released.</summary>
    public int? Extra { get; set; }
}
