using System.Runtime.InteropServices;
using BloomCoin.Chain;

namespace BloomCoin.Peering.Limits;

/// <summary>Who has a share of a gateway: each key of the network, all other chosen peers together, or all strangers together.</summary>
/// <param name="Key">The key; null for the two groups.</param>
/// <param name="IsStrangers">True for the group of strangers.</param>
public readonly record struct Party(Hash256? Key, bool IsStrangers)
{
    /// <param name="rank">The peer's rank.</param>
    /// <param name="key">The key that the peer has proved. Anybody can make one, so it counts only for a trusted peer.</param>
    public static Party Of(PeerRank rank, Hash256? key) => new(rank.IsTrusted() ? key : null, IsStrangers: !rank.IsChosen());
}

/// <summary>Counts the places that peers hold in a table, so that no party can take those of another one. Not thread-safe.</summary>
/// <param name="pool">The places of each of the two groups, and those of all keys together.</param>
/// <param name="reservedPerKey">The places that a key has even if other keys have used up their pool.</param>
public sealed class Shares(int pool, int reservedPerKey)
{
    private readonly Dictionary<Party, int> _held = [];
    private int _ofKeys;

    public int HeldBy(Party party) => _held.GetValueOrDefault(party);

    public bool HasRoom(Party party) => party.Key is null ? HeldBy(party) < pool : _ofKeys < pool || HeldBy(party) < reservedPerKey;

    /// <summary>Counts places; a negative number releases them.</summary>
    public void Add(Party party, int places)
    {
        if (party.Key is not null) _ofKeys += places;
        if ((CollectionsMarshal.GetValueRefOrAddDefault(_held, party, out _) += places) == 0) _held.Remove(party);
    }
}
