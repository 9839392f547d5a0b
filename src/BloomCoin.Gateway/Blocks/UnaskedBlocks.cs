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
/// Blocks that peers push, and those that were requested as soon as a peer announced them. Each block is offered to the chain once, whoever
/// sends it, and the memory for all of them is limited. Blocks of trusted peers are never evicted, and refused only beyond the share of
/// their key (spec/networks 4.1); the others get what they leave.
/// </summary>
internal sealed class UnaskedBlocks(MemoryBudget memory)
{
    /// <summary>The number of accepted blocks that are remembered, so that the same block from many peers costs one call.</summary>
    private const int Remembered = 256;

    private readonly Lock _lock = new();

    /// <summary>Accepted blocks.</summary>
    private readonly KnownHashes _accepted = new(Remembered);

    /// <summary>Hashes of the blocks that are being validated.</summary>
    private readonly List<Hash256> _judged = [];

    private readonly MemoryAccount _validating = memory.Open(holder: null);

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

        if (!TryReserve(block.Length, peer.Session))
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
                peer.NoteValid();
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
            var length = block.Blob.Length - BlockBatch.PrefixLength;
            _validating.Add(-length);
            session.Trust.Share?.EndValidation(length);
        }
    }

    private static void OnRefused(PeerBlocks peer, Hash256 hash, BlockRefusal refusal, BlockBatch block, Task redefined)
    {
        var reason = $"rule {refusal.Rule}: {refusal.Reason}";
        if (refusal.Kind == RefusalKind.UnknownSealer) peer.Session.NoteOtherDefinition();
        switch (refusal.Kind)
        {
            case RefusalKind.UnknownSealer when peer.Session.Rank.IsChosen():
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
    private bool TryReserve(int length, PeerSession sender)
    {
        lock (_lock)
        {
            if (!sender.Rank.IsTrusted() && _validating.Bytes + length > Bounds.IncomingBlocks) return false;
            if (sender.Trust.Share?.TryBeginValidation(length) == false) return false;
            _validating.Add(length);
            return true;
        }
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
