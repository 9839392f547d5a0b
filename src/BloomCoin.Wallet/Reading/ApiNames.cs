namespace BloomCoin.Wallet.Reading;

/// <summary>The fixed names by which programs reach a node's API.</summary>
internal static class ApiNames
{
    public const string Prefix = "api/v1/";

    public const string TokenVariable = "BLOOM_TOKEN";

    /// <summary>Not BLOOM_NETWORK, which a node takes for its misplaced setting Bloom:Network.</summary>
    public const string NetworkVariable = "BLOOM_GENESIS";
}
