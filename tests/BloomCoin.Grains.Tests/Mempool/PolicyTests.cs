using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger.Pool;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Grains.Tests.Mempool;

/// <summary>spec/payments 7: what mempools refuse although blocks may contain it.</summary>
[Trait("Needs", "Time")]
public sealed class PolicyTests
{
    /// <summary>The bytes of a transaction with one input and one output.</summary>
    private const ulong Length = 156;

    private static readonly NetworkDefinition Sealed = Owner.NetworkOf(new Owner("miner")).Definition!;

    [Fact]
    public async Task A_new_transaction_needs_the_fee_rate_of_the_next_block_and_an_accepted_one_stays()
    {
        var definition = Sealed with { FeeRate = 2, Changes = [new SealerChange(22, Sealed.Sealers) { FeeRate = 5 }] };
        await using var cluster = await ChainCluster.StartFunded(network: ChainParameters.Sealed(definition));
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

    [Fact]
    public async Task After_a_rise_peers_may_relay_a_limited_amount_at_the_former_rate_while_such_payments_can_be_pending()
    {
        var recent = (uint)TimeProvider.System.GetUtcNow().AddHours(-1).ToUnixTimeSeconds();
        var definition = Sealed with { GenesisTime = recent, FeeRate = 2, Changes = [new(21, Sealed.Sealers) { FeeRate = 5 }] };
        await using var cluster = await ChainCluster.StartFunded(network: ChainParameters.Sealed(definition));
        await cluster.Append(cluster.Branch.Extend(10), 21);
        var peer = Guid.NewGuid();
        Assert.Equal(0, await CountAccepted(null, cluster.Pay(1, 2 * Length)));
        Assert.Equal(0, await CountAccepted(peer, cluster.Pay(2, (2 * Length) - 1)));
        Assert.Equal(1, await CountAccepted(peer, cluster.Pay(3, 2 * Length)));

        var large = Enumerable.Range(4, 12).Select(coin => cluster.Pay(coin, fee: 200_000, outputs: 2400)).ToArray();
        Assert.Equal(0, await CountAccepted(peer, [.. large.Select(Owner.Forge)]));
        Assert.Equal(FormerFeeRate.Limit / large[0].Bytes.Length, await CountAccepted(peer, large[..^1]));
        Assert.Equal(0, await CountAccepted(peer, large[^1]));

        cluster.Time.Error = new MempoolLimits().Expiry;
        Assert.Equal(0, await CountAccepted(peer, cluster.Pay(16, 2 * Length)));

        async Task<int> CountAccepted(Guid? source, params Transaction[] batch) =>
            (await cluster.Submit(source, batch)).Count(verdict => verdict.Outcome == SubmitOutcome.Accepted);
    }

    [Theory, InlineData(true, SubmitOutcome.NotRelayed), InlineData(false, SubmitOutcome.Accepted)]
    public async Task A_sealed_network_without_a_rate_needs_no_fee_but_refuses_inputs_of_amount_0(bool isSealed, SubmitOutcome outcome)
    {
        await using var cluster = await ChainCluster.StartFunded(network: isSealed ? ChainParameters.Sealed(Sealed) : null);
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
