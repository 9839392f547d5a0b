namespace BloomCoin.Simulation.Network;

/// <summary>The ways in which a node can harm others.</summary>
public enum Attack
{
    None,

    /// <summary>Announces each block and each transaction as soon as it hears of it, and never sends one.</summary>
    Withholding,

    /// <summary>Downloads old blocks from all its peers without end.</summary>
    Flooding,

    /// <summary>Fills the address tables of others with hostile addresses, so that they connect to hostile nodes.</summary>
    Advertising,

    /// <summary>Sends transactions whose signatures are wrong.</summary>
    Forging,

    /// <summary>Sends phases that no miner has, with a coherence that they really have.</summary>
    Lying,
}
