using BloomCoin.Chain.Finality;

namespace BloomCoin.Chain.Tests.Finality;

/// <summary>Which votes count, and how many a node remembers (spec/finality 3). Keys are numbers; 0 to 3 are the sealers.</summary>
public sealed class VotePoolTests
{
    private const int Final = 500, Tip = 700;

    private static readonly NetworkDefinition Network = new("test", 0, 5, [Hash(0), Hash(1), Hash(2), Hash(3)], [], []) { Quorum = 3 };

    private static readonly SealerList List = SealerList.At(Network, 1)!;

    private static readonly FinalityState State =
        new(new BlockId(Final, Hash(Final)), new BlockId(Final, Hash(Final))) { FinalList = List };

    private readonly Voter _voter = new(State, null);

    [Theory]
    [InlineData(VoteKind.Prepare, Tip + 100, 1, VoteVerdict.Counts)]
    [InlineData(VoteKind.Prepare, Tip - 100, 1, VoteVerdict.Counts)]
    [InlineData(VoteKind.Prepare, Tip + 101, 2, VoteVerdict.TooFar)]
    [InlineData(VoteKind.Commit, Tip - 101, 2, VoteVerdict.TooFar)]
    [InlineData(VoteKind.Prepare, int.MaxValue, 3, VoteVerdict.Counts)]
    [InlineData(VoteKind.Commit, Final, 3, VoteVerdict.Final)]
    [InlineData(VoteKind.Commit, Final - 1, 2, VoteVerdict.Final)]
    [InlineData(VoteKind.Prepare, Final - 1, 3, VoteVerdict.Final)]
    [InlineData(VoteKind.Commit, Final - 1, 3, VoteVerdict.PastQuorum)]
    public void Single_votes_count_near_the_tip_and_a_quorum_everywhere(VoteKind kind, int height, int voters, VoteVerdict verdict) =>
        Assert.Equal(verdict, Screen(Votes(kind, height, block: height, [.. Enumerable.Range(0, voters)])).Verdict);

    [Fact]
    public void Strangers_and_other_lists_count_for_nothing()
    {
        var mixed = Votes(VoteKind.Commit, Tip, block: 1, 0, 8, 9);

        Assert.Equal([Hash(0)], Screen(mixed).Votes!.Keys);
        Assert.Equal((VoteVerdict.NotInCharge, null), Screen(Votes(VoteKind.Commit, Tip, block: 1, 7, 8, 9)));
        Assert.Equal((VoteVerdict.OtherList, null), Screen(new VoteSet(mixed.Ballot with { List = Hash(1) }, mixed.Votes)));
    }

    [Fact]
    public void Of_one_key_kind_and_height_two_votes_are_kept_but_a_quorum_always_counts()
    {
        var counts = Enumerable.Range(1, 4).Select(block => Count(Votes(VoteKind.Prepare, Tip, block, 0))).ToList();
        Assert.Equal([(1, 0), (1, 1), (0, 0), (0, 0)], counts.Select(count => (count.Relay.Count, count.Proofs.Count)));

        Assert.False(Count(Votes(VoteKind.Prepare, Tip, block: 4, 1, 2)).NeedsDecision);
        Assert.True(Count(Votes(VoteKind.Prepare, Tip, block: 4, 0, 1, 2)).NeedsDecision);
    }

    [Fact]
    public void Sealers_that_all_lie_without_end_fill_a_bounded_memory()
    {
        var random = new Random(45);
        for (var i = 0; i < 20_000; i++)
        {
            int[] keys = [.. Enumerable.Range(0, 6).Where(_ => random.Next(2) == 0).DefaultIfEmpty(0)];
            Count(Votes((VoteKind)random.Next(1, 3), random.Next(Tip - 300, Tip + 300), block: random.Next(), keys));
        }

        const int Singles = ((2 * VoteScope.Window) + 1) * 2 * 2;
        Assert.InRange(_voter.Votes, Singles, (Singles + VotePool.MaxQuorums) * List.Sealers.Count);
        Assert.InRange(_voter.GetGreeting().Count, 2, 2 * List.Sealers.Count);
    }

    [Theory]
    [InlineData(null, 0, 90, 0)]
    [InlineData(10, 0, 9, 0)]
    [InlineData(10, 0, 12, 3)]
    [InlineData(10, 11, 12, 1)]
    [InlineData(10, 12, 12, 0)]
    [InlineData(10, 12, 900, 60)]
    public void The_pause_before_a_block_has_a_second_for_each_block_that_waits_for_votes(int? firstVotes, int final, int tip, int seconds)
    {
        SealerChange[] changes = firstVotes is { } height ? [new(height, Network.Sealers) { Quorum = 3 }] : [];
        var network = Network with { Quorum = null, Changes = changes };
        Assert.Equal(TimeSpan.FromSeconds(seconds), DueBlocks.GetPause(DueBlocks.CountOpen(network, final, tip)));
    }

    private static (VoteVerdict Verdict, VoteSet? Votes) Screen(VoteSet votes) =>
        State.ScopeAt(new BlockId(Tip, default)).Screen(Network, votes);

    private static Hash256 Hash(int number) => DoubleSha256.Of(BitConverter.GetBytes(number));

    private static VoteSet Votes(VoteKind kind, int height, int block, params int[] keys) =>
        new(new Ballot(kind, height, Hash(block), List.Hash), keys.Select(key => new Vote(Hash(key), new byte[Vote.SignatureLength])));

    private VoteCount Count(VoteSet votes) => _voter.Count(Network, new BlockId(Tip, default), votes);
}
