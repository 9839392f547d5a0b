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

    protected override string AddClaims => SchemaScript.ReadAll(SqlDialect.Sqlite, "chain")[13].Text;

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
    public async Task A_full_log_is_copied_and_begins_anew_unless_a_reader_needs_it()
    {
        const int LogBytes = 2 << 20;
        var chain = TestChain.New(700);
        await Fill(chain[..1]);
        await using var source = SqliteDataSource.ForChain(Path.Combine(_directory, "chain.db"));
        using var store = new SqliteChainStore(source, shortestLog: LogBytes);

        await Append(1, 300);
        Assert.InRange(ReadLength(), LogBytes, LogBytes * 1.1);

        await using (var reader = source.OpenAgain())
        {
            await new StoreSession(reader, CancellationToken.None).Execute("BEGIN; SELECT * FROM tip");
            await Append(300, 500);
        }

        var longest = ReadLength();
        await Append(500, 700);
        Assert.InRange(longest, LogBytes * 2, long.MaxValue);
        Assert.InRange(ReadLength(), 0, longest + (LogBytes / 10));
        await CoinModel.Check(store, chain);

        async Task Append(int start, int end)
        {
            for (var height = start; height < end; height++)
            {
                Assert.True(await store.Append(TestChain.Tip(chain[height - 1]), [chain[height]]));
                await store.Checkpoints.Copying;
            }
        }

        long ReadLength() => new FileInfo(Path.Combine(_directory, "chain.db-wal")).Length;
    }

    [Fact]
    public async Task The_probes_of_an_idle_node_do_not_let_the_log_grow()
    {
        const int LogBytes = 1 << 16;
        await Reopen();   // empties the log
        await using var source = SqliteDataSource.ForChain(Path.Combine(_directory, "chain.db"));
        using var store = new SqliteChainStore(source, shortestLog: LogBytes);
        for (var probe = 0; probe < 100; probe++)
        {
            await store.ProbeWrite();
            await store.Checkpoints.Copying;
        }

        Assert.InRange(new FileInfo($"{source.Path}-wal").Length, LogBytes, LogBytes * 1.2);
    }

    [Fact]
    public async Task A_file_near_its_greatest_size_is_at_risk()
    {
        await Fill(TestChain.New(1));
        await using var usual = SqliteDataSource.ForChain(Path.Combine(_directory, "chain.db"));
        await using var full = SqliteDataSource.WithPragmas(usual.Path, "PRAGMA max_page_count = 1");
        using (var store = new SqliteChainStore(usual)) Assert.Empty(await store.FindRisks());
        using (var store = new SqliteChainStore(full)) Assert.Contains("100 % of its greatest size", Assert.Single(await store.FindRisks()));
        full.CloseIdle();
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
