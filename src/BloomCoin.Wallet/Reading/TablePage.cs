namespace BloomCoin.Wallet.Reading;

/// <summary>The limits of a page of the table of all payments, on which nodes and both feeds agree.</summary>
internal static class TablePage
{
    /// <summary>The most blocks of a page, and the size of its blocks at which it ends.</summary>
    public const int MaxBlocks = 500, Bytes = 1 << 20;

    /// <summary>The longest wait for a block that a node allows, in seconds.</summary>
    public const int MaxWait = 8;
}
