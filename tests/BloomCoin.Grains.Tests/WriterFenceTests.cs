using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger.Pool;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Peering.Addresses;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing;

namespace BloomCoin.Grains.Tests;

/// <summary>
/// The fencing of old activations (docs/internals/architecture.md). After a second activation has taken over a grain's part of the store, the first one
/// acknowledges nothing more, and its callers reach an activation that knows the changes of the second.
/// </summary>
public sealed class WriterFenceTests : IAsyncLifetime
{
    private static readonly DateTimeOffset Since = new(2026, 12, 1, 12, 0, 0, TimeSpan.Zero), Until = DateTimeOffset.MaxValue;

    private readonly Owner _alice = new("alice");
    private ChainCluster _cluster = null!;

    private IMempoolGrain Mempool => _cluster.Grains.GetGrain<IMempoolGrain>(0);

    private IBanListGrain Bans => _cluster.Grains.GetGrain<IBanListGrain>(IBanListGrain.Key);

    private IAddressBookGrain Book => _cluster.Grains.GetGrain<IAddressBookGrain>(IAddressBookGrain.Key);

    public async ValueTask InitializeAsync() => _cluster = await ChainCluster.Start();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_superseded_mempool_acknowledges_neither_a_double_spend_nor_a_known_transaction()
    {
        var branch = PayingBranch.FromGenesis(_alice).Extend(20);
        await _cluster.Chain.Append(branch.Batch(1));
        var (held, first, second) = (_alice.Pay(branch.Coinbase(1), fee: 5), _alice.Pay(branch.Coinbase(2), fee: 5), _alice.Pay(branch.Coinbase(2), fee: 9));
        Assert.Equal(SubmitOutcome.Accepted, await Submit(held));

        await KeepElsewhere(first);
        await Assert.ThrowsAsync<SiloUnavailableException>(() => Submit(second));
        Assert.Equal(SubmitOutcome.Conflict, await Submit(second));

        await KeepElsewhere(_alice.Pay(branch.Coinbase(3), fee: 5));
        await Assert.ThrowsAsync<SiloUnavailableException>(() => Submit(held));
        Assert.Equal(SubmitOutcome.AlreadyHeld, await Submit(held));
        Assert.Equal(3, (await _cluster.Storage.Mempool.ReadTransactions(0, 10)).Count);
    }

    [Fact]
    public async Task A_superseded_ban_list_neither_bans_nor_denies_that_a_ban_exists()
    {
        await Bans.Add(new AddressBan("203.0.113.1", Since, Until, "first", IsManual: true));
        await BanElsewhere("203.0.113.2");
        await Assert.ThrowsAsync<SiloUnavailableException>(() => Bans.Lift("203.0.113.2"));
        Assert.True(await Bans.Lift("203.0.113.2"));

        await BanElsewhere("203.0.113.3");
        await Assert.ThrowsAsync<SiloUnavailableException>(() => Bans.Add(new AddressBan("203.0.113.4", Since, Until, "old", IsManual: true)));
        Assert.Equal(["203.0.113.1", "203.0.113.3"], (await Bans.List(0, 10)).Select(ban => ban.Address).Order(StringComparer.Ordinal));
    }

    [Fact]   // it detects the newer activation without a write, and stops answering reads
    public async Task A_superseded_grain_that_only_answers_reads_ends_within_seconds()
    {
        var branch = PayingBranch.FromGenesis(_alice).Extend(20);
        await _cluster.Chain.Append(branch.Batch(1));
        Assert.Equal((0, 0), ((await Mempool.List(10)).Count, (await Book.GetStatistics()).Tried));
        Assert.Empty(await Bans.List(0, 10));

        await KeepElsewhere(_alice.Pay(branch.Coinbase(1), fee: 5));
        await BanElsewhere("203.0.113.1");
        var address = NetworkAddress.From(IPEndPoint.Parse("8.1.1.1:8333"));
        var known = new KnownAddress(address, address.Address, isTried: true) { Services = NodeServices.Blocks, LastSeen = Since.ToUnixTimeSeconds() };
        await _cluster.Storage.Addresses.Change(await _cluster.Storage.Writers.TakeOver("addresses"), [(address, known)]);

        _cluster.Time.Advance(TimeSpan.FromSeconds(2));
        await Eventually.True("the mempool is a new one", async () => (await Mempool.List(10)).Count == 1);
        await Eventually.True("the ban list is a new one", async () => (await Bans.List(0, 10)).Length == 1);
        await Eventually.True("the address book is a new one", async () => (await Book.GetStatistics()).Tried == 1);
    }

    private async Task<SubmitOutcome> Submit(Transaction transaction) =>
        (await Mempool.Submit(TransactionBatch.Of([transaction.Bytes]), source: null)).Verdicts.Single().Outcome;

    private async Task KeepElsewhere(Transaction transaction) => await _cluster.Storage.Mempool.Change(
        await _cluster.Storage.Writers.TakeOver("mempool"), new MempoolChange([new KeptTransaction(0, transaction.Id, _cluster.Time.GetUtcNow(), IsLocal: false, transaction.Bytes)], [], []));

    private async Task BanElsewhere(string address) => await _cluster.Storage.Reputation.ChangeBans(
        await _cluster.Storage.Writers.TakeOver("bans"), new AddressBan(address, Since, Until, "elsewhere", IsManual: true), []);
}
