using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Grains.Health;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Grains.Tests.Health;

/// <summary>Which silos the live view and the status call lost. A silo is a generation, and its name begins with its role.</summary>
public sealed class LostSilosTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly Dictionary<int, ClusterMember> _members = [];
    private readonly List<LostSilos> _watches = [];
    private readonly LostSilos _lost;
    private long _version;
    private bool _areRolesLate;

    public LostSilosTests()
    {
        _lost = Watch();
        After(0, "compute-0", SiloStatus.Dead);
        foreach (var number in Enumerable.Range(1, 3)) After(number, $"compute-{number}", SiloStatus.Active);
    }

    public void Dispose() => _watches.ForEach(watch => watch.Dispose());

    [Fact]
    public void A_silo_is_lost_if_it_ends_without_a_shutdown_until_it_is_back_or_a_day_has_passed()
    {
        After(1, "compute-1", SiloStatus.ShuttingDown);
        Assert.Empty(After(1, "compute-1", SiloStatus.Dead));

        foreach (var number in Enumerable.Range(2, 2)) After(number, $"compute-{number}", SiloStatus.Dead);
        Assert.Equal(["compute-2", "compute-3"], After(4, "compute-3", SiloStatus.Joining));
        Assert.Equal(["compute-2"], After(4, "compute-3", SiloStatus.Active));
        _time.Advance(LostSilos.Lifetime);
        Assert.Empty(_lost.List());
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Only_a_further_silo_of_its_role_replaces_it(bool areRolesLate)
    {
        After(2, "compute-2", SiloStatus.Dead);
        After(3, "compute-3", SiloStatus.Dead);
        After(1, "compute-1", SiloStatus.ShuttingDown);
        After(1, "compute-1", SiloStatus.Dead);
        _areRolesLate = areRolesLate;
        After(4, "compute-1", SiloStatus.Active);
        Assert.Equal(["compute-2", "compute-3"], After(5, "gateway-1", SiloStatus.Active));

        After(6, "compute-pod", SiloStatus.Active);
        _areRolesLate = false;
        Assert.Equal(["compute-2"], _lost.List());
    }

    [Fact]
    public void A_restart_under_a_new_name_replaces_no_lost_silo_and_an_earlier_stop_hides_no_replacement()
    {
        After(3, "compute-3", SiloStatus.ShuttingDown);
        After(2, "compute-2", SiloStatus.Dead);
        After(4, "compute-4", SiloStatus.Active);
        Assert.Empty(_lost.List());

        After(4, "compute-4", SiloStatus.Dead);
        foreach (var (former, next) in ((int, int)[])[(1, 5), (5, 6)])
        {
            After(former, $"compute-{former}", SiloStatus.ShuttingDown);
            Assert.Equal(["compute-4"], After(next, $"compute-{next}", SiloStatus.Active));
        }

        Assert.Empty(After(7, "compute-7", SiloStatus.Active));
    }

    [Fact]
    public void A_silo_with_a_new_name_takes_the_place_of_the_one_at_its_port()
    {
        After(101, "compute-a", SiloStatus.Active);
        After(201, "compute-b", SiloStatus.Active);
        After(101, "compute-a", SiloStatus.ShuttingDown);
        After(201, "compute-b", SiloStatus.Dead);
        Assert.Equal(["compute-b"], After(102, "compute-c", SiloStatus.Active));

        After(102, "compute-c", SiloStatus.Dead);
        Assert.Equal(["compute-c"], After(202, "compute-d", SiloStatus.Active));
    }

    [Fact]
    public void A_silo_that_starts_later_learns_the_list_and_keeps_it_when_the_oldest_silo_is_lost_too()
    {
        After(2, "compute-2", SiloStatus.Dead);
        var late = Watch();
        After(4, "gateway-1", SiloStatus.Active);
        var outdated = Report(1, _lost);
        _lost.Follow(outdated, [Report(4, late)]);
        late.Follow(Report(4, late), [outdated]);
        Assert.All([_lost, late], watch => Assert.Equal(["compute-2"], watch.List()));

        After(3, "compute-3", SiloStatus.Dead);
        late.Follow(Report(4, late), [outdated]);
        After(1, "compute-1", SiloStatus.Dead);
        Assert.Equal(["compute-2", "compute-3", "compute-1"], late.List());
    }

    [Fact]
    public void Many_stopped_silos_are_forgotten_before_a_lost_one()
    {
        After(2, "compute-2", SiloStatus.Dead);
        foreach (var status in (SiloStatus[])[SiloStatus.Active, SiloStatus.ShuttingDown])
        {
            foreach (var number in Enumerable.Range(4, 2 * LostSilos.Limit)) After(number, $"gateway-{number}", status);
        }

        Assert.Equal(["compute-2"], _lost.List());
        Assert.Equal(LostSilos.Limit + 1, _lost.Share().Silos.Length);
    }

    /// <summary>Each hundred of generations has a port.</summary>
    private static SiloAddress AddressOf(int generation) => SiloAddress.New(IPAddress.Loopback, 11111 + (generation / 100), generation);

    private static SiloReport Report(int generation, LostSilos watch) => new(AddressOf(generation), "", []) { Absent = watch.Share() };

    private LostSilos Watch()
    {
        _watches.Add(new LostSilos(null!, RolesOf, _time));
        return _watches[^1];
    }

    private SiloRoles? RolesOf(SiloAddress silo) =>
        _areRolesLate ? null : Enum.Parse<SiloRoles>(_members[silo.Generation].Name.Split('-')[0], ignoreCase: true);

    private IReadOnlyList<string> After(int generation, string name, SiloStatus status)
    {
        (_members[generation], _version) = (new ClusterMember(AddressOf(generation), status, name), _version + 1);
        foreach (var watch in _watches) watch.Record(_version, _members.Values);
        return _lost.List();
    }
}
