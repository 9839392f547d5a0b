namespace BloomCoin.Simulation.Finality.Liveness;

/// <summary>What a <see cref="Cartel"/> does beside withholding its votes.</summary>
[Flags]
internal enum Tactics
{
    None = 0,

    /// <summary>Sends equal phases, so that every miner blooms at once and the difficulty rises.</summary>
    FalsePhases = 1,

    /// <summary>Splits the prepares with two blocks, and then sends a twin with a lower hash twice a second.</summary>
    Twins = 2,

    /// <summary>Gets a rival of each honest block to some sealers first. The rival loses, so the spacing never bars its sealer.</summary>
    Rivals = 4,

    /// <summary>Puts blocks on an honest one before that is committed.</summary>
    Overtaking = 8,

    /// <summary>
    /// Completes an old quorum of prepares just when the honest sealers begin to vote on a higher block. Where only one
    /// sealer gets that prepare, two others for the same height make the rest drop it.
    /// </summary>
    LateQuorums = 16,

    /// <summary>Sends different prepares to different sealers, some of them for blocks that do not exist.</summary>
    DoubleVotes = 32,

    /// <summary>Dates blocks as early or as late as the rules allow, while the clocks differ.</summary>
    Dates = 64,

    /// <summary>Announces blocks, and answers no request.</summary>
    WithheldBodies = 128,

    /// <summary>Holds four further, idle connections to each sealer, each with another nonce and a clock that is a minute behind.</summary>
    FalseClocks = 256,

    /// <summary>As <see cref="Twins"/>, but with 64 twins a second.</summary>
    TwinFlood = 512,

    /// <summary>All tactics that somebody has designed.</summary>
    All = 1023,

    /// <summary>Each liar is an <see cref="Improviser"/>, and payments also enter at a node that is no sealer.</summary>
    Improvised = 1024,
}
