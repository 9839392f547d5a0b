using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Tests.Storage.Chain;
using BloomCoin.Peering;
using BloomCoin.Testing;

namespace BloomCoin.Ledger.Tests.Storage.Faults;

/// <summary>A commit that has stopped waiting for the synchronous standby is visible on the primary, but counts for nothing.</summary>
[Trait("Needs", "PostgreSQL"), Trait("Needs", "Time")]
public sealed class UnconfirmedCommitTests
{
    [Fact]
    public async Task Neither_a_write_nor_a_later_read_reports_what_the_standby_lacks()
    {
        await using var pair = await SynchronousPair.Start();
        await Sql.Run(pair.Primary, "ALTER ROLE postgres SET client_min_messages = error");
        await using var storage = await ChainStorage.OpenPostgreSql(pair.Primary);
        await using var impatient = await ChainStorage.OpenPostgreSql($"{pair.Primary};Command Timeout=3;Cancellation Timeout=0");
        var chain = TestChain.New(4);
        await storage.Chain.Append(null, chain[..3]);
        var (fence, writer) = (await storage.Votes.TakeOver(), await storage.Writers.TakeOver("mempool"));
        await storage.Votes.Save(fence, new FinalityWrite("replicated", 1, fence.Tip, []));
        Assert.Equal(1, await storage.Votes.ReadFinalHeight());
        pair.SetLink(isUp: false);

        Assert.Equal(1, await storage.Votes.ReadFinalHeight());
        var commits = new VoteSet(new Ballot(VoteKind.Commit, 2, fence.Tip, default), [new Vote(default, new byte[64])]);
        AssertUnconfirmed(await Record.ExceptionAsync(() => impatient.Votes.Save(
            fence with { Revision = fence.Revision + 1 }, new FinalityWrite("vote", 2, fence.Tip, [commits]))));
        Assert.Equal("vote", await Sql.Run(pair.Primary, "SELECT state FROM finality"));

        var payment = new KeptTransaction(0, chain[0].Hash, DateTimeOffset.UnixEpoch, IsLocal: true, new byte[100]);
        Func<Task>[] calls =
        [
            () => storage.Votes.ReadState(), () => storage.Votes.ReadFinalHeight(), () => storage.Votes.FindCommits(2),
            () => storage.Votes.TakeOver(), () => storage.Chain.Append(TestChain.Tip(chain[2]), chain[3..]),
            () => storage.Mempool.Change(writer, new MempoolChange([payment], [], [])),
            () => storage.Mempool.Change(writer, new MempoolChange([payment], [], [])),   // a repetition, which finds its row
            () => storage.Mempool.ReadTransactions(0, 10),
        ];
        foreach (var call in calls) AssertUnconfirmed(await pair.CancelWaitsOf(call()));

        pair.SetLink(isUp: true);
        Assert.Equal("vote", (await storage.Votes.ReadState()).State);
        await pair.FailOver();
        Assert.Equal("vote", await Sql.Run(pair.Standby, "SELECT state FROM finality"));
    }

    private static void AssertUnconfirmed(Exception? failure) => Assert.True(
        failure is ChainStoreException { IsTransient: true, Condition: ConditionKind.TipHeld }, $"{failure}");
}
