using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger.Pool;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Grains.Tests.Mempool;

/// <summary>A payment that only this node knows must reach the sealers.</summary>
[Trait("Needs", "Time")]
public sealed class AnnouncingAgainTests : IAsyncLifetime
{
    private ChainCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await ChainCluster.StartFunded();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task The_transactions_of_an_undone_block_are_announced_with_those_that_depend_on_them()
    {
        var (payment, fork) = (_cluster.Pay(1), _cluster.Branch.ForkAt(20));
        var child = _cluster.Miner.Pay(payment, 5000);
        await _cluster.Append(_cluster.Branch.Mine(1, payment, _cluster.Pay(2)), 21);
        await _cluster.Submit(child, _cluster.Pay(3));
        await _cluster.Append(fork.Mine(2, _cluster.Pay(2)).Extend(1, nonce: 2), 21);

        var news = await _cluster.AwaitNews(payment.Id);
        Assert.True(news.Again);
        Assert.Equal([payment.Id, child.Id], ChainCluster.IdsOf(news.Txids));
    }

    [Fact]
    public async Task A_transaction_that_a_client_submits_again_is_announced_after_its_ancestors_but_not_at_every_submission()
    {
        var parent = _cluster.Pay(1);
        var (child, other) = (_cluster.Miner.Pay(parent, 5000), _cluster.Pay(2));
        await _cluster.Submit(parent, child, other);
        await _cluster.Submit(Guid.NewGuid(), other);   // a peer's repetition says nothing about the sealers
        await _cluster.Submit(child, child);
        await _cluster.AwaitNews(child.Id, news => news.Again);
        Assert.Equal(
            [parent.Id, child.Id],
            _cluster.Peers.Transactions.Where(news => news.Again).SelectMany(news => ChainCluster.IdsOf(news.Txids)));

        _cluster.Peers.Transactions.Clear();
        _cluster.Time.Advance(Rebroadcast.Interval);
        await _cluster.Submit(child);
        await _cluster.AwaitNews(child.Id, news => news.Again);
    }

    [Fact]
    public void Clients_can_have_only_so_many_transactions_announced_again()
    {
        var limit = new Rebroadcast(_ => { }, TimeSpan.Zero, new Microsoft.Extensions.Time.Testing.FakeTimeProvider(), new Random(1));
        var txids = Enumerable.Range(0, 2 * Rebroadcast.Limit).Select(i => DoubleSha256.Of(BitConverter.GetBytes(i)));
        Assert.Equal(Rebroadcast.Limit, txids.Count(limit.TryCountResubmitted));
    }

    [Theory, InlineData(false), InlineData(true)]   // a wait for a block must not end on the block of a rival
    public async Task The_block_of_a_transaction_contains_it_also_when_the_chain_is_reorganised_during_the_question(bool isMinedAgain)
    {
        var (payment, fork) = (_cluster.Pay(1), _cluster.Branch.ForkAt(20));
        await _cluster.Append(_cluster.Branch.Mine(1, payment), 21);
        if (isMinedAgain) fork.Extend(1, nonce: 2).Mine(2, payment);
        else fork.Mine(2, _cluster.Pay(1, fee: 7)).Extend(1, nonce: 2);
        _cluster.BeforeStoreCall(nameof(IChainStore.ReadHeaders), () => _cluster.Append(fork, 21));

        var block = await _cluster.Grains.GetGrain<ILedgerGrain>(0).FindBlockOf(payment.Id);
        Assert.Equal(isMinedAgain ? fork.Tip : null, block?.Hash);
    }
}
