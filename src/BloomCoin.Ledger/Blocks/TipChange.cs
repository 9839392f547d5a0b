using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Ledger.Blocks;

/// <summary>Blocks that the store had acknowledged and lost.</summary>
/// <param name="From">The lowest height.</param>
/// <param name="To">The highest height.</param>
/// <param name="IsRepaired">Whether they were still in memory and are stored again.</param>
internal sealed record StoreLoss(int From, int To, bool IsRepaired);

/// <summary>A change of the best chain.</summary>
/// <param name="Fork">The height of the last block that did not change; -1 if the store has lost the tip before, so that it is unknown.</param>
/// <param name="Replaced">The tip before.</param>
/// <param name="Blocks">The newest blocks of the best chain: those of the write that moved the tip, at least one.</param>
/// <param name="Source">The connection that the blocks came over; null if they came over none.</param>
internal sealed record TipChange(int Fork, ChainTip Replaced, IReadOnlyList<StoredBlock> Blocks, Guid? Source)
{
    /// <summary>Whether the anchor has moved the tip. It can then be worse than before, or one that was the tip already.</summary>
    public bool IsByVotes { get; init; }

    /// <summary>The lowest height whose block changed.</summary>
    public int From => Fork + 1;

    /// <summary>The highest height whose block changed or was removed.</summary>
    public int To => Math.Max(Replaced.Height, Blocks[^1].Height);

    /// <summary>Whether the store has lost blocks that it had acknowledged.</summary>
    public bool IsLoss => Fork < 0;

    /// <summary>Whether the tip is only announced again.</summary>
    public bool IsRepeated => Fork == Replaced.Height && Blocks[^1].Hash == Replaced.Hash;

    /// <summary>Whether no block left the best chain, and <see cref="Blocks"/> are all that joined it.</summary>
    public bool IsExtension => Undone == 0 && Blocks[0].ParentHash == Replaced.Hash;

    /// <summary>How many blocks left the best chain.</summary>
    public int Undone => Replaced.Height - Fork;

    /// <summary>Returns what the gateways are told: the newest headers, and a single new block whole.</summary>
    public TipNews ToNews()
    {
        var newest = Blocks.Skip(Blocks.Count - HeadersMessage.MaxAnnounced).ToList();
        byte[] headers = [.. newest.SelectMany(block => block.Bytes[..BlockHeader.Length].ToArray())];
        var pushed = Blocks.Count == 1 && !IsByVotes ? Blocks[0].Bytes.ToArray() : null;
        return new(new HeaderRange(newest[0].Height, headers), pushed, Source) { IsByVotes = IsByVotes };
    }
}
