using BloomCoin.Chain;

namespace BloomCoin.Peering.Relay;

/// <summary>A sign that a peer has another definition. Usually it has adopted an amendment a moment earlier.</summary>
/// <param name="Own">This node's definition at that time.</param>
/// <param name="Since">The timestamp of the first such sign under that definition.</param>
public sealed record OtherDefinition(NetworkDefinition? Own, long Since)
{
    /// <summary>The time in which the peer's proof is expected. Until then there is neither a penalty nor an alarm.</summary>
    public static readonly TimeSpan ProofTimeout = TimeSpan.FromSeconds(5);
}
