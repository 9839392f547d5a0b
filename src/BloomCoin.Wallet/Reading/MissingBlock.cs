namespace BloomCoin.Wallet.Reading;

/// <summary>Decides when a feed believes that the block of its position is gone. Not thread-safe.</summary>
/// <remarks>A node whose link is silent lacks the block too, and takes itself for current. Another node may have it.</remarks>
internal sealed class MissingBlock(TimeProvider time)
{
    /// <summary>The time within which a node notices a silent link, and no longer refuses the position.</summary>
    public static readonly TimeSpan LongestDoubt = TimeSpan.FromSeconds(160);

    private long? _since;

    /// <summary>Records a refusal of the position, and returns whether to ask again.</summary>
    /// <param name="isProven">Whether the node has another final block at the position's height.</param>
    public bool MayRepeat(bool isProven) => !isProven && time.GetElapsedTime(_since ??= time.GetTimestamp()) < LongestDoubt;

    /// <summary>Records that a node has accepted the position.</summary>
    public void Reset() => _since = null;
}
