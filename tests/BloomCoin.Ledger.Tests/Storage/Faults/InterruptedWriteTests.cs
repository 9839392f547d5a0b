using BloomCoin.Ledger.Tests.Storage.Chain;
using BloomCoin.Peering.Addresses;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing;
using BloomCoin.Testing.Writes;
using Npgsql;

namespace BloomCoin.Ledger.Tests.Storage.Faults;

/// <summary>A write to PostgreSQL succeeds only if it is committed, whichever of its statements a fault strikes.</summary>
[Trait("Needs", "PostgreSQL"), Trait("Needs", "Time")]
public sealed class InterruptedWriteTests(PostgreSqlServer server)
{
    private const string History = "a missing history", DeleteHistory = "DELETE FROM entry; UPDATE tip SET indexed = NULL";

    /// <summary>The write whose statements have no time limit.</summary>
    private const string Audit = "the start of an audit";

    private delegate Task Write(ChainStore store, CancellationToken end);

    /// <summary>Npgsql treats a cancellation like a timeout, which takes a second for each statement.</summary>
    [Fact]
    public Task An_acknowledged_write_is_stored_whichever_step_is_cancelled() => Search(StatementFault.IsCancelled);

    [Theory, Trait("Part", "Shipping"), InlineData(StatementFault.Fails), InlineData(StatementFault.LosesConnection)]
    public Task An_acknowledged_write_is_stored_whatever_happens_to_a_step(StatementFault fault) => Search(fault);

    [Fact, Trait("Part", "Shipping")]   // each of hundreds of timeouts takes a second, so several searches wait side by side
    public Task An_acknowledged_write_is_stored_whichever_step_times_out() =>
        Task.WhenAll(Enumerable.Range(0, 6).Select(share => Search(StatementFault.TimesOut, share, shares: 6)));

    /// <summary>Makes all writes in a database of its own, and lets the fault strike those of one share.</summary>
    private async Task Search(StatementFault fault, int share = 0, int shares = 1)
    {
        var database = await server.CreateDatabase();
        await (await ChainStorage.OpenPostgreSql(database)).DisposeAsync();
        var twin = await server.CopyDatabase(database);
        using var search = new WriteSearch(database, twin, fault);
        await using PostgreSqlHosts faulty = new(new NpgsqlConnectionStringBuilder(search.ConnectionString)),
            sound = new(new NpgsqlConnectionStringBuilder(twin));
        PostgreSqlChainStore store = new(faulty), twinStore = new(sound);
        foreach (var (number, (name, write)) in ListWrites().Index())
        {
            if (name == History) await Task.WhenAll(Sql.Run(database, DeleteHistory), Sql.Run(twin, DeleteHistory));
            var isSpared = number % shares != share || (name == Audit && fault == StatementFault.TimesOut);
            if (isSpared) await Task.WhenAll(write(store, default), write(twinStore, default));
            else await search.Run<ChainStoreException>(name, end => write(store, end), () => write(twinStore, default));
        }

        TestContext.Current.TestOutputHelper?.WriteLine($"{search.Faults} faults");
        Assert.True(search.Violations.Count == 0, string.Join('\n', search.Violations));
    }

    /// <summary>Returns each kind of write. Later ones build on earlier ones.</summary>
    private static (string Name, Write Write)[] ListWrites()
    {
        var (chain, now, writer) = (TestChain.OfEveryShape(), DateTimeOffset.UnixEpoch, new WriterEpoch("writer", 1));
        var (tip, rival, proof) = (chain[^1], TestChain.Pay(chain[^2], default), ChainStoreRules.ReadVectorProof());
        var (payment, address) = (new KeptTransaction(0, tip.Hash, now, IsLocal: true, new byte[100]), new NetworkAddress(1, 8333));
        return
        [
            ("a writer's epoch", (store, end) => store.TakeOver(writer.Name, end)),
            ("a payment", (store, end) => store.Change(writer, new MempoolChange([payment], [], []), end)),
            ("a ban", (store, end) => store.ChangeBans(writer, new("10.0.0.1", now, now.AddDays(1), "floods", true), ["10.0.0.2"], end)),
            ("a score", (store, end) => store.SaveScores([new("10.0.0.1", 0.5, now)], end)),
            ("old scores", (store, end) => store.PruneScores(now.AddDays(1), 0, end)),
            ("the secret", (store, end) => store.GetSecret(new byte[32], end)),
            ("an address", (store, end) => store.Change(writer, [(address, new KnownAddress(address, 2, false))], end)),
            ("the first blocks", (store, end) => store.Append(null, chain[..^1], end)),
            ("a block", (store, end) => store.Append(TestChain.Tip(chain[^2]), [tip], end)),
            ("a branch", (store, end) => store.StoreBranch([rival], end)),
            ("a reorganisation", (store, end) => store.Reorganise(TestChain.Tip(tip), rival.Hash, [], end)),
            ("payments that leave", (store, end) => store.Change(writer, new MempoolChange([], [payment.Id], [tip.Hash]), end)),
            (History, (store, end) => store.ExtendHistory(end)),
            ("the chain's epoch", (store, end) => ((IVoteStore)store).TakeOver(end)),
            ("a vote", Save(0, new("voted", 1, rival.Hash, [ChainStoreRules.CommitsOf(chain[1])]))),
            ("an amendment", Save(1, new("amended", 2, rival.Hash, [ChainStoreRules.CommitsOf(chain[2])]) { Amendments = [proof] })),
            ("votes that move the tip", Save(2, new("moved", 2, tip.Hash, []))),
            ("evidence", (store, end) => store.AddEvidence(new(tip.Hash, null, 1, now), new byte[1], new byte[2], end)),
            ("a proposal", (store, end) => store.AddProposal(proof.Proposal, now, end)),
            ("false quorums", (store, end) => store.DeleteQuorums([1], end)),
            ("the mark of a restore", (store, end) => store.SetRestored(end)),
            (Audit, (store, end) => store.BeginAudit(new(3, "proved", 2, default), end)),
            ("the progress of an audit", (store, end) => store.SaveProgress(new(1, chain[1].Hash, 1, 0, null), end)),
        ];

        Write Save(long revision, FinalityWrite step) => (store, end) => store.Save(new ChainFence(rival.Hash, 1, revision), step, end);
    }
}
