using CsCheck;

namespace BloomCoin.Ledger.Tests.Storage.Chain;

public abstract partial class ChainStoreRules
{
    /// <summary>
    /// Random steps: the operation, its place, the number of blocks, whether it expects an old tip, and whether a silo of an older version writes. A
    /// failure prints the seed that repeats it.
    /// </summary>
    private static readonly Gen<(int What, int Where, int Count, bool Stale, bool Older)[]> Steps =
        Gen.Select(Gen.Int[0, 2], Gen.Int[0, 1000], Gen.Int[1, 12], Gen.Bool, Gen.Int[0, 3].Select(one => one == 0)).Array[5, 40];

    [Fact, Trait("Needs", "Time")]
    public Task Any_sequence_of_writes_leaves_the_same_state_as_a_model_in_memory() => Steps.Seeded().SampleAsync(async steps =>
    {
        await CreateEmpty();
        await Reopen();
        var model = new ChainModel();
        for (var i = 0; i < steps.Length; i++)
            await Apply(model, steps[i], seed: i);

        Assert.Equal(model.Tip, await Consistency.Check(Store));
        await CoinModel.Check(Coins, model.Best, others: model.Stored.Except(model.Best));
        await CompleteHistory();
        await CoinModel.Check(Coins, model.Best, others: model.Stored.Except(model.Best));
        await HistoryModel.Check(Coins, model.Best, others: model.Stored.Except(model.Best));
        Assert.Equal(TestChain.Headers(model.Best), await Store.ReadHeaders(0, int.MaxValue));
        foreach (var block in model.Stored)
        {
            var found = await Store.FindHeader(block.Hash);
            Assert.Equal((block.Height, block.Work, model.Best.Contains(block)), (found!.Height, found.Work, found.OnBestChain));
            Assert.Equal(TestChain.Headers(model.BranchOf(block)), await Store.ReadAncestors(block.Hash, int.MaxValue));
        }

        Assert.Equal(
            model.Stored.Select(block => block.Bytes.ToArray()), await Store.ReadBlocks(TestChain.Hashes(model.Stored), long.MaxValue));
    }, iter: 8, threads: 1);

    /// <summary>A store may remember what it has read. So each write follows a read of all outputs and claims.</summary>
    [Theory, InlineData(1), InlineData(2)]
    public async Task What_was_read_before_a_write_does_not_outlast_its_truth(int seed)
    {
        var (random, best) = (new Random(seed), TestChain.New(12, seed));
        var (beside, connections) = OpenBeside();
        await using var _ = connections;
        await Fill(best);
        for (var step = 0; step < 30; step++)
        {
            var (kind, tip) = (random.Next(8), TestChain.Tip(best[^1]));
            var kept = best[..(kind == 0 ? ^3 : ^0)];
            var next = TestChain.Extend(TestChain.Tip(kept[^1]), 3, random.Next(), CoinModel.Unspent(kept));
            await CoinModel.Check(Coins, best, others: next);
            if (kind == 0) Assert.NotNull(await Store.Reorganise(tip, next[^1].Hash, next));
            if (kind == 1) await Assert.ThrowsAsync<ChainStoreException>(() => Store.Append(tip, [.. next, Steal(next[^1])]));
            if (kind > 0) Assert.True(await (kind == 2 ? beside : Store).Append(tip, next));
            best = [.. kept, .. next];
        }

        await CoinModel.Check(Coins, best);
        await HistoryModel.Check(Coins, best);
        (beside as IDisposable)?.Dispose();
    }

    private async Task Apply(ChainModel model, (int What, int Where, int Count, bool Stale, bool Older) step, int seed)
    {
        var anywhere = model.Stored.Count == 0 ? null : model.Stored[step.Where % model.Stored.Count];
        var expected = step.Stale && anywhere is not null ? TestChain.Tip(anywhere) : model.Tip;
        var current = expected == model.Tip;
        var kept = model.Best.Count - 1;   // the height of the last block that the step leaves in its place
        if (step.What == 0 || anywhere is null)
        {
            var blocks = TestChain.Extend(expected, step.Count, seed, current ? CoinModel.Unspent(model.Best) : null);
            Assert.Equal(current, await Store.Append(expected, blocks));
            if (current)
                model.Append(blocks);
        }
        else if (step.What == 1)
        {
            var branch = TestChain.Extend(TestChain.Tip(anywhere), step.Count, seed, CoinModel.Unspent(model.BranchOf(anywhere)));
            await Store.StoreBranch(branch);
            model.Store(branch);
        }
        else
        {
            var target = model.Stored[(step.Where + step.Count) % model.Stored.Count];
            var fork = await Store.Reorganise(expected!, target.Hash, []);
            if (current) kept = model.Reorganise(target);
            Assert.Equal(current ? kept : null, fork);
        }

        if (step.Older) await WriteAsOlder(above: kept);
    }
}
