namespace BloomCoin.Grains.Tests.Support;

/// <summary>One cluster for all tests of a class. Each of them gets a number, from which it makes its own addresses or heights.</summary>
public sealed class SharedCluster : IAsyncLifetime
{
    private int _tests;

    internal ChainCluster Cluster { get; private set; } = null!;

    public int NextTest() => ++_tests;

    public async ValueTask InitializeAsync() => Cluster = await ChainCluster.Start();

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();
}
