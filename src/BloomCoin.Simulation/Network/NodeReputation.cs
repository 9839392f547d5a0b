using BloomCoin.Abstractions;
using BloomCoin.Grains.Peers;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Simulation.Network;

/// <summary>The scores and bans that a node gives to the addresses of its peers (spec/wire-protocol 7).</summary>
/// <param name="time">The clock.</param>
internal sealed class NodeReputation(TimeProvider time)
{
    private readonly Dictionary<NetworkAddress, ReputationScore> _scores = [];

    /// <summary>Bans last 24 h, which is longer than any attack here.</summary>
    private readonly HashSet<NetworkAddress> _banned = [];

    public bool IsBanned(NetworkAddress address) => _banned.Contains(address);

    /// <summary>Returns the weight of an address when the node chooses outbound peers: its score, or 0 if it is banned.</summary>
    public double WeightOf(NetworkAddress address) =>
        IsBanned(address) ? 0 : _scores.TryGetValue(address, out var score) ? score.ValueAt(time.GetUtcNow()) : ReputationScore.Neutral;

    /// <summary>Counts an event, and returns whether it leads to a ban.</summary>
    public bool Note(NetworkAddress address, PeerEvent what)
    {
        var now = time.GetUtcNow();
        var score = _scores.GetValueOrDefault(address, ReputationScore.New(now)).After(ScoreChanges.Of(what), now);
        _scores[address] = score;
        return score.Value < ReputationScore.BanBelow && _banned.Add(address);
    }
}
