using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Grains.Tests.Sync;

/// <summary>docs/scenarios 25 on two silos: the silo that hosts the sync, the chain's writer or the peers' grains dies during a sync.</summary>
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
        await ChainCluster.Await(
            async () => await IsHeard(peer) && Volatile.Read(ref _held) > 0 && (await _cluster.Store.ReadTip())!.Height > 0,
            () => Task.FromResult("the sync did not begin"));

        await _cluster.Kill(holder);
        _isKilled.SetResult();
        Assert.NotEqual(Branch.Tip, (await _cluster.Store.ReadTip())!.Hash);
        await ChainCluster.Await(
            async () => await IsHeard(peer) && (await _cluster.Store.ReadTip())!.Hash == Branch.Tip,
            async () => $"the tip is {await _cluster.Store.ReadTip()}");
    }

    private Task HoldUntilKilled()
    {
        Interlocked.Increment(ref _held);
        return _isKilled.Task;
    }

    /// <summary>Sends a report of the surviving gateway. The first ones can fail because of the lost silo.</summary>
    private async Task<bool> IsHeard(ScriptedPeer peer)
    {
        try
        {
            await _cluster.Announce((peer, 3_000)).WaitAsync(TimeSpan.FromSeconds(2));
            return true;
        }
        catch (Exception exception) when (exception is OrleansException or TimeoutException)
        {
            return false;
        }
    }
}
