using System.Net;
using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Wallet.Tests;

/// <summary>The wallet in a service: concurrent calls, replicas, outages, and a key with many small coins.</summary>
public sealed class ServiceTests : IDisposable
{
    private const ulong Coin = 100_000_000;

    private static readonly Payee Bob = new(TestBlocks.Bob, Coin);

    private readonly PrivateKey _key = TestBlocks.VectorKey(0);
    private readonly ModelChain _chain = new();
    private readonly List<string> _notes = [];
    private readonly ModelNode _node;
    private readonly BloomWallet _wallet;

    public ServiceTests()
    {
        _node = new ModelNode(_chain) { Seals = true };
        _wallet = new(_node, _key) { Time = new SkippingTime(), OnNote = _notes.Add };
    }

    public void Dispose()
    {
        _wallet.Dispose();
        _key.Dispose();
    }

    [Fact]
    public async Task Nothing_is_signed_for_an_order_with_an_address_that_nobody_can_own()
    {
        _chain.Fund(_key.Address, 50 * Coin);
        foreach (var nobody in (Payee[])[new(default, 1), new(Hash256.Parse("5" + $"{Bob.Address}"[1..]), 1)])
        {
            foreach (var order in (WalletOrder[])[new(Bob, nobody), WalletOrder.All(nobody)])
            {
                Assert.Contains("is nobody's address", (await Assert.ThrowsAsync<PaymentException>(() => _wallet.Pay("x", order))).Message);
                await Assert.ThrowsAsync<PaymentException>(() => _wallet.Sign(order));
            }
        }

        Assert.Empty(_node.Pool);
    }

    [Fact]   // the replicas take each other's coins, so that many signed transactions are discarded
    public async Task Of_the_answers_of_all_replicas_for_one_id_one_is_the_first()
    {
        _chain.Fund(_key.Address, 500 * Coin);
        var answers = await Task.WhenAll(Enumerable.Range(0, 40).Select(async number =>
        {
            using var replica = new BloomWallet(_node, _key) { Time = new SkippingTime() };
            return await replica.Pay($"order {number / 4}", Bob);
        }));

        Assert.All(answers.Chunk(4), same => Assert.Single(same, payout => !payout.IsRepeated));
        Assert.Equal(10, _chain.PaidTo(Bob.Address).Count());
    }

    [Fact]
    public void During_an_outage_50_calls_fail_together_and_not_one_after_another()
    {
        var time = new SimulatedTime();
        using var wallet = new BloomWallet(_node, _key) { Time = time };
        time.Run(async () =>
        {
            await wallet.Estimate("learns the network", new WalletOrder(Bob));
            _node.Delay = async () =>
            {
                await Task.Delay(TimeSpan.FromSeconds(15), time);
                throw new NodeException("no answer");
            };
            await Task.WhenAll(Enumerable.Range(0, 50).Select(id => Assert.ThrowsAsync<NodeException>(() => wallet.Pay($"{id}", Bob))));
        });
        Assert.InRange(time.GetElapsedTime(0).TotalSeconds, 15, 90);
    }

    [Fact]
    public async Task A_missing_right_can_be_told_from_a_low_balance()
    {
        Assert.False((await Assert.ThrowsAsync<PaymentException>(() => _wallet.Pay("x", Bob))).IsForbidden);
        _chain.Fund(_key.Address, 50 * Coin);
        _node.MayPay = false;

        var refusal = await Assert.ThrowsAsync<PaymentException>(() => _wallet.Pay("x", Bob));
        Assert.Equal((PaymentFailure.Refused, true), (refusal.Failure, refusal.IsForbidden));
        Assert.Empty(_node.Pool);
    }

    [Fact]   // a node with other tokens may have accepted a copy of the request
    public async Task A_submission_that_lacks_the_right_leaves_the_order_undecided()
    {
        _chain.Fund(_key.Address, 50 * Coin);
        Hash256? sent = null;
        _node.OnSubmission = transaction =>
        {
            sent = transaction.Id;
            throw new NodeException("no right") { Status = HttpStatusCode.Forbidden };
        };

        var refusal = await Assert.ThrowsAsync<PaymentException>(() => _wallet.Pay("x", Bob));
        Assert.Equal((PaymentFailure.NoAnswer, true, sent), (refusal.Failure, refusal.IsForbidden, refusal.Undecided));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task With_quick_blocks_7000_coins_are_joined_in_one_block_with_progress_and_all_fees_are_reported(bool paysAll)
    {
        _chain.Fund(_key.Address, Enumerable.Repeat(Coin, 8000));
        (_node.BlockTime, _node.Seals, _node.IsChainFull) = (TimeSpan.FromSeconds(2), false, true);
        _node.Disturb = () => _node.Seals |= _notes.Exists(note => note.Contains("waiting for the next block", StringComparison.Ordinal));
        var order = paysAll ? WalletOrder.All(Bob) : new WalletOrder(Bob with { Amount = 7500 * Coin });
        var estimate = await _wallet.Estimate("large", order);

        var payout = await _wallet.Pay("large", order);

        var joins = _chain.Transactions.Values.Skip(1).SkipLast(1).ToList();
        Assert.InRange(joins.Sum(join => (long)join.Inputs.Count * join.SigningLength), 1, Constants.MaxSignedBytes);
        Assert.Single(joins.SelectMany(join => join.Inputs).Select(input => input.Spends.TxId).Distinct());
        Assert.Equal(joins.Aggregate(0ul, (sum, join) => sum + _node.FeeOf(join)), payout.JoinFee);
        Assert.Equal(estimate.Fee, payout.JoinFee + payout.Parts[0].Fee);
        Assert.Equal(estimate.Amount, Assert.Single(_chain.PaidTo(Bob.Address)));
        Assert.Contains(_notes, note => note.StartsWith("joined 5994 of about ", StringComparison.Ordinal));
    }
}
