using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Client.Facts;

/// <summary>Converts network definitions. bloom compiles this file too, because a reference to the library would bring Orleans.</summary>
internal static class NetworkConversion
{
    extension(NetworkFacts)
    {
        public static NetworkFacts Of(ChainParameters network) => new(
            network.Name,
            network.GenesisHash.ToString(),
            UtcTime.Format(network.Genesis.Header.Timestamp),
            network.BlockSeconds,
            network.Definition is { } definition ? Convert(definition, 1) : null,
            [.. (network.Definition?.Changes ?? []).Select(change => Convert(network.Definition!, change))],
            network.Definition?.Seeds ?? [])
        {
            Symbol = network.Symbol,
            Members = network.Definition?.Members?.Select(key => key.ToString()).ToList(),
            Reward = network.Definition?.Reward,
            Allocations = network.GenesisTransaction?.Outputs.Select(output => Convert(network.Definition!, output)).ToList(),
            IdleTime = network.Definition?.IdleTime,
            MinBlockTimeMs = network.Definition?.MinBlockTimeMs,
            FeeRate = network.Definition?.FeeRate,
            ClaimsFrom = network.Definition?.ClaimsFrom,
            SignersFrom = network.Definition?.SignersFrom,
        };
    }

    extension(SignersFacts)
    {
        /// <param name="signers">The signers; null returns null.</param>
        /// <param name="height">The height of the block that has set them.</param>
        internal static SignersFacts? Of(SignerSet? signers, int? height = null) =>
            signers is null ? null : new(signers.Threshold, [.. signers.Keys.Select(key => key.ToString())], height);
    }

    private static AllocationFacts Convert(NetworkDefinition network, TransactionOutput allocation) =>
        new(allocation.Address.ToString(), allocation.Amount)
        {
            Signers = SignersFacts.Of(network.FirstSigners.GetValueOrDefault(allocation.Address), height: 0),
        };

    private static SealersFacts Convert(NetworkDefinition network, SealerChange change) =>
        Convert(network, change.Height) with { Reward = change.Reward, FeeRate = change.FeeRate, Parent = change.Parent?.ToString() };

    private static SealersFacts Convert(NetworkDefinition network, int height)
    {
        var (keys, list) = (network.SealersAt(height), SealerList.At(network, height));
        return new(height, [.. keys.Select(key => key.ToString())], list?.Quorum ?? NetworkDefinition.SmallestQuorum(keys.Count))
        {
            Quorum = list?.Quorum,
            MayLie = list?.MayLie,
        };
    }
}
