using BloomCoin.Chain;

namespace BloomCoin.Peering.Relay;

/// <summary>Votes with another list hash than this node's.</summary>
/// <param name="Height">Their height.</param>
/// <param name="Definition">This node's definition at that time.</param>
public sealed record OtherList(int Height, NetworkDefinition Definition)
{
    /// <summary>Whether it still holds this node up: the height has not become final, and the definition is the same.</summary>
    public bool IsCurrent(int finalHeight, NetworkDefinition definition) => Height > finalHeight && ReferenceEquals(Definition, definition);
}
