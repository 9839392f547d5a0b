using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Grains.Tests.Mempool;

/// <summary>spec/payments 7: what mempools refuse although blocks may contain it.</summary>
public sealed class PolicyTests
{
    /// <summary>The bytes of a transaction with one input and one output.</summary>
    private const ulong Length = 156;

    private static readonly NetworkDefinition Sealed = Owner.NetworkOf(new Owner("miner")).Definition!;

    [Fact]
    public async Task A_new_transaction_needs_the_fee_rate_of_the_next_block_and_an_accepted_one_stays()
    {
        var definition = Sealed with { FeeRate = 2, Changes = [new SealerChange(22, Sealed.Sealers) { FeeRate = 5 }] };
        await using var cluster = await MempoolCluster.Start(network: ChainParameters.Sealed(definition));
        var (cheap, enough) = (cluster.Pay(1, (2 * Length) - 1), cluster.Pay(2, 2 * Length));
        var verdicts = await cluster.Submit(cheap, enough, cluster.Miner.Pay(cheap, 10_000));
        Assert.Equal([SubmitOutcome.FeeTooLow, SubmitOutcome.Accepted, SubmitOutcome.Invalid], verdicts.Select(verdict => verdict.Outcome));
        Assert.Equal("it pays 311 units, and 156 bytes cost 312 at this network's fee rate of 2", verdicts[0].Reason);
        Assert.Equal(2ul, await FeeRate());

        await cluster.Append(cluster.Branch.Mine(1, cheap), 21);   // a policy, and no rule
        Assert.Equal(5ul, await FeeRate());
        verdicts = await cluster.Submit(Guid.NewGuid(), cheap, cluster.Pay(3, 2 * Length), cluster.Pay(4, 5 * Length));
        Assert.Equal(
            [SubmitOutcome.Confirmed, SubmitOutcome.FeeTooLow, SubmitOutcome.Accepted], verdicts.Select(verdict => verdict.Outcome));
        await cluster.Restart();
        await cluster.AwaitHeld(enough.Id, cluster.Pay(4, 5 * Length).Id);

        async Task<ulong?> FeeRate() => (await cluster.Grains.GetGrain<ILedgerGrain>(0).GetAvailable(cluster.Miner.Address)).FeeRate;
    }

    [Theory, InlineData(true, SubmitOutcome.NotRelayed), InlineData(false, SubmitOutcome.Accepted)]
    public async Task A_sealed_network_without_a_rate_needs_no_fee_but_refuses_inputs_of_amount_0(bool isSealed, SubmitOutcome outcome)
    {
        await using var cluster = await MempoolCluster.Start(network: isSealed ? ChainParameters.Sealed(Sealed) : null);
        var (miner, coinbase) = (cluster.Miner, cluster.Branch.Coinbase(1));
        TransactionOutput[] outputs = [coinbase.Outputs[0], new(0, miner.Address), new(0, miner.Address)];
        var maker = miner.Key.Sign(Transaction.Create([new(new OutPoint(coinbase.Id, 0), default)], outputs));
        var alone = miner.Pay(maker, fee: 0, output: 1);
        var beside = miner.Pay(outputs[0].Amount, fee: 1000, [new OutPoint(maker.Id, 0), new OutPoint(maker.Id, 2)]);
        Assert.Equal([SubmitOutcome.Accepted, outcome], (await cluster.Submit(maker, alone)).Select(verdict => verdict.Outcome));

        await cluster.Append(cluster.Branch.Mine(1, maker, alone), 21);
        Assert.Equal(outcome, Assert.Single(await cluster.Submit(beside)).Outcome);
    }
}
