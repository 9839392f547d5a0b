using System.Diagnostics;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Blocks;

/// <summary>
/// Blocks that peers push, and those that were requested as soon as a peer announced them. Each block is offered to the chain once, whoever sends it, and
/// the memory for all of them is limited. Blocks of trusted peers are never evicted or refused (spec/networks 4.1); the others get what they leave.
/// </summary>
internal sealed class UnaskedBlocks
{
    /// <summary>The maximum size of the blocks being validated and of the long ones that are arriving, in bytes: two blocks of the maximum length.</summary>
    public const long MaxBytes = 2L * Constants.MaxBlockLength;

    /// <summary>The number of accepted blocks that are remembered, so that the same block from many peers costs one call.</summary>
    private const int Remembered = 256;

    private readonly Lock _lock = new();

    /// <summary>Accepted blocks.</summary>
    private readonly KnownHashes _accepted = new(Remembered);

    /// <summary>Hashes of the blocks that are being validated.</summary>
    private readonly List<Hash256> _judged = [];

    /// <summary>Untrusted peers whose long block is arriving: at most one block for each connection.</summary>
    private readonly List<UnaskedAllowance> _arriving = [];

    private long _arrived, _validating;

    /// <summary>The size of the blocks that are arriving or being validated.</summary>
    public long Bytes => Interlocked.Read(ref _arrived) + Interlocked.Read(ref _validating);

    /// <summary>Reserves memory for the part of a long block that has arrived. Returns false if the block was evicted and the rest must be skipped.</summary>
    public bool TryHold(UnaskedAllowance peer, int arrived)
    {
        lock (_lock)
        {
            if (peer.IsEvicted) return false;
            if (peer.Held == 0 && !peer.IsTrusted) _arriving.Add(peer);
            _arrived += arrived - peer.Held;
            peer.Held = arrived;
            EvictUntil(MaxBytes - _validating);
            return !peer.IsEvicted;
        }
    }

    /// <summary>Releases the memory that <see cref="TryHold"/> has reserved.</summary>
    public void EndArrival(UnaskedAllowance peer)
    {
        lock (_lock)
        {
            if (peer.Held > 0) Release(peer);
            peer.IsEvicted = false;
        }
    }

    /// <summary>Returns whether a block is being validated.</summary>
    public bool IsValidating(Hash256 hash)
    {
        lock (_lock) return _judged.Contains(hash);
    }

    /// <summary>Returns whether a block is being validated or was accepted.</summary>
    public bool Has(Hash256 hash)
    {
        lock (_lock) return _judged.Contains(hash) || _accepted.Contains(hash);
    }

    /// <summary>
    /// Offers a block to the chain, unless it was accepted before or is being validated, and applies the result to the peer. The task completes after
    /// that, and does not fail.
    /// </summary>
    public Task Offer(PeerBlocks peer, Hash256 hash, ReadOnlySpan<byte> block)
    {
        if (!TryBegin(hash))
        {
            // If the body that is being validated turns out to be bad, the sync can request the block from this peer.
            peer.Announced = hash;
            return Task.CompletedTask;
        }

        if (!TryReserve(block.Length, peer.Session.IsTrusted))
        {
            End(hash, isAccepted: false);
            peer.Session.Context.Log.UnaskedBlockLeft(peer.Session.Key, "too many others are being validated");
            peer.Announce(hash);
            return Task.CompletedTask;
        }

        var batch = new BlockBatchBuilder();
        batch.Add(block);
        return Offer(peer, hash, batch.Build());
    }

    private async Task Offer(PeerBlocks peer, Hash256 hash, BlockBatch block)
    {
        var session = peer.Session;
        using var span = Instrumentation.StartTrace("bloom.block.received", ActivityKind.Consumer);
        span?.SetTag("bloom.block", hash.ToString()).SetTag("network.peer.address", session.Connection.Remote.Address.ToString());
        try
        {
            var redefined = session.Context.Network.Redefined;
            var report = await session.Context.Grains.GetGrain<IChainGrain>(0).Offer(block, session.Connection.Id);
            End(hash, isAccepted: report.Refusal is null);
            if (report.Refusal is { } refusal)
            {
                OnRefused(peer, hash, refusal, block, redefined);
            }
            else if (report.New > 0)
            {
                session.Note(PeerEvent.ValidBlock, 1);
                if (report.Tip.Hash == hash) session.Merits.BroughtBlock();
            }
        }
        catch (Exception exception)
        {
            End(hash, isAccepted: false);
            span.Fail(exception);
            session.Context.Log.UnaskedBlockFailed(exception);
            peer.Announce(hash);   // the sync requests it when the chain answers again
        }
        finally
        {
            Interlocked.Add(ref _validating, BlockBatch.PrefixLength - block.Blob.Length);
        }
    }

    private static void OnRefused(PeerBlocks peer, Hash256 hash, BlockRefusal refusal, BlockBatch block, Task redefined)
    {
        var reason = $"rule {refusal.Rule}: {refusal.Reason}";
        if (refusal.Kind == RefusalKind.UnknownSealer) peer.Session.NoteOtherDefinition();
        switch (refusal.Kind)
        {
            case RefusalKind.UnknownSealer when peer.Session.IsChosen:
                peer.UnknownSealer = UnknownSealer.Of(block.Split()[0], peer.Session.Context.Time.GetTimestamp());
                peer.Announce(hash);   // the sync requests it again until the definition has changed
                break;
            case RefusalKind.UnknownSealer or RefusalKind.NotNews when peer.Session.KnowsAmendments:
                _ = AwaitProof(peer, hash, refusal.Kind, reason, redefined);
                break;
            case RefusalKind.Invalid or RefusalKind.Condemned or RefusalKind.UnknownSealer:
                Punish(peer.Session, reason);
                break;
            case RefusalKind.Orphan or RefusalKind.TooEarly:
                peer.Announce(hash);   // the sync requests its ancestors, from this peer first, or the block again in time
                break;
            default:
                peer.Session.Context.Log.UnaskedBlockLeft(peer.Session.Key, reason);
                break;
        }
    }

    /// <summary>
    /// Postpones the verdict on a block whose sender may have adopted an amendment a moment earlier. If the definition changes in time, the
    /// sync requests the block again.
    /// </summary>
    private static async Task AwaitProof(PeerBlocks peer, Hash256 hash, RefusalKind kind, string reason, Task redefined)
    {
        var session = peer.Session;
        await redefined.WaitAsync(OtherDefinition.ProofTimeout, session.Context.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (redefined.IsCompleted) peer.Announce(hash);
        else if (kind == RefusalKind.UnknownSealer) Punish(session, reason);
        else session.Context.Log.UnaskedBlockLeft(session.Key, reason);
    }

    private static void Punish(PeerSession session, string reason)
    {
        session.NoteViolation(PeerEvent.InvalidBlock, reason);
        session.Connection.Close(DisconnectReason.InvalidBlock, reason);
    }

    /// <summary>Reserves memory for a complete block, which takes precedence over all blocks that are still arriving.</summary>
    private bool TryReserve(int length, bool isTrusted)
    {
        lock (_lock)
        {
            if (!isTrusted && _validating + length > MaxBytes) return false;
            Interlocked.Add(ref _validating, length);
            EvictUntil(MaxBytes - _validating);
            return true;
        }
    }

    /// <summary>
    /// Evicts arriving blocks of untrusted peers until the others fit into <paramref name="available"/> bytes, starting with the one that holds most.
    /// Every peer thus gets an equal share, and a block that never completes cannot keep memory from another.
    /// </summary>
    private void EvictUntil(long available)
    {
        while (_arrived > available && _arriving.MaxBy(peer => peer.Held) is { } largest)
        {
            Release(largest);
            largest.IsEvicted = true;
            largest.Interrupt();
        }
    }

    private void Release(UnaskedAllowance peer)
    {
        _arriving.Remove(peer);
        _arrived -= peer.Held;
        peer.Held = 0;
    }

    private bool TryBegin(Hash256 hash)
    {
        lock (_lock)
        {
            if (_judged.Contains(hash) || _accepted.Contains(hash)) return false;
            _judged.Add(hash);
            return true;
        }
    }

    /// <summary>Ends the validation of a block. A refused one is not remembered, because another body with the same hash may be valid.</summary>
    private void End(Hash256 hash, bool isAccepted)
    {
        lock (_lock)
        {
            _judged.Remove(hash);
            if (isAccepted) _accepted.Add(hash);
        }
    }
}

/// <summary>
/// Limits the blocks that one peer sends without a request: their number in a minute (spec/wire-protocol 6.3), and the memory of a long one
/// while it arrives.
/// </summary>
/// <remarks>A block that is skipped is not lost: the 92 bytes of its header announce it as HEADERS would, and the sync requests it.</remarks>
internal sealed class UnaskedAllowance(PeerBlocks peer, UnaskedBlocks all)
{
    /// <summary>The length up to which a BLOCK frame needs no reservation: a connection may buffer this much of any frame.</summary>
    public const int OwnBytes = ReceiveBuffer.Ahead;

    private bool _isCounted, _isLong;

    /// <summary>True if the operator trusts the peer.</summary>
    public bool IsTrusted => peer.Session.IsTrusted;

    /// <summary>The bytes of a long block that have arrived and are reserved. Guarded by the lock of <see cref="UnaskedBlocks"/>.</summary>
    public int Held { get; set; }

    /// <summary>True if the arriving block was evicted. Guarded by the lock of <see cref="UnaskedBlocks"/>.</summary>
    public bool IsEvicted { get; set; }

    /// <summary>Returns whether to buffer more of a BLOCK frame; see <see cref="MessageTable.FrameFilter"/>.</summary>
    public bool Buffers(int length, ReadOnlySpan<byte> payload)
    {
        if (length <= OwnBytes || payload.Length < HeaderLayout.Size || FrameHeader.Size + payload.Length == length) return true;
        var hash = BlockHeader.HashOf(payload[..HeaderLayout.Size]);
        if (peer.BlockRequests.Wants(hash)) return true;
        if (peer.BlockRequests.WantsAnnounced(hash) || Admits())
        {
            _isLong = true;
            if (all.TryHold(this, payload.Length)) return true;
        }

        Release();
        peer.BlockRequests.Missing(hash.ToArray());
        peer.Known.Add(hash);
        peer.Announce(hash);
        return false;
    }

    /// <summary>Counts the current block once, and returns false if the peer has sent too many.</summary>
    public bool Admits() => _isCounted || (_isCounted = peer.Session.Limits.Admits(MessageType.Block));

    /// <summary>Releases the reservation of the current block, which is complete or will never be.</summary>
    public void Release()
    {
        if (_isLong) all.EndArrival(this);
        _isCounted = _isLong = false;
    }

    /// <summary>Interrupts the connection's wait for the rest of an evicted block, so that its buffer is released at once.</summary>
    public void Interrupt() => peer.Session.Connection.AskAgain();
}
