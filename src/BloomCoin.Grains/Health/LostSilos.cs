using BloomCoin.Abstractions;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Grains.Health;

/// <summary>The silos that have ended without a shutdown, and that are neither back nor replaced. Thread-safe.</summary>
/// <remarks>
/// Each silo follows the membership itself, so that it needs no answer of an overloaded cluster. It also takes over the list of the oldest
/// silo, which has seen what happened before the others joined.
/// </remarks>
/// <param name="membership">The silos of the cluster.</param>
/// <param name="rolesOf">Returns the roles of a running silo; null until they have arrived.</param>
/// <param name="time">The clock.</param>
public sealed class LostSilos(IClusterMembershipService membership, Func<SiloAddress, SiloRoles?> rolesOf, TimeProvider time)
    : BackgroundService
{
    /// <summary>How long a silo is listed. After that time, the smaller cluster counts as intended.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(1);

    /// <summary>The most stopped silos, and the most lost ones, that are remembered. Tests: LostSilosTests.</summary>
    internal const int Limit = 100;

    private readonly Lock _lock = new();

    /// <summary>In the order in which the silos have left.</summary>
    private List<AbsentSilo> _absent = [];

    /// <summary>The active silos; null before the first snapshot.</summary>
    private Dictionary<SiloAddress, Member>? _active;

    private long _version;

    /// <summary>Returns the names, the longest lost first.</summary>
    public IReadOnlyList<string> List() => [.. Share().Silos.Where(silo => silo.IsLost).Select(silo => silo.Name)];

    internal AbsentSilos Share()
    {
        using var locked = _lock.EnterScope();
        Update();
        return new AbsentSilos(_version, [.. _absent]);
    }

    /// <summary>Takes over the list of the oldest silo, unless that list is behind this silo's membership.</summary>
    internal void Follow(SiloReport own, IEnumerable<SiloReport> others)
    {
        using var locked = _lock.EnterScope();
        var oldest = others.Where(silo => silo.Absent is not null && _active?.ContainsKey(silo.Silo) == true).Append(own)
            .OrderBy(silo => silo.Silo.Generation).ThenBy(silo => silo.Silo).First();
        if (oldest != own && oldest.Absent!.Version == _version) _absent = [.. oldest.Absent.Silos];
    }

    internal void Record(long version, IEnumerable<ClusterMember> members)
    {
        using var locked = _lock.EnterScope();
        var (before, now) = (_active, members.ToDictionary(silo => silo.SiloAddress));
        foreach (var (address, silo) in before ?? [])
        {
            var status = now.GetValueOrDefault(address)?.Status;
            if (status == SiloStatus.Active) continue;
            _absent.RemoveAll(other => other.Name == silo.Name);
            _absent.Add(new AbsentSilo(silo.Name, (int?)silo.Roles ?? 0, time.GetUtcNow(), IsLost: status == SiloStatus.Dead)
            {
                Endpoint = address.Endpoint.ToString(),
            });
        }

        _version = version;
        _active = now.Values.Where(silo => silo.Status == SiloStatus.Active).ToDictionary(
            silo => silo.SiloAddress, silo => before?.GetValueOrDefault(silo.SiloAddress) ?? new(silo.Name) { IsNew = before is not null });
        Update();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await foreach (var snapshot in membership.MembershipUpdates.WithCancellation(stoppingToken))
            Record(snapshot.Version.Value, snapshot.Members.Values);
    }

    /// <summary>
    /// Gives a new silo the place of the absent one of its name, or else of one of its role: the one at its address and port, or the last
    /// one that has left.
    /// </summary>
    /// <remarks>
    /// A silo has a new name after each start by default. If a lost silo came first, the restart of another one would hide the loss. If a
    /// stopped silo came first, the pod that replaces a lost one would take a place that an earlier rollout has left.
    /// </remarks>
    private void Update()
    {
        foreach (var (address, silo) in _active ?? [])
        {
            silo.Roles ??= rolesOf(address);
            if (!silo.IsNew) continue;
            var ofRole = _absent.FindAll(other => silo.Roles?.HasFlag((SiloRoles)other.Roles) == true);
            var place = _absent.Find(other => other.Name == silo.Name)
                ?? ofRole.FindLast(other => other.Endpoint == address.Endpoint.ToString()) ?? ofRole.LastOrDefault();
            if (place is not null) _absent.Remove(place);
            silo.IsNew = place is null && silo.Roles is null;
        }

        var recent = _absent.Where(silo => time.GetUtcNow() - silo.Since < Lifetime);
        _absent = [.. recent.Except(_absent.GroupBy(silo => silo.IsLost).SelectMany(same => same.SkipLast(Limit)))];
    }

    private sealed class Member(string name)
    {
        public string Name => name;

        public SiloRoles? Roles { get; set; }

        /// <summary>Whether the silo has joined after this one, and may still take the place of an absent silo.</summary>
        public bool IsNew { get; set; }
    }
}
