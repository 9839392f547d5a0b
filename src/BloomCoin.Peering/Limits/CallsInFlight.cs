namespace BloomCoin.Peering.Limits;

/// <summary>Limits the calls that wait for the chain on behalf of peers, with a share for each party. Thread-safe.</summary>
/// <param name="pool">The calls of each group of peers, and those of all keys together.</param>
/// <param name="reservedPerKey">The calls that a key has even if other keys have used up their pool.</param>
internal sealed class CallsInFlight(int pool, int reservedPerKey)
{
    private readonly Lock _lock = new();
    private readonly Shares _calls = new(pool, reservedPerKey);

    /// <summary>Counts a call if the party has room for it. The caller must then call <see cref="End"/>.</summary>
    public bool TryBegin(Party party)
    {
        lock (_lock)
        {
            if (!_calls.HasRoom(party)) return false;
            _calls.Add(party, 1);
            return true;
        }
    }

    public void End(Party party)
    {
        lock (_lock) _calls.Add(party, -1);
    }
}
