using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Grains.Peers;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Testing;

namespace BloomCoin.Grains.Tests.Reputation;

[Trait("Needs", "Time")]
public sealed class ScoreWriterTests
{
    [Fact]
    public async Task The_scores_of_many_addresses_reach_the_store_and_the_address_book_together()
    {
        var reports = 0;
        await using var cluster = await ChainCluster.Start(onCall: call =>
        {
            if (call.InterfaceMethod.DeclaringType == typeof(IScoreFeed)) Interlocked.Increment(ref reports);
        });
        var book = cluster.Grains.GetGrain<IAddressBookGrain>(IAddressBookGrain.Key);
        await book.Good(IPEndPoint.Parse("8.1.1.1:8333"), 1, isHeld: false);
        await book.Left(IPEndPoint.Parse("8.1.1.1:8333"));
        var grains = Enumerable.Range(1, 200)
            .Select(host => cluster.Grains.GetGrain<IReputationGrain>(PeerAddress.ReputationKeyOf($"8.1.1.{host}")));
        await Task.WhenAll(grains.Select(grain => grain.Note(PeerEvent.InvalidBlock, 2)));
        foreach (var grain in grains) await Eventually.True("the score has fallen", async () => (await grain.GetReputation()).Score < 0.1);
        Assert.Equal(0, reports);

        await cluster.PassTime(
            async () => Assert.Equal(200, (await cluster.Storage.Reputation.ReadScores(1000)).Count), step: TimeSpan.FromSeconds(1));
        await Eventually.True("the address is not dialled", async () =>
        {
            var offered = await book.Select(new AddressQuery(1, [], []));
            foreach (var address in offered) await book.Left(address);
            return offered.Length == 0;
        });
        Assert.Equal(1, reports);
    }
}
