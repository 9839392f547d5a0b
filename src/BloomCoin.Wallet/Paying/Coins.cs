using System.Runtime.ExceptionServices;
using BloomCoin.Chain;

namespace BloomCoin.Wallet.Paying;

/// <summary>Lets one call of a wallet at a time choose coins, and remembers which ones the calls have taken. Thread-safe.</summary>
/// <remarks>
/// This memory only avoids conflicts; paying once does not rest on it. One request for the coins serves all calls that were waiting when
/// it was made. So does its failure: during an outage, the calls fail together, not one after another.
/// </remarks>
internal sealed class Coins(Claims claims, TimeProvider time) : IDisposable
{
    /// <summary>How long a coin stays taken although nodes list it. After that, its transaction is more likely lost than late.</summary>
    private static readonly TimeSpan LongestLag = TimeSpan.FromSeconds(20);

    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly Lock _lock = new();
    private readonly Dictionary<OutPoint, (Hash256 Txid, UInt128? Name, long Since)> _taken = [];
    private readonly Dictionary<Choice, TaskCompletionSource> _submissions = [];

    /// <summary>The answer to the last request, and the value of <see cref="_submitted"/> before it.</summary>
    private (CoinList? List, NodeException? Failure, long Submitted) _last;

    /// <summary>The greatest height that a node has shown. It expires, because a network can be restored from a backup.</summary>
    private (int Height, long Since) _highest;

    private long _requests, _submitted;

    /// <summary>Chooses coins from a recent list, and takes them. Call <see cref="EndSubmission"/> for a choice that has steps.</summary>
    /// <param name="name">The name of the part. Without the chain's rule, the list must be from the look-up of this name.</param>
    /// <param name="choose">Makes the choice.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<Choice> Take(UInt128 name, Func<CoinList, Task<Choice>> choose, CancellationToken cancellation)
    {
        var before = Interlocked.Read(ref _requests);
        await _turn.WaitAsync(cancellation);
        try
        {
            if (_requests != before && _last.Failure is { } failure) ExceptionDispatchInfo.Throw(failure);
            var list = _requests != before && _last.List is { HasRule: true } shared ? shared : await Read(name, cancellation);
            var choice = await choose(list);

            // The change of the other calls may help. Only the name's own look-up shows that the money has not gone to this very order.
            if (choice is Choice.Wait or Choice.Lack
                && (await AwaitSubmissions(cancellation) != _last.Submitted || (choice is Choice.Lack && list.Name != name)))
                choice = await choose(await Read(name, cancellation));

            if (choice is Choice.Spend(var steps, _))
            {
                foreach (var step in steps) Take(step.Payment.Transaction, step.Part?.Mark.Name);
                lock (_lock) _submissions[choice] = new(TaskCreationOptions.RunContinuationsAsynchronously);
            }

            return choice;
        }
        finally
        {
            _turn.Release();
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

    private async Task<CoinList> Read(UInt128 name, CancellationToken cancellation)
    {
        _last = default;
        Interlocked.Increment(ref _requests);
        var submitted = Interlocked.Read(ref _submitted);
        try
        {
            var (funds, claim) = await claims.FindWithFunds(name, cancellation);
            var list = new CoinList(funds.Value, name, claim) { WhyBehind = funds.WhyBehind, IsBehind = IsBehind(funds.Value.Height) };
            lock (_lock)
            {
                foreach (var (coin, _) in _taken.Where(taken => time.GetElapsedTime(taken.Value.Since) > LongestLag)) _taken.Remove(coin);
            }

            // An answer with a claim has not shown whether there is a new record of a predecessor, so it serves no other call.
            _last = (claim is null ? list : null, null, submitted);
            return list;
        }
        catch (NodeException failure)
        {
            _last = (null, failure, submitted);
            throw;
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
