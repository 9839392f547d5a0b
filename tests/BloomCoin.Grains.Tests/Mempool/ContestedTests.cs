using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Grains.Tests.Mempool;

/// <summary>Two nodes can accept payments that spend the same output. Each learns from the other that its own can be lost.</summary>
[Trait("Needs", "Time")]
public sealed class ContestedTests : IAsyncLifetime
{
    private static readonly Guid Peer = Guid.NewGuid();

    private ChainCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await ChainCluster.StartFunded();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_rival_from_a_peer_contests_a_pending_transaction_and_its_descendants()
    {
        Transaction payment = _cluster.Pay(1), child = _cluster.Miner.Pay(payment, 5), other = _cluster.Pay(2);
        await _cluster.Submit(payment, child, other);
        var rival = _cluster.Pay(1, fee: 1);
        Assert.Equal(SubmitOutcome.Conflict, (await _cluster.Submit(Peer, rival))[0].Outcome);
        Assert.Equal([true, true, false, false], await Contested(payment, child, other, rival));

        // Their outputs wait until a block decides.
        var funds = await _cluster.Grains.GetGrain<ILedgerGrain>(0).GetAvailable(_cluster.Miner.Address);
        Assert.Equal(child.Outputs[0].Amount, funds.Waiting);
        Assert.Equal([other.Id], funds.Outputs.Where(output => output.IsPending).Select(output => output.Output.TxId));

        await _cluster.Append(_cluster.Branch.Mine(1, payment), _cluster.Branch.Height);
        await _cluster.Mempool.OnTip();
        await _cluster.AwaitHeld(child.Id, other.Id);
        Assert.Equal([false, false], await Contested(payment, child));
    }

    [Fact]   // anybody can make up a transaction that spends the coins of others
    public async Task A_forged_rival_contests_nothing()
    {
        var payment = _cluster.Pay(1);
        await _cluster.Submit(payment);
        var madeUp = _cluster.Miner.Pay(1000, 0, [Unsigned.Coin(1)]);
        var orphan = _cluster.Miner.Pay(2000, 0, [new OutPoint(madeUp.Id, 0), payment.Inputs[0].Spends]);
        var verdicts = await _cluster.Submit(Peer, Owner.Forge(_cluster.Pay(1, fee: 1)), Owner.Forge(orphan), new Owner("thief").Pay(_cluster.Branch.Coinbase(1), 1));
        Assert.All(verdicts, verdict => Assert.Equal((SubmitOutcome.Invalid, true), (verdict.Outcome, verdict.HasBadSignature)));
        Assert.Equal([false], await Contested(payment));
    }

    [Fact]   // the client pays with other outputs, and no other node has seen the transaction
    public async Task A_refused_payment_of_a_client_contests_nothing_until_a_peer_has_accepted_it()
    {
        var payment = _cluster.Pay(1);
        await _cluster.Submit(payment);
        var refused = _cluster.Pay(1, fee: 1);
        Assert.Equal(SubmitOutcome.Conflict, (await _cluster.Submit(refused))[0].Outcome);
        Assert.Equal([false], await Contested(payment));

        Assert.Equal([refused.Id], ChainCluster.IdsOf(await _cluster.Mempool.FindUnknown(refused.Id.ToArray())));   // requested when a peer announces it
        await _cluster.Submit(Peer, refused);
        Assert.Equal([true], await Contested(payment));
        Assert.Empty(await _cluster.Mempool.FindUnknown(refused.Id.ToArray()));
    }

    [Fact]   // the parent is a rival of another payment, so it never gets into this mempool
    public async Task A_rival_whose_parent_is_unknown_contests_too()
    {
        Transaction first = _cluster.Pay(1), second = _cluster.Pay(2);
        await _cluster.Submit(first, second);
        var parent = _cluster.Pay(1, fee: 1);
        var rival = _cluster.Miner.Pay(parent.Outputs[0].Amount + Rewards.At(2), 1, [new OutPoint(parent.Id, 0), second.Inputs[0].Spends]);
        Assert.Equal(SubmitOutcome.Invalid, (await _cluster.Submit(Peer, rival))[0].Outcome);
        Assert.Equal([false, true], await Contested(first, second));
    }

    [Fact]   // so nodes learn of it whose peers all hold the same payment; more rivals would tell them nothing new
    public async Task The_first_rival_is_passed_on_to_peers_and_further_ones_are_not()
    {
        await _cluster.Submit(_cluster.Pay(1));
        Transaction first = _cluster.Pay(1, fee: 1), second = _cluster.Pay(1, fee: 2);
        await _cluster.Submit(Peer, first);
        var news = await _cluster.AwaitNews(first.Id);
        Assert.Equal((Peer, false), (news.Source!.Value, news.Again));
        Assert.Equal(first.Bytes.ToArray(), Assert.Single(news.Rivals!.Split()).ToArray());
        Assert.Equal(32, (await _cluster.Mempool.Find(first.Id.ToArray(), int.MaxValue)).Missing.Length);   // it is not pending here

        await _cluster.Submit(Peer, second);
        await _cluster.Submit(_cluster.Pay(3));
        await _cluster.AwaitNews(_cluster.Pay(3).Id);
        Assert.DoesNotContain(_cluster.Peers.Transactions, one => ChainCluster.IdsOf(one.Txids).Contains(second.Id));
    }

    [Fact]
    public async Task A_reorganisation_does_not_settle_a_contested_payment()
    {
        var fork = _cluster.Branch.ForkAt(20);
        await _cluster.Append(_cluster.Branch.Mine(1), 21);
        var payment = _cluster.Pay(1);
        await _cluster.Submit(payment);
        await _cluster.Submit(Peer, _cluster.Pay(1, fee: 1));
        await _cluster.Append(fork.Extend(2, nonce: 2), 21);
        await _cluster.Mempool.OnTip();
        Assert.Equal(fork.Tip, (await _cluster.Mempool.SelectForBlock(1 << 20)).Tip);
        Assert.Equal([true], await Contested(payment));
    }

    private async Task<List<bool>> Contested(params Transaction[] transactions) => [.. await _cluster.Mempool.FindContested(Array.ConvertAll(transactions, one => one.Id))];
}
