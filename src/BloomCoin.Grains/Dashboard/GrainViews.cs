using BloomCoin.Abstractions;
using Orleans.Concurrency;

namespace BloomCoin.Grains.Dashboard;

// Orleans' dashboard calls the method GetState of any interface of a grain, and shows its result as JSON. It finds the grain by that
// interface, so each grain needs one of its own. Peer and Miner have such a method in their public interfaces.

/// <summary>The Chain grain in the dashboard.</summary>
[Alias("chain.view.v1"), SilosOnly]
internal interface IChainView : IGrainWithIntegerKey
{
    [Alias("state"), AlwaysInterleave]
    Task<ChainSummary> GetState();
}

/// <summary>The Mempool grain in the dashboard.</summary>
[Alias("mempool.summary.view.v1"), SilosOnly]
internal interface IMempoolView : IGrainWithIntegerKey
{
    [Alias("state"), AlwaysInterleave]
    Task<MempoolSummary> GetState();
}

/// <summary>A ChainSegment grain in the dashboard.</summary>
[Alias("chain.segment.view.v1"), SilosOnly]
internal interface IChainSegmentView : IGrainWithIntegerKey
{
    [Alias("state")]
    Task<SegmentSummary> GetState();
}

/// <summary>A PhaseHeight grain in the dashboard.</summary>
[Alias("phase.height.view.v1"), SilosOnly]
internal interface IPhaseHeightView : IGrainWithIntegerKey
{
    [Alias("state"), AlwaysInterleave]
    Task<PhaseSummary> GetState();
}

/// <summary>A Reputation grain in the dashboard.</summary>
[Alias("reputation.view.v1"), SilosOnly]
internal interface IReputationView : IGrainWithStringKey
{
    [Alias("state")]
    Task<AddressReputation> GetState();
}
