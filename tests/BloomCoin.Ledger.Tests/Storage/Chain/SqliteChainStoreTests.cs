using BloomCoin.Testing;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace BloomCoin.Ledger.Tests.Storage.Chain;

/// <summary>Runs the rules on SQLite.</summary>
public sealed class SqliteChainStoreTests : ChainStoreRules
{
    private readonly DirectoryInfo _root = StoreFolder.Create("bloom-store-");
    private string _directory = "";
    private int _stores;

    protected override string History => "entry";

    protected override string RemoveClaims =>
        "DELETE FROM schema_version WHERE component = 'chain' AND version >= 14; DROP TABLE signer_record;"
        + "CREATE INDEX output_owner ON output (owner_id)";

    protected override Task CreateEmpty()
    {
        _directory = Path.Combine(_root.FullName, $"{++_stores}");
        return Task.CompletedTask;
    }

    protected override Task<ChainStorage> Open() => ChainStorage.OpenSqlite(_directory);

    protected override (IChainStore Store, IAsyncDisposable Connections) OpenBeside()
    {
        var source = SqliteDataSource.ForChain(Path.Combine(_directory, "chain.db"));
        return (new SqliteChainStore(source), source);
    }

    protected override Task<long> CountRead(Func<ICoinStore, Task> question) => Count(question, () => { });

    /// <summary>Counts the steps of SQLite's program. The pool hands the store the one connection that counts.</summary>
    private async Task<long> Count(Func<ICoinStore, Task> question, Action onStep)
    {
        await using var source = SqliteDataSource.ForChain(Path.Combine(_directory, "chain.db"));
        using var store = new SqliteChainStore(source);
        using (var idle = source.OpenConnection()) SqliteConnection.ClearPool(idle);
        var (steps, isAsking) = (0L, false);
        using (var connection = source.OpenConnection())
        {
            raw.sqlite3_progress_handler(connection.Handle, 1, Step, null);
        }

        isAsking = true;
        await question(store);
        return steps;

        int Step(object _)
        {
            if (!isAsking) return 0;
            steps++;
            onStep();
            return 0;
        }
    }

    [Theory, InlineData(1), InlineData(1000)]   // before the query, and while it sums all outputs
    public async Task A_question_ends_when_its_caller_has_given_up(int atStep)
    {
        await Fill(TestChain.New(300));
        await WriteAsOlder(above: -1);
        using var caller = new CancellationTokenSource();
        var (step, all) = (0, await CountRead(coins => coins.ReadSupply()));
        var steps = await Count(coins => Assert.ThrowsAnyAsync<OperationCanceledException>(() => coins.ReadSupply(caller.Token)), () =>
        {
            if (++step == atStep) caller.Cancel();
        });
        Assert.InRange(steps, atStep, all / 2);
    }

    [Fact]
    public async Task The_log_is_copied_into_the_file_after_a_final_block_and_not_while_a_block_is_stored()
    {
        var chain = TestChain.New(1500);
        await Fill(chain[..1]);
        var (epoch, length, height) = ((await Votes.TakeOver()).Epoch, ReadLength(), 0);
        while (ReadLength() == length)
        {
            var (parent, block) = (chain[height], chain[++height]);
            Assert.True(await Store.Append(epoch, TestChain.Tip(parent), [block]));
            Assert.Equal(length, ReadLength());
            await Votes.Save(await Votes.ReadFence(), new FinalityWrite("{}", height, block.Hash, [CommitsOf(block)]));
            await Store.StoreBranch([block]);   // changes nothing, and waits for the writer
        }

        const int FrameBytes = 4096 + 24;
        var pages = ReadLength("-wal") / FrameBytes;
        Assert.InRange(pages, SqliteCheckpoints.ShortestLog / 2, SqliteCheckpoints.ShortestLog - 1);

        long ReadLength(string suffix = "") => new FileInfo(Path.Combine(_directory, $"chain.db{suffix}")).Length;
    }

    [Fact]
    public async Task Probing_a_file_that_cannot_be_written_fails()
    {
        await Fill(TestChain.New(1));
        await using var source = SqliteDataSource.WithPragmas(Path.Combine(_directory, "chain.db"), "PRAGMA query_only = ON");
        using var store = new SqliteChainStore(source);
        Assert.False((await Assert.ThrowsAsync<ChainStoreException>(() => store.ProbeWrite())).IsTransient);
        Assert.NotNull(await store.ReadTip());
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _root.Delete(recursive: true);
    }
}
