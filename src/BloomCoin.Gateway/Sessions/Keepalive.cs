using System.Security.Cryptography;
using BloomCoin.Gateway.Connections;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Sessions;

/// <summary>Sends a PING to a silent peer, detects a lost connection, and measures the round trip.</summary>
/// <param name="connection">The connection to the peer.</param>
/// <param name="outbound">True if this node opened the connection.</param>
/// <param name="time">The clock.</param>
internal sealed class Keepalive(PeerConnection connection, bool outbound, TimeProvider time)
{
    /// <summary>
    /// The silence after which a PING is sent. The side that opened the connection waits longer, so that only one side sends it. It is the other side, which
    /// can have many connections: the peer's PONG costs it less than a PING, which counts against the peer's budget.
    /// </summary>
    private static readonly TimeSpan PingAfter = TimeSpan.FromSeconds(60), PingAfterOutbound = TimeSpan.FromSeconds(70);

    /// <summary>The silence after a PING that ends the connection (spec/wire-protocol 6.2).</summary>
    public static readonly TimeSpan GiveUpAfter = TimeSpan.FromSeconds(90);

    /// <summary>
    /// The same three times between two sealers, whose votes cannot wait. Each side must notice the loss by itself: the side that dials
    /// again does not know that a payment waits at the other.
    /// </summary>
    private static readonly TimeSpan SealerPingAfter = TimeSpan.FromSeconds(2), SealerPingAfterOutbound = TimeSpan.FromSeconds(3),
        SealerGiveUpAfter = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private ulong _nonce;

    /// <summary>The timestamp of the PING that waits for its PONG; 0 if none does.</summary>
    private long _pinged;

    private long _best;

    /// <summary>When the peer was last seen to read a backlog, behind which a PING waits.</summary>
    private long? _reading;

    /// <summary>The last measured round trip; null before the first.</summary>
    public TimeSpan? RoundTrip { get; private set; }

    /// <summary>The shortest round trip, which is closest to the network's delay; null before the first.</summary>
    public TimeSpan? BestRoundTrip => Interlocked.Read(ref _best) is var best and not 0 ? TimeSpan.FromTicks(best) : null;

    /// <summary>Whether a PING waits for its PONG.</summary>
    public bool IsWaiting
    {
        get
        {
            lock (_lock) return _pinged != 0;
        }
    }

    /// <summary>Measures the round trip now if it was never measured. Does nothing while a PING waits for its PONG.</summary>
    public void Probe()
    {
        if (BestRoundTrip is null) Ping();
    }

    /// <summary>Sends a PING now, unless one waits for its PONG.</summary>
    public void Ping()
    {
        lock (_lock)
        {
            if (_pinged != 0) return;
            Begin();
        }

        connection.Send(new PingMessage(_nonce));
    }

    /// <summary>Sends a PING if the peer has been silent for long. Returns true if the peer stayed silent after the last one.</summary>
    /// <param name="isBetweenSealers">Whether both nodes are sealers of a network with votes.</param>
    public bool IsLost(bool isBetweenSealers = false)
    {
        if (!isBetweenSealers && connection.Silence < PingAfter) return false;
        lock (_lock)
        {
            var (silence, limit) = (connection.Silence, isBetweenSealers ? SealerGiveUpAfter : GiveUpAfter);
            if (isBetweenSealers && connection.Unsent > 0 && !(connection.SendAge >= limit)) _reading = time.GetTimestamp();
            if (_pinged != 0) return silence >= limit && time.GetElapsedTime(Math.Max(_pinged, _reading ?? _pinged)) >= limit;
            var pingAfter = isBetweenSealers ? (outbound ? SealerPingAfterOutbound : SealerPingAfter)
                : outbound ? PingAfterOutbound : PingAfter;
            if (silence < pingAfter) return false;
            Begin();
        }

        connection.Send(new PingMessage(_nonce));
        return false;
    }

    /// <summary>Handles a PONG. Returns false if it does not answer a PING.</summary>
    public bool Answered(ulong nonce)
    {
        lock (_lock)
        {
            if (_pinged == 0 || nonce != _nonce) return false;
            RoundTrip = time.GetElapsedTime(_pinged);
            _best = Math.Max(1, Math.Min(_best == 0 ? long.MaxValue : _best, RoundTrip.Value.Ticks));
            _pinged = 0;
            return true;
        }
    }

    private void Begin()
    {
        _nonce = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
        _pinged = time.GetTimestamp();
    }
}
