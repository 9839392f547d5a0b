namespace BloomCoin.Chain.Rules;

/// <summary>The standing of one of n sealers in the line for a block. A higher value comes first (spec/networks 2.9).</summary>
internal enum Turn
{
    /// <summary>The sealer has no block among the last 2n. Liars that seal as often as they may cannot delay one for so long.</summary>
    Lost,

    Kept,

    /// <summary>The sealer has lost its turn, and this is its one height in 4n at which the others wait for it.</summary>
    Offered,
}
