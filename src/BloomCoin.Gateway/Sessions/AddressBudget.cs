using System.Diagnostics.CodeAnalysis;
using BloomCoin.Abstractions;
using BloomCoin.Peering;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Gateway.Sessions;

/// <summary>
/// The messages that this gateway may accept from one address, over all its connections here. They are a share of the address's budget in the
/// cluster, leased from its grain.
/// </summary>
/// <remarks>
/// The first message requests a lease and waits for it. The lease is renewed when it is used up, which the next message waits for, and otherwise once a
/// minute. While the address has no budget left in the cluster, the grain is called once a second, and messages do not wait. A lease that was not used
/// since its last renewal is not renewed but ended, so an idle peer costs no calls, and its address needs no grain.
/// </remarks>
/// <param name="account">The address.</param>
/// <param name="all">The budgets that this one belongs to.</param>
internal sealed class AddressBudget(string account, AddressBudgets all)
{
    /// <summary>The maximum time for which a peer's messages wait for a lease.</summary>
    private static readonly TimeSpan LeaseTimeout = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan RenewAfter = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RenewEmptyAfter = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();

    /// <summary>The lease of each message type, in the order of <see cref="MessageRates.LimitedTypes"/>; null while there is none.</summary>
    private LeasedBudget?[]? _lease;

    /// <summary>The last call of the grain. There is at most one at a time, and only while there is a lease.</summary>
    private Task _asking = Task.CompletedTask;

    private Task _ready = Task.CompletedTask;
    private long _asked;
    private OncePerMinute? _notes;
    private bool _isAsking;

    /// <summary>Whether the last call failed, or a type has no budget left. It is kept, so that a beat need not read each type.</summary>
    private bool _isShort;

    /// <summary>Whether a message has arrived since the last call of the grain.</summary>
    private bool _isUsed;

    public string Account => account;

    /// <summary>The address's grain. Orleans takes as long to create a reference as to send a call.</summary>
    public IReputationGrain Grain => field ??= all.GrainOf(account);

    /// <summary>The number of connections that use the budget. Changed under the lock of <see cref="AddressBudgets"/>.</summary>
    public int Connections { get; set; }

    /// <summary>Completed unless messages must wait for a lease. It then completes with the lease, or after 250 ms. Does not fail.</summary>
    public Task Ready => Volatile.Read(ref _ready);

    /// <summary>Requests a lease if there is none. Returns false if the next message must wait until <see cref="Ready"/> is complete.</summary>
    public bool TryBegin()
    {
        if (Volatile.Read(ref _lease) is null)
        {
            lock (_lock)
            {
                if (_lease is null) Begin();
            }
        }

        return Ready.IsCompleted;   // another connection may have requested the lease
    }

    /// <summary>Returns the number of messages accepted since the lease began.</summary>
    public long TakenOf(MessageType type)
    {
        lock (_lock) return _lease?[MessageRates.IndexOf(type)]?.Taken ?? 0;
    }

    /// <summary>Counts a message. Returns false if it exceeds the budget.</summary>
    public bool TryTake(MessageType type)
    {
        lock (_lock)
        {
            _isUsed = true;
            if (_lease is null)
            {
                Begin();
                return true;   // an unexpected PONG, which does not wait for a lease, or a message that was admitted before the lease ended
            }

            if (_lease[MessageRates.IndexOf(type)] is not { } budget) return true;
            if (!budget.TryTake()) return false;
            if (IsUsedUp(budget)) RenewAndWait(_lease);
            return true;
        }
    }

    /// <summary>Returns true if the event rate_limited is due, at most once a minute (spec/wire-protocol 7.1).</summary>
    public bool MayNote()
    {
        lock (_lock) return (_notes ??= new OncePerMinute(all.Time)).TryTake();
    }

    /// <summary>Renews or ends the lease if this is due. Called once a second.</summary>
    public void Beat()
    {
        if (Volatile.Read(ref _lease) is null) return;
        lock (_lock)
        {
            if (_lease is null) return;
            if (all.Time.GetElapsedTime(_asked) >= (_isShort ? RenewEmptyAfter : RenewAfter))
            {
                if (_isUsed) Renew(_lease);
                else End(_lease);
            }

            // Releases the memory of calls that have ended.
            if (_asking.IsCompleted) _asking = Task.CompletedTask;
            if (_ready.IsCompleted) Volatile.Write(ref _ready, Task.CompletedTask);
        }
    }

    /// <summary>Returns the spent messages that are not reported yet; null without a lease. Called when the last connection that uses it has ended.</summary>
    public SpentBudget[]? LastReport()
    {
        lock (_lock) return _lease is null ? null : Report(_lease);
    }

    /// <summary>
    /// Returns whether a lease must be renewed. Each other connection may have a message that has passed <see cref="TryBegin"/>, cannot
    /// wait any more, and still needs a token.
    /// </summary>
    private bool IsUsedUp(LeasedBudget budget) => budget.IsDownTo(Math.Max(0, Connections - 1));

    private void Begin()
    {
        LeasedBudget?[] lease = [.. MessageRates.LimitedTypes.Select(type => all.Rates.PerMinute(type) is var limit and > 0 ? new LeasedBudget(limit, all.Time) : null)];
        RenewAndWait(lease);
        Volatile.Write(ref _lease, lease);   // after Ready, which other connections read without the lock
    }

    private void RenewAndWait(LeasedBudget?[] lease)
    {
        Renew(lease);
        LetMessagesWait();
    }

    private void LetMessagesWait()
    {
        if (_isAsking) Volatile.Write(ref _ready, Wait(_asking));
    }

    private void Renew(LeasedBudget?[] lease)
    {
        if (_isAsking) return;
        (_isAsking, _isUsed, _asked) = (true, false, all.Time.GetTimestamp());
        _asking = Ask(lease);
    }

    private async Task Ask(LeasedBudget?[] lease)
    {
        var leased = await all.Lease(this, Report(lease));
        lock (_lock)
        {
            _isAsking = false;
            foreach (var budget in leased is null ? lease : [])
            {
                budget?.ReportLost();
                budget?.GoOnAlone();
            }

            foreach (var (type, count) in leased ?? []) lease[MessageRates.IndexOf((MessageType)type)]?.Renew(count);
            _isShort = leased is null || Array.Exists(lease, budget => budget is { IsEmpty: true });

            // The messages that did not wait for a late lease may have used it up, although the address has more.
            if (leased?.Any(one => one.Count > 0 && lease[MessageRates.IndexOf((MessageType)one.Type)] is { IsEmpty: true }) == true) RenewAndWait(lease);
        }
    }

    /// <summary>Returns the lease to the grain. Messages that arrive meanwhile wait, because other gateways may get its tokens.</summary>
    private void End(LeasedBudget?[] lease)
    {
        if (_isAsking) return;
        _isAsking = true;
        _asking = GiveBack(lease);
        LetMessagesWait();
    }

    private async Task GiveBack(LeasedBudget?[] lease)
    {
        await all.End(this, Report(lease));
        lock (_lock)
        {
            _isAsking = false;
            if (_isUsed) RenewAndWait(lease);   // the call was late, or a message did not wait; it is reported now
            else Volatile.Write(ref _lease, null);
        }
    }

    /// <summary>Waits for a lease. If it is late, types without budget continue with a part of it, so that an honest peer's messages are not dropped.</summary>
    private async Task Wait(Task asking)
    {
        await asking.WaitAsync(LeaseTimeout, all.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
        {
            if (!_isAsking) return;
            foreach (var budget in _lease!)
            {
                if (budget is not null && IsUsedUp(budget)) budget.GoOnAlone();
            }
        }
    }

    private static SpentBudget[] Report(LeasedBudget?[] lease)
    {
        var report = new List<SpentBudget>(lease.Length);
        for (var i = 0; i < lease.Length; i++)
        {
            if (lease[i] is { } budget) report.Add(new SpentBudget((byte)MessageRates.LimitedTypes[i], budget.PerMinute, budget.Report()));
        }

        return [.. report];
    }
}

/// <summary>The message budgets of all addresses that have sent messages to this gateway over an open connection.</summary>
/// <param name="grains">Creates references to the addresses' grains.</param>
/// <param name="gateway">This silo.</param>
/// <param name="rates">The limits for each message type.</param>
/// <param name="time">The clock.</param>
/// <param name="log">The gateway's log.</param>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore holds no resource.")]
internal sealed class AddressBudgets(
    IGrainFactory grains, SiloAddress gateway, MessageRates rates, TimeProvider time, ILogger log)
{
    /// <summary>
    /// The most calls in flight, and the most that fail in a second. Without it, thousands of addresses would each call a slow or lost
    /// compute silo once a second, and the gateway would spend its time on their exceptions.
    /// </summary>
    // Memory: 1 KB for each peer of a gateway. Tests: MessageLimitsTests, AddressBudgetTests, OneNodeOverTwoGatewaysTests.
    public const int MaxCalls = 64;

    /// <summary>
    /// The time after which a call that has not had its turn counts as failed, like one to a grain that cannot be reached.
    /// </summary>
    private static readonly TimeSpan LongestQueued = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(1);

    private readonly SemaphoreSlim _calls = new(MaxCalls);
    private readonly OncePerMinute _failures = new(time);
    private readonly Lock _lock = new();
    private readonly Dictionary<string, AddressBudget> _budgets = new(StringComparer.Ordinal);

    /// <summary>The limits for each message type.</summary>
    public MessageRates Rates => rates;

    public TimeProvider Time => time;

    /// <summary>Adds a connection to the budget of its address, and returns the budget.</summary>
    public AddressBudget Join(string account)
    {
        lock (_lock)
        {
            if (!_budgets.TryGetValue(account, out var budget)) _budgets[account] = budget = new AddressBudget(account, this);
            budget.Connections++;
            return budget;
        }
    }

    /// <summary>Removes a connection from its budget. The last one ends the lease.</summary>
    public void Leave(AddressBudget budget)
    {
        lock (_lock)
        {
            if (--budget.Connections > 0) return;
            _budgets.Remove(budget.Account);
        }

        if (budget.LastReport() is { } spent) End(budget, spent).Ignore();
    }

    /// <summary>Returns the budget of an address; null if no open connection uses one.</summary>
    public AddressBudget? Find(string account)
    {
        lock (_lock) return _budgets.GetValueOrDefault(account);
    }

    /// <summary>Renews or ends leases that are due. Called once a second.</summary>
    public void Beat()
    {
        AddressBudget[] budgets;
        lock (_lock) budgets = [.. _budgets.Values];
        foreach (var budget in budgets) budget.Beat();
    }

    /// <summary>Reports the spent messages to the address's grain and returns the new lease; null if the grain cannot be reached.</summary>
    public async Task<MessageBudget[]?> Lease(AddressBudget budget, SpentBudget[] spent)
    {
        MessageBudget[]? leased = null;
        if (await Call(async () => leased = await budget.Grain.Lease(gateway, spent)) is { } fault && _failures.TryTake())
            log.LeaseFailed(budget.Account, fault.Message);
        return leased;
    }

    /// <summary>Reports the spent messages and ends the lease. Does not fail: if the grain cannot be reached, the lease expires there.</summary>
    public Task End(AddressBudget budget, SpentBudget[] spent) => Call(() => budget.Grain.EndLease(gateway, spent));

    public IReputationGrain GrainOf(string account) => grains.GetGrain<IReputationGrain>(PeerAddress.ReputationKeyOf(account));

    /// <summary>Makes a call when fewer than <see cref="MaxCalls"/> are in flight, or not at all. Returns its exception, if any.</summary>
    private async Task<Exception?> Call(Func<Task> call)
    {
        if (!await WaitForTurn()) return null;
        try
        {
            await call();
            _calls.Release();
            return null;
        }
        catch (Exception exception)
        {
            _ = ReleaseLater();
            return exception;
        }
    }

    private async Task<bool> WaitForTurn()
    {
        using var timeout = new CancellationTokenSource(LongestQueued, time);
        var turn = _calls.WaitAsync(timeout.Token);
        await turn.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return turn.IsCompletedSuccessfully;
    }

    private async Task ReleaseLater()
    {
        await Task.Delay(PauseAfterFailure, time);
        _calls.Release();
    }
}
