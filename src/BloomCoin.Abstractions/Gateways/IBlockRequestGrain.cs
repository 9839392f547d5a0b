namespace BloomCoin.Abstractions.Gateways;

/// <summary>Shares the requests of waiting sealers among the gateways. Key: 0; the same activation as <see cref="IChainGrain"/>.</summary>
[Alias("block-requests.v1"), SilosOnly]
internal interface IBlockRequestGrain : IGrainWithIntegerKey
{
    /// <summary>Puts a verified request into <see cref="FinalityView.BlockRequest"/>. Called every 2 s while a sealer waits.</summary>
    [Alias("add")]
    Task AddBlockRequest(byte[] request);
}
