using System.Collections.Concurrent;
using System.Reflection;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Events;
using BloomCoin.Grains.Hosting;
using BloomCoin.Grains.Waiting;
using BloomCoin.Grains.Workers;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Testing;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Grains.Tests.Waiting;

/// <summary>The waits of one silo on the store of a <see cref="VotingScene"/>. Its clock stands still.</summary>
internal sealed class WaitScene : IEventLogGrain, IAsyncDisposable
{
    private readonly EventLog _events;
    private readonly CancellationTokenSource _end = new();

    private WaitScene(VotingScene node)
    {
        (Node, _events) = (node, new EventLog(Guid.NewGuid(), Time));
        var (chain, coins, votes) = (Store(all => all.Chain), Store(all => all.Coins), Store(all => all.Votes));
        var grains = Forwarder.Of<IGrainFactory>((_, _) => this);
        (Chain, Queries) = (chain, new BlockQueries(chain, coins, votes, node.Network, grains));
        Reader = new FinalBlockReader(Queries, chain, votes, node.Network, grains, Time, NullLogger<FinalBlockReader>.Instance);
        Finals = new FinalTransactions(
            Reader, Queries, new GatheredQueries(Queries, coins, Time), new OlderTrees(chain, Time), node.Network,
            new StoreFailures(Time, NullLogger<StoreFailures>.Instance),
            new ApplicationLifetime(NullLogger<ApplicationLifetime>.Instance), Time);
    }

    public VotingScene Node { get; }

    public FakeTimeProvider Time { get; } = new();

    public IChainStore Chain { get; }

    public BlockQueries Queries { get; }

    public FinalBlockReader Reader { get; }

    public FinalTransactions Finals { get; }

    /// <summary>The names of the store's methods that were called.</summary>
    public ConcurrentQueue<string> Calls { get; } = new();

    public bool IsStoreDown { get; set; }

    /// <summary>If set, the next listing on a connection of the chain never gets an answer. That call completes it.</summary>
    public TaskCompletionSource? Silence { get; set; }

    public static async Task<WaitScene> Start(int? quorum = 2)
    {
        var scene = new WaitScene(await VotingScene.Start(quorum: quorum));
        await scene.Reader.StartAsync(CancellationToken.None);
        return scene;
    }

    /// <summary>Waits for the coinbase of a block, for longer than any test moves the clock.</summary>
    public Task<FinalTransaction?> Wait(Block block) =>
        Finals.Wait(block.Transactions[0].Id, TimeSpan.FromDays(10), ReceiptNeed.Usual, _end.Token).WaitAsync(Eventually.Limit);

    /// <summary>Asks for the coinbase of a block. By default, the permit for a long read comes at once.</summary>
    public Task<FinalTransaction?> Find(Block block, ReadPermit? permit = null) =>
        Finals.Find(block.Transactions[0].Id, ReceiptNeed.Usual, permit ?? (read => read()), _end.Token);

    public Task AwaitReader(int height) => Eventually.True($"the reader is at height {height}", () => Reader.Height == height);

    /// <summary>Publishes the event of a final block.</summary>
    public void Announce() => _events.Publish([new TipMoved(1, default, Added: 0, Undone: 0, Transactions: 1) { FinalHeight = 1 }]);

    /// <summary>Moves the clock until a wait has ended.</summary>
    public async Task<FinalTransaction?> PollUntil(Task<FinalTransaction?> wait)
    {
        await Eventually.True("the wait has ended", TimeSpan.FromMilliseconds(20), () =>
        {
            Time.Advance(FinalBlockReader.Poll);
            return Task.FromResult(wait.IsCompleted);
        });
        return await wait;
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await Reader.StopAsync(CancellationToken.None);
        Assert.False(Reader.ExecuteTask!.IsFaulted, $"{Reader.ExecuteTask.Exception}");
        Reader.Dispose();
        await Node.DisposeAsync();
        _end.Dispose();
    }

    Task IEventLogGrain.Publish(NodeEvent[] events) => throw new NotSupportedException();

    Task<EventPage> IEventLogGrain.Read(EventPosition? after, int max) => _events.Read(after, max);

    private T Store<T>(Func<ChainStorage, T> select) => Forwarder.Of<T>((method, arguments) =>
    {
        Calls.Enqueue(method.Name);
        if (method.Name == nameof(ICoinStore.ReadCoins)) Assert.True(ReaderQueue.IsReader, "a wait has taken a connection of the chain");
        if (method.Name == nameof(IChainStore.ReadOutlines) && !ReaderQueue.IsReader && Silence?.TrySetResult() == true)
            return new TaskCompletionSource<IReadOnlyList<BlockOutline>>().Task;
        return IsStoreDown
            ? throw new ChainStoreException("the database went away", isTransient: true, null)
            : method.Invoke(select(Node.Storage), BindingFlags.DoNotWrapExceptions, null, arguments, null);
    });
}

/// <summary>Implements an interface by one function.</summary>
public class Forwarder : DispatchProxy
{
    private Func<MethodInfo, object?[]?, object?> _call = null!;

    public static T Of<T>(Func<MethodInfo, object?[]?, object?> call)
    {
        var proxy = Create<T, Forwarder>();
        ((Forwarder)(object)proxy!)._call = call;
        return proxy;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => _call(targetMethod!, args);
}
