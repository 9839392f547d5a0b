using BloomCoin.Abstractions;
using BloomCoin.Client.Connection;

namespace BloomCoin.Client;

/// <summary>Queries the node's own miners.</summary>
public interface IMinersClient
{
    /// <summary>Returns the state of a miner. A miner that was never started is not mining. Returns null if no silo of the node hosts miners.</summary>
    /// <param name="number">The miner's number, from 0.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task<MinerState?> GetState(int number, CancellationToken cancellation = default);
}

/// <summary>Queries several miners.</summary>
public static class MinersClientExtensions
{
    /// <summary>Returns the miners that are mining, by their numbers.</summary>
    /// <remarks>
    /// A query activates the miner's grain, so only miners that exist are queried: the first one says how many there are.
    /// </remarks>
    public static async Task<IReadOnlyList<KeyValuePair<int, MinerState>>> ListActive(
        this IMinersClient miners, CancellationToken cancellation = default)
    {
        var first = await miners.GetState(0, cancellation);
        var others = Enumerable.Range(0, first?.Miners ?? 0).Skip(1).Select(number => miners.GetState(number, cancellation));
        MinerState?[] states = [first, .. await Task.WhenAll(others)];
        return [.. from one in states.Index() where one.Item is { IsMining: true } select KeyValuePair.Create(one.Index, one.Item!)];
    }
}

/// <inheritdoc cref="IMinersClient"/>
internal sealed class MinersClient(IGrainFactory grains, NodeCalls calls) : IMinersClient
{
    public async Task<MinerState?> GetState(int number, CancellationToken cancellation = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(number);
        return await calls.Retry(() => grains.GetGrain<IMinerGrain>(MinerName.Of(number)).GetState(), cancellation);
    }
}

/// <summary>Queries the merged phases for the heights that are being mined.</summary>
public interface IPhasesClient
{
    /// <summary>
    /// Returns the phases that peers and miners contributed for a height, and their merge. Returns null if there are none, if the height is outside
    /// [tip - 100, tip + 2], or if no silo of the node hosts phases.
    /// </summary>
    /// <param name="height">The height of the block that is being mined; null for tip + 1.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task<PhaseRound?> GetRound(int? height = null, CancellationToken cancellation = default);

    /// <summary>Returns only the merge for the next block, which costs the node less. Returns null if there is none.</summary>
    Task<MergedPhases?> GetMerged(CancellationToken cancellation = default);
}

/// <inheritdoc cref="IPhasesClient"/>
internal sealed class PhasesClient(IGrainFactory grains, NodeCalls calls) : IPhasesClient
{
    /// <summary>
    /// The heights around the tip for which a node may have phases (spec/wire-protocol 4). One more above, because the tip may move meanwhile.
    /// </summary>
    private const int HeightsBelowTip = 100, HeightsAboveTip = 2;

    private readonly SharedCalls<int, PhaseRound[]> _merges = new();

    private IMergeLogGrain MergeLog => grains.GetGrain<IMergeLogGrain>(IMergeLogGrain.Key);

    /// <summary>Reads the merges after a height. All readers that wait there share one call.</summary>
    public Task<PhaseRound[]> ReadMerges(int after, CancellationToken cancellation) => _merges.Call(
        after, () => calls.RetryLongPoll(() => MergeLog.Read(after), IMergeLogGrain.LongestWait, CancellationToken.None), cancellation);

    public Task<PhaseRound?> GetRound(int? height = null, CancellationToken cancellation = default) => calls.Retry(() => Ask(height), cancellation);

    public Task<MergedPhases?> GetMerged(CancellationToken cancellation = default) => calls.Retry(
        async () =>
        {
            var next = (await grains.GetGrain<IChainGrain>(0).GetTip()).Height + 1;
            return await grains.GetGrain<IPhaseHeightGrain>(next).GetMerged();
        },
        cancellation);

    private async Task<PhaseRound?> Ask(int? height)
    {
        var tip = (await grains.GetGrain<IChainGrain>(0).GetTip()).Height;
        var wanted = height ?? tip + 1;

        // A call to another height would activate its grain only to return nothing.
        if (wanted < tip - HeightsBelowTip || wanted > tip + HeightsAboveTip) return null;
        return await grains.GetGrain<IPhaseHeightGrain>(wanted).Describe();
    }
}
