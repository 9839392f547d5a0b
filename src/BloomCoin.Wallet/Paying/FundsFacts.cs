namespace BloomCoin.Wallet.Paying;

/// <summary>What a call has learned about the coins, and how far it may believe that.</summary>
/// <param name="Name">The name that was looked up with them.</param>
/// <param name="List">The coins.</param>
/// <param name="Claim">The claim of the name; null if it has none.</param>
internal sealed record FundsFacts(UInt128 Name, CoinList List, Claim? Claim = null)
{
    /// <inheritdoc cref="NodeAnswer{T}.WhyBehind"/>
    public string? WhyBehind { get; init; }

    /// <summary>Whether another node has shown more blocks.</summary>
    public bool IsBehind { get; init; }

    /// <summary>Whether all nodes were asked. One that is cut off may not know it yet.</summary>
    public bool IsOfAll { get; init; }

    /// <inheritdoc cref="CoinWish.BlockTime"/>
    public TimeSpan? BlockTime { get; init; }
}
