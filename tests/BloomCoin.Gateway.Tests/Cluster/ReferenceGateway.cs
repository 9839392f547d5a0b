using BloomCoin.Gateway.Tests.Cluster;

[assembly: AssemblyFixture(typeof(ReferenceGateway))]
[assembly: BloomCoin.NeedsLinux("peers on many loopback addresses, TLS between peers, and the buffers of its sockets")]

namespace BloomCoin.Gateway.Tests.Cluster;

/// <summary>The gateway that most tests share. It holds the whole reference chain, and its tip does not change.</summary>
public sealed class ReferenceGateway : IAsyncLifetime
{
    private GatewayCluster? _cluster;

    internal GatewayCluster Cluster => _cluster!;

    public async ValueTask InitializeAsync() => _cluster = await GatewayCluster.Start(ReferenceChain.TipHeight, maxConnections: 1000);

    public ValueTask DisposeAsync() => _cluster!.DisposeAsync();
}
