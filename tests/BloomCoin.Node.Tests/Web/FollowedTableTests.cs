using System.Net;
using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Wallet;
using BloomCoin.Web.Limits;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Web;

/// <summary>Follows the table of all payments at a real node, over both clients.</summary>
[UnsupportedOSPlatform("windows"), Trait("Needs", "Time")]   // a key file is protected by its mode
public sealed class FollowedTableTests(ShopNode shop) : IClassFixture<ShopNode>, IDisposable
{
    private readonly NodeApi _api = new(Browser.At(shop.Node), token: null, TimeProvider.System);
    private readonly CancellationTokenSource _limit = new(Eventually.Limit, TimeProvider.System);

    public void Dispose()
    {
        _api.Dispose();
        _limit.Dispose();
    }

    [Fact]
    public async Task Both_followers_get_the_rows_of_the_table_as_they_become_final()
    {
        await using var client = await Bloom.Connect(shop.Node);
        using PrivateKey firm = PrivateKey.Generate(), next = PrivateKey.Generate();
        Task<List<PaymentRow>>[] followers =
            [ReadUntilCancelled(_api.FollowAllPayments()), ReadUntilCancelled(client.Node.FollowAllPayments())];

        await shop.Pay(new(firm.Address, 50, "a, \"b\""), new(next.Address, 7));
        using (var before = new BloomWallet(_api, firm)) await before.ChangeSigners(SignerSet.Of(next.Address), [next], _limit.Token);
        using (var after = new BloomWallet(_api, firm.Address, [next])) await after.Cancel("order", _limit.Token);

        foreach (var rows in await Task.WhenAll(followers))
        {
            var table = await _api.ReadPayments(through: rows[^1].Height).ToListAsync(_limit.Token);
            Assert.Equal(table, rows.Where(row => row.Position is null).Append(rows[^1]));
            Assert.Superset(new HashSet<string> { "allocation", "payment", "signers" }, rows.Select(row => row.Kind).ToHashSet());
        }

        async Task<List<PaymentRow>> ReadUntilCancelled(IAsyncEnumerable<PaymentRow> follower)
        {
            var rows = new List<PaymentRow>();
            await foreach (var row in follower.WithCancellation(_limit.Token))
            {
                rows.Add(row);
                if (row.Position is not null && rows.Exists(one => one.Kind == "cancelled")) break;
            }

            return rows;
        }
    }

    [Fact]
    public async Task Both_followers_end_at_a_position_of_another_chain()
    {
        await using var client = await Bloom.Connect(shop.Node);
        var foreign = new TablePosition(0, DoubleSha256.Of("another chain"u8));
        var overHttp = Assert.ThrowsAsync<NodeException>(() => _api.FollowAllPayments(foreign).FirstAsync(_limit.Token).AsTask());
        await Assert.ThrowsAsync<ChainReorganisedException>(() => client.Node.FollowAllPayments(foreign).FirstAsync(_limit.Token).AsTask());
        Assert.Equal((HttpStatusCode.Conflict, "position_gone"), ((await overHttp).Status, (await overHttp).Cause));
    }

    [Fact]
    public async Task More_requests_wait_than_long_reads_have_places_and_the_next_block_answers_them()
    {
        var position = (await _api.ReadPayments().LastAsync(_limit.Token)).Position;
        var followers = Enumerable.Range(0, ReadLimiter.MaxOpenPerCaller + 10).Select(_ => _api.FollowAllPayments(position))
            .Select(rows => rows.FirstAsync(row => row.Reference == "awaited", _limit.Token).AsTask()).ToList();

        // Without a new block, an answer comes only when its wait is over. Meanwhile, no request has a place.
        var start = TimeProvider.System.GetTimestamp();
        await shop.Api.GetBytes($"payments.csv?after={position}&wait=2");
        Assert.True(TimeProvider.System.GetElapsedTime(start) > TimeSpan.FromSeconds(1) || await HasBlockAfter());
        await Eventually.True("no long read is open", () => shop.Node.Services.GetRequiredService<ReadLimiter>().Count == (0, 0));

        await shop.Pay(new Payee(shop.Treasury, 5, "awaited"));
        Assert.Single((await Task.WhenAll(followers)).Distinct());

        async Task<bool> HasBlockAfter() => (await _api.ReadPayments().LastAsync(_limit.Token)).Position != position;
    }
}
