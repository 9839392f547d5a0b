using System.Runtime.InteropServices;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Grains.Tests.Mining;

/// <summary>A miner with the real grains on a real store.</summary>
public sealed class MinerGrainTests : IAsyncLifetime
{
    private ChainCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await ChainCluster.StartFunded(network: Owner.NetworkOf(new Owner("miner")));

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Its_blocks_are_accepted_by_the_chain_and_pay_its_owner()
    {
        var miner = await Mine(0);
        await MineUpTo(_cluster.Branch.Height + 5, miner);
        await miner.Stop();

        var tip = await _cluster.Chain.GetTip();
        var sealedBlocks = tip.Height - _cluster.Branch.Height;
        var balance = await _cluster.Grains.GetGrain<ILedgerGrain>(0).GetBalance(_cluster.Miner.Address);
        Assert.Equal((ulong)tip.Height * Rewards.First, balance.Total);
        Assert.Equal(sealedBlocks, (await miner.GetState()).Blocks);
        Assert.False((await miner.GetState()).IsMining);
    }

    [Fact]
    public async Task A_block_contains_the_transactions_of_the_mempool_and_collects_their_fees()
    {
        var parent = _cluster.Pay(1, fee: 1000);
        var payments = new[] { parent, _cluster.Miner.Pay(parent, fee: 9000), _cluster.Pay(2, fee: 500) };
        await _cluster.Submit(payments);

        var miner = await Mine(0);
        await MineUpTo(_cluster.Branch.Height + 1, miner);
        await miner.Stop();

        var found = (await _cluster.Grains.GetGrain<ILedgerGrain>(0).GetBlockAt(_cluster.Branch.Height + 1))!;
        Assert.True(Block.TryParse(found.Bytes, out var block, out _));
        Assert.Equal(payments.Select(one => one.Id).ToHashSet(), block.Transactions.Skip(1).Select(one => one.Id).ToHashSet());
        Assert.Equal(Rewards.First + 10_500, block.Transactions[0].Outputs[0].Amount);
        await _cluster.AwaitHeld();
    }

    [Fact, Trait("Needs", "Time")]
    public async Task After_a_new_tip_it_mines_on_that_tip()
    {
        var rival = _cluster.Branch.ForkAt(_cluster.Branch.Height).Extend(40, nonce: 9);
        var miner = await Mine(0);
        var report = await _cluster.Chain.Append(rival.Batch(_cluster.Branch.Height + 1));
        Assert.Null(report.Refusal);
        await MineUpTo(rival.Height + 1, miner);
        Assert.InRange((await miner.GetState()).Height, rival.Height + 1, int.MaxValue);
        Assert.Equal(rival.Tip, BlockHeader.Read((await _cluster.Grains.GetGrain<ILedgerGrain>(0).GetBlockAt(rival.Height + 1))!.Bytes).PrevHash);
    }

    [Fact]   // spec/chain 9.4: in every gossip round its phases become the merge of its own with those of its peers
    [Trait("Needs", "Time")]
    public async Task It_contributes_its_phases_and_adopts_the_merge()
    {
        var miner = await Mine(0);
        await _cluster.RunMiners([miner], async () =>
        {
            // Contributes to the height that is being mined now.
            var batch = Contributions.Batch((await _cluster.Chain.GetTip()).Height + 1, Contributions.Of(1, Contributions.Around(1, 2)));
            await _cluster.Grains.GetGrain<IPhaseMergeGrain>(0).Merge(batch);
            Assert.InRange((await miner.GetState()).Merges, 6, long.MaxValue);
        });
    }

    [Fact, Trait("Needs", "Time")]   // others recognise a key on two nodes by two blocks of one height
    public async Task Several_miners_of_a_cluster_never_seal_two_blocks_of_one_height()
    {
        var miners = new[] { await Mine(0), await Mine(1), await Mine(2) };
        await MineUpTo(_cluster.Branch.Height + 5, miners);
        await _cluster.RunMiners(miners, async () => Assert.NotEqual(0, (await ReadStates()).Sum(state => state.Merges)));
        foreach (var miner in miners) await miner.Stop();

        Assert.Equal((await _cluster.Chain.GetTip()).Height - _cluster.Branch.Height, (await ReadStates()).Sum(state => state.Blocks));

        Task<MinerState[]> ReadStates() => Task.WhenAll(miners.Select(miner => miner.GetState()));
    }

    [Fact, Trait("Needs", "Time")]
    public async Task Its_reported_coherence_and_mean_phase_match_its_phases()
    {
        var miner = await Mine(0);
        MinerState state = null!;
        await _cluster.RunMiners([miner], async () => Assert.True((state = await miner.GetState()) is { IsMining: true, Round: > 0 }));
        Assert.Equal(BloomCoin.Phases.OrderParameter.Of(MemoryMarshal.Cast<byte, ushort>(state.Phases)).R, state.Coherence, 1e-3);
        await miner.Stop();
        Assert.Empty((await miner.GetState()).Phases);
    }

    [Fact, Trait("Needs", "Time")]   // a block could not be published any more, which would log errors
    public async Task It_stops_as_soon_as_its_silo_begins_to_stop()
    {
        var miner = await Mine(0);
        await Eventually.True("it mines", async () => (await miner.GetState()).IsMining);
        _cluster.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        await Eventually.True("it has stopped", async () => !(await miner.GetState()).IsMining);

        await miner.Mine();   // the order that every silo repeats
        Assert.False((await miner.GetState()).IsMining);
    }

    private async Task<IMinerGrain> Mine(int number)
    {
        var miner = _cluster.Grains.GetGrain<IMinerGrain>(MinerName.Of(number));
        await miner.Mine();
        return miner;
    }

    private Task MineUpTo(int height, params IMinerGrain[] miners) =>
        _cluster.RunMiners(miners, async () => Assert.InRange((await _cluster.Chain.GetTip()).Height, height, int.MaxValue));
}
