using System.Collections.Concurrent;
using BloomCoin.Abstractions;

namespace BloomCoin.Gateway.Tests.Scripted;

/// <summary>
/// The reputation grain of all addresses, for sessions without a silo. It records its calls and leases the budget that the test sets.
/// </summary>
internal sealed class ScriptedReputation : IReputationGrain
{
    public ConcurrentQueue<(PeerEvent What, int Count)> Noted { get; } = new();

    /// <summary>The reports of spent budget, including the final ones.</summary>
    public ConcurrentQueue<SpentBudget[]> Reports { get; } = new();

    /// <summary>The number of leases that were returned.</summary>
    public int Ended { get; private set; }

    /// <summary>Returns the budget to lease. The default is the full allowance of a minute.</summary>
    public Func<SpentBudget[], Task<MessageBudget[]>> OnLease { get; set; } =
        spent => Task.FromResult(spent.Select(use => new MessageBudget(use.Type, use.PerMinute)).ToArray());

    /// <summary>Returns the task that completes when a lease has ended. The default is a completed one.</summary>
    public Func<Task> OnEnd { get; set; } = () => Task.CompletedTask;

    public Task NoteViolation(PeerEvent what, string detail) => Note(what, 1);

    public Task Note(PeerEvent what, int count)
    {
        Noted.Enqueue((what, count));
        return Task.CompletedTask;
    }

    public Task<MessageBudget[]> Lease(SiloAddress gateway, SpentBudget[] spent)
    {
        Reports.Enqueue(spent);
        return OnLease(spent);
    }

    public Task EndLease(SiloAddress gateway, SpentBudget[] spent)
    {
        Reports.Enqueue(spent);
        Ended++;
        return OnEnd();
    }

    public Task<AddressReputation> GetReputation() => throw new NotSupportedException();

    public Task Ban(TimeSpan length, string reason) => throw new NotSupportedException();

    public Task<bool> Unban() => throw new NotSupportedException();
}
