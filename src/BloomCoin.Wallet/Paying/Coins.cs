using System.Runtime.ExceptionServices;
using BloomCoin.Chain;

namespace BloomCoin.Wallet.Paying;

/// <summary>Lets one call of a wallet at a time choose coins, and remembers which ones the calls have taken. Thread-safe.</summary>
/// <remarks>
/// This memory only avoids conflicts; paying once does not rest on it. One request for the coins also looks up the names of the calls that
/// wait, and serves them all. So does its failure: during an outage, the calls fail together, not one after another.
/// </remarks>
internal sealed class Coins(Claims claims, TimeProvider time) : IDisposable
{
    /// <summary>How long a coin stays taken although nodes list it. After that, its transaction is more likely lost than late.</summary>
    private static readonly TimeSpan LongestLag = TimeSpan.FromSeconds(20);

    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly Lock _lock = new();
    private readonly Dictionary<OutPoint, (Hash256 Txid, UInt128? Name, long Since)> _taken = [];
    private readonly Dictionary<Choice, TaskCompletionSource> _submissions = [];

    /// <summary>The names of the calls that wait for their turn or have it, oldest first.</summary>
    private readonly LinkedList<UInt128> _waiting = [];

    /// <summary>
    /// The answer to the last request, the value of <see cref="_submitted"/> before it, and whether all nodes were asked.
    /// </summary>
    private (CoinList? List, NodeException? Failure, long Submitted, bool IsOfAll) _last;

    /// <summary>The greatest height that a node has shown. It expires, because a network can be restored from a backup.</summary>
    private (int Height, long Since) _highest;

    private long _requests, _submitted;

    public CoinStock Stock { get; } = new();

    /// <summary>Chooses coins from a recent list, and takes them. Call <see cref="EndSubmission"/> for a choice that has steps.</summary>
    /// <param name="name">The name of the part. The list has its look-up.</param>
    /// <param name="choose">Makes the choice.</param>
    /// <param name="rounds">The loop of the call.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<Choice> Take(UInt128 name, Func<CoinList, Task<Choice>> choose, Rounds rounds, CancellationToken cancellation)
    {
        var (before, place) = (Interlocked.Read(ref _requests), new LinkedListNode<UInt128>(name));
        lock (_lock) _waiting.AddLast(place);
        var turn = _turn.WaitAsync(cancellation);
        try
        {
            await turn;
            if (_requests != before && _last.Failure is { } failure) ExceptionDispatchInfo.Throw(failure);
            var isShared = _requests != before && _last.List?.Claims.ContainsKey(name) == true && (_last.IsOfAll || !rounds.AsksAll);
            var choice = await choose(isShared ? _last.List! : await Read(name, rounds, cancellation));

            // The change of the other calls may help.
            if (choice is Choice.Wait or Choice.Lack && await AwaitSubmissions(cancellation) != _last.Submitted)
                choice = await choose(await Read(name, rounds, cancellation));

            if (choice is Choice.Spend(var steps, _))
            {
                foreach (var step in steps) Take(step.Payment.Transaction, step.Part?.Mark.Name);
                lock (_lock) _submissions[choice] = new(TaskCreationOptions.RunContinuationsAsynchronously);
            }

            return choice;
        }
        finally
        {
            lock (_lock) _waiting.Remove(place);
            if (turn.IsCompletedSuccessfully) _turn.Release();
        }
    }

    /// <summary>Takes the coins of a transaction, or renews that. The part with this name may use them again.</summary>
    public void Take(Transaction transaction, UInt128? name)
    {
        lock (_lock)
        {
            foreach (var input in transaction.Inputs) _taken[input.Spends] = (transaction.Id, name, time.GetTimestamp());
        }
    }

    public void EndSubmission(Choice choice)
    {
        lock (_lock)
        {
            _submitted++;
            if (_submissions.Remove(choice, out var submission)) submission.SetResult();
        }
    }

    /// <summary>Frees the coins of a transaction that has lost, or that no node has accepted.</summary>
    public void Release(Transaction transaction)
    {
        lock (_lock)
        {
            foreach (var input in transaction.Inputs.Where(input => _taken.GetValueOrDefault(input.Spends).Txid == transaction.Id))
                _taken.Remove(input.Spends);
        }
    }

    /// <summary>Returns whether another transaction than one of the part with this name has taken a coin.</summary>
    public bool IsTaken(OutPoint coin, UInt128 name)
    {
        lock (_lock) return _taken.TryGetValue(coin, out var taker) && taker.Name != name;
    }

    /// <summary>Notes the height of a node, and returns whether another node has shown more of the chain a moment ago.</summary>
    public bool IsBehind(int height)
    {
        lock (_lock)
        {
            if (height >= _highest.Height || time.GetElapsedTime(_highest.Since) > LongestLag) _highest = (height, time.GetTimestamp());
            return height < _highest.Height;
        }
    }

    public void Dispose() => _turn.Dispose();

    /// <summary>Returns the number of all submissions when the present ones have ended.</summary>
    private async Task<long> AwaitSubmissions(CancellationToken cancellation)
    {
        TaskCompletionSource[] open;
        lock (_lock) open = [.. _submissions.Values];
        foreach (var submission in open) await submission.Task.WaitAsync(cancellation);
        return Interlocked.Read(ref _submitted);
    }

    /// <summary>
    /// Returns the list with the most blocks. Among those, it prefers a node that lacks the claim, and so needs a transaction.
    /// </summary>
    private async Task<CoinList> Read(UInt128 name, Rounds rounds, CancellationToken cancellation)
    {
        _last = default;
        Interlocked.Increment(ref _requests);
        var submitted = Interlocked.Read(ref _submitted);
        UInt128[] names;
        lock (_lock) names = [.. _waiting.Prepend(name).Distinct().Take(Claims.MaxNames)];
        try
        {
            var lists = await rounds.AskEach(ReadOnce, list => list.Claims[name]?.IsFinal == true);
            var best = lists.Select(list => list.Value)
                .MaxBy(list => (list.Facts.Height, list.Claims[name] is null, list.Facts.Available))!;
            lock (_lock)
            {
                foreach (var (coin, _) in _taken.Where(taken => time.GetElapsedTime(taken.Value.Since) > LongestLag)) _taken.Remove(coin);
            }

            _last = (best, null, submitted, rounds.AsksAll && best.Claims[name]?.IsFinal != true);
            return best;
        }
        catch (NodeException failure)
        {
            _last = (null, failure, submitted, false);
            throw;
        }

        async Task<NodeAnswer<CoinList>> ReadOnce()
        {
            var ((funds, whyBehind), found) = await claims.FindWithFunds(names, rounds, cancellation);
            var list = new CoinList(funds, names.Zip(found).ToDictionary())
            {
                WhyBehind = whyBehind,
                IsBehind = whyBehind is null && IsBehind(funds.Height),
            };
            return new(list, list.IsBehind ? "the node is behind another one" : whyBehind);
        }
    }
}

/// <summary>What a call makes of a list of coins.</summary>
internal abstract record Choice
{
    /// <summary>The transaction for a part, or the joins that must come before it.</summary>
    public sealed record Spend(List<FundsStep> Steps, Funds Funds) : Choice;

    /// <summary>The name has a claim, so there is nothing to sign.</summary>
    public sealed record Claimed(Claim Claim) : Choice;

    /// <summary>The money is there, but cannot be spent now.</summary>
    public sealed record Wait(string Reason) : Choice;

    /// <summary>The list has too little money.</summary>
    public sealed record Lack(string Reason, CoinList List) : Choice;
}
