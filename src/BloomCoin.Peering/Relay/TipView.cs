using BloomCoin.Chain;

namespace BloomCoin.Peering.Relay;

/// <summary>
/// The end of the best chain, as far as a gateway knows. VERSION carries its height, and announcements are compared with it.
/// </summary>
public sealed class TipView
{
    private KnownTip _tip = new(0, default);
    private int _headers;

    /// <summary>The best block.</summary>
    public KnownTip Current => Volatile.Read(ref _tip);

    /// <summary>The height of the best block.</summary>
    public int Height => Current.Height;

    /// <summary>The height of the best header: above <see cref="Height"/> while blocks are being fetched.</summary>
    public int HeaderHeight => Math.Max(Height, Volatile.Read(ref _headers));

    /// <summary>Returns whether a block at a height with this parent follows the best block.</summary>
    public bool IsFollowedBy(uint height, Hash256 parent) => Current is var tip && height == tip.Height + 1 && parent == tip.Hash;

    /// <summary>Takes over a tip that is announced to peers now, or that was there before them.</summary>
    public void MoveTo(int height, Hash256 hash = default) => Volatile.Write(ref _tip, new KnownTip(height, hash) { IsAnnounced = true });

    /// <summary>Takes over the heights and the tip that were read from grains.</summary>
    /// <param name="before">The tip when the reading began. If another one was pushed since, that one is newer and stays.</param>
    /// <param name="read">The tip that was read.</param>
    /// <param name="headers">The height of the best header.</param>
    public void Refresh(KnownTip before, KnownTip read, int headers)
    {
        if (read != before with { IsAnnounced = false }) Interlocked.CompareExchange(ref _tip, read, before);
        Volatile.Write(ref _headers, headers);
    }
}

/// <summary>The height and hash of a tip.</summary>
public sealed record KnownTip(int Height, Hash256 Hash)
{
    /// <summary>True if this gateway has announced the tip to its peers.</summary>
    public bool IsAnnounced { get; init; }
}
