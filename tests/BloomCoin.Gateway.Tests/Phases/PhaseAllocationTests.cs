using BloomCoin.Gateway.Phases;
using BloomCoin.Gateway.Tests.Connections;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Phases;

[Collection(nameof(Alone))]
[Trait("Needs", "Time")]
public sealed class PhaseAllocationTests
{
    [Theory]
    [InlineData(0)]   // taken into batches, and dropped while the merge lags
    [InlineData(int.MaxValue / 4)]   // the same, with the limit counted
    public async Task Receiving_a_PHASE_allocates_well_under_a_byte(int perMinute)
    {
        using var gateway = new SessionContext(phasesPerMinute: perMinute);
        gateway.Phases.BeforeMerge = () => new TaskCompletionSource().Task;
        await using var pair = await SessionPair.Establish(gateway);
        Assert.InRange(await AllocationTests.BytesForEachFrame(pair, TestPhases.Make(1).Frame(1), flushes: 20), 0, AllocationTests.Allowed);
        Assert.True(pair.Connection.IsOpen);
    }

    [Fact]   // the batch, its record and its answers are reused
    public async Task Filling_and_emptying_batches_allocates_nothing()
    {
        using var gateway = new SessionContext();
        await using var pair = await SessionPair.Establish(gateway);
        var gathering = new PhaseGathering(gateway.Tip, gateway.Time);
        var phases = TestPhases.Make(1);
        Gather(gathering, gateway.Gossip.Peers[pair.Session], phases, batches: 1);
        Assert.Equal(0, Gather(gathering, gateway.Gossip.Peers[pair.Session], phases, batches: 100));
    }

    private static long Gather(PhaseGathering gathering, PeerPhases peer, TestPhases phases, int batches)
    {
        var allocated = GC.GetAllocatedBytesForCurrentThread();
        for (var batch = 0; batch < batches; batch++)
        {
            for (var count = 0; count < 100; count++) gathering.Add(peer, new PhaseMessage(1, phases.Coherence, phases.Phases));
            gathering.End(gathering.TryBegin()!, isLost: false);
        }

        return GC.GetAllocatedBytesForCurrentThread() - allocated;
    }
}
