using System.Runtime.InteropServices;
using BloomCoin.Abstractions;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Phases;
using BloomCoin.Testing;
using static BloomCoin.Ledger.Tests.Support.Contributions;

namespace BloomCoin.Grains.Tests.Phases;

/// <summary>The verification of a batch of PHASEs and its merge into a height.</summary>
public sealed class PhaseGrainTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private readonly ChainCluster _cluster = shared.Cluster;

    /// <summary>The height of the test. The next one is its own too.</summary>
    private readonly int _height = 2 * shared.NextTest();

    private IPhaseMergeGrain Worker => _cluster.Grains.GetGrain<IPhaseMergeGrain>(0);

    private IEnumerable<int> Told => _cluster.Peers.Phases.Select(merged => merged.Height).Where(height => height >= _height);

    [Theory]   // spec/wire-protocol 4.2: the claim must be finite, in [0, 1] and within 0.01 of r
    [InlineData(float.NaN)]
    [InlineData(float.PositiveInfinity)]
    [InlineData(float.NegativeInfinity)]
    [InlineData(-0.001f)]
    [InlineData(1.001f)]
    [InlineData(0.5f)]
    public async Task A_contribution_with_a_false_claim_is_ignored(float claim)
    {
        var liar = Of(1, Around(1, 1), network: 0, claim);
        var alone = await Worker.Merge(Batch(_height, liar));
        Assert.Null(alone.Merged);
        Assert.Equal([false], alone.IsValid);
        Assert.Null(await Height(_height).GetMerged());

        var beside = await Worker.Merge(Batch(_height, liar, Of(2, Around(2, 1)), liar));
        Assert.Equal([false, true, false], beside.IsValid);
        Assert.Equal(Around(2, 1), beside.Merged!.Quantized.ToArray());
        Assert.Equal(1, beside.Merged.Contributors);
    }

    [Theory, InlineData(0.0099), InlineData(-0.0099)]
    public async Task A_claim_may_deviate_by_0_01(double off)
    {
        var phases = Around(1, 2);
        var verdicts = await Worker.Merge(Batch(_height, Of(1, phases, network: 0, (float)(OrderParameter.Of(phases).R + off))));
        Assert.Equal([true], verdicts.IsValid);
    }

    [Fact]
    public async Task Batches_of_several_gateways_are_merged()
    {
        await Worker.Merge(Batch(_height, Of(1, Around(0, 1)), Of(2, Around(0, 1))));
        var second = await Worker.Merge(Batch(_height, Of(3, Around(1, 1)), Of(4, Around(1, 1))));
        Assert.Equal(4, second.Merged!.Contributors);
        Assert.InRange(Distance(Around(0.5, 1), second.Merged.Quantized), 0, 0.001);
        Assert.Equal(second.Merged.Phases, (await Height(_height).GetMerged())!.Phases);
    }

    [Fact]
    public async Task Heights_are_merged_separately()
    {
        await Worker.Merge(Batch(_height, Of(1, Around(0, 1))));
        Assert.Null(await Height(_height + 1).GetMerged());
        Assert.Null(await Height(_height + 1).Describe());
    }

    [Fact]   // spec/wire-protocol 4.5: at once when the merged coherence first passes 0.8 or z_c
    public async Task Gateways_get_the_merge_once_for_each_threshold_that_it_passes()
    {
        var (cold, warm, hot) = (Around(0, 3), Around(0, 2.1), Around(0, 1.5));
        Assert.Equal([0.67, 0.83, 0.91], new[] { cold, warm, hot }.Select(phases => Math.Round(OrderParameter.Of(phases).R, 2)));

        await Worker.Merge(Batch(_height, Of(1, cold)));
        await Worker.Merge(Batch(_height, Of(1, warm)));
        await AwaitTold(1);
        await Worker.Merge(Batch(_height, Of(1, cold)));
        await Worker.Merge(Batch(_height, Of(1, warm)));
        await Worker.Merge(Batch(_height, Of(1, hot)));
        await AwaitTold(2);
        await Worker.Merge(Batch(_height, Of(1, warm)));
        await Worker.Merge(Batch(_height, Of(1, hot)));
        await Worker.Merge(Batch(_height + 1, Of(1, hot)));
        await AwaitTold(3);
        Assert.Equal([_height, _height, _height + 1], Told);
    }

    [Fact]
    public async Task A_description_lists_miners_and_networks()
    {
        var phases = MemoryMarshal.AsBytes(Around(0, 1).AsSpan()).ToArray();
        await Height(_height).ContributeOwn("miner:0", (float)OrderParameter.Of(Around(0, 1)).R, phases);
        await Worker.Merge(Batch(_height, Of(1, Around(0, 2), network: 9)));
        var round = (await Height(_height).Describe())!;
        Assert.Equal([("miner:0", 0ul), (null, 9ul)], round.Contributors.Select(one => (one.Miner, one.Network)));
        Assert.Equal(1, round.Merged.Contributors);
        Assert.All(round.Contributors, one => Assert.Equal(TimeSpan.Zero, one.Age));
    }

    [Fact]
    public async Task A_description_has_the_phases_of_its_first_64_contributors()
    {
        static ushort[] PhasesOf(ulong peer) => Around(peer, 1 + (peer / 100.0));
        await Worker.Merge(Batch(_height, [.. Enumerable.Range(1, 70).Select(peer => Of((ulong)peer, PhasesOf((ulong)peer), network: 9))]));
        await Height(_height).ContributeOwn("miner:0", 0.5f, MemoryMarshal.AsBytes(PhasesOf(99).AsSpan()).ToArray());

        var round = (await Height(_height).Describe())!;
        Assert.Equal(PhasesOf(99), round.PhasesOf(round.Contributors[0]).ToArray());
        Assert.All(round.Contributors[1..64], one => Assert.Equal(PhasesOf(one.Peer), round.PhasesOf(one).ToArray()));
        Assert.Equal(7, round.Contributors.Count(one => round.PhasesOf(one).IsEmpty));
    }

    [Fact]   // spec/networks 4.2
    public async Task Phases_of_untrusted_peers_are_valid_and_described_but_give_no_merge()
    {
        var verdicts = await Worker.Merge(Batch(_height, Of(1, new ushort[Oscillators.Count], network: 9)));
        Assert.Equal([true], verdicts.IsValid);
        Assert.Null(verdicts.Merged);
        Assert.Null(await Height(_height).GetMerged());
        var round = (await Height(_height).Describe())!;
        Assert.Equal((0, 0f, 0), (round.Merged.Contributors, round.Merged.Coherence, round.Merged.Phases.Length));
        Assert.Single(round.Contributors);
    }

    [Fact]
    public async Task A_miners_newest_phases_replace_its_older_ones()
    {
        foreach (var mean in new[] { 0.0, 1.0 })
            await Height(_height).ContributeOwn("miner:0", 0.9f, MemoryMarshal.AsBytes(Around(mean, 1).AsSpan()).ToArray());
        var merged = (await Height(_height).GetMerged())!;
        Assert.Equal(Around(1, 1), merged.Quantized.ToArray());
        Assert.Equal(1, merged.Contributors);
    }

    private IPhaseHeightGrain Height(int height) => _cluster.Grains.GetGrain<IPhaseHeightGrain>(height);

    private Task AwaitTold(int times) => Eventually.Passes(() => Assert.Equal(times, Told.Count()));
}
