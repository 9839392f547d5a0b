using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Tests.Support;

namespace BloomCoin.Grains.Tests.Mempool;

/// <summary>A failover to a standby that had not received the last writes: what the grains have in memory is stored again.</summary>
[Trait("Needs", "Time")]
public sealed class LostWritesTests : IAsyncLifetime
{
    private ChainCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await ChainCluster.StartFunded();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task After_a_failed_write_acknowledged_transactions_that_the_store_has_lost_are_stored_again()
    {
        var (kept, parent) = (_cluster.Pay(1), _cluster.Pay(2));
        var child = _cluster.Miner.Pay(parent, 10);
        await _cluster.Submit(kept, parent, child);
        var received = await Received();

        _cluster.Failing.IsBroken = true;
        await Assert.ThrowsAnyAsync<Exception>(() => _cluster.Submit(_cluster.Pay(3)));
        await _cluster.Failing.Lose(parent.Id, child.Id);
        _cluster.Failing.IsBroken = false;
        await _cluster.Mempool.OnTip();

        await _cluster.AwaitHeld(kept.Id, parent.Id, child.Id);
        Assert.Equal(received, await Received());   // so their expiry stays the same, and clients' transactions are announced again
    }

    [Fact]   // a quiet node writes nothing during the failover
    public async Task The_store_is_compared_with_the_pool_when_it_answers_again_after_a_failure()
    {
        await _cluster.Submit(_cluster.Pay(1), _cluster.Pay(2));
        await FailOver("mempool", () => _cluster.Failing.Lose(_cluster.Pay(2).Id));
        await _cluster.PassTime(() => _cluster.AssertHeld(_cluster.Pay(1).Id, _cluster.Pay(2).Id));
    }

    [Fact]
    public async Task Bans_and_the_ends_of_bans_that_the_store_has_lost_are_stored_again()
    {
        var bans = _cluster.Grains.GetGrain<IBanListGrain>(IBanListGrain.Key);
        var since = _cluster.Time.GetUtcNow();
        foreach (var address in new[] { "203.0.113.1", "203.0.113.2", "203.0.113.3" })
            await bans.Add(new AddressBan(address, since, since.AddDays(1), "a test", IsManual: true));
        await bans.Lift("203.0.113.2");

        await FailOver("bans", () => _cluster.Storage.Reputation.ChangeBans(
            _cluster.Failing.Writers["bans"], new AddressBan("203.0.113.2", since, since.AddDays(1), "a test", IsManual: true), ["203.0.113.3"]));
        await _cluster.PassTime(async () => Assert.Equal(["203.0.113.1", "203.0.113.3"], await Stored()));

        async Task<IEnumerable<string>> Stored() => (await _cluster.Storage.Reputation.ReadBans(since, 10)).Select(ban => ban.Address).Order(StringComparer.Ordinal);
    }

    [Fact]   // the mempool waits for the chain: without the lost block, the second payment would spend an output that does not exist
    public async Task A_payment_that_depends_on_a_lost_block_is_kept_because_the_block_is_stored_again_first()
    {
        var confirmed = _cluster.Pay(1);
        await _cluster.Submit(confirmed);
        await _cluster.Replicate();
        await _cluster.Append(_cluster.Branch.Mine(1, confirmed), 21);
        var pending = _cluster.Miner.Pay(confirmed, 10);
        await _cluster.Submit(pending);

        _cluster.Failing.IsBroken = true;
        await Assert.ThrowsAnyAsync<Exception>(() => _cluster.Submit(_cluster.Pay(2)));
        _cluster.FailOver();
        _cluster.Failing.IsBroken = false;
        await _cluster.PassTime(() => _cluster.AssertHeld(pending.Id));
        Assert.Equal(21, (await _cluster.Chain.GetTip()).Height);
    }

    [Fact]
    public async Task Transactions_that_have_expired_or_are_in_a_block_are_not_stored_again()
    {
        await _cluster.Submit(_cluster.Pay(1));
        _cluster.Time.Advance(TimeSpan.FromDays(13));
        await _cluster.Submit(_cluster.Pay(2), _cluster.Pay(3), _cluster.Pay(4));

        // The timers fire while the store is still broken. A comparison before the loss would be the last one.
        await FailOver("mempool", () =>
        {
            _cluster.Time.Advance(TimeSpan.FromDays(1));
            return _cluster.Failing.Lose([.. Enumerable.Range(1, 4).Select(coinbase => _cluster.Pay(coinbase).Id)]);
        });
        await _cluster.Append(_cluster.Branch.Mine(1, _cluster.Pay(2), _cluster.Pay(3, fee: 7)), 21);
        await _cluster.Mempool.OnTip();
        await _cluster.PassTime(() => _cluster.AssertHeld(_cluster.Pay(4).Id));
    }

    [Fact]   // the newest activation knows why it has deleted them
    public async Task A_superseded_mempool_stores_nothing_again()
    {
        await _cluster.Submit(_cluster.Pay(1));
        _cluster.Failing.IsBroken = true;
        await Assert.ThrowsAnyAsync<Exception>(() => _cluster.Submit(_cluster.Pay(2)));
        _cluster.Failing.IsBroken = false;
        await _cluster.Failing.TakeOver("mempool");
        await _cluster.Failing.Lose(_cluster.Pay(1).Id);

        await Assert.ThrowsAsync<SiloUnavailableException>(() => _cluster.Submit(_cluster.Pay(3)));
        Assert.Equal(SubmitOutcome.Accepted, (await _cluster.Submit(_cluster.Pay(3)))[0].Outcome);
        await _cluster.AwaitHeld(_cluster.Pay(3).Id);
    }

    /// <summary>Makes the store fail until a grain has noticed it, and meanwhile lose something.</summary>
    private async Task FailOver(string writer, Func<Task> lose)
    {
        _cluster.Failing.IsBroken = true;
        await _cluster.PassTime(() => Assert.Contains(writer, _cluster.Failing.FailedChecks));
        await lose();
        _cluster.Failing.IsBroken = false;
    }

    private async Task<IEnumerable<(Hash256, DateTimeOffset, bool)>> Received()
    {
        var kept = await _cluster.Kept.ReadTransactions(0, 10);
        return kept.OrderBy(one => one.Id.ToString(), StringComparer.Ordinal).Select(one => (one.Id, one.Received, one.IsLocal));
    }
}
