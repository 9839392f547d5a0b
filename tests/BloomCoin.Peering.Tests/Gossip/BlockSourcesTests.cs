using BloomCoin.Chain;
using BloomCoin.Peering.Gossip;

namespace BloomCoin.Peering.Tests.Gossip;

/// <summary>spec/wire-protocol 5.4: which announcer of a new block is asked for it.</summary>
public sealed class BlockSourcesTests
{
    private readonly BlockSources<string> _sources = new(peer => peer.StartsWith("friend", StringComparison.Ordinal), new Random(1));

    private static readonly Hash256 First = Block(1), Second = Block(2);

    [Fact]
    public void Only_the_first_of_several_announcers_is_asked()
    {
        Assert.True(_sources.Add(First, "a"));
        Assert.False(_sources.Add(First, "b"));
        Assert.False(_sources.Add(First, "a"));
        Assert.True(_sources.Add(Second, "b"));
        Assert.True(_sources.Contains(First));

        _sources.Remove(First);
        Assert.False(_sources.Contains(First));
        Assert.Null(_sources.Next(First));
    }

    [Fact]
    public void The_connections_of_one_key_have_one_turn()
    {
        var sources = new BlockSources<string>(_ => true, new Random(1)) { IdentityOf = peer => peer[0] };
        foreach (var peer in new[] { "a1", "a2", "a3", "b1", "a4", "b2" }) sources.Add(First, peer);
        Assert.Equal(("b1", null), (sources.Next(First), sources.Next(First)));
    }

    [Fact]
    public void After_four_peers_the_sync_takes_over()
    {
        foreach (var peer in new[] { "a", "b", "c", "e", "f" }) _sources.Add(First, peer);
        for (var more = 0; more < 3; more++) Assert.NotNull(_sources.Next(First));
        Assert.Null(_sources.Next(First));
        Assert.False(_sources.Contains(First));
        Assert.True(_sources.Add(First, "d"));
    }

    [Fact]
    public void A_peer_is_asked_once_however_often_it_announces()
    {
        _sources.Add(First, "a");
        for (var time = 0; time < 10; time++) _sources.Add(First, "a");
        Assert.Null(_sources.Next(First));
    }

    [Fact]
    public void A_trusted_peer_is_asked_before_the_others()
    {
        _sources.Add(First, "a");
        foreach (var other in new[] { "b", "c", "friend", "d" }) _sources.Add(First, other);
        Assert.Equal("friend", _sources.Next(First));
    }

    [Fact]   // otherwise an attacker with many connections would be asked first every time
    public void The_next_peer_is_chosen_at_random()
    {
        var chosen = new HashSet<string>();
        for (var block = 0; block < 100; block++)
        {
            foreach (var peer in new[] { "a", "b", "c", "d" }) _sources.Add(Block(block), peer);
            chosen.Add(_sources.Next(Block(block))!);
        }

        Assert.Equal(["b", "c", "d"], chosen.Order());
    }

    private static Hash256 Block(int number) => DoubleSha256.Of([(byte)number]);
}
