using BloomCoin.Abstractions;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Admission;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Phases;

/// <summary>The state of the phase gossip with one peer.</summary>
internal sealed class PeerPhases : IGossipPeer
{
    private const int NoCoherence = -1;

    /// <summary>The bits of <see cref="LastCoherence"/>, which are positive.</summary>
    private int _lastCoherence = NoCoherence;

    public PeerPhases(PeerSession session)
    {
        Session = session;
        Key = PhaseContribution.PeerOf(session.Trust.Key is { } key ? $"key:{key}" : session.Node);
        Network = IsTrusted ? NetworkGroup.None : NetworkGroup.Of(session.Connection.Remote.Address, session.Context.Trusted);
        Tally = new PhaseTally(session);
        Exchange = new PhaseExchange(session.SendLimits, session.Context.Time);
    }

    public PeerSession Session { get; }

    /// <summary>Identifies the peer's key, or else its node, in a merge: at every gateway alike, by a strong hash.</summary>
    public ulong Key { get; }

    /// <summary>The peer's network; <see cref="NetworkGroup.None"/> if its phases are merged.</summary>
    public ulong Network { get; }

    public PhaseTally Tally { get; }

    public PhaseExchange Exchange { get; }

    public bool IsTrusted => Session.Rank.MergesPhases();

    public ulong Nonce => Session.Peer!.Nonce;

    /// <summary>The coherence r of the phases that the peer last sent or announced; null before the first. Written by the receive loop.</summary>
    public float? LastCoherence => Volatile.Read(ref _lastCoherence) is var bits and not NoCoherence ? BitConverter.Int32BitsToSingle(bits) : null;

    /// <summary>Records the coherence that the peer states, unless it is outside [0, 1] or NaN. The merge penalises such a PHASE.</summary>
    public void SetCoherence(float coherence)
    {
        if (coherence is >= 0 and <= 1) Volatile.Write(ref _lastCoherence, BitConverter.SingleToInt32Bits(coherence));
    }

    /// <summary>Requests the phases of an announced height if its coherence is new and the peer accepts another request. Called by the receive loop only.</summary>
    public void RequestIfNew(CoherencePair announced)
    {
        if (Exchange.TryRequest(announced))
            Session.Send(new GetPhaseMessage(ItemList.Encode<uint, HeightLayout>([announced.Height], stackalloc byte[HeightLayout.Size])));
    }

    public void Send(HeldMerge merge)
    {
        Exchange.Sent(merge);
        Session.Send(new PhaseMessage(merge.Height, merge.Coherence, merge.Phases.Span));
    }

    public void Announce(HeldMerge[] merges)
    {
        CoherencePair[] pairs = [.. merges.Select(merge => new CoherencePair(merge.Height, merge.Coherence))];
        Session.Send(new CoherenceMessage(ItemList.Encode<CoherencePair, CoherencePair>(pairs, new byte[pairs.Length * CoherencePair.Size])));
    }
}

/// <summary>Counts the valid and invalid phases of one peer, and reports them to the peer's grain in few calls.</summary>
internal sealed class PhaseTally(PeerSession session)
{
    /// <summary>The time until the first report of valid phases, and between the later ones. Each is a call to a compute silo.</summary>
    public static readonly TimeSpan FirstReport = TimeSpan.FromSeconds(10), ReportEvery = TimeSpan.FromMinutes(5);

    private int _valid, _invalid;
    private TimeSpan _pause = FirstReport;
    private long _reported = session.Context.Time.GetTimestamp();

    public void AddValid() => Interlocked.Increment(ref _valid);

    public void AddInvalid() => Interlocked.Increment(ref _invalid);

    /// <summary>
    /// Reports at once if a phase was invalid, or if the connection has ended and nothing else would report. Called once for each batch.
    /// </summary>
    public void ReportBatch()
    {
        if (Volatile.Read(ref _invalid) > 0 || !session.Connection.IsOpen) ReportAll();
    }

    /// <summary>Reports valid phases when it is time. Called once a second.</summary>
    public void Beat()
    {
        if (session.Context.Time.GetElapsedTime(_reported) < _pause) return;
        (_reported, _pause) = (session.Context.Time.GetTimestamp(), ReportEvery);
        Report(PeerEvent.ValidPhase, ref _valid);
    }

    /// <summary>Reports everything: valid phases first, so that a penalty meets the score that the peer has earned.</summary>
    public void ReportAll()
    {
        Report(PeerEvent.ValidPhase, ref _valid);
        Report(PeerEvent.InvalidPhase, ref _invalid);
    }

    private void Report(PeerEvent what, ref int count)
    {
        var sum = Interlocked.Exchange(ref count, 0);
        if (sum > 0) session.Note(what, sum);
    }
}
