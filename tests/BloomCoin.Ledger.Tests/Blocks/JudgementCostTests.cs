using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Testing;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Ledger.Tests.Blocks;

/// <summary>Bounds on the time that blocks of remote peers can take from the chain's writer.</summary>
public sealed class JudgementCostTests : IAsyncLifetime
{
    private static readonly string[] ReadsOfABranch = [nameof(IChainStore.FindBranch), nameof(IChainStore.ReadBlocks)];

    private readonly Owner _alice = new("alice");
    private WriterScene _scene = null!;

    public async ValueTask InitializeAsync() => _scene = await WriterScene.Start();

    public ValueTask DisposeAsync() => _scene.DisposeAsync();

    [Fact]   // a made-up header is free, but reading a branch of thousands of blocks takes seconds
    public async Task A_block_whose_header_is_invalid_is_refused_before_the_blocks_of_its_branch_are_read()
    {
        var side = await ForkedChain();
        var day = (uint)TimeSpan.FromDays(1).TotalSeconds;
        Block[] refused =
        [
            side.Next(nonce: 5, seconds: 100 * 365 * day),
            side.Next(nonce: 5, change: header => header with { Timestamp = header.Timestamp - 100 }),
            side.Next(nonce: 5, change: header => header with { Difficulty = 0x1c00ffff }),
            side.Next(nonce: 5, change: header => header with { OrderParameter = 0.5f }),
        ];
        foreach (var block in refused)
        {
            var report = await _scene.Writer.Offer(TestBranch.BatchOf([block]), null);
            Assert.Equal((0, side.Height + 1), (report.Accepted, report.Refusal!.Height));
        }

        Assert.DoesNotContain(_scene.Calls.Calls, ReadsOfABranch.Contains);
    }

    [Fact]
    public async Task A_branch_is_read_once_however_many_of_its_blocks_are_refused()
    {
        var side = await ForkedChain();
        for (var i = 0u; i < 3; i++)
        {
            var thief = PayingBranch.On(side, _alice).Mine(i, _alice.Pay(100, 0, [new OutPoint(side.Tip, i)]));
            Assert.Equal(RefusalKind.Condemned, (await _scene.Writer.Offer(thief.Batch(thief.Height), null)).Refusal!.Kind);
        }

        Assert.Equal(ReadsOfABranch, _scene.Calls.Calls.Where(ReadsOfABranch.Contains));
    }

    [Fact]   // a valid block with hundreds of thousands of signatures takes seconds
    public async Task An_honest_block_is_stored_while_the_signatures_of_a_costly_one_are_verified()
    {
        var branch = PayingBranch.FromGenesis(_alice).Extend(10);
        Assert.Null((await _scene.Writer.Append(branch.Batch(1))).Refusal);
        var honest = branch.ForkAt(branch.Height).Extend(1, nonce: 7);
        branch.Mine(1, _alice.Pay(branch.Coinbase(1), fee: 0));
        var verified = new TaskCompletionSource();
        _scene.Cores.HoldNextSignatures(verified.Task);

        var costly = _scene.Writer.Offer(branch.Batch(branch.Height), null);
        await Eventually.True("the signatures are being verified", () => _scene.Cores.HaveSignaturesBegun);
        var report = await _scene.Writer.Offer(honest.Batch(honest.Height), null).WaitAsync(Eventually.Limit);
        Assert.Equal((1, honest.Tip, false), (report.Accepted, report.Tip.Hash, costly.IsCompleted));
        verified.SetResult();

        // The costly block is judged again by the current chain: of equal work, the first stored block stays the tip.
        Assert.Equal((1, null, honest.Tip), ((await costly).Accepted, (await costly).Refusal, (await costly).Tip.Hash));
        Assert.False((await _scene.Store.FindHeader(branch.Tip))!.OnBestChain);
    }

    [Fact]
    public async Task An_invalid_signature_refuses_its_block_and_the_blocks_before_it_are_stored()
    {
        var branch = PayingBranch.FromGenesis(_alice).Extend(10);
        branch.Mine(1, _alice.Pay(branch.Coinbase(1), 1)).Mine(1, Owner.Forge(_alice.Pay(branch.Coinbase(2), 1))).Extend(1);
        var report = await _scene.Writer.Append(branch.Batch(1));
        Assert.Equal((11, 11, 12, 6, RefusalKind.Invalid), (report.Accepted, report.Tip.Height, report.Refusal!.Height, report.Refusal.Rule, report.Refusal.Kind));
    }

    [Fact]
    public void A_verified_transaction_with_several_inputs_is_not_mistaken_for_one_with_another_last_signature()
    {
        var (verified, genuine) = (new VerifiedTransactions(), _alice.Pay(10, 1, [new(_alice.Address, 0), new(_alice.Address, 1)]));
        verified.Add(genuine);
        Assert.True(verified.Contains(genuine));
        Assert.False(verified.Contains(Transaction.Create([genuine.Inputs[0], Owner.Forge(genuine).Inputs[1]], genuine.Outputs)));
    }

    [Fact]
    public async Task What_the_mempool_has_verified_is_not_verified_again_unlike_a_forgery_with_its_txid()
    {
        var branch = PayingBranch.FromGenesis(_alice).Extend(10);
        var (vouched, genuine) = (Owner.Forge(_alice.Pay(branch.Coinbase(1), 1)), _alice.Pay(branch.Coinbase(2), 1));   // a check of the first would fail
        _scene.Writer.Verified.Add(vouched);
        _scene.Writer.Verified.Add(genuine);
        var report = await _scene.Writer.Append(branch.Mine(1, vouched).Mine(1, Owner.Forge(genuine)).Batch(1));
        Assert.Equal((11, 12, RefusalKind.Invalid), (report.Accepted, report.Refusal!.Height, report.Refusal.Kind));
    }

    [Fact]   // spec/networks 6: no hash covers a certificate, so any relaying peer can make it longer
    public async Task A_block_is_stored_and_published_with_seven_rounds_even_if_it_arrived_with_more()
    {
        var branch = TestBranch.FromGenesis().Extend(3, nonce: 1);
        var inflated = branch.Blocks.Select(Inflate).ToList();
        await _scene.Writer.Offer(TestBranch.BatchOf([inflated[3]]), null);   // waits for its parent
        await _scene.Writer.Append(TestBranch.BatchOf(inflated[1..3]));

        Assert.Equal(branch.Tip, _scene.Writer.Tip.Hash);
        var expected = inflated.Skip(1).Select(block => block.ToCanonical().Bytes.ToArray()).ToList();
        Assert.All(expected, bytes => Assert.Equal(branch.Blocks[1].Bytes.Length, bytes.Length));
        Assert.Equal(expected, await _scene.Store.ReadBlocks([.. branch.Blocks.Skip(1).Select(block => block.Hash)], long.MaxValue));
        Assert.Equal(expected, _scene.Published.Select(block => block.Bytes.ToArray()));
    }

    [Fact]   // every new block of a peer that is ahead is an orphan until the sync has caught up
    public async Task An_orphan_is_not_logged_and_no_message_contains_an_unknown_height()
    {
        var branch = PayingBranch.FromGenesis(_alice).Extend(10).Mine(1, _alice.Pay(9, 0, [new OutPoint(_alice.Address, 3)])).Extend(2);
        Assert.Equal(RefusalKind.Orphan, (await _scene.Writer.Offer(branch.Batch(13), null)).Refusal!.Kind);
        Assert.DoesNotContain(_scene.Log, line => line.Text.Contains("breaks", StringComparison.Ordinal));

        await _scene.Writer.Append(branch.Batch(1));                               // condemned at height 11, with all that follows
        var after = (await _scene.Writer.Offer(branch.Batch(13), null)).Refusal!;
        Assert.Equal(RefusalKind.Condemned, after.Kind);
        Assert.Contains(_scene.Log, line => line.Text.Contains($"block {after.Hash}", StringComparison.Ordinal));
        Assert.DoesNotContain(_scene.Log, line => line.Text.Contains("-1", StringComparison.Ordinal));
        Assert.DoesNotContain("-1", after.ToString(), StringComparison.Ordinal);
    }

    [Fact]   // spec/networks 6: 0.1.0 has no such rule
    public async Task On_mainnet_a_block_that_only_exceeds_the_new_bounds_stops_the_node_with_an_error_and_is_not_condemned()
    {
        await using var mainnet = await WriterScene.Start(ChainParameters.Mainnet);
        var report = await mainnet.Writer.Offer(TestBranch.BatchOf([Oversized(ChainParameters.Mainnet, ahead: 0)]), null);
        Assert.Equal((RefusalKind.Unsupported, 1), (report.Refusal!.Kind, report.Refusal.Height));
        Assert.Equal(-1, mainnet.Writer.FindCondemned(report.Refusal.Hash!.Value.ToArray()));
        Assert.Contains("This node stops before height 1", Assert.Single(mainnet.Log, line => line.Level == LogLevel.Error).Text, StringComparison.Ordinal);

        // A block that also breaks another rule is condemned, and so is every such block on other networks.
        report = await mainnet.Writer.Offer(TestBranch.BatchOf([Oversized(ChainParameters.Mainnet, ahead: uint.MaxValue / 2)]), null);
        Assert.Equal(RefusalKind.TooEarly, report.Refusal!.Kind);
        report = await _scene.Writer.Offer(TestBranch.BatchOf([Oversized(TestBranch.Parameters, ahead: 0)]), null);
        Assert.Equal(RefusalKind.Condemned, report.Refusal!.Kind);
    }

    /// <summary>Stores a best chain of 40 blocks and a side branch of 30, and starts a new writer.</summary>
    private async Task<TestBranch> ForkedChain()
    {
        var best = TestBranch.FromGenesis().Extend(40, nonce: 1);
        var side = best.ForkAt(5).Extend(25, nonce: 2);
        await _scene.Writer.Append(best.Batch(1));
        await _scene.Writer.Append(side.Batch(6));
        await _scene.Restart();
        _scene.Calls.Calls.Clear();
        return side;
    }

    private static Block Inflate(Block block)
    {
        var rounds = Enumerable.Repeat(1f, 5000).ToArray();
        return Block.Create(block.Header, Certificate.Create(0, rounds, new float[rounds.Length], new float[Constants.Oscillators]), block.Transactions);
    }

    /// <summary>The block at height 1 with a coinbase of 100 220 bytes.</summary>
    private static Block Oversized(ChainParameters parameters, uint ahead)
    {
        var coinbase = Transaction.Create([new(new OutPoint(default, 1), default)], [.. Enumerable.Repeat(new TransactionOutput(0, default), 2503)]);
        var genesis = parameters.Genesis.Header;
        var header = genesis with { PrevHash = parameters.GenesisHash, MerkleRoot = coinbase.Id, Timestamp = genesis.Timestamp + 5 + ahead, OrderParameter = 1 };
        return Block.Create(header, Certificate.Create(0, [1, 1, 1, 1, 1, 1, 1], new float[7], new float[Constants.Oscillators]), [coinbase]);
    }
}
