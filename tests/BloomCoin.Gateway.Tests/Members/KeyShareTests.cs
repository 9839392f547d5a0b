using BloomCoin.Chain;
using BloomCoin.Gateway.Phases;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;
using Microsoft.Extensions.Time.Testing;
using static BloomCoin.Gateway.Tests.Members.KeyedNetwork;

namespace BloomCoin.Gateway.Tests.Members;

/// <summary>More connections give a key no more (spec/members 3.3).</summary>
public sealed class KeyShareTests
{
    [Fact]
    public async Task The_connections_of_a_key_share_its_rates_and_one_contribution_of_phases()
    {
        await using var network = new KeyedNetwork();
        var node = await network.Start(Open with { Quorum = 2 }, Sealers[0]);
        var sessions = new List<PeerSession>();
        foreach (var key in Enumerable.Repeat(Sealers[1], Bounds.RatesPerKey + 2).Append(Sealers[2]))
            sessions.Add(node.Gateways[0].SessionOf(await network.Establish(node, key))!);

        var rate = sessions[0].Context.Rates.PerMinute(MessageType.Block);
        var admitted = sessions.Select(session => Enumerable.Range(0, rate).Count(_ => session.Limits.Admits(MessageType.Block))).ToList();
        Assert.Equal((Bounds.RatesPerKey * rate, rate), (admitted[..^1].Sum(), admitted[^1]));
        Assert.All(sessions, session => Assert.True(session.Connection.IsOpen));
        Assert.Equal(2, sessions.DistinctBy(session => new PeerPhases(session).Key).Count());
    }

    [Fact]
    public void The_blocks_of_a_key_are_bounded_in_number_and_in_bytes()
    {
        var share = new KeyShare(MessageRates.Mainnet, new FakeTimeProvider());
        Assert.Equal(Bounds.BlocksPerKey, Enumerable.Range(0, 100).Count(_ => share.TryBeginValidation(1000)));
        share.EndValidation(1000);

        Assert.True(share.TryAddArriving(Constants.MaxBlockLength));
        Assert.False(share.TryBeginValidation(Constants.MaxBlockLength));
        share.TryAddArriving(-Constants.MaxBlockLength);
        Assert.True(share.TryBeginValidation(Constants.MaxBlockLength));
    }
}
