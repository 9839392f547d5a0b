using System.Net;
using BloomCoin.Node.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Node.Tests.Web;

/// <summary>Which silos the live view and the status call lost.</summary>
public sealed class LostSilosTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly Dictionary<int, ClusterMember> _members = [];
    private readonly LostSilos _lost;

    public LostSilosTests() => _lost = new LostSilos(null!, _time);

    public void Dispose() => _lost.Dispose();

    [Fact]
    public void A_silo_is_lost_if_it_ends_without_a_shutdown_until_another_one_joins_or_a_day_has_passed()
    {
        Assert.Empty(After(0, "long ago", SiloStatus.Dead));
        foreach (var number in Enumerable.Range(1, 4)) After(number, $"silo-{number}", SiloStatus.Active);
        After(1, "silo-1", SiloStatus.ShuttingDown);
        Assert.Empty(After(1, "silo-1", SiloStatus.Dead));

        foreach (var number in Enumerable.Range(2, 3)) After(number, $"silo-{number}", SiloStatus.Dead);
        Assert.Equal(["silo-2", "silo-3", "silo-4"], After(5, "silo-3", SiloStatus.Joining));
        Assert.Equal(["silo-2", "silo-4"], After(5, "silo-3", SiloStatus.Active));
        Assert.Equal(["silo-4"], After(6, "a new pod", SiloStatus.Active));
        _time.Advance(LostSilos.Lifetime);
        Assert.Empty(_lost.List());
    }

    private IReadOnlyList<string> After(int generation, string name, SiloStatus status)
    {
        _members[generation] = new ClusterMember(SiloAddress.New(IPAddress.Loopback, 11111, generation), status, name);
        _lost.Record(_members.Values);
        return _lost.List();
    }
}
