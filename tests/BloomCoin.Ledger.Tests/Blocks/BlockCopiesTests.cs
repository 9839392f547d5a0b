using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Testing;

namespace BloomCoin.Ledger.Tests.Blocks;

/// <summary>Each gateway of a cluster can bring its own copy of a block.</summary>
public sealed class BlockCopiesTests : IAsyncLifetime
{
    private readonly Owner _alice = new("alice");
    private WriterScene _scene = null!;
    private PayingBranch _branch = null!;

    public async ValueTask InitializeAsync()
    {
        (_scene, _branch) = (await WriterScene.Start(), PayingBranch.FromGenesis(_alice).Extend(10));
        await _scene.Writer.Append(_branch.Batch(1));
    }

    public ValueTask DisposeAsync() => _scene.DisposeAsync();

    [Fact]
    public async Task Copies_that_arrive_together_cost_the_calls_of_one_block_and_only_the_first_is_new()
    {
        var calls = new List<int>();
        foreach (var (coin, copies) in new[] { (1, 1), (2, 8) })
        {
            var block = _branch.Mine(1, _alice.Pay(_branch.Coinbase(coin), fee: 0)).Batch(_branch.Height);
            _scene.Calls.Calls.Clear();
            var reports = await OfferTogether([.. Enumerable.Repeat(block, copies)]);
            Assert.All(reports, report => Assert.Equal((1, null, _branch.Tip), (report.Accepted, report.Refusal, report.Tip.Hash)));
            Assert.Equal((1, 1), (reports[0].New, reports.Sum(report => report.New)));
            calls.Add(_scene.Calls.Calls.Count);
        }

        Assert.Equal(calls[0], calls[1]);
    }

    [Fact]
    public async Task A_copy_of_the_tip_needs_no_store_but_other_bytes_and_a_copy_of_an_earlier_tip_do()
    {
        var (genuine, forged) = MakeTwins();
        await Offer(genuine);
        _scene.Calls.Calls.Clear();
        Assert.Equal(new AppendReport(1, _scene.Writer.Tip, null), await Offer(genuine));
        Assert.Empty(_scene.Calls.Calls);

        await Offer(forged);
        Assert.NotEmpty(_scene.Calls.Calls);

        await _scene.Writer.Append(_branch.Extend(1).Batch(_branch.Height));
        _scene.Calls.Calls.Clear();
        Assert.Equal(new AppendReport(1, _scene.Writer.Tip, null), await Offer(genuine));
        Assert.NotEmpty(_scene.Calls.Calls);
    }

    [Fact]
    public async Task Each_bad_copy_is_refused_and_the_valid_block_with_its_hash_is_stored()
    {
        var (genuine, forged) = MakeTwins();
        Assert.All(await OfferTogether(forged, forged), report => Assert.Equal(RefusalKind.Invalid, report.Refusal?.Kind));

        var verified = new TaskCompletionSource();
        _scene.Cores.HoldNextSignatures(verified.Task);
        var bad = Offer(forged);
        await Eventually.True("the signatures are being verified", () => _scene.Cores.HaveSignaturesBegun);
        var report = await Offer(genuine).WaitAsync(Eventually.Limit);
        Assert.Equal((1, null, _branch.Tip), (report.New, report.Refusal, report.Tip.Hash));
        verified.SetResult();
        Assert.Equal(0, (await bad).New);
    }

    [Fact]
    public async Task A_bad_copy_does_not_share_the_verdict_of_the_valid_block_that_is_being_checked()
    {
        var (genuine, forged) = MakeTwins();
        var verified = new TaskCompletionSource();
        _scene.Cores.HoldNextSignatures(verified.Task);
        var good = Offer(genuine);
        await Eventually.True("the signatures are being verified", () => _scene.Cores.HaveSignaturesBegun);
        Assert.Equal(RefusalKind.Invalid, (await Offer(forged).WaitAsync(Eventually.Limit)).Refusal?.Kind);
        verified.SetResult();
        Assert.Equal(1, (await good).New);
    }

    [Fact]
    public async Task A_failure_reaches_all_copies_and_is_not_remembered()
    {
        var (genuine, _) = MakeTwins();
        var verified = new TaskCompletionSource();
        _scene.Cores.HoldNextSignatures(verified.Task);
        Task[] offers = [Offer(genuine), Offer(genuine)];
        await Eventually.True("the signatures are being verified", () => _scene.Cores.HaveSignaturesBegun);
        _scene.Calls.IsBroken = true;
        verified.SetResult();
        foreach (var offer in offers) await Assert.ThrowsAsync<ChainStoreException>(() => offer);

        _scene.Calls.IsBroken = false;
        Assert.Equal(1, (await Offer(genuine)).New);
    }

    /// <summary>Returns the next block, and a block with the same hash and a wrong signature.</summary>
    private (BlockBatch Genuine, BlockBatch Forged) MakeTwins()
    {
        var payment = _alice.Pay(_branch.Coinbase(1), fee: 0);
        var block = AcceptedBlock.Parse(_branch.Mine(1, payment).Batch(_branch.Height).Split()[0].ToArray());
        var forged = Block.Create(block.Header, block.Certificate, [block.Transactions[0], Owner.Forge(payment)]);
        Assert.Equal(block.Hash, forged.Hash);
        return (TestBranch.BatchOf([block]), TestBranch.BatchOf([forged]));
    }

    /// <summary>Offers blocks while the signatures of the first are verified.</summary>
    private Task<AppendReport[]> OfferTogether(params BlockBatch[] blocks)
    {
        var verified = new TaskCompletionSource();
        _scene.Cores.HoldNextSignatures(verified.Task);
        var offers = Array.ConvertAll(blocks, Offer);
        verified.SetResult();
        return Task.WhenAll(offers);
    }

    /// <summary>Offers a block in bytes of its own, as it arrives from another silo.</summary>
    private Task<AppendReport> Offer(BlockBatch block) => _scene.Writer.Offer(new BlockBatch([.. block.Blob]), Guid.NewGuid());
}
