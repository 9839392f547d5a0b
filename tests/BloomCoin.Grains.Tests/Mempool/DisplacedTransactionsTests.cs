using BloomCoin.Chain;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger.Pool;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Testing;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Grains.Tests.Mempool;

/// <summary>On a network with votes, an accepted payment is not given up while it can still become final.</summary>
[Trait("Needs", "Time")]
public sealed class DisplacedTransactionsTests
{
    private static readonly NetworkDefinition Sealed = Owner.NetworkOf(new Owner("miner")).Definition!;

    /// <summary>Its votes begin so late that no block of these tests is final.</summary>
    private static ChainParameters Network =>
        ChainParameters.Sealed(Sealed with { Changes = [new SealerChange(1_000, Sealed.Sealers) { Quorum = 1 }] });

    [Fact]
    public async Task A_payment_returns_when_the_block_of_its_parents_rival_is_undone_also_after_a_restart()
    {
        await using var cluster = await ChainCluster.StartFunded(network: Network);
        var (parent, fork) = (cluster.Pay(1), cluster.Branch.ForkAt(20));
        var child = cluster.Miner.Pay(parent, 5000);
        await cluster.Submit(parent, child);
        await cluster.Append(cluster.Branch.Mine(1, cluster.Pay(1, fee: 2000)), 21);
        await AwaitEmptyPool();
        await cluster.Restart();
        await AwaitEmptyPool();

        await cluster.Append(fork.Mine(2, parent).Extend(1, nonce: 2), 21);
        await cluster.PassTime(async () => Assert.Equal([child.Id], await cluster.Held()));
        await cluster.PassTime(() => Assert.NotNull(cluster.FindNews(child.Id, news => news.Again)));

        Task AwaitEmptyPool() => Eventually.Passes(async () => Assert.Empty(await cluster.Held()));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_payment_that_waits_for_a_block_time_is_announced_again(bool hasVotes)
    {
        await using var cluster = await ChainCluster.StartFunded(network: hasVotes ? Network : ChainParameters.Sealed(Sealed));
        var payment = cluster.Pay(1);
        await cluster.Submit(Guid.NewGuid(), payment);
        await cluster.PassTime(() => Assert.NotNull(cluster.FindNews(payment.Id, news => news.Again)));
    }

    [Fact]
    public async Task They_are_bounded_in_number_bytes_and_time_and_so_are_their_rows()
    {
        await using var cluster = await ChainCluster.StartFunded();
        var (time, writer) = (new FakeTimeProvider(), await ((IWriterStore)cluster.Kept).TakeOver("test"));
        var displaced = new DisplacedTransactions(cluster.Kept, Network, time);
        for (var number = 0; number <= DisplacedTransactions.Limit; number++) displaced.Add(Row(number, bytes: 1));
        await displaced.Expire(writer);
        Assert.Equal(DisplacedTransactions.Limit, (await cluster.KeptIds()).Length);

        displaced.Add(Row(-1, DisplacedTransactions.MaxBytes));
        await displaced.Expire(writer);
        Assert.Equal([Row(-1, 0).Id], await cluster.KeptIds());

        time.Advance(DisplacedTransactions.Lifetime);
        await displaced.Expire(writer);
        Assert.True(displaced.IsEmpty);
        Assert.Empty(await cluster.KeptIds());

        KeptTransaction Row(int number, int bytes) =>
            new(0, DoubleSha256.Of(BitConverter.GetBytes(number)), time.GetUtcNow(), IsLocal: false, new byte[bytes]);
    }
}
