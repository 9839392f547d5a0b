using BloomCoin.Chain;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Ledger.Votes;

/// <summary>The record of each sealer's last vote. The status and <see cref="Attendance"/> judge by it. Thread-safe.</summary>
/// <param name="blocksPerSecond">The most blocks in a second. A short delay of a sealer is no silence.</param>
internal sealed class Turnout(int blocksPerSecond = 1)
{
    /// <summary>A sealer is silent after at least this many final blocks without a vote of it.</summary>
    public const int LeastMissed = 5;

    private readonly Lock _lock = new();

    /// <summary>
    /// For each key the height of its highest vote, and <see cref="_finals"/> at its last one. Only sealers' votes get here.
    /// </summary>
    private readonly Dictionary<Hash256, (int Height, int Finals)> _last = [];

    /// <summary>The number of blocks that became final while this node saw their prepares. Of others it sees only one quorum.</summary>
    private int _finals;

    private int _highestPrepare;

    /// <summary>The sealers at the last call of <see cref="FindSilent"/>; null before the first call.</summary>
    private SealerList? _judged;

    /// <summary>Records verified votes. Returns the sealers whose highest vote they are.</summary>
    public List<Hash256> Add(VoteSet votes)
    {
        using var locked = _lock.EnterScope();
        if (votes.Ballot.Kind == VoteKind.Prepare) _highestPrepare = Math.Max(_highestPrepare, votes.Ballot.Height);
        List<Hash256> advanced = [.. votes.Keys.Where(key => HeightOf(key) < votes.Ballot.Height)];
        Record(votes);
        return advanced;
    }

    /// <summary>Returns the height of a sealer's highest vote; 0 if there is none.</summary>
    public int HeightOf(Hash256 sealer)
    {
        lock (_lock) return _last.GetValueOrDefault(sealer).Height;
    }

    /// <summary>Counts a new final block.</summary>
    public void CountFinal(VoteSet commits)
    {
        using var locked = _lock.EnterScope();
        if (_highestPrepare >= commits.Ballot.Height) _finals++;
        Record(commits);
    }

    /// <summary>
    /// Returns the sealers that blocks become final without. The votes of a distant sealer often come after the quorum and are dropped,
    /// but not those for its own blocks. So a sealer is silent only after two rounds of turns.
    /// </summary>
    public IReadOnlyList<Hash256> FindSilent(SealerList list)
    {
        using var locked = _lock.EnterScope();
        foreach (var key in list.Sealers) _last.TryAdd(key, (0, _finals));   // a new sealer has missed nothing yet

        // A sealer that returns to the list has not missed the blocks for which its key could not vote.
        foreach (var key in list.Sealers.Except((_judged ?? list).Sealers)) _last[key] = (_last[key].Height, _finals);
        _judged = list;
        var missed = Math.Max(LeastMissed * blocksPerSecond, 2 * list.Sealers.Count);
        return [.. list.Sealers.Where(key => _finals - _last[key].Finals >= missed)];
    }

    /// <summary>Returns the sealers that have voted within one round of turns. After a start only the stored commits show them.</summary>
    public Hash256[] FindVoters(SealerList list, FinalityState state) =>
    [
        .. list.Sealers.Where(key =>
            HeightOf(key) >= Math.Max(1, state.Final.Height - list.Sealers.Count) || state.Commits?.Keys.Contains(key) == true),
    ];

    /// <summary>Returns the sealers without a vote at or above a height.</summary>
    public IReadOnlyList<Hash256> FindWithoutVote(SealerList list, int height) => [.. list.Sealers.Where(key => HeightOf(key) < height)];

    private void Record(VoteSet votes)
    {
        foreach (var key in votes.Keys) _last[key] = (Math.Max(HeightOf(key), votes.Ballot.Height), _finals);
    }
}
