using BloomCoin.Abstractions;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Testing;

namespace BloomCoin.Ledger.Tests.Blocks;

/// <summary>A sync appends a batch before the last one is stored. HistoryTests compare the results with a model.</summary>
public sealed class AppendAheadTests : IAsyncLifetime
{
    private readonly Owner _alice = new("alice");
    private readonly TaskCompletionSource _release = new();
    private WriterScene _scene = null!;

    public async ValueTask InitializeAsync() => _scene = await WriterScene.Start();

    public ValueTask DisposeAsync() => _scene.DisposeAsync();

    [Fact]
    public async Task A_batch_is_judged_once_while_the_store_writes_the_one_before_it()
    {
        var (branch, first, second) = await AppendTwoWhileTheFirstIsHeld();
        _release.SetResult();
        Assert.Equal((2, null), ((await first).Accepted, (await first).Refusal));
        Assert.Equal((2, null, branch.Tip), ((await second).Accepted, (await second).Refusal, (await second).Tip.Hash));
        Assert.Equal(2, Judged);
    }

    [Fact]
    public async Task A_batch_is_judged_again_if_the_one_before_it_found_another_tip()
    {
        var (branch, first, second) = await AppendTwoWhileTheFirstIsHeld();
        await (await _scene.OpenAnother()).Append(branch.ForkAt(10).Extend(1, nonce: 7).Batch(11));
        _release.SetResult();
        Assert.Equal((2, null), ((await first).Accepted, (await first).Refusal));
        Assert.Equal((2, null, branch.Tip), ((await second).Accepted, (await second).Refusal, (await second).Tip.Hash));
        Assert.True(Judged > 2);
    }

    [Fact]
    public async Task A_batch_whose_parent_was_not_stored_is_an_orphan()
    {
        var (_, first, second) = await AppendTwoWhileTheFirstIsHeld();
        _release.SetException(new ChainStoreException("the disk is full", isTransient: false, new IOException()));
        await Assert.ThrowsAsync<ChainStoreException>(() => first);
        Assert.Equal((0, RefusalKind.Orphan), ((await second).Accepted, (await second).Refusal!.Kind));
    }

    /// <summary>How many batches with payments were judged, some more than once.</summary>
    private int Judged => _scene.Calls.Calls.Count(call => call == nameof(ICoinStore.ReadInputs));

    /// <summary>Appends two batches with a payment each, and returns when the second was judged although the first is not written.</summary>
    private async Task<(PayingBranch Branch, Task<AppendReport> First, Task<AppendReport> Second)> AppendTwoWhileTheFirstIsHeld()
    {
        var branch = PayingBranch.FromGenesis(_alice).Extend(10);
        await _scene.Writer.Append(branch.Batch(1));
        _scene.Calls.Calls.Clear();
        _scene.Calls.Held = _release.Task;

        var paid = _alice.Pay(branch.Coinbase(1), fee: 1);
        var first = _scene.Writer.Append(branch.Mine(1, paid).Extend(1).Batch(11));
        var second = _scene.Writer.Append(branch.Mine(1, _alice.Pay(paid, fee: 1), _alice.Pay(branch.Coinbase(2), fee: 1)).Extend(1).Batch(13));
        await Eventually.True("the second batch is judged", () => Judged == 2);
        Assert.False(first.IsCompleted);
        return (branch, first, second);
    }
}
