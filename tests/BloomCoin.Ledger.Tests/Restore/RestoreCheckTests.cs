using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Restore;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Ledger.Votes;
using BloomCoin.Testing;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Ledger.Tests.Restore;

/// <summary>A backup from another hand, on SQLite. Its editor can make every checksum right.</summary>
public sealed class RestoreCheckTests : IAsyncLifetime
{
    private const string Reward = "id = (SELECT min(id) FROM output WHERE height = 5)", Last = "id = (SELECT max(id) FROM output)";

    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-restored-");
    private ChainStorage _storage = null!;
    private RestoredChain _chain = null!;

    public async ValueTask InitializeAsync()
    {
        _chain = new RestoredChain(_storage = await ChainStorage.OpenSqlite(_folder.FullName));
        await _chain.Add(8);
        await _chain.Commit(3);
        await _chain.Commit(6);
    }

    public async ValueTask DisposeAsync()
    {
        await _storage.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Only_a_restored_store_is_checked_and_a_true_one_passes_once()
    {
        Assert.Null((await _chain.Open()).CheckedHeight);
        Assert.Null(await _chain.Check());
        await _chain.Commit(8);   // the first step of finality clears the mark
        Assert.Null((await _chain.Open()).CheckedHeight);
    }

    [Theory]
    [InlineData("UPDATE output SET amount = amount + 9000000 WHERE height = 0", "is not as block 0 has created it")]
    [InlineData($"UPDATE output SET amount = amount + 9000000 WHERE {Reward}", "is not as block 5 has created it")]
    [InlineData($"UPDATE output SET owner_id = 1 WHERE {Reward}", "is not as block 5 has created it")]
    [InlineData($"UPDATE output SET amount = amount + 1 WHERE {Last}", "cannot be read")]
    [InlineData("UPDATE output SET spent_height = NULL WHERE spent_height = 4", "is not marked as spent by block 4")]
    [InlineData($"UPDATE output SET spent_height = 99 WHERE {Reward}", "no block spends 1 of the outputs")]
    [InlineData("INSERT INTO output VALUES (999, 0, randomblob(32), x'00', 77, 9000000, 500, 0, NULL, NULL)", "no block creates 1 of")]
    [InlineData("UPDATE entry SET balance = x'ffff' WHERE height = 7", "a balance at height 7")]
    [InlineData("UPDATE entry SET supply = x'ffff' WHERE height = 8 AND supply IS NOT NULL", "a balance at height 8")]
    [InlineData("DELETE FROM entry WHERE height = 4 AND position = 0", "a balance at height 4")]
    [InlineData("INSERT INTO entry VALUES (99, 1, 1, 1, 5, 0, x'05', 1, NULL, NULL)", "outside its chain")]
    [InlineData("UPDATE header SET work = zeroblob(32) WHERE height = 4", "the row of block 4")]
    [InlineData("DELETE FROM best_chain WHERE height = 1", "a gap")]
    [InlineData("UPDATE tip SET height = 7", "its tip is not its last block")]
    [InlineData("UPDATE header SET parent_id = id WHERE height = 8", "stored before its parent")]
    [InlineData("UPDATE quorum SET height = 2 WHERE height = 3", "the commits for block 2")]
    [InlineData("UPDATE quorum SET votes = unhex(substr(hex(votes), 1, 300) || hex(zeroblob(16))) WHERE height = 3", "commits for block 3")]
    public async Task An_edit_is_found(string edit, string difference)
    {
        await Execute(edit);
        Assert.Contains(difference, await _chain.Check(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_block_with_a_forged_payment_is_found_although_all_rows_follow_from_it()
    {
        await _chain.Add(1, change: Owner.Forge);
        await _chain.Add(1);
        Assert.Matches("block 9 is invalid: .*signature", await _chain.Check());
    }

    [Fact]
    public async Task A_final_block_needs_the_commits_of_the_sealers()
    {
        await _chain.Commit(8, RestoredChain.Shop);
        Assert.Contains("no quorum of the sealers has committed the final block 8", await _chain.Check(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_check_survives_new_blocks_a_reorganisation_and_a_restart()
    {
        var time = new FakeTimeProvider { AutoAdvanceAmount = TimeSpan.FromMinutes(1) };   // each step is stored
        await _storage.MarkRestored();
        var check = await _chain.Open(time);
        while (check.CheckedHeight < 8) await check.Advance(CancellationToken.None);
        await _chain.Commit(6);
        await _chain.Add(RestoredBlocks.MaxBlocks + 10, parent: 6);

        var next = await _chain.Open(time);
        Assert.Equal(8, next.CheckedHeight);
        await RestoredChain.Finish(next);
        await check.Follow(CancellationToken.None);
        Assert.Null(check.CheckedHeight);
    }

    [Fact]
    public async Task Other_silos_learn_of_a_difference_and_a_backup_cannot_bring_its_own_progress()
    {
        await _storage.MarkRestored();
        var other = await _chain.Open();
        await Execute($"UPDATE output SET amount = 1 WHERE {Reward}; UPDATE restore_check SET height = 8");
        Assert.NotNull(await _chain.Check());
        await Assert.ThrowsAsync<RestoredChainException>(() => other.Follow(CancellationToken.None));
    }

    [Fact]
    public async Task A_forged_block_that_is_not_final_is_found_before_the_writer_can_undo_it()
    {
        await _chain.Add(1, change: Owner.Forge);
        await _storage.MarkRestored();
        Assert.Matches("block 9 is invalid: .*signature", (await Assert.ThrowsAsync<RestoredChainException>(() => _chain.Open())).Message);
    }

    [Fact]
    public async Task A_check_does_not_pass_once_unjudged_blocks_are_on_a_side_branch()
    {
        await _storage.MarkRestored();
        var check = await _chain.Open();
        await _chain.Add(5, parent: 5);
        var failure = await Assert.ThrowsAsync<RestoredChainException>(() => RestoredChain.Finish(check));
        Assert.Contains("a reorganisation came before the check", failure.Message, StringComparison.Ordinal);

        await Execute("DELETE FROM quorum WHERE height = 6");
        await _chain.Commit(10);
        Assert.Null(await _chain.Check());
    }

    [Fact]
    public async Task No_trigger_runs_even_without_the_check()
    {
        await Execute("CREATE TRIGGER unmark AFTER INSERT ON restored BEGIN DELETE FROM restored; END");
        await _storage.MarkRestored();
        Assert.True((await _storage.Votes.ReadState()).IsRestored);
    }

    [Fact]
    public async Task An_amended_chain_passes_but_not_with_a_forged_proof()
    {
        await using var node = await VotingScene.Start();
        var stop = node.MakeBare(node.Genesis, 'b', node.Propose(new() { Sealers = node.Keys("abd"), Quorum = 2 }, "bc"));
        await node.Append(stop);
        await node.Commit(stop, "bc");
        await CheckBackupOf(node);
        await node.Commit((await node.Add(stop, "dbd"))[1], "bd");
        await CheckBackupOf(node);

        var proof = Assert.Single(node.Network.Proofs);
        var forged = AmendmentProof.Read([.. proof.Bytes.Span[..^1], (byte)~proof.Bytes.Span[^1]]);
        var directory = await node.BackUp();
        await Execute($"UPDATE amendment SET proof = x'{Convert.ToHexString(forged.Bytes.Span)}'", directory);
        var failure = await Assert.ThrowsAsync<RestoredChainException>(() => CheckBackupOf(node, directory));
        Assert.Contains("the amendment in block 1 is not proven", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Blocks_that_a_newer_file_drops_stay_behind()
    {
        await using var node = await VotingScene.Start();
        var blocks = await node.Add(node.Genesis, "bcbc");
        await node.Commit(blocks[1], "bc");
        await node.Open(await node.BackUp());
        node.Network.Redefine(node.Network.Definition! with { Changes = [new SealerChange(4, node.Keys("abd")) { Quorum = 2 }] });

        await RestoredChain.Finish(await RestoredChain.Open(node.Storage, node.Network, node.Time));

        Assert.Equal(blocks[2].Hash, (await node.Storage.Chain.ReadTip())!.Hash);
        Assert.Null(await node.Storage.Chain.FindHeader(blocks[3].Hash));
    }

    [Fact]
    public async Task Blocks_that_a_file_drops_during_the_check_are_no_difference()
    {
        await using var node = await VotingScene.Start();
        await node.Commit((await node.Add(node.Genesis, "bcbc"))[1], "bc");
        await node.Open(await node.BackUp());
        var check = await RestoredChain.Open(node.Storage, node.Network, node.Time);
        node.Network.Redefine(node.Network.Definition! with { Changes = [new SealerChange(4, node.Keys("abd")) { Quorum = 2 }] });
        await check.CheckAtStart(CancellationToken.None);
        Assert.NotNull(check.CheckedHeight);

        await node.Restart();
        await RestoredChain.Finish(check);
    }

    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    public async Task A_backup_from_before_a_repair_passes_with_the_repaired_file_and_the_node_obeys_it(int parent)
    {
        await using var node = await VotingScene.Start();
        var blocks = await node.Add(node.Genesis, "bcbc");
        foreach (var block in blocks[..2]) await node.Commit(block, "bc");
        await node.Open(await node.BackUp());
        var repair = new SealerChange(parent + 1, node.Keys("ade")) { Quorum = 2, Parent = blocks[parent - 1].Hash };
        node.Network.Redefine(node.Network.Definition! with { Changes = [repair] });

        await RestoredChain.Finish(await RestoredChain.Open(node.Storage, node.Network, node.Time));
        await node.Restart();

        Assert.Equal((repair.Parent, repair.Parent), (node.State.Final.Hash, node.Writer.Tip.Hash));
        Assert.NotNull(await node.Storage.Votes.FindCommits(1));
        await CheckBackupOf(node);
    }

    [Fact]
    public async Task A_block_above_a_stop_block_that_is_no_attempt_stays_behind()
    {
        await using var node = await VotingScene.Start();
        var stop = node.MakeBare(node.Genesis, 'b', node.Propose(new() { Reward = 0 }, "bc"));
        await node.Append(stop);
        await node.Open(await node.BackUp());
        var tip = node.Writer.Tip;
        await node.Storage.Chain.Append(tip, [new StoredBlock(node.Make(stop, "c")[0], 2, tip.Work + new ChainWork(1))]);

        await RestoredChain.Finish(await RestoredChain.Open(node.Storage, node.Network, node.Time));

        Assert.Equal(tip, await node.Storage.Chain.ReadTip());
    }

    [Theory, InlineData(null), InlineData('a'), InlineData('b')]
    public async Task One_sealers_commit_for_an_invented_block_binds_only_a_node_with_its_key(char? key)
    {
        await using var node = await VotingScene.Start("abcd", quorum: 3);
        var original = node.Network.Definition!;
        await node.Redefine(new SealerChange(3, node.Keys("abce")) { Quorum = 3 });
        var final = (await node.Add(node.Genesis, "b"))[0];
        await node.Commit(final, "bcd");
        var forged = node.State with
        {
            OwnCommit = node.Sign(VoteKind.Commit, node.Make(final, "cbc")[^1], "a"),
            Used = [.. SealerSchedule.Of(node.Network.Definition!).Terms.Select(TermId.Of)],
        };
        var directory = await node.BackUp();
        await Execute($"UPDATE finality SET state = '{FinalityJson.Write(forged)}'", directory);
        await node.Open(directory);
        await RestoredChain.Finish(await RestoredChain.Open(node.Storage, node.Network, node.Time));

        await node.Restart(key);

        Assert.Equal((key == 'a', key == 'a'), (node.Votes.Voter.Wanted is not null, node.State.FindFault(original) is not null));
    }

    private static async Task CheckBackupOf(VotingScene node, string? directory = null)
    {
        await using var restored = await ChainStorage.OpenSqlite(directory ?? await node.BackUp());
        await RestoredChain.Finish(await RestoredChain.Open(restored, ChainParameters.Sealed(node.Network.FileDefinition!), node.Time));
    }

    private async Task Execute(string statements, string? directory = null)
    {
        await using var file = new SqliteConnection($"Data Source={directory ?? _folder.FullName}/chain.db;Pooling=false");
        await file.OpenAsync();
        await new StoreSession(file, CancellationToken.None).Execute(statements);
    }
}

/// <summary>The same check on PostgreSQL.</summary>
[Trait("Needs", "PostgreSQL")]
public sealed class PostgreSqlRestoreCheckTests(PostgreSqlServer server)
{
    [Fact]
    public async Task A_true_chain_passes_and_edits_are_found()
    {
        var database = await server.CreateDatabase();
        await using var storage = await ChainStorage.OpenPostgreSql(database);
        var chain = new RestoredChain(storage);
        await chain.Add(8);
        await chain.Commit(6);
        Assert.Null(await chain.Check());

        await Sql.Run(database, $"UPDATE output SET spent_height = 99 WHERE amount = {RestoredChain.Price}");
        Assert.Contains("no block spends 8 of the outputs", await chain.Check(), StringComparison.Ordinal);
        await Sql.Run(database, "UPDATE entry SET received = received + 1 WHERE height = 7");
        Assert.Contains("a balance at height 7", await chain.Check(), StringComparison.Ordinal);
        await Sql.Run(database, $"UPDATE output SET amount = 9000000 WHERE amount = {RestoredChain.Price}");
        Assert.Contains("is not as block 7 has created it", await chain.Check(), StringComparison.Ordinal);
    }
}
