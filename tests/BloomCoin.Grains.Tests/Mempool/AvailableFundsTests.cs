using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Keys;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Grains.Tests.Mempool;

/// <summary>What an address can pay with: its outputs on the chain and those of pending transactions.</summary>
[Trait("Needs", "Time")]
public sealed class AvailableFundsTests : IAsyncLifetime
{
    private readonly Owner _friend = new("friend");
    private ChainCluster _cluster = null!;

    private Hash256 Miner => _cluster.Miner.Address;

    public async ValueTask InitializeAsync() => _cluster = await ChainCluster.StartFunded();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task The_change_of_a_pending_payment_and_what_it_pays_can_be_spent_at_once()
    {
        var before = await Available(Miner);
        var (payment, _) = await Pay(_cluster.Miner.Key, _friend.Address, 200);

        var funds = await Available(Miner);
        Assert.Equal(before.Available - 200 - payment.Fee, funds.Available);
        Assert.Equal((before.Immature, 0ul), (funds.Immature, funds.Waiting));
        Assert.Contains(new AvailableOutput(new OutPoint(payment.Transaction.Id, 1), payment.Change, IsPending: true), funds.Outputs);
        Assert.DoesNotContain(funds.Outputs, output => payment.Transaction.Inputs.Any(input => input.Spends == output.Output));

        Assert.Equal([new AvailableOutput(new OutPoint(payment.Transaction.Id, 0), 200, IsPending: true)], (await Available(_friend.Address)).Outputs);
        await Pay(_friend.Key, Miner, 100, fee: 0);
        Assert.Equal(100ul, (await Available(_friend.Address)).Available);
    }

    [Fact]   // the sums refer to one tip, also while the mempool is being brought to it
    public async Task A_block_with_pending_payments_changes_nothing_but_the_rewards()
    {
        var (_, first) = await Pay(_cluster.Miner.Key, _friend.Address, 200);
        var (_, second) = await Pay(_cluster.Miner.Key, _friend.Address, 300);
        var before = await Available(Miner);

        await _cluster.Append(_cluster.Branch.Mine(1, first, second), _cluster.Branch.Height);
        var (after, theirs) = (await Available(Miner), await Available(_friend.Address));
        Assert.Equal(before.Available + Rewards.First, after.Available);   // another reward is mature
        Assert.Equal((500ul, 0ul), (theirs.Available, theirs.Waiting));
        Assert.All(theirs.Outputs.Concat(after.Outputs), output => Assert.False(output.IsPending));
    }

    [Fact]   // one coin, then the change of each payment, and the next block after 26 of them
    public async Task A_key_with_one_coin_can_make_26_payments_before_it_has_to_wait_for_a_block()
    {
        var (_, start) = await Pay(_cluster.Miner.Key, _friend.Address, 1_000_000);
        await _cluster.Append(_cluster.Branch.Mine(1, start), _cluster.Branch.Height);
        for (var i = 0; i < 26; i++) await Pay(_friend.Key, Miner, 100, fee: 0);
        var funds = await Available(_friend.Address);
        Assert.Equal((0ul, 1_000_000ul - 2600, 0), (funds.Available, funds.Waiting, funds.Outputs.Length));
    }

    [Fact]   // the largest are spent by pending transactions, and the next ones are found all the same
    public async Task An_address_with_thousands_of_outputs_gets_the_largest_that_are_left()
    {
        var parts = _cluster.Pay(1, fee: 0, outputs: 2400);
        await _cluster.Append(_cluster.Branch.Mine(1, parts), _cluster.Branch.Height);
        var coins = parts.Outputs.Select((output, index) => (Output: new OutPoint(parts.Id, (uint)index), output.Amount)).OrderByDescending(coin => coin.Amount).ToList();
        var largest = (await Available(Miner)).Outputs;
        Assert.Equal(Payment.MaxInputs, largest.Length);
        Assert.True(largest.Zip(largest.Skip(1)).All(pair => pair.First.Amount >= pair.Second.Amount));

        var all = _cluster.Miner.Pay(largest.Aggregate(0ul, (sum, output) => sum + output.Amount), 0, [.. largest.Select(output => output.Output)]);
        var before = (await Available(Miner)).Available;
        Assert.Equal(SubmitOutcome.Accepted, Assert.Single(await _cluster.Submit(all)).Outcome);
        var left = await Available(Miner);
        Assert.Equal(before, left.Available);
        Assert.Equal((Payment.MaxInputs, 1), (left.Outputs.Length, left.Outputs.Count(output => output.IsPending)));
        Assert.Empty(left.Outputs.Select(output => output.Output).Intersect(largest.Select(output => output.Output)));
        Assert.InRange(left.Unlisted!.Value, coins.Count + 1 - (2 * Payment.MaxInputs), coins.Count);
    }

    private Task<AvailableFunds> Available(Hash256 address) => _cluster.Grains.GetGrain<ILedgerGrain>(0).GetAvailable(address);

    /// <summary>Pays as a wallet does.</summary>
    private async Task<(Payment Payment, Transaction Signed)> Pay(PrivateKey key, Hash256 to, ulong amount, ulong fee = 10)
    {
        var funds = await Available(key.Address);
        var purse = new Purse(funds.Outputs.Select(output => new SpendableCoin(output.Output, output.Amount) { IsPending = output.IsPending }), funds.Available);
        Assert.True(Payment.TryBuild(purse, new PaymentOrder(to, amount, PaymentFee.Fixed(fee), key.Address), out var payment, out var refusal), refusal?.Reason);
        var signed = key.Sign(payment.Transaction);
        var verdict = Assert.Single(await _cluster.Submit(signed));
        Assert.True(verdict.Outcome == SubmitOutcome.Accepted, verdict.Reason);
        return (payment, signed);
    }
}
