using BloomCoin.Chain;
using BloomCoin.Ledger.Pool;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Ledger.Tests.Pool;

/// <summary>spec/chain 4.4: the mempool has each claim once, and none that the chain has. The network here lacks the rule.</summary>
public sealed class ClaimTests : IAsyncLifetime
{
    private const uint Name = 7;

    private PoolScene _pool = null!;

    public async ValueTask InitializeAsync() => _pool = await PoolScene.Start();

    public ValueTask DisposeAsync() => _pool.DisposeAsync();

    [Fact]
    public async Task The_first_claim_stays_and_a_valid_rival_from_a_peer_contests_it()
    {
        var (first, other) = (Claim(1), _pool.Miner.Claim(_pool.Branch.Coinbase(3), Name + 1));
        await AssertOutcomes([first, Claim(2), other], SubmitOutcome.Accepted, SubmitOutcome.Conflict, SubmitOutcome.Accepted);
        await _pool.Submit(Guid.NewGuid(), Owner.Forge(Claim(2)));
        Assert.False((await _pool.Mempool.FindContested([first.Id]))[0]);
        await _pool.Submit(Guid.NewGuid(), Claim(2));
        Assert.True((await _pool.Mempool.FindContested([first.Id]))[0]);
        await _pool.Restart();
        await AssertOutcomes([Claim(4)], SubmitOutcome.Conflict);
        await _pool.AssertHeld(first.Id, other.Id);
    }

    [Fact]
    public async Task A_block_removes_the_rival_of_its_claim_with_its_descendants_and_later_ones_learn_its_height()
    {
        var (loser, winner, stranger) = (Claim(1), Claim(2), new Owner("stranger"));
        var gift = _pool.Miner.Key.Sign(
            Transaction.Create([new(new(_pool.Branch.Coinbase(3).Id, 0), default)], [new(5000, stranger.Address)]));
        var sameName = stranger.Claim(gift, Name);
        await _pool.Submit(loser, _pool.Miner.Pay(loser, 1000, output: 1), gift, sameName);
        await _pool.Append(_pool.Branch.Mine(1, winner), 21);
        await _pool.AwaitHeld(gift.Id, sameName.Id);

        var verdicts = await _pool.Submit(loser, winner);
        Assert.Equal((SubmitOutcome.Invalid, 6, 21), (verdicts[0].Outcome, verdicts[0].Rule, verdicts[0].RivalHeight));
        Assert.Equal((SubmitOutcome.Confirmed, 21), (verdicts[1].Outcome, verdicts[1].Height));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task An_undone_claim_returns_unless_the_new_branch_has_its_rival(bool hasRival)
    {
        var (fork, undone) = (_pool.Branch.ForkAt(20), Claim(1));
        await _pool.Append(_pool.Branch.Mine(1, undone), 21);
        await _pool.Append(fork.Mine(2, hasRival ? [Claim(2)] : []).Extend(1), 21);
        await _pool.AwaitHeld(hasRival ? [] : [undone.Id]);
        await AssertOutcomes([Claim(3)], hasRival ? SubmitOutcome.Invalid : SubmitOutcome.Conflict);
    }

    [Fact]
    public async Task After_a_minute_more_than_twice_the_fee_replaces_a_claim_and_its_descendants()
    {
        var first = Claim(1);
        var child = _pool.Miner.Pay(first, 500, output: 1);
        await _pool.Submit(first, child);
        await AssertOutcomes([Claim(1, fee: 9000)], SubmitOutcome.Conflict);

        _pool.Time.Error = MempoolLimits.ReplaceAfter;
        var onTop = _pool.Miner.Claim(child, Name, fee: 9000);
        await AssertOutcomes([Claim(1, fee: 2500), onTop], SubmitOutcome.Conflict, SubmitOutcome.Conflict);

        // The last one spends an output that exists when the batch begins.
        var better = Claim(1, fee: 2501);
        await AssertOutcomes([better, _pool.Miner.Pay(child, 500)], SubmitOutcome.Accepted, SubmitOutcome.Invalid);
        await _pool.AssertHeld(better.Id);
        Assert.True((await _pool.Mempool.FindContested([better.Id]))[0]);
    }

    private Transaction Claim(int coinbase, ulong fee = 1000) => _pool.Miner.Claim(_pool.Branch.Coinbase(coinbase), Name, fee);

    private async Task AssertOutcomes(Transaction[] batch, params SubmitOutcome[] expected) =>
        Assert.Equal(expected, (await _pool.Submit(batch)).Select(verdict => verdict.Outcome));
}
