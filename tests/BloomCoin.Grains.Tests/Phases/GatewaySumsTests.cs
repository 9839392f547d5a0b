using System.Runtime.InteropServices;
using BloomCoin.Abstractions;
using BloomCoin.Grains.Phases;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Phases;
using BloomCoin.Testing;
using Microsoft.Extensions.DependencyInjection;
using Orleans.TestingHost;
using static BloomCoin.Ledger.Tests.Support.Contributions;

namespace BloomCoin.Grains.Tests.Phases;

/// <summary>The workers of each gateway merge the phases of its peers, and the height adds one sum from each gateway.</summary>
[Trait("Needs", "Time")]
public sealed class GatewaySumsTests : IAsyncLifetime
{
    private const int Working = 5;

    private readonly Lock _lock = new();

    /// <summary>The batches with peers' contributions that reached the height's grain.</summary>
    private readonly List<PhaseBatch> _received = [];

    /// <summary>The activations of the height's grain that were called.</summary>
    private readonly HashSet<ActivationId> _activations = [];

    private ChainCluster _cluster = null!;

    private IPhaseHeightGrain Height => _cluster.Grains.GetGrain<IPhaseHeightGrain>(Working);

    public async ValueTask InitializeAsync() => _cluster = await ChainCluster.Start(
        onCall: OnCall, count: 4, roles: [SiloRoles.Compute, SiloRoles.Gateway, SiloRoles.Compute, SiloRoles.Gateway]);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]   // a contribution that meets several deactivations is dropped
    public async Task A_question_does_not_deactivate_an_empty_height()
    {
        for (var question = 0; question < 20; question++) Assert.Null(await Height.GetMerged());
        Assert.Single(_activations);
    }

    [Fact]
    public async Task The_height_adds_the_sums_of_the_gateways_and_the_phases_of_its_miners()
    {
        var (one, other) = (Gateway(0), Gateway(1));
        await one.Merge(Batch(Working, Of(1, Around(0, 1)), Of(2, Around(0.2, 1.5))));
        await other.Merge(Batch(Working, Of(3, Around(0.4, 1)), Of(4, Around(5, 0), network: 9)));
        await Height.ContributeOwn("miner:0", (float)OrderParameter.Of(Around(1, 2)).R, MemoryMarshal.AsBytes(Around(1, 2).AsSpan()).ToArray());
        var merged = (await one.Merge(Batch(Working, Of(2, Around(0.6, 0.5))))).Merged!;

        var expected = new CircularMerge();
        foreach (var phases in new[] { Around(0, 1), Around(0.6, 0.5), Around(0.4, 1), Around(1, 2) }) expected.Add(phases, OrderParameter.Of(phases).R);
        var quantized = new ushort[Oscillators.Count];
        expected.CopyPhases(quantized);
        Assert.Equal(4, merged.Contributors);
        Assert.InRange(Distance(quantized, merged.Quantized), 0, 0.001);

        var round = (await Height.Describe())!;
        Assert.Equal(4, round.Merged.Contributors);
        Assert.Equal([0ul, 0ul, 0ul, 0ul, 9ul], round.Contributors.Select(contributor => contributor.Network));
        Assert.Single(round.Contributors, contributor => contributor.Miner == "miner:0");
        Assert.Equal(1, round.Contributors.Sum(contributor => contributor.Share), 1e-6);
    }

    [Fact]
    public async Task The_height_gets_the_sums_without_the_contributions()
    {
        for (var peer = 1ul; peer <= 3; peer++) await Gateway(0).Merge(Batch(Working, Of(peer, Around(0, 1))));
        lock (_lock) Assert.Empty(_received);
        Assert.Equal(3, (await Height.GetMerged())!.Contributors);
    }

    [Fact]
    public async Task The_phases_of_a_dead_gateway_stop_counting_and_those_of_a_live_one_do_not()
    {
        await Gateway(0).Merge(Batch(Working, Of(1, Around(0, 1))));
        await Gateway(1).Merge(Batch(Working, Of(2, Around(2, 1)), Of(3, Around(2, 1))));
        await _cluster.Kill(Silo(0).SiloAddress);
        _cluster.Time.Advance(PhaseSums.Lease);
        await AwaitContributors(2);
    }

    [Fact]
    public async Task A_height_that_starts_on_another_silo_gets_the_sums_again_without_a_new_batch()
    {
        await Gateway(0).Merge(Batch(Working, Of(1, Around(0, 1))));
        await Gateway(1).Merge(Batch(Working, Of(2, Around(0, 1))));
        await _cluster.Kill((await _cluster.Grains.GetGrain<IManagementGrain>(0).GetActivationAddress(Height))!);
        await Eventually.True("the height has moved", () => ChainCluster.Succeeds(Height.GetMerged));
        _cluster.Time.Advance(SiloPhases.Repeat);
        await AwaitContributors(2);
    }

    [Fact]   // spec/wire-protocol 4.4
    public async Task A_peer_that_moves_to_another_gateway_counts_once_after_60_seconds()
    {
        await Gateway(0).Merge(Batch(Working, Of(1, Around(0, 1)), Of(2, Around(0, 1))));
        _cluster.Time.Advance(PhaseContributions.TimeToLive / 2);
        await Gateway(0).Merge(Batch(Working, Of(2, Around(0, 1))));
        await Gateway(1).Merge(Batch(Working, Of(1, Around(1, 1))));
        _cluster.Time.Advance(PhaseContributions.TimeToLive / 2);
        await AwaitContributors(2);
        _cluster.Time.Advance(PhaseContributions.TimeToLive / 2);
        await AwaitContributors(0);
    }

    [Fact]
    public async Task A_gateway_keeps_phases_of_32_heights_and_those_of_trusted_peers_longest()
    {
        await Gateway(0).Merge(Batch(Working, Of(1, Around(0, 1))));
        var heights = Enumerable.Range(Working + 1, 2 * SiloPhases.MaxHeights).ToList();
        foreach (var height in heights) await Gateway(0).Merge(Batch(height, Of(2, Around(0, 1), network: 9)));

        var kept = await Task.WhenAll(heights.Prepend(Working).Select(height => Gateway(0).Describe(height)));
        Assert.Equal(SiloPhases.MaxHeights, kept.Count(round => round.Contributors.Length > 0));
        Assert.Single(kept[0].Contributors);
    }

    private InProcessSiloHandle Silo(int gateway) => _cluster.SilosOf(SiloRoles.Gateway)[gateway];

    private IPhaseMergeGrain Gateway(int number) => Silo(number).ServiceProvider.GetRequiredService<IGrainFactory>().GetGrain<IPhaseMergeGrain>(0);

    private void OnCall(IIncomingGrainCallContext context)
    {
        if (context.Grain is IPhaseHeightGrain) lock (_lock) _activations.Add(context.TargetContext.ActivationId);
        if (context.InterfaceMethod.Name != nameof(IPhaseHeightGrain.Contribute) || context.Request.GetArgument(0) is not PhaseBatch batch) return;
        if (batch.Count > 0) lock (_lock) _received.Add(batch);
    }

    private Task AwaitContributors(int count) =>
        Eventually.Passes(async () => Assert.Equal(count, (await Height.GetMerged())?.Contributors ?? 0));
}
