using System.Diagnostics.Metrics;
using BloomCoin.Abstractions;
using BloomCoin.Grains.Storage;
using BloomCoin.Peering;
using BloomCoin.Peering.Limits;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Grains.Peers;

/// <inheritdoc cref="IReputationGrain"/>
/// <remarks>
/// Remote peers can activate one grain for each of their addresses, so the grain is collected after two idle minutes. Nothing is lost then: it
/// stores its score when it is deactivated, and its message budgets would have refilled within a minute.
/// </remarks>
[OnCompute, CollectionAgeLimit(Minutes = 2)]
internal sealed class ReputationGrain(
    IReputationStore store, ISiloStatusOracle silos, ReputationMetrics metrics, TimeProvider time, ILogger<ReputationGrain> log)
    : Grain, IReputationGrain
{
    private static readonly TimeSpan Save = TimeSpan.FromMinutes(1);

    private readonly BudgetLedger _budgets = new(silo => silos.GetApproximateSiloStatus(silo) == SiloStatus.Dead, time);

    private string _address = "";
    private ReputationScore _score;
    private ReputationScore? _saved;
    private AddressBan? _ban;
    private string _lastFault = "";

    private IBanListGrain Bans => GrainFactory.GetGrain<IBanListGrain>(IBanListGrain.Key);

    private AddressBan? LiveBan => _ban is { } ban && ban.Until > time.GetUtcNow() ? ban : null;

    public override Task OnActivateAsync(CancellationToken cancellationToken) => StoreFailures.Translated(() => Load(cancellationToken));

    private async Task Load(CancellationToken cancellationToken)
    {
        _address = PeerAddress.AccountOfReputation(this.GetPrimaryKeyString());
        var kept = await store.ReadScore(_address, cancellationToken);
        _score = kept is null ? ReputationScore.New(time.GetUtcNow()) : new ReputationScore(kept.Score, kept.At);
        _saved = kept is null ? null : _score;
        _ban = await Bans.Find(_address);
        this.RegisterGrainTimer(Keep, new GrainTimerCreationOptions(Save, Save) { KeepAlive = false });
    }

    public override async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken) => await Keep(cancellationToken);

    public async Task Note(PeerEvent what, int count)
    {
        metrics.Noted(what, Math.Max(count, 1));
        var change = ScoreChanges.Of(what) * Math.Max(count, 1);
        _score = _score.After(change, time.GetUtcNow());
        if (change >= 0) return;
        _lastFault = what.ToString();
        await BanIfDue();
    }

    public Task<AddressReputation> GetReputation() =>
        Task.FromResult(new AddressReputation(_address, _score.ValueAt(time.GetUtcNow()), LiveBan));

    public async Task Ban(TimeSpan length, string reason)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(length, TimeSpan.Zero);
        await Ban(length, reason, isManual: true);
    }

    public async Task<bool> Unban()
    {
        // Resets a low score too. Otherwise the next penalty, however small, would ban the address again.
        if (_score.ValueAt(time.GetUtcNow()) < ReputationScore.Neutral) _score = ReputationScore.New(time.GetUtcNow());
        await Keep(CancellationToken.None);
        _ban = null;
        return await Bans.Lift(_address);
    }

    public Task<MessageBudget[]> Lease(SiloAddress gateway, SpentBudget[] spent) => Task.FromResult(_budgets.Lease(gateway, spent));

    public Task EndLease(SiloAddress gateway, SpentBudget[] spent)
    {
        _budgets.End(gateway, spent);
        return Task.CompletedTask;
    }

    /// <summary>Bans the address if its score is too low. The score of a trusted address stops there, so that the node still dials it.</summary>
    private async Task BanIfDue()
    {
        var score = _score.ValueAt(time.GetUtcNow());
        if (score >= ReputationScore.BanBelow || LiveBan is not null) return;
        if (await IsTrusted())
            _score = _score with { Value = ReputationScore.BanBelow };
        else
            await Ban(ReputationScore.BanLength, FormattableString.Invariant($"score {score:0.00}, last for {_lastFault}"), isManual: false);
    }

    private async Task<bool> IsTrusted()
    {
        try
        {
            return await GrainFactory.GetGrain<IGatewayDirectoryGrain>(IGatewayDirectoryGrain.Key).Trusts(_address);
        }
        catch (TypeLoadException)
        {
            return true;   // during an upgrade: the directory is on a silo of an earlier build, which does not know this call. A later fault leads to the ban
        }
    }

    private async Task Ban(TimeSpan length, string reason, bool isManual)
    {
        var now = time.GetUtcNow();
        var until = length < DateTimeOffset.MaxValue - now ? now + length : DateTimeOffset.MaxValue;
        var ban = new AddressBan(_address, now, until, reason.Length > IReputationGrain.LongestReason ? reason[..IReputationGrain.LongestReason] : reason, isManual);
        await Bans.Add(ban);
        _ban = ban;
        metrics.Banned(isManual);
        log.Banned(_address, until, ban.Reason);
    }

    /// <summary>
    /// Stores the score if it has changed, and reports it to the address book. Also repeats an automatic ban that could not be stored when it
    /// was due.
    /// </summary>
    private async Task Keep(CancellationToken cancellation)
    {
        try
        {
            if (_saved != _score)
            {
                var score = _score;
                await store.SaveScore(new StoredScore(_address, score.Value, score.At), cancellation);
                _saved = score;
                if (silos.GetApproximateSiloStatuses(onlyActive: true).Count == 0) return;   // the last silo is stopping, and with it the address book
                await GrainFactory.GetGrain<IAddressBookGrain>(IAddressBookGrain.Key).Scored(_address, score.ValueAt(time.GetUtcNow()));
            }

            await BanIfDue();
        }
        catch (Exception exception)
        {
            log.ReputationNotKept(exception, _address);
        }
    }
}

/// <summary>The change of the score for each event (spec/wire-protocol 7.1).</summary>
internal static class ScoreChanges
{
    public static double Of(PeerEvent what) => what switch
    {
        PeerEvent.ValidBlock => +0.1,
        PeerEvent.InvalidBlock => -0.5,
        PeerEvent.ValidPhase => +0.05,
        PeerEvent.InvalidPhase => -0.2,
        PeerEvent.FastResponse => +0.02,
        PeerEvent.SlowResponse => -0.01,
        PeerEvent.Disconnect => -0.1,
        PeerEvent.ProtocolViolation => -0.3,
        PeerEvent.InvalidHeader => -0.3,
        PeerEvent.RateLimited => -0.05,
        _ => 0,   // an event that a later version has added
    };
}

/// <summary>The metrics of scores and bans. No label contains an address, because remote peers can use any number of addresses.</summary>
internal sealed class ReputationMetrics
{
    private readonly KindCounts<BanKind> _bans = new("kind");
    private readonly KindCounts<PeerEvent> _events = new("event");
    private readonly HeldHere<StandingBans> _standing = new();

    public ReputationMetrics(IMeterFactory meters)
    {
        var meter = meters.CreateBloomMeter();
        meter.CreateObservableCounter("bloom.bans", () => _bans.Measure(), "{ban}", "Bans that began, by kind.");
        meter.CreateObservableGauge("bloom.standing_bans", () => _standing.Measure(bans => bans.Count), "{ban}", "Bans in the list, including expired ones.");
        meter.CreateObservableCounter("bloom.peer.events", () => _events.Measure(), "{event}", "Events that raised or lowered the scores of peers, by event.");
    }

    /// <inheritdoc cref="HeldHere{T}.Show"/>
    public IDisposable Show(StandingBans bans) => _standing.Show(() => bans);

    public void Banned(bool isManual) => _bans.Add(isManual ? BanKind.Manual : BanKind.Score);

    public void Noted(PeerEvent what, int count) => _events.Add(what, count);
}

/// <summary>The reasons for bans.</summary>
internal enum BanKind
{
    /// <summary>The score of the address was too low.</summary>
    Score,

    /// <summary>An operator requested the ban.</summary>
    Manual,
}

/// <summary>
/// The message budgets of one address: a token bucket for each message type (spec/wire-protocol 6.3). Gateways lease tokens and report how many
/// they have spent.
/// </summary>
/// <remarks>
/// <para>
/// A token is leased to one gateway at a time, so all gateways together never accept more messages than the bucket allows. The lease of a dead
/// gateway ends at once. All of its tokens count as spent, because the gateway may have spent them. A gateway gets a quarter of the free tokens
/// (<see cref="LeasedBudget.Share"/>) and calls again when it has spent them. There are at most 256 buckets and one lease for each gateway.
/// </para>
/// <para>Every connected address has a ledger, so it is compact: a gateway leases all types together, and usually there is one gateway.</para>
/// </remarks>
/// <param name="isDead">Returns whether a silo is known to be dead.</param>
/// <param name="time">The clock.</param>
internal sealed class BudgetLedger(Func<SiloAddress, bool> isDead, TimeProvider time)
{
    /// <summary>
    /// The age at which a lease ends if its gateway has not renewed it. The gateway stops using the lease 30 s earlier
    /// (<see cref="LeasedBudget.Length"/>), so no token is leased to two gateways.
    /// </summary>
    public static readonly TimeSpan LeaseLength = LeasedBudget.Length + TimeSpan.FromSeconds(30);

    /// <summary>The unspent tokens of each message type, leased ones included. A type that was never used has no bucket, which is as good as a full one.</summary>
    private readonly SortedList<byte, TokenBucket> _tokens = [];

    private readonly List<GatewayLease> _leases = new(1);

    public MessageBudget[] Lease(SiloAddress gateway, SpentBudget[] spent)
    {
        End(gateway, spent);
        EndLost();
        LeasedType[] types = [.. spent.Select(use => new LeasedType(use.Type, LimitOf(use), CountFor(use)))];
        _leases.Add(new GatewayLease(gateway, types, time.GetTimestamp()));
        return [.. types.Select(leased => new MessageBudget(leased.Type, leased.Count))];
    }

    public void End(SiloAddress gateway, SpentBudget[] spent)
    {
        foreach (var use in spent) Spend(use.Type, LimitOf(use), use.Spent);
        _leases.RemoveAll(lease => lease.Gateway.Equals(gateway));
    }

    private void EndLost() => _leases.RemoveAll(lease =>
    {
        if (!isDead(lease.Gateway) && time.GetElapsedTime(lease.At) < LeaseLength) return false;
        foreach (var (type, perMinute, count) in lease.Types) Spend(type, perMinute, count);
        return true;
    });

    private int CountFor(SpentBudget use)
    {
        var perMinute = LimitOf(use);
        var unspent = BucketOf(use.Type, perMinute)?.Whole ?? perMinute;
        var free = Math.Max(unspent - _leases.Sum(lease => Array.Find(lease.Types, leased => leased.Type == use.Type).Count), 0);
        return (int)Math.Ceiling((double)free / LeasedBudget.Share);   // a single free token can be leased
    }

    private void Spend(byte type, int perMinute, int count)
    {
        if (count <= 0) return;
        var tokens = BucketOf(type, perMinute) ?? new TokenBucket(perMinute, time);
        tokens.Spend(count);
        _tokens[type] = tokens;
    }

    /// <summary>Returns the bucket of a message type; null if it is full. A changed limit, for example after a change of the configuration, fills it.</summary>
    private TokenBucket? BucketOf(byte type, int perMinute) =>
        _tokens.TryGetValue(type, out var tokens) && tokens.Size == perMinute ? tokens : null;

    private static int LimitOf(SpentBudget use) => Math.Max(use.PerMinute, 1);

    private sealed record GatewayLease(SiloAddress Gateway, LeasedType[] Types, long At);

    private readonly record struct LeasedType(byte Type, int PerMinute, int Count);
}
