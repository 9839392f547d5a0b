using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Ledger.Votes;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Tests.Votes;

/// <summary>The texts that list sealers keep their advice with the most sealers, although a condition cuts a long text off.</summary>
public sealed class HundredSealersTests
{
    private static readonly Owner[] Sealers =
        [.. Enumerable.Range(0, NetworkDefinition.MaxSealers).Select(number => new Owner($"sealer {number}"))];

    private static readonly NetworkDefinition Network = Owner.NetworkOf(Sealers).Definition! with { Quorum = 67 };
    private static readonly BlockId Block = new(1_000_000, Sealers[0].Address);
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch;

    [Theory, InlineData(true, true), InlineData(true, false), InlineData(false, true)]
    public void A_contradiction_says_what_to_do(bool isInCharge, bool hasOwnCommits)
    {
        var ballot = new Ballot(VoteKind.Commit, Block.Height, Block.Hash, default);
        var commits = new VoteSet(ballot, Sealers.Select(sealer => sealer.Key.Vote(ballot, default)));
        var state = new FinalityState(Block, Block) { Contradiction = new(commits, hasOwnCommits ? commits : null, isInCharge, Now) };

        AssertFits(ReportOf(state).DescribeContradiction(Now), " and 75 more");
    }

    [Fact]
    public void A_restored_sealer_that_reaches_no_other_says_what_to_do()
    {
        var state = new FinalityState(Block, Block) { Key = Sealers[0].Address, Wait = new(WaitCause.UsedKey, Now) };

        var report = new WaitReport(Network, state, Block, new(Standing.Waits, [], MayLackBlocks: true))
        {
            FinalTime = Now,
            IsRunning = key => key == state.Key,
        };

        AssertFits(report.Describe(Sealers[0].Address, TimeSpan.FromHours(1)), " and 74 more");
    }

    private static FinalityReport ReportOf(FinalityState state) =>
        new(Network, state, Block, Sealers[0].Address) { IsRunning = key => key == Sealers[0].Address };

    private static void AssertFits(string? text, string rest)
    {
        Assert.Contains(rest, text, StringComparison.Ordinal);
        Assert.InRange(text!.Length, 1, SiloConditions.MaxLength);
    }
}
