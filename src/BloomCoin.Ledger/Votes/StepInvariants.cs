using BloomCoin.Chain.Finality;

namespace BloomCoin.Ledger.Votes;

/// <summary>What every step of finality must keep (spec/finality 2). A step that does not is neither stored nor sent.</summary>
internal static class StepInvariants
{
    public static void Assert(FinalityState before, FinalityStep step)
    {
        var after = step.State;
        Invariant.Assert(after.Final.Height <= after.Anchor.Height && after.Anchor.Height <= step.Tip.Height);
        Invariant.Assert(after.Commits is null || BlockId.Of(after.Commits.Ballot) == after.Final);
        Invariant.Assert(step.Votes.Count == 0 || after.Wait is null);
        if (step.StaysFinal is not null) return;   // parent starts the votes anew

        Invariant.Assert(after.Final == before.Final || after.Final.Height > before.Final.Height);
        foreach (var (kind, height, _, _) in step.Votes.Select(votes => votes.Ballot))
        {
            var (earlier, stored) = kind == VoteKind.Prepare ? (before.OwnPrepare, after.OwnPrepare) : (before.OwnCommit, after.OwnCommit);
            Invariant.Assert(before.Key != after.Key || height > (earlier?.Ballot.Height ?? 0));
            Invariant.Assert(height <= stored?.Ballot.Height);
        }
    }
}
