using System.Runtime.Versioning;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Peering;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>Honest sealers that are distant or slow, on three real nodes with fast blocks (spec/networks 2.9).</summary>
[UnsupportedOSPlatform("windows"), Trait("Needs", "Time")]   // a key file is protected by its mode
public sealed class FairTurnTests : IAsyncDisposable
{
    private const int Third = 2;

    private readonly RelayedNetwork _network = new(nodes: 3, all => all with { MinBlockTimeMs = 200 }) { Trust = "Trusted=" };

    [Fact]
    public async Task A_distant_sealer_has_its_share_of_the_blocks_again_after_a_restart_and_nobody_is_accused()
    {
        _network.MoveAway(Third, TimeSpan.FromMilliseconds(60));
        await _network.Start(_network.All);
        await _network.PayUntil(() => CountTurns() == 4);

        await _network.Stop(Third);
        await _network.PayUntil(() => CountTurns() == 0);
        await _network.Start(Third);
        await _network.PayUntil(() => CountTurns() == 4 && !_network.All.SelectMany(_network.ConditionsOf)
            .Any(kind => kind is ConditionKind.SealerNotVoting or ConditionKind.SealerLate or ConditionKind.NotSealing));
    }

    [Fact, Trait("Needs", "Strace")]
    public async Task A_sealer_with_a_slow_disk_says_so_and_the_others_call_it_late()
    {
        if (!File.Exists("/usr/bin/strace")) Assert.Skip(MissingTool.SkipReason("strace is not installed"));
        await _network.Start(_network.All);
        await _network.Pay(_network.All);
        await _network.Stop(Third);
        _network[Third] = await NodeProcess.Start(_network.SettingsOf(Third) with
        {
            Under = ["strace", "-D", "-f", "--seccomp-bpf", "-o", "/dev/null", "--trace=fsync,fdatasync", "--inject=all:delay_enter=500ms"],
        });

        var said = Task.WhenAll(_network.AwaitReason(Third, "The disk is slow"), _network.AwaitReason(0, "Running, but late"));
        await _network.PayUntil(() => said.IsCompleted);
        await said;
    }

    public ValueTask DisposeAsync() => _network.DisposeAsync();

    /// <summary>Returns how many of the last twelve blocks the third sealer has sealed.</summary>
    private int CountTurns() =>
        FaultySealer.EndOf(_network[0]).Sealers.TakeLast(12).Count(sealer => sealer == _network.Files.Keys[Third].Address);
}
