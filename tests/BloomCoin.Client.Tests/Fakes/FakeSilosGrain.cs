using BloomCoin.Abstractions;
using Orleans.Concurrency;

namespace BloomCoin.Client.Tests.Fakes;

[StatelessWorker(1)]
internal sealed class FakeSilosGrain(FakeNode node, ILocalSiloDetails silo) : Grain, ISilosGrain
{
    public Task<ActiveSilo[]> List() => Task.FromResult<ActiveSilo[]>([new(silo.SiloAddress, silo.Name, DateTimeOffset.UnixEpoch)]);

    public Task<SiloNetwork> GetNetwork() =>
        Task.FromResult(new SiloNetwork(node.Network, $"{node.Best[0]}", $"{silo.GatewayAddress.Endpoint}") { Members = [silo.SiloAddress] });
}
