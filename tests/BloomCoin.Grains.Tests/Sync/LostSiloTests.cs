using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Testing;

namespace BloomCoin.Grains.Tests.Sync;

/// <summary>internals/scenarios 25 on two silos: the silo that hosts the sync, the chain's writer or the peers' grains dies during a sync.</summary>
[Trait("Needs", "Time")]
public sealed class LostSiloTests : IAsyncLifetime
{
    private static readonly TestBranch Branch = TestBranch.FromGenesis().Extend(3_000, nonce: 1);

    private readonly TaskCompletionSource _isKilled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ChainCluster _cluster = null!;
    private int _held;

    public async ValueTask InitializeAsync() => _cluster = await ChainCluster.Start(count: 2);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task After_the_silo_of_a_running_sync_is_killed_the_next_reports_complete_the_sync()
    {
        var holder = await _cluster.SeparateSyncFromSockets();
        var early = Branch.Blocks.Take(600).Select(block => block.Hash).ToHashSet();
        var peer = new ScriptedPeer("peer:staying", Branch)
        {
            // The first blocks arrive before the silo dies, the others after that, in whatever order they are asked for.
            BeforeBlocks = request => early.Contains(request[0]) ? Task.CompletedTask : HoldUntilKilled(),
        };
        await _cluster.Connect(peer, claims: 3_000);
        await Eventually.True(
            "the sync has begun", async () => Volatile.Read(ref _held) > 0 && await _cluster.Store.ReadTip() is { Height: > 0 });

        await _cluster.Kill(holder);
        Assert.NotEqual(Branch.Tip, (await _cluster.Store.ReadTip())!.Hash);
        _isKilled.SetResult();

        // The first reports of the surviving gateway can fail because of the lost silo.
        await _cluster.PassTime(async () =>
        {
            Assert.True(await ChainCluster.Succeeds(() => _cluster.Announce((peer, 3_000))));
            Assert.Equal(Branch.Tip, (await _cluster.Store.ReadTip())!.Hash);
        });
    }

    private Task HoldUntilKilled()
    {
        Interlocked.Increment(ref _held);
        return _isKilled.Task;
    }
}
