namespace BloomCoin.Peering;

/// <summary>What a peer shows of its clock: the time in its VERSION, and the timestamps of the blocks that it announces.</summary>
/// <remarks>
/// Each is kept with the monotonic time at which it arrived, so the difference follows at once when this machine's clock is set. A peer announces only blocks
/// that are not too far ahead of its own clock. So a block tells that this machine's clock has fallen behind since the handshake, or that it is no longer ahead:
/// a paused virtual machine, for example, loses time on both of its clocks. Written by one thread.
/// </remarks>
/// <param name="time">The clock.</param>
// Memory: 200 bytes for each peer. Tests: PeerClockTests, PeerConditionsTests.
public sealed class PeerClock(TimeProvider time)
{
    /// <summary>The time for which a block counts. The longest pause between two blocks of a sealed network is ten minutes.</summary>
    public static readonly TimeSpan BlocksCount = TimeSpan.FromMinutes(15);

    private Reading? _version, _block;
    private long _firstLead;

    /// <summary>How far the peer's clock is ahead of this machine's; negative if it is behind, and null if the peer does not tell the time.</summary>
    public TimeSpan? Lead
    {
        get
        {
            if (Volatile.Read(ref _version) is not { } version) return null;
            var lead = LeadOf(version);
            return Volatile.Read(ref _block) is { } block && IsRecent(block) && LeadOf(block) is var later && later > lead ? later : lead;
        }
    }

    /// <summary>
    /// The higher of <see cref="Lead"/> and its value at the handshake. After this machine was suspended, every peer seems to be behind.
    /// </summary>
    public TimeSpan? CertainLead => Lead is { } lead ? TimeSpan.FromTicks(Math.Max(lead.Ticks, Volatile.Read(ref _firstLead))) : null;

    /// <summary>Records the timestamp of the peer's VERSION, in Unix seconds. A peer without a clock sends 0.</summary>
    public void Told(ulong timestamp)
    {
        if (timestamp == 0) return;
        var version = Read((uint)Math.Min(timestamp, uint.MaxValue));
        Volatile.Write(ref _firstLead, LeadOf(version).Ticks);
        Volatile.Write(ref _version, version);
    }

    /// <summary>Records the timestamp of a block that the peer announces on a sealed network, in Unix seconds.</summary>
    public void Announced(uint timestamp)
    {
        var next = Read(timestamp);
        if (_block is not { } known || !IsRecent(known) || next.Shown > known.Shown + time.GetElapsedTime(known.At, next.At)) Volatile.Write(ref _block, next);
    }

    private Reading Read(uint timestamp) => new(DateTimeOffset.FromUnixTimeSeconds(timestamp), time.GetTimestamp());

    private TimeSpan LeadOf(Reading reading) => reading.Shown + time.GetElapsedTime(reading.At) - time.GetUtcNow();

    private bool IsRecent(Reading block) => time.GetElapsedTime(block.At) < BlocksCount;

    private sealed record Reading(DateTimeOffset Shown, long At);
}
