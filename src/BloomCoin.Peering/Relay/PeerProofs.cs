using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Relay;

/// <summary>Asks one peer for proofs, and sends it new ones. Thread-safe.</summary>
/// <remarks>
/// Both stay within a share of the peer's limits. So a node that joins, and adopts hundreds of amendments, is slowed down and not punished.
/// </remarks>
internal sealed class PeerProofs(RelayPeer session, IRelayHost host)
{
    /// <summary>The time after which the same question is asked again.</summary>
    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();

    private (int Height, long At)? _asked;

    /// <summary>The stop block of the last proof that the peer has sent, until this node has that proof too.</summary>
    private Hash256? _delivered;

    /// <summary>The height of the last stop block whose proof the peer has sent and this node has.</summary>
    private int _common;

    /// <summary>The height of the highest stop block whose proof the peer has shown to have.</summary>
    private long _shown;

    private object? _noticed;
    private bool _isDue;

    /// <summary>Notes that the peer has the proof of a stop block.</summary>
    public void NoteShown(long height)
    {
        lock (_lock) _shown = Math.Max(_shown, height);
    }

    /// <summary>Notes a proof of the peer. It is asked for the next one as soon as this node has adopted this one.</summary>
    public void NoteDelivered(AmendmentProof proof)
    {
        lock (_lock) (_delivered, _shown) = (proof.Block, Math.Max(_shown, proof.Height));
        AskIfDue();
    }

    /// <summary>Asks for the next proof: now, or as soon as the peer's limit allows it.</summary>
    public void Ask()
    {
        lock (_lock) _isDue = true;
        AskIfDue();
    }

    /// <summary>Asks if a question is waiting, or if the peer has shown that it may have another proof.</summary>
    public void AskIfDue()
    {
        var (network, time) = (host.Network.Definition!, host.Time);
        using var locked = _lock.EnterScope();
        if (_delivered is not null && network.Amendments.LastOrDefault(proof => proof.Block == _delivered) is { } common)
            (_common, _delivered, _isDue) = (common.Height, null, true);
        if (session.OtherDefinition is var other && !ReferenceEquals(other, _noticed)) (_noticed, _isDue) = (other, true);
        if (!_isDue) return;

        var height = FindLastBeforeGap(network, _common);
        var isRepeated = _asked is { } asked && asked.Height == height && time.GetElapsedTime(asked.At) < AskAgainAfter;
        if (!isRepeated && !session.Limits.TryTake(MessageType.GetAmendment)) return;
        _isDue = false;
        if (isRepeated) return;
        _asked = (height, time.GetTimestamp());
        session.Send(new GetAmendmentMessage((uint)height));
    }

    /// <summary>Sends a proof that this node has adopted, unless the peer is known to have it.</summary>
    public void Push(AmendmentProof proof, SharedMessage frame)
    {
        lock (_lock)
        {
            if (_shown >= proof.Height || session.GetQueueLoad(FrameHeader.Size + frame.Payload.Length) > 1) return;
            if (!session.Limits.TryTake(MessageType.Amendment)) return;
        }

        session.Send(frame);
    }

    /// <summary>
    /// Returns the height of the last stop block before the first entry above <paramref name="after"/> that has a parent and no proof.
    /// An exported file has such entries, and receipts need their proofs.
    /// </summary>
    private static int FindLastBeforeGap(NetworkDefinition network, int after)
    {
        var proven = network.Amendments.Select(proof => proof.Block).ToHashSet();
        var gap = network.Changes.FirstOrDefault(entry => entry.Height > after && entry.Parent is { } parent && !proven.Contains(parent));
        return network.Amendments.LastOrDefault(proof => gap is null || proof.Height < gap.Height)?.Height ?? 0;
    }
}
