using System.Net.Http.Json;
using BloomCoin.Testing;

namespace BloomCoin.Benchmarks.Scale;

/// <summary>Clients that ask over HTTP for the balances of <see cref="ScaledCluster.Savings"/>, and check each.</summary>
internal sealed class QueryLoad(ScaledCluster cluster) : IGatewayLoad
{
    public const int ClientsOfAGateway = 24;

    private readonly HttpClient _http = new() { Timeout = Eventually.Limit };
    private NodeUnderTest[] _gateways = [];
    private int _asked;

    public Task Connect(int gateways)
    {
        _gateways = [.. cluster.Gateways.Take(gateways)];
        return cluster.CatchUp();
    }

    public Task<CompletedWork> Run(TimeSpan duration) => Run(_gateways.Select(gateway => gateway.Api("")), ClientsOfAGateway, duration);

    /// <summary>Runs a number of clients for each of some base addresses.</summary>
    public Task<CompletedWork> Run(IEnumerable<Uri> apis, int clients, TimeSpan duration) =>
        CompletedWork.Repeat(apis.SelectMany(api => Enumerable.Repeat(api, clients)), Ask, duration);

    public void Dispose() => _http.Dispose();

    private async Task Ask(Uri api)
    {
        var saved = cluster.Savings[Interlocked.Increment(ref _asked) % cluster.Savings.Count];
        var balance = await _http.GetFromJsonAsync<Answer>(new Uri(api, $"addresses/{saved.Address}"));
        if (balance.Total != saved.Amount) throw new InvalidOperationException($"{saved.Address} has {saved.Amount}, not {balance.Total}");
    }

    private readonly record struct Answer(ulong Total);
}
