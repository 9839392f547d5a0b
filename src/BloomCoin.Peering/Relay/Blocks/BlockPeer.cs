using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Relay.Blocks;

/// <summary>An established connection, as the <see cref="BlockRelay"/> uses it, with the relay's state of it. Thread-safe.</summary>
public abstract class BlockPeer(RelayPeer link)
{
    private Announcement? _announced;
    private long _announcements;
    private int _valid;

    public RelayPeer Link => link;

    /// <summary>The peer's name in the log.</summary>
    public abstract string Address { get; }

    /// <summary>The peer's IPv4 address, or the /64 of its IPv6 address.</summary>
    public abstract string Host { get; }

    /// <inheritdoc cref="SyncPeer.Node"/>
    public abstract string? Node { get; }

    /// <inheritdoc cref="SyncPeer.OffersFastSync"/>
    public abstract bool OffersFastSync { get; }

    /// <summary>True if this node opened the connection.</summary>
    public abstract bool IsOutbound { get; }

    /// <summary>True while a frame is arriving.</summary>
    public abstract bool IsSending { get; }

    /// <summary>The greatest height that the peer has reported, in its VERSION or by announcing a block. Not verified.</summary>
    public abstract uint ReportedHeight { get; set; }

    /// <summary>The peer's clock; null unless the peer is chosen.</summary>
    public abstract PeerClock? Clock { get; }

    public abstract PeerMerits Merits { get; }

    /// <summary>The nonce of the peer's VERSION; 0 if it is unknown.</summary>
    public virtual ulong Nonce => 0;

    public virtual long BytesReceived => 0;

    /// <summary>Blocks that the peer has.</summary>
    public KnownHashes Known { get; } = new(BlockSpread.MaxKnown);

    /// <summary>The sealer of the last block from a chosen peer that this node's definition does not know; null if there is none.</summary>
    public UnknownSealer? UnknownSealer { get; internal set; }

    /// <summary>The last block that the peer announced or pushed; null before the first.</summary>
    public Hash256? Announced => Volatile.Read(ref _announced)?.Block;

    /// <summary>Describes the peer for the sync.</summary>
    public SyncPeer Describe(uint height, Hash256? announced)
    {
        var (name, proved) = (link.Key?.ToString() ?? Host, link.KnowsNodeIds ? link.Ids.Proved : null);
        return new SyncPeer(Address, link.Id, height, announced, link.Rank.IsTrusted())
        {
            Node = Node,
            Name = name,
            IsChosen = link.Rank.IsChosen(),
            OffersFastSync = OffersFastSync,
            Identity = new ConnectedNode(name, [])
            {
                Id = proved?.Id,
                IsIdPending = link.KnowsNodeIds && proved is null,
                FinalHeight = proved?.FinalHeight ?? 0,
                Host = Host,
                Nonce = Nonce,
                Endpoint = Address,
                BytesReceived = BytesReceived,
            },
        };
    }

    /// <summary>Makes a silent peer show that it still runs.</summary>
    public virtual void Probe()
    {
    }

    /// <summary>Gives a block to the request that waits for it, or else counts it against the peer's limit.</summary>
    public abstract BlockArrival Match(Hash256 hash, BlockMessage block);

    /// <summary>Sends a block. Returns false if the connection or the gateway has no room for it.</summary>
    public abstract bool TryPush(Hash256 hash, byte[] block);

    /// <summary>
    /// Requests a block that the peer has announced. Returns false if the peer does not accept a request now, or has left
    /// <see cref="BlockSources{TPeer}.MaxUnanswered"/> of them unanswered.
    /// </summary>
    public abstract bool TryAsk(Hash256 announced, out Task<BlockBatch> answer);

    /// <summary>Reserves memory for a block of the peer while the chain validates it.</summary>
    public abstract bool TryBeginValidation(int length);

    public abstract void EndValidation(int length);

    /// <summary>Reports events that change the peer's score (spec/wire-protocol 7.1).</summary>
    public abstract void Note(PeerEvent what, int count);

    /// <summary>Penalises the peer for an invalid block, and closes the connection.</summary>
    public abstract void Punish(string reason);

    public void SendHeaders(HeaderRange range) => link.Send(new HeadersMessage((uint)range.Start, new HeaderList(range.Blob.Span)));

    /// <summary>Numbers a block that the peer announces or pushes at this moment.</summary>
    internal Announcement Number(Hash256 block) => new(block, Interlocked.Increment(ref _announcements));

    /// <summary>Sets <see cref="Announced"/>, unless that has a later block: the chain's verdicts come in any order.</summary>
    internal void Record(Announcement announcement)
    {
        Merits.AnnouncedBlock();
        while (Volatile.Read(ref _announced) is var last && (last is null || last.Number < announcement.Number))
            Interlocked.CompareExchange(ref _announced, announcement, last);
    }

    /// <summary>Credits the peer with a new valid block. Fast blocks are reported in groups, because a report takes two calls.</summary>
    internal void NoteValid(int together)
    {
        if (Interlocked.Increment(ref _valid) % together == 0) Note(PeerEvent.ValidBlock, together);
    }
}

/// <summary>A block that a peer has.</summary>
/// <param name="Block">Its hash.</param>
/// <param name="Number">Its place among the blocks that the peer has announced or pushed, from 1; 0 for an answer to a request.</param>
internal sealed record Announcement(Hash256 Block, long Number);

/// <summary>Why a block has arrived.</summary>
public enum BlockArrival
{
    Requested,
    Pushed,

    /// <summary>The peer has pushed more blocks than it may.</summary>
    OverLimit,
}

/// <summary>The sealer of a refused block.</summary>
/// <param name="Key">Its public key.</param>
/// <param name="Height">The height for which it sealed the block.</param>
/// <param name="At">The timestamp of the refusal.</param>
public sealed record UnknownSealer(Hash256 Key, int Height, long At)
{
    /// <summary>Reads the sealer of a block; null if the block names none.</summary>
    public static UnknownSealer? Of(ReadOnlyMemory<byte> bytes, long now) =>
        Block.TryParse(bytes, out var block, out _) && block.Transactions.Count > 0
            ? new UnknownSealer(block.Sealer, (int)Math.Min(block.Transactions[0].Inputs[0].Spends.Index, int.MaxValue), now)
            : null;
}
