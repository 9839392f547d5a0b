using System.Runtime.Versioning;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>
/// No ordinary event makes an only sealer wait for its operator. PlaceTests of Ledger.Tests has the boots of a machine and of a container,
/// and RecordedNetworksTests the upgrades.
/// </summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
public sealed class OrdinaryYearTests : IAsyncDisposable
{
    private const int Standby = 0, Sealer = 1;   // the sealer has the standby in Bloom:Gateway:Connect

    private readonly RelayedNetwork _network = new(nodes: 2, all => all with { Sealers = [all.Sealers[Sealer]], Quorum = 1 });
    private readonly WrongClock _clock = new(TimeSpan.Zero);

    public ValueTask DisposeAsync() => _network.DisposeAsync();

    [Fact]
    public async Task Payments_go_on_after_a_reboot_a_changed_clock_and_over_a_week_without_power()
    {
        await Start(Standby, Sealer);
        await _network.Pay(Sealer, Standby);

        await Reboot(TimeSpan.Zero, Sealer);
        await _network.Pay(Sealer, Standby);

        // The sealer comes back first, and both have forgotten each other's records.
        await Reboot(TimeSpan.FromDays(8), Sealer, Standby);
        await _network.Pay(Sealer, Standby);

        await Reboot(TimeSpan.FromSeconds(-20), Standby, Sealer);
        await _network.Pay(Sealer, Standby);

        _clock.Error -= TimeSpan.FromSeconds(5);
        await _network.Pay(Sealer, Standby);
    }

    private async Task Reboot(TimeSpan clockChange, params int[] nodes)
    {
        await Task.WhenAll(nodes.Select(_network.Stop));
        _clock.Error += clockChange;
        await Start(nodes);
    }

    private async Task Start(params int[] nodes)
    {
        foreach (var node in nodes)
        {
            _network[node] = await HostedNode.Start(
                _network.SettingsOf(node) with { Services = services => services.AddSingleton<TimeProvider>(_clock) });
        }
    }
}
