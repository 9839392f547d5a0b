using BloomCoin.Chain.Finality;

namespace BloomCoin.Peering;

/// <summary>Compares a silo's clock with those of its database server and of the other silos. Thread-safe.</summary>
/// <remarks>
/// No single clock stops a sealer: the database and most of the clocks together must say that the sealer's is ahead. Several silos can
/// share one machine's clock, so silos alone are not enough. Readings advance with the time that has passed, so they stay valid without
/// new ones, and the judgement follows at once when this machine's clock is set.
/// </remarks>
/// <param name="time">This silo's clock.</param>
public sealed class SiloClocks(TimeProvider time)
{
    /// <summary>How long a silo that is ahead of the database waits at its start for the clock of another silo.</summary>
    public static readonly TimeSpan FirstReports = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Allowed = SealerWait.ClockMargin;

    private volatile Reading? _database;
    private volatile Reading[] _silos = [];

    /// <summary>The readings of the last other silos. They still count when those silos have stopped, as in a failover.</summary>
    private volatile Reading[] _lastSilos = [];

    private long _firstReading;

    /// <summary>Whether this silo must date no block: its clock is ahead, or has not been compared yet.</summary>
    public bool StopsSealer => _database is not { } database || (LeadOf(database) < -Allowed && (_lastSilos is [_, ..] silos
        ? Judge([database, .. silos])?.Lead < TimeSpan.Zero
        : time.GetElapsedTime(Volatile.Read(ref _firstReading)) < FirstReports));

    /// <summary>Records the time that the database has just answered. One caller at a time.</summary>
    /// <param name="shown">The database's time.</param>
    /// <param name="asked">The timestamp before the question.</param>
    public void NoteDatabase(DateTimeOffset shown, long asked)
    {
        if (_database is null) Volatile.Write(ref _firstReading, time.GetTimestamp());
        _database = new Reading(shown, asked, time.GetTimestamp());
    }

    /// <summary>Records the times of all other silos that run and tell their time.</summary>
    /// <param name="shown">Their times.</param>
    /// <param name="asked">The timestamp before the question.</param>
    public void NoteSilos(IEnumerable<DateTimeOffset> shown, long asked)
    {
        Reading[] silos = [.. shown.Select(one => new Reading(one, asked, time.GetTimestamp()))];
        _silos = silos;
        if (silos.Length > 0) _lastSilos = silos;
    }

    /// <summary>Says which clock is wrong, as far as this silo can tell; null if nothing points to this silo's or the database's.</summary>
    public string? Describe()
    {
        if (_database is not { } database) return null;
        var (silos, lead) = (_silos, LeadOf(database));
        if (Judge([database, .. silos]) is { } most)
        {
            return $"the clock of this machine is {ClockDifference.InWords(most.Lead)} {most.Agreeing} of the {most.Peers} clocks of the "
                + "other silos and the database: set the clock (NTP)";
        }

        if (lead.Duration() <= Allowed) return null;
        return silos.Length > 0 && Array.TrueForAll(silos, silo => LeadOf(silo).Duration() <= Allowed)
            ? $"the clock of the database server is {ClockDifference.InWords(-lead)} the clocks of the silos: set the wrong one (NTP)"
            : $"the clock of this machine is {ClockDifference.InWords(lead)} the database server's: set the wrong one (NTP)";
    }

    private ClockDifference? Judge(Reading[] clocks) =>
        ClockDifference.Judge(clocks.Select(clock => new PeerLead(Key: null, LeadOf(clock))), Allowed);

    /// <summary>Returns how far another clock is ahead at least. A slow answer thus never makes a right clock seem wrong.</summary>
    private TimeSpan LeadOf(Reading clock)
    {
        var least = clock.Shown + time.GetElapsedTime(clock.Answered) - time.GetUtcNow();
        var most = least + time.GetElapsedTime(clock.Asked, clock.Answered);
        return least > TimeSpan.Zero ? least : most < TimeSpan.Zero ? most : TimeSpan.Zero;
    }

    /// <summary>What another clock has shown at some moment between two timestamps.</summary>
    private sealed record Reading(DateTimeOffset Shown, long Asked, long Answered);
}
