using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Limits;

namespace BloomCoin.Peering.Relay.Blocks;

/// <summary>
/// Requests a new block as soon as a peer announces its header, if the block follows the tip (spec/wire-protocol 5.4). The block is then
/// handled like a pushed one. The sync would request the headers first, which takes another round trip.
/// </summary>
/// <remarks>
/// Only one announced block at a time: a peer that announces several has just caught up, so they are not urgent, and the sync downloads
/// them in pieces of a suitable size.
/// </remarks>
internal sealed class DirectFetch(IRelayContext context, IBlockHost host, UnaskedBlocks unasked)
{
    private readonly BlockSources<BlockPeer> _sources = new(peer => peer.Link.Rank.IsTrusted(), context.Random)
    {
        IdentityOf = peer => Party.Of(peer.Link.Rank, peer.Link.Key).Key ?? (object)peer,
    };

    /// <summary>Returns whether a block is being requested or validated. The sync must not download it too.</summary>
    public bool IsUnderWay(Hash256 block) => _sources.Contains(block) || unasked.IsValidating(block);

    /// <summary>Handles the announcement of one block. Returns false if the sync must examine it.</summary>
    public bool TryFetch(BlockPeer peer, uint height, ReadOnlySpan<byte> announced, Hash256 hash)
    {
        var header = BlockHeader.Read(announced);
        if (!peer.Link.IsFullNode || !context.Tip.IsFollowedBy(height, header.PrevHash)) return false;
        if (HeaderRules.CheckAlone(header, context.Network.Rules, context.Time.GetUtcNow()) is not null) return false;
        if (host.IsRequestedBySync(hash)) return false;
        if (!_sources.Add(hash, peer)) return true;
        if (unasked.Has(hash)) _sources.Remove(hash);   // checked last, because the block can arrive from another peer at any moment before
        else _ = Fetch(peer, hash, height, header.PrevHash);
        return true;
    }

    /// <summary>Requests a block from one peer after the other, until it has arrived from any peer or the sync must take over.</summary>
    private async Task Fetch(BlockPeer first, Hash256 hash, uint height, Hash256 parent)
    {
        for (var peer = first; peer is not null; peer = _sources.Next(hash))
        {
            if (!peer.TryAsk(hash, out var answer)) continue;
            var received = Receive(peer, hash, answer);
            await Task.WhenAny(received, Task.Delay(BlockSources<BlockPeer>.StartTimeout, context.Time));
            if (!received.IsCompleted && peer.IsSending)
                await Task.WhenAny(received, Task.Delay(BlockSources<BlockPeer>.Allowed, context.Time));   // a long block
            var hasArrived = unasked.Has(hash);
            if (hasArrived || !context.Tip.IsFollowedBy(height, parent))   // another gateway or the sync can be faster
            {
                _sources.Remove(hash);
                if (hasArrived) return;
                break;
            }
        }

        host.ReportSoon();
    }

    /// <summary>
    /// Offers the block to the chain when it arrives, even if another peer has been asked meanwhile. A peer that does not deliver what it
    /// announced gets a penalty.
    /// </summary>
    private async Task Receive(BlockPeer peer, Hash256 hash, Task<BlockBatch> answer)
    {
        await Task.WhenAny(answer, Task.Delay(BlockSources<BlockPeer>.Allowed, context.Time));
        if (answer is { IsCompletedSuccessfully: true, Result.Blob.Length: 0 } || (!answer.IsCompleted && !host.IsNodeSlow))
            peer.Note(PeerEvent.SlowResponse, 1);
        await ((Task)answer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (answer is { IsCompletedSuccessfully: true, Result: { Blob.Length: > 0 } block })
            await unasked.Offer(peer, new Announcement(hash, Number: 0), block.Split()[0].Span);
    }
}
