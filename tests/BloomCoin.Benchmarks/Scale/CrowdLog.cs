using System.Diagnostics;

namespace BloomCoin.Benchmarks.Scale;

/// <summary>Records what the peers of one process experience. Thread-safe.</summary>
internal sealed class CrowdLog
{
    private readonly Lock _lock = new();
    private CrowdReport _report = new();

    public void Received()
    {
        lock (_lock) _report.Messages++;
    }

    public void Heard(uint height)
    {
        lock (_lock) _report.LastHeard[height] = Stopwatch.GetTimestamp();
    }

    public void Acknowledged(TimeSpan after)
    {
        lock (_lock) _report.SlowestAnswer = after > _report.SlowestAnswer ? after : _report.SlowestAnswer;
    }

    public void Lost(int port)
    {
        lock (_lock) _report.Lost.Add(port);
    }

    public void Returned()
    {
        lock (_lock) _report.LastReturn = Stopwatch.GetTimestamp();
    }

    /// <summary>Returns what has happened since the last call.</summary>
    public CrowdReport Take(IReadOnlyList<OrdinaryPeer> peers)
    {
        var report = new CrowdReport();
        lock (_lock) (report, _report) = (_report, report);
        return report with { Connected = peers.Count(peer => peer.Port is not null), CutOff = peers.Count(peer => peer.IsCutOff) };
    }
}

/// <summary>What peers have experienced during some time. Timestamps are the same in all processes of a machine.</summary>
internal sealed record CrowdReport
{
    /// <summary>The number of peers that have a connection at the end.</summary>
    public int Connected { get; init; }

    /// <summary>The number of peers that have lost a connection, and have no new one at the end.</summary>
    public int CutOff { get; init; }

    /// <summary>The number of messages that the peers have received.</summary>
    public long Messages { get; set; }

    /// <summary>For each height, the timestamp at which the last peer heard of its block.</summary>
    public Dictionary<uint, long> LastHeard { get; init; } = [];

    /// <summary>The port of each connection that the peer did not end itself.</summary>
    public List<int> Lost { get; init; } = [];

    /// <summary>The timestamp at which the last peer that was cut off had a connection again.</summary>
    public long LastReturn { get; set; }

    /// <summary>The longest time from a PHASE until its COHERENCE.</summary>
    public TimeSpan SlowestAnswer { get; set; }

    public static CrowdReport Join(CrowdReport[] parts) => new()
    {
        Connected = parts.Sum(part => part.Connected),
        CutOff = parts.Sum(part => part.CutOff),
        Messages = parts.Sum(part => part.Messages),
        LastHeard = parts.SelectMany(part => part.LastHeard).GroupBy(heard => heard.Key, heard => heard.Value)
            .ToDictionary(height => height.Key, height => height.Max()),
        Lost = [.. parts.SelectMany(part => part.Lost)],
        LastReturn = parts.Max(part => part.LastReturn),
        SlowestAnswer = parts.Max(part => part.SlowestAnswer),
    };
}
