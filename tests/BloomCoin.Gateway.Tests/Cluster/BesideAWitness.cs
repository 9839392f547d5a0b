using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Cluster;

/// <summary>
/// Base class for tests against the reference gateway. An honest peer stays connected during each test and must get all its answers
/// (docs/internals/scenarios.md).
/// </summary>
public abstract class BesideAWitness(ReferenceGateway gateway) : IAsyncLifetime
{
    private HonestWitness? _witness;

    private protected GatewayCluster Gateway { get; } = gateway.Cluster;

    public async ValueTask InitializeAsync() =>
        _witness = await Gateway.Witness(ScriptedPeer.NewAddress().ToString());

    public async ValueTask DisposeAsync()
    {
        await _witness!.DisposeAsync();
        GC.SuppressFinalize(this);
    }
}
