using BloomCoin.Chain;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Tests.Votes;

/// <summary>A clock that is wrong for a while does not stop the chain until the date that it has shown (spec/finality 2.3).</summary>
public sealed class JumpingClockTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1), Second = TimeSpan.FromSeconds(1);

    [Fact]
    public async Task A_sealer_whose_clock_has_jumped_ahead_seals_nothing_until_it_is_back()
    {
        await using var node = await VotingScene.Start("a", quorum: 1);
        Jump(node, Hour);
        Assert.True(node.Writer.End.IsSealingHeld);
        Assert.Equal(0, (await node.Seal(node.Make(node.Genesis, "a")[0])).Accepted);
        Assert.Contains("has jumped 3600 s ahead", await node.Read(ConditionKind.ClockDiffers));

        Jump(node, -Hour);
        Assert.Equal(1, (await node.Seal(node.Make(node.Genesis, "a")[0])).Accepted);
        Assert.Null(await node.Read(ConditionKind.ClockDiffers));
    }

    [Theory, InlineData("a", true), InlineData("ab", false)]
    public async Task The_clock_of_an_only_sealer_is_new_for_a_minute_after_each_start(string sealers, bool isNew)
    {
        await using var node = await VotingScene.Start(sealers, quorum: sealers.Length);
        await node.Seal(node.Make(node.Genesis, "a")[0]);
        await node.Restart();
        Assert.Equal(isNew, node.Writer.End.IsClockNew);

        node.Time.Advance(SealerClock.Probation);
        await node.Writer.Settle();
        Assert.False(node.Writer.End.IsClockNew);
    }

    [Fact]
    public async Task A_clock_that_keeps_its_new_time_for_a_minute_is_believed()
    {
        await using var node = await VotingScene.Start("a", quorum: 1);
        Jump(node, -Hour);
        Assert.False(node.Writer.End.IsSealingHeld);
        node.Time.Advance(SealerClock.Probation - Second);
        Jump(node, 2 * Hour);   // the time since the first jump does not count
        Assert.True(node.Writer.End.IsSealingHeld);
        node.Time.Advance(SealerClock.Probation - Second);
        Assert.True(node.Writer.End.IsSealingHeld);
        node.Time.Advance(Second);
        Assert.False(node.Writer.End.IsSealingHeld);
    }

    [Fact]
    public async Task A_tip_that_is_dated_ahead_competes_only_when_its_time_has_come_or_it_is_prepared()
    {
        await using var node = await VotingScene.Start("abcd", quorum: 3);
        var first = await node.Add(node.Genesis, "b");
        Jump(node, Hour);
        var early = await node.Add(first[0], "cd");
        Jump(node, -Hour);
        await node.Writer.Settle();
        Assert.Equal(first[0].Hash, node.Writer.Tip.Hash);

        node.Time.Advance(Hour);
        await node.Writer.Settle();
        Assert.Equal(early[1].Hash, node.Writer.Tip.Hash);

        await node.Prepare(early[0], "bcd");
        Jump(node, -Hour);
        await node.Writer.Settle();
        Assert.Equal(early[0].Hash, node.Writer.Tip.Hash);
    }

    [Fact]
    public async Task A_sealer_replaces_its_own_block_only_by_one_that_is_no_proof_against_it()
    {
        await using var node = await VotingScene.Start();
        var right = node.Make(node.Genesis, "a")[0];
        Jump(node, Hour);
        await node.Add(node.Genesis, "a");
        var twin = node.Make(node.Genesis, "a")[0];
        Jump(node, -Hour);
        await node.Writer.Settle();
        Assert.True(await node.Seal(twin) is { Accepted: 0, Refusal: null });
        Assert.Equal(1, (await node.Seal(right)).Accepted);

        await node.Append(twin);
        Assert.Null(await node.Read(ConditionKind.SealerKeyTwice));
    }

    [Fact]
    public async Task Parent_ends_the_wait_for_the_date_of_a_final_block()
    {
        await using var node = await VotingScene.Start("a", quorum: 1);
        var first = node.Make(node.Genesis, "a");
        await node.Seal(first[0]);
        Jump(node, Hour);
        await node.Restart();
        await node.Seal(node.Make(first[0], "a")[0]);
        Assert.Equal(2, node.State.Final.Height);

        Jump(node, -Hour);
        await node.Redefine(new SealerChange(2, node.Keys("a")) { Quorum = 1, Parent = first[0].Hash });
        var next = node.Make(first[0], "a")[0];
        await node.Seal(next);
        Assert.Equal(next.Hash, node.State.Final.Hash);
    }

    [Fact]
    public async Task A_clock_that_goes_back_undoes_no_block_of_a_network_without_votes()
    {
        await using var node = await VotingScene.Start(quorum: null);
        var blocks = await node.Add(node.Genesis, "bc");
        Jump(node, -Hour);
        await node.Restart();
        Assert.Equal(blocks[1].Hash, node.Writer.Tip.Hash);
    }

    private static void Jump(VotingScene node, TimeSpan by) => node.Time.Error += by;
}
