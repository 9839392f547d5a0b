using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Votes;

/// <summary>
/// Answers what gateways and operators ask of finality. Takes the writer's lock only where a step must follow. Thread-safe.
/// </summary>
internal sealed class Voting(
    ChainWriter writer, ChainVotes votes, IChainStore chain, IVoteStore store, ChainParameters parameters, TimeProvider time)
{
    /// <summary>A node that joins asks for one quorum of commits in this many heights, so that every old payment has a receipt.</summary>
    public const int QuorumDistance = 2_000;

    public ChainWriter Writer => writer;

    public ChainVotes Votes => votes;

    public VoteScope Scope => votes.State.ScopeAt(writer.Stored.Best.Id);

    private NetworkDefinition Network => parameters.Definition!;

    /// <inheritdoc cref="IFinalityGrain.AddVotes"/>
    /// <remarks>Counts and relays at once. Only a vote that completes a quorum waits for a write in progress.</remarks>
    public async Task<bool> AddVotes(VoteSet received, Guid? source)
    {
        var count = votes.Voter.Count(Network, writer.Stored.Best.Id, received);
        foreach (var proof in count.Proofs) votes.Evidence.Add(proof);
        foreach (var news in count.Relay) votes.Turnout.Add(news);
        if (count.Relay.Count > 0) writer.PublishFinality(new FinalityNews(new VoteNews(Scope, [.. count.Relay], null, source), null));
        if (count.NeedsDecision) await writer.Settle();
        return count.Relay.Count > 0;
    }

    /// <inheritdoc cref="IFinalityGrain.GetView"/>
    public FinalityView GetView()
    {
        var scope = Scope;
        return new(scope, [.. votes.Voter.GetGreeting()], DueBlocks.CountOpen(Network, scope.FinalHeight, scope.TipHeight) == 0)
        {
            NeedsBlock = votes is { Key: { } own, State.Wait: { } wait } && Network.MaySeal(own)
                && wait.GetGoal(own, scope.InCharge(Network, scope.TipHeight + 1)) == WaitGoal.FinalBlock
                && time.GetUtcNow() > wait.NewAfter + TimeSpan.FromSeconds(1),   // blocks are dated in whole seconds
            KnowsAmendments = true,
            NeedsProof = votes.Stop is not null,
            ProposalsVersion = votes.Amendments.Pool.Version,
        };
    }

    /// <inheritdoc cref="IFinalityGrain.IsFinal"/>
    public async Task<bool> IsFinal(int height, Hash256 block) => height <= votes.State.Final.Height
        && (writer.Stored.Newest.FindHash(height) == block
            || (await chain.FindHeader(block) is { OnBestChain: true } header && header.Height == height));

    /// <inheritdoc cref="IFinalityGrain.FindMissing"/>
    /// <remarks>Stretches begin at the first height with a quorum.</remarks>
    public async Task<int?> FindMissing(int from)
    {
        if (SealerSchedule.Of(Network).FirstHeight is not { } first) return null;
        var start = first + ((Math.Max(0L, (long)from - first) + QuorumDistance - 1) / QuorumDistance * QuorumDistance);
        var end = writer.Tip;
        return start > end.Height ? null : await store.FindGap((int)start, QuorumDistance, end.Height);
    }

    /// <inheritdoc cref="IFinalityGrain.Resume"/>
    public async Task<bool> Resume()
    {
        var wasWaiting = false;
        await writer.Settle(() =>
        {
            wasWaiting = votes is { Key: not null, State.Wait: not null };
            votes.Resume();
        });
        return wasWaiting;
    }

    /// <inheritdoc cref="ChainVotes.ReportPeers"/>
    public Task ReportPeers(PeerNews news) => writer.Settle(() => votes.ReportPeers(news));

    /// <inheritdoc cref="ChainVotes.Ignore"/>
    public Task Ignore(Hash256 descendant, Hash256 refused) => writer.Settle(() => votes.Ignore(descendant, refused));
}
