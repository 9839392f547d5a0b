using System.Net.Http.Json;
using BloomCoin.Api;
using BloomCoin.Testing;

namespace BloomCoin.Benchmarks.Scale;

/// <summary>Clients that ask over HTTP for the balances of <see cref="ScaledCluster.Savings"/>, and check each.</summary>
internal sealed class QueryLoad(ScaledCluster cluster) : IGatewayLoad
{
    private const int ClientsOfAGateway = 24;

    private readonly HttpClient _http = new() { Timeout = Eventually.Limit };
    private NodeUnderTest[] _gateways = [];
    private int _asked;

    public Task Connect(int gateways)
    {
        _gateways = [.. cluster.Gateways.Take(gateways)];
        return cluster.CatchUp();
    }

    public Task<CompletedWork> Run(TimeSpan duration) =>
        CompletedWork.Repeat(_gateways.SelectMany(gateway => Enumerable.Repeat(gateway, ClientsOfAGateway)), Ask, duration);

    public void Dispose() => _http.Dispose();

    private async Task Ask(NodeUnderTest gateway)
    {
        var saved = cluster.Savings[Interlocked.Increment(ref _asked) % cluster.Savings.Count];
        var balance = await _http.GetFromJsonAsync(gateway.Api($"addresses/{saved.Address}"), ApiJson.Default.BalanceFacts);
        if (balance!.Total != saved.Amount) throw new InvalidOperationException($"{saved.Address} has {saved.Amount}, not {balance.Total}");
    }
}
