using BloomCoin.Gateway.Addresses;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering.Addresses;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing;

namespace BloomCoin.Gateway.Tests.Addresses;

/// <summary>internals/scenarios 22, with a fake clock.</summary>
public sealed class AddressIntakeTests
{
    [Fact]
    public async Task A_peer_may_announce_one_address_and_then_one_every_ten_seconds()
    {
        using var shared = new SessionContext();
        await using var pair = await SessionPair.Establish(shared);
        await Flood(pair);
        Assert.Equal(1, Heard(shared));

        pair.Time.Advance(TimeSpan.FromSeconds(9));
        await Flood(pair);
        Assert.Equal(1, Heard(shared));
        pair.Time.Advance(TimeSpan.FromSeconds(51));
        await Flood(pair);
        Assert.Equal(7, Heard(shared));
    }

    [Fact]
    public async Task A_quiet_peer_accumulates_an_allowance_of_at_most_1000_addresses()
    {
        using var shared = new SessionContext();
        await using var pair = await SessionPair.Establish(shared);
        pair.Time.Advance(TimeSpan.FromDays(7));
        for (var message = 0; message < 3; message++) await Flood(pair);
        Assert.Equal(1000, Heard(shared));
    }

    [Fact]   // the order within an ADDR says nothing about quality
    public async Task Addresses_over_the_allowance_are_dropped_at_random()
    {
        using var shared = new SessionContext();
        await using var pair = await SessionPair.Establish(shared);
        pair.Time.Advance(TimeSpan.FromSeconds(500));
        await Flood(pair);
        Assert.True(shared.Book.Heard.TryDequeue(out var heard));
        var told = Enumerable.Range(0, 1000).Select(Address).ToHashSet(StringComparer.Ordinal);
        Assert.Equal(51, heard.Length);
        Assert.Distinct(heard);
        Assert.All(heard, address => Assert.Contains(address.ToString(), told));
        Assert.Contains(heard, address => address.ToEndPoint().Address.GetAddressBytes()[1] > 200);
    }

    [Fact]
    public async Task A_recent_address_is_relayed_to_two_other_peers_and_a_flood_is_not()
    {
        using var shared = new SessionContext();
        await using var teller = await SessionPair.Establish(shared);
        await using var first = await SessionPair.Establish(shared);
        await using var second = await SessionPair.Establish(shared);

        await teller.Peer.Send(Wire.Addr(shared.Time.GetUtcNow(), "8.1.1.1:8333"));
        foreach (var other in new[] { first, second })
        {
            Assert.True(AddrMessage.TryRead(await other.Peer.Expect(MessageType.Addr), out var passedOn, out _));
            Assert.Equal("8.1.1.1:8333", passedOn.Addresses[0].Address.ToString());
        }

        await teller.Peer.ExpectAnswerToPing();
        shared.Time.Advance(TimeSpan.FromMinutes(30));
        await teller.Peer.Send(Wire.Addr(shared.Time.GetUtcNow() - TimeSpan.FromHours(1), "8.2.1.1:8333"));
        await Flood(teller);
        await first.Peer.ExpectAnswerToPing();
        await second.Peer.ExpectAnswerToPing();
    }

    [Fact]   // GET_ADDR is answered once per connection
    public async Task The_second_GET_ADDR_of_a_connection_is_ignored()
    {
        using var shared = new SessionContext();
        shared.Book.Shown = new byte[AddressEntry.Size * 2];
        await using var pair = await SessionPair.Establish(shared);
        await pair.Peer.Send(Wire.GetAddr());
        Assert.Equal(2 + (2 * AddressEntry.Size), (await pair.Peer.Expect(MessageType.Addr)).Length);
        await pair.Peer.Send(Wire.GetAddr(), Wire.GetAddr());
        await pair.Peer.ExpectAnswerToPing();
    }

    [Fact]   // spec/wire-protocol 8.1
    public async Task On_a_sealed_network_GET_ADDR_is_answered_again_after_a_pause()
    {
        using var shared = new SessionContext(Chain.ChainParameters.Devnet);
        await using var pair = await SessionPair.Establish(shared);
        for (var round = 0; round < 2; round++)
        {
            await pair.Peer.Send(Wire.GetAddr(), Wire.GetAddr());
            var early = await CountAnswersUntilPong();
            var session = pair.Peer.Session!;
            await Eventually.True("the gateway has sent its answers", () => session.Answers.IsIdle && session.Connection.Unsent == 0);
            Assert.Equal(1, early + await CountAnswersUntilPong());
            pair.Time.Advance(PeerAddresses.AnswerEvery);
        }

        // Skips other messages, because the gateway announces its tip at any moment.
        async Task<int> CountAnswersUntilPong()
        {
            await pair.Peer.Send(Wire.Ping(1));
            var answers = 0;
            while ((await pair.Peer.Next()).Type is var type && type != MessageType.Pong) answers += type == MessageType.Addr ? 1 : 0;
            return answers;
        }
    }

    [Fact]   // a peer that never answers must not save up for a flood
    public void Repeated_requests_allow_64_addresses_in_all()
    {
        var peer = new PeerAddresses(new StoppedClock());
        for (var request = 0; request < 10; request++)
        {
            peer.RequestAgain();
            peer.Take(0);
        }

        Assert.Equal(AddressTable.Small + 1, peer.Take(1000));
    }

    private static string Address(int index) => $"8.{index / 4}.{index % 4}.1:8333";

    /// <summary>Sends 1000 addresses. When the task completes, the gateway has processed them all.</summary>
    private static async Task Flood(SessionPair pair)
    {
        await pair.Peer.Send(Wire.Addr(pair.Time.GetUtcNow(), Enumerable.Range(0, 1000).Select(Address)));
        await pair.Peer.ExpectAnswerToPing();
    }

    private static int Heard(SessionContext shared) => shared.Book.Heard.Sum(heard => heard.Length);
}
