using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Peering;

namespace BloomCoin.Grains.Peers;

/// <summary>
/// The reputation scores that were last reported to the address book, which prefers addresses with a high score as outbound peers
/// (spec/wire-protocol 7). The scores are in memory, because each choice of a peer looks up many of them.
/// </summary>
/// <remarks>Holds at most <see cref="Limit"/> scores. Above that, the score that was added first is evicted.</remarks>
internal sealed class AddressScores(TimeProvider time)
{
    // Memory: 2 MB. Tests: AddressScoresTests.
    public const int Limit = 20_000;

    private readonly RecentMap<string, ReputationScore> _scores = new(Limit);

    /// <summary>Stores the score of an account.</summary>
    public void Set(string account, ReputationScore score) => _scores.Set(account, score);

    /// <summary>
    /// Returns the score of an address, from 0 to 2; 1 if it is unknown. Returns 0 if the score is low enough for a ban, so that the address is
    /// not dialled.
    /// </summary>
    public double ScoreOf(IPAddress address)
    {
        if (!_scores.TryGetValue(PeerAddress.AccountOf(address), out var score)) return ReputationScore.Neutral;
        var value = score.ValueAt(time.GetUtcNow());
        return ReputationScore.IsTooLow(value) ? 0 : value;
    }
}
