using BloomCoin.Abstractions;
using BloomCoin.Grains.Events;
using BloomCoin.Grains.Hosting;
using BloomCoin.Ledger.Storage;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Grains.Peers;

/// <inheritdoc cref="IBanListGrain"/>
[OnCompute]
internal sealed class BanListGrain(
    IReputationStore store, WriterFence fence, GatewayClient gateways, EventPublisher events, ReputationMetrics metrics, TimeProvider time, ILogger<BanListGrain> log)
    : Grain, IBanListGrain, IDisposable
{
    /// <summary>The most scores that stay in the store. They take about 10 MB.</summary>
    public const int KeptScores = 100_000;

    /// <summary>The age at which a score is deleted. After three days, or 12 half-lives, it practically equals the score of an unknown address.</summary>
    private static readonly TimeSpan ScoresLast = TimeSpan.FromDays(3);
    private static readonly TimeSpan Housekeeping = TimeSpan.FromHours(1);

    private readonly StandingBans _bans = new(time);

    private BanVersion _version = new(Guid.NewGuid(), 0);
    private IDisposable? _shown;

    public override Task OnActivateAsync(CancellationToken cancellationToken) => StoreFailures.Translated(() => Load(cancellationToken));

    private async Task Load(CancellationToken cancellationToken)
    {
        await fence.TakeOver(this, "bans", cancellationToken, StoreAgain);
        foreach (var ban in await store.ReadBans(time.GetUtcNow(), IBanListGrain.Limit, cancellationToken))
            _bans.Set(ban);
        this.RegisterGrainTimer(KeepHouse, new GrainTimerCreationOptions(TimeSpan.Zero, Housekeeping));
        _shown = metrics.Show(_bans);
    }

    public void Dispose() => _shown?.Dispose();

    public Task Add(AddressBan ban) => Change(ban, _bans.RoomFor(ban));

    public async Task<bool> Lift(string address)
    {
        var stood = _bans.Find(address) is not null;
        if (stood) await Change(null, [address]);
        else await fence.Confirm();   // a newer activation may have added a ban
        return stood;
    }

    public Task<AddressBan?> Find(string address) => Task.FromResult(_bans.Find(address));

    public Task<AddressBan[]> List(int skip, int count) =>
        Task.FromResult(_bans.All.OrderBy(ban => ban.Until).Skip(Math.Max(skip, 0)).Take(Math.Clamp(count, 0, 1000)).ToArray());

    public Task<BanNews?> GetNews(BanVersion? known) =>
        Task.FromResult(known == _version ? null : new BanNews(_version, IsWhole: true, [.. _bans.All], []));

    /// <summary>
    /// Stores a change, then applies it in memory, then sends it to the gateways. In this order, no gateway enforces a ban that a crash could
    /// undo.
    /// </summary>
    private async Task Change(AddressBan? added, IReadOnlyList<string> lifted)
    {
        await store.ChangeBans(fence.Epoch, added, lifted);
        NodeEvent[] news =
        [
            .. lifted.Where(address => _bans.Find(address) is not null).Select(address => new AddressUnbanned(address)),
            .. added is null ? Array.Empty<NodeEvent>() : [new AddressBanned(added)],
        ];
        foreach (var address in lifted) _bans.Remove(address);
        if (added is not null) _bans.Set(added);
        _version = _version with { Number = _version.Number + 1 };
        gateways.PushBans(new BanNews(_version, IsWhole: false, added is null ? [] : [added], [.. lifted]));
        events.Publish(news);
    }

    /// <summary>Gives the store the bans in memory. A standby can lack the last changes: bans as well as their ends.</summary>
    private async Task StoreAgain(CancellationToken cancellation)
    {
        var stored = (await store.ReadBans(time.GetUtcNow(), IBanListGrain.Limit, cancellation)).ToDictionary(ban => ban.Address, EndOf, StringComparer.Ordinal);
        var lost = _bans.All.Where(ban => stored.GetValueOrDefault(ban.Address) != EndOf(ban)).ToList();
        List<string> lifted = [.. stored.Keys.Where(address => _bans.Find(address) is null)];
        foreach (var ban in lost) await store.ChangeBans(fence.Epoch, ban, [], cancellation);
        if (lifted.Count > 0) await store.ChangeBans(fence.Epoch, null, lifted, cancellation);
        if (lost.Count + lifted.Count > 0) log.BansStoredAgain(lost.Count + lifted.Count);
    }

    /// <summary>The end of a ban in the precision of the store.</summary>
    private static long EndOf(AddressBan ban) => ban.Until.ToUnixTimeMilliseconds();

    private async Task KeepHouse(CancellationToken cancellation)
    {
        try
        {
            await store.PruneScores(time.GetUtcNow() - ScoresLast, KeptScores, cancellation);
        }
        catch (Exception exception)
        {
            log.ScoresNotPruned(exception);
        }
    }
}

/// <summary>The bans by address. There are at most <see cref="IBanListGrain.Limit"/>, unless operators have added more than that.</summary>
internal sealed class StandingBans(TimeProvider time)
{
    private readonly Dictionary<string, AddressBan> _bans = new(StringComparer.Ordinal);

    /// <summary>The bans that have not expired.</summary>
    public IEnumerable<AddressBan> All
    {
        get
        {
            var now = time.GetUtcNow();
            return _bans.Values.Where(ban => ban.Until > now);
        }
    }

    /// <summary>The number of bans, including expired ones that have not been removed yet.</summary>
    public int Count => _bans.Count;

    public AddressBan? Find(string address) => _bans.TryGetValue(address, out var ban) && ban.Until > time.GetUtcNow() ? ban : null;

    public void Set(AddressBan ban) => _bans[ban.Address] = ban;

    public void Remove(string address) => _bans.Remove(address);

    /// <summary>
    /// Returns the addresses whose bans must be removed when <paramref name="ban"/> is added: all expired bans and, if the list is still full,
    /// the automatic ban that expires first. Manual bans are never evicted, so remote peers cannot displace them.
    /// </summary>
    public List<string> RoomFor(AddressBan ban)
    {
        var now = time.GetUtcNow();
        var gone = _bans.Values.Where(other => other.Until <= now && other.Address != ban.Address).Select(other => other.Address).ToList();
        if (_bans.Count - gone.Count < IBanListGrain.Limit || _bans.ContainsKey(ban.Address)) return gone;
        if (_bans.Values.Where(other => !other.IsManual).MinBy(other => other.Until) is { } first) gone.Add(first.Address);
        return gone;
    }
}
