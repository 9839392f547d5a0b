using BloomCoin.Chain;

namespace BloomCoin.Abstractions.Gateways;

/// <summary>Lets all gateways prove the same node ID. Key: 0; the same activation as <see cref="IChainGrain"/>.</summary>
[Alias("node-id.v1"), SilosOnly]
internal interface INodeIdGrain : IGrainWithIntegerKey
{
    /// <summary>Returns the seed of the ID's private key. Called when <see cref="FinalityView.NodeId"/> changes.</summary>
    [Alias("seed")]
    Task<Hash256?> GetIdSeed();
}
