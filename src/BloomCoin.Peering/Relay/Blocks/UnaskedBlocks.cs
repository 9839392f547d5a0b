using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Peering.Gossip;

namespace BloomCoin.Peering.Relay.Blocks;

/// <summary>
/// Blocks that peers push, and those that were requested as soon as a peer announced them. Each block is offered to the chain once, whoever
/// sends it.
/// </summary>
internal sealed class UnaskedBlocks(IRelayContext context, IBlockHost host)
{
    /// <summary>The number of accepted blocks that are remembered, so that the same block from many peers costs one call.</summary>
    private const int Remembered = 256;

    private readonly Lock _lock = new();

    /// <summary>Accepted blocks.</summary>
    private readonly KnownHashes _accepted = new(Remembered);

    /// <summary>Hashes of the blocks that are being validated.</summary>
    private readonly List<Hash256> _judged = [];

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

    /// <summary>Records that a peer has a block, and tells the sync at once, which requests the block if it is missing here.</summary>
    public void LeaveToSync(BlockPeer peer, Announcement news)
    {
        peer.Record(news);
        host.ReportSoon();
    }

    /// <summary>
    /// Offers a block to the chain, unless it was accepted before or is being validated, and applies the result to the peer. The task
    /// completes after that, and does not fail.
    /// </summary>
    public Task Offer(BlockPeer peer, Announcement news, ReadOnlySpan<byte> block)
    {
        if (!TryBegin(news.Block))
        {
            // If the body that is being validated turns out to be bad, the sync can request the block from this peer.
            peer.Record(news);
            return Task.CompletedTask;
        }

        if (!peer.TryBeginValidation(block.Length))
        {
            End(news.Block, isAccepted: false);
            context.Log.UnaskedBlockLeft(peer.Address, "too many others are being validated");
            LeaveToSync(peer, news);
            return Task.CompletedTask;
        }

        var batch = new BlockBatchBuilder();
        batch.Add(block);
        return Offer(peer, news, batch.Build());
    }

    private async Task Offer(BlockPeer peer, Announcement news, BlockBatch block)
    {
        try
        {
            var redefined = host.Redefined;
            var report = await host.Offer(block, news.Block, peer);
            End(news.Block, isAccepted: report.Refusal is null);
            if (report.Refusal is { } refusal)
            {
                OnRefused(peer, news, refusal, block, redefined);
            }
            else if (report.New > 0)
            {
                peer.NoteValid(together: context.HasFastBlocks ? context.Network.Heights(seconds: 10) : 1);
                if (report.Tip.Hash == news.Block) peer.Merits.BroughtBlock();
            }
        }
        catch (Exception exception)
        {
            End(news.Block, isAccepted: false);
            context.Log.UnaskedBlockFailed(exception);
            LeaveToSync(peer, news);   // the sync requests it when the chain answers again
        }
        finally
        {
            peer.EndValidation(block.Blob.Length - BlockBatch.PrefixLength);
        }
    }

    private void OnRefused(BlockPeer peer, Announcement news, BlockRefusal refusal, BlockBatch block, Task redefined)
    {
        var reason = $"rule {refusal.Rule}: {refusal.Reason}";
        if (refusal.Kind == RefusalKind.UnknownSealer) peer.Link.NoteOtherDefinition();
        switch (refusal.Kind)
        {
            case RefusalKind.UnknownSealer when peer.Link.Rank.IsChosen():
                peer.UnknownSealer = UnknownSealer.Of(block.Split()[0], context.Time.GetTimestamp());
                LeaveToSync(peer, news);   // the sync requests it again until the definition has changed
                break;
            case RefusalKind.UnknownSealer or RefusalKind.NotNews when peer.Link.KnowsAmendments:
                _ = AwaitProof(peer, news, refusal.Kind, reason, redefined);
                break;
            case RefusalKind.Invalid or RefusalKind.Condemned or RefusalKind.UnknownSealer:
                peer.Punish(reason);
                break;
            case RefusalKind.Orphan or RefusalKind.TooEarly:
                LeaveToSync(peer, news);   // the sync requests its ancestors, from this peer first, or the block again in time
                break;
            default:
                context.Log.UnaskedBlockLeft(peer.Address, reason);
                break;
        }
    }

    /// <summary>
    /// Postpones the verdict on a block whose sender may have adopted an amendment a moment earlier. If the definition changes in time, the
    /// sync requests the block again.
    /// </summary>
    private async Task AwaitProof(BlockPeer peer, Announcement news, RefusalKind kind, string reason, Task redefined)
    {
        await redefined.WaitAsync(OtherDefinition.ProofTimeout, context.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (redefined.IsCompleted)
        {
            LeaveToSync(peer, news);
        }
        else if (kind == RefusalKind.UnknownSealer)
        {
            peer.Punish(reason);
        }
        else
        {
            peer.Record(news);   // the chain could stall without this block after a later adoption, and nobody would send it again
            context.Log.UnaskedBlockLeft(peer.Address, reason);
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
