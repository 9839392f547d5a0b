namespace BloomCoin.Abstractions;

/// <summary>What a sealer's next block waits for.</summary>
[Alias("miner.wait.v1")]
public enum SealWait
{
    /// <summary>A payment or the end of the idle time.</summary>
    Payments = 0,

    /// <summary>The block of another sealer. The key has sealed one of the last blocks, or is no sealer at this height.</summary>
    Turn = 1,

    /// <summary>The votes on the blocks that are not final, or the end of the pause for them.</summary>
    Votes = 2,

    /// <summary>The least time between two blocks, on a network with fast blocks.</summary>
    Spacing = 3,

    /// <summary>The oscillators.</summary>
    Bloom = 4,

    /// <summary>A sealer whose turn comes first.</summary>
    OlderSealer = 5,

    /// <summary>The date of the last block, which is ahead of this machine's clock.</summary>
    ParentDate = 6,

    /// <summary>The stored votes, which the node compares with its database and its definition.</summary>
    Store = 7,

    /// <summary>The blocks that the node is downloading.</summary>
    Sync = 8,

    /// <summary>This machine's clock, which has jumped or is ahead of the clocks of the peers or the cluster.</summary>
    Clock = 9,

    /// <summary>The votes on an amendment, after which no further block fits.</summary>
    Amendment = 10,

    /// <summary>The end of a pause that protects finality, as after a restore. The node's conditions say what ends the pause.</summary>
    Recovery = 11,

    /// <summary>The agent of the sealer's key, which has failed. The node's conditions name the cause.</summary>
    Signer = 12,
}
