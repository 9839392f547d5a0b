using System.Collections;
using System.Reflection;
using BloomCoin.Chain;
using BloomCoin.Ledger.Tests.Storage.Chain;
using BloomCoin.Testing;
using SQLitePCL;

namespace BloomCoin.Ledger.Tests.Storage.Faults;

/// <summary>Ends each query of the SQLite store at each step of SQLite, from the preparation of its statements to the rollback.</summary>
public sealed class InterruptedReadTests : IAsyncLifetime
{
    private static readonly Hash256 Payer = new([.. Enumerable.Repeat((byte)7, Hash256.Length)]);

    /// <summary>The queries come from the interfaces, so that a new one is searched too.</summary>
    private static readonly Dictionary<string, MethodInfo> Methods =
        new[] { typeof(IChainStore), typeof(ICoinStore), typeof(IVoteStore), typeof(IMempoolStore), typeof(IReputationStore) }
            .SelectMany(store => store.GetMethods())
            .Where(method => method.Name.StartsWith("Read") || method.Name.Contains("Find") || method.Name == "Locate")
            .ToDictionary(method => $"{method.Name}({string.Join(", ", method.GetParameters().SkipLast(1).Select(one => one.Name))})");

    private readonly DirectoryInfo _root = StoreFolder.Create("bloom-interrupted-");
    private readonly List<StoredBlock> _chain = TestChain.New(1);
    private SqliteDataSource _source = null!;

    public static TheoryData<string> Queries => [.. Methods.Keys];

    /// <summary>A change of signers with a mark, in a packed block.</summary>
    private Transaction Change => _chain[3].Transactions[1];

    public async ValueTask InitializeAsync()
    {
        _chain.Add(TestChain.Pay(_chain[^1], Payer));
        _chain.Add(TestChain.Pay(_chain[^1], Payer));
        _chain.Add(TestChain.Pay(_chain[^1], default, Transaction.Create(
            [new(new OutPoint(_chain[1].Transactions[0].Id, 0), default)],
            [new Mark(1, 1).ToOutput(), new(1, Payer), new(2, _chain[1].Hash), .. SignerRecord.Write(new(1, [Payer]))])));
        await using (var storage = await ChainStorage.OpenSqlite(_root.FullName)) Assert.True(await storage.Chain.Append(null, _chain));
        _source = SqliteDataSource.ForChain(Path.Combine(_root.FullName, "chain.db"));
    }

    public async ValueTask DisposeAsync()
    {
        await _source.DisposeAsync();
        _root.Delete(recursive: true);
    }

    [Theory, MemberData(nameof(Queries))]
    public Task A_query_that_is_cancelled_at_any_step_is_right_or_cancelled_and_the_next_one_is_right(string query) =>
        Search<OperationCanceledException>(query, caller =>
        {
            caller.Cancel();
            return raw.SQLITE_OK;
        });

    [Theory, MemberData(nameof(Queries))]
    public Task A_query_that_fails_at_any_step_is_right_or_fails_and_the_next_one_is_right(string query) =>
        Search<ChainStoreException>(query, _ => raw.SQLITE_INTERRUPT);

    private async Task Search<TFailure>(string query, Func<CancellationTokenSource, int> fault)
        where TFailure : Exception
    {
        string expected;
        using (var store = new SqliteChainStore(_source)) expected = await Ask(store, query, CancellationToken.None);
        var failures = 0;
        for (var at = 1; ; at++)
        {
            using var caller = new CancellationTokenSource();
            using var store = new SqliteChainStore(_source);   // a new store prepares its statements again
            var (steps, faulty) = (0, at);
            OnEachStep(() => ++steps == faulty ? fault(caller) : raw.SQLITE_OK);
            try
            {
                Assert.Equal(expected, await Ask(store, query, caller.Token));
                if (steps < at) break;
            }
            catch (TFailure)
            {
                failures++;
            }

            Assert.Equal(expected, await Ask(store, query, CancellationToken.None));
        }

        Assert.NotEqual(0, failures);
    }

    /// <summary>The pool has one connection, which the store gets next.</summary>
    private void OnEachStep(Func<int> step)
    {
        using var connection = _source.OpenConnection();
        Assert.Equal(1, raw.sqlite3_get_autocommit(connection.Handle));
        raw.sqlite3_progress_handler(connection.Handle, 1, _ => step(), null);
    }

    private async Task<string> Ask(SqliteChainStore store, string query, CancellationToken cancellation)
    {
        var method = Methods[query];
        object?[] arguments = [.. method.GetParameters().SkipLast(1).Select(one => ValueOf(one.ParameterType, one.Name)), cancellation];
        var call = (Task)method.Invoke(store, BindingFlags.DoNotWrapExceptions, null, arguments, null)!;
        await call;
        return Print(method.ReturnType.GetProperty("Result")!.GetValue(call));
    }

    private object? ValueOf(Type type, string? name)
    {
        if (type == typeof(IReadOnlySet<int>)) return new HashSet<int> { 1, 3 };
        if (type.IsAssignableTo(typeof(IEnumerable)) && type.GenericTypeArguments is [var item])
        {
            var list = Array.CreateInstance(item, 1);
            list.SetValue(ValueOf(item, name), 0);
            return list;
        }

        return (type.Name, name) switch
        {
            (nameof(Hash256), "txid" or "txids") => Change.Id,
            (nameof(Hash256), "address" or "addresses") => Payer,
            (nameof(Hash256), _) => _chain[^1].Hash,
            (nameof(OutPoint), _) => new OutPoint(Change.Id, 1),
            (nameof(PayerClaim), _) => new PayerClaim(Payer, 1),
            (nameof(PayerNames), _) => new PayerNames(Payer, [1]),
            (nameof(Int32), "start") => 1,
            (nameof(Int32), _) => 3,
            (nameof(String), _) => "",
            _ => type.IsValueType ? Activator.CreateInstance(type) : null,
        };
    }

    private static string Print(object? value) => value switch
    {
        null => "null",
        IConvertible or Hash256 => $"{value}",
        byte[] bytes => Convert.ToHexString(bytes),
        IEnumerable items => $"[{string.Join(", ", items.Cast<object?>().Select(Print))}]",
        _ => Print(value.GetType().GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .Select(field => field.GetValue(value))),
    };
}
