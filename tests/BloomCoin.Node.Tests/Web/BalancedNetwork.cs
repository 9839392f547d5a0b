using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Finality;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Web.Tests;

namespace BloomCoin.Node.Tests.Web;

/// <summary>Three sealers with fast blocks behind a balancer, with the examples of deploy/proxy, but without HTTPS.</summary>
/// <remarks>A test needs the traits Proxies and Time. The sealers trust each other only for their keys.</remarks>
[UnsupportedOSPlatform("windows")]
internal sealed class BalancedNetwork : IAsyncDisposable
{
    /// <summary>The sealer that can be far away, or be killed.</summary>
    public const int Last = 2;

    /// <summary>The units of each coin of <see cref="Payer"/>.</summary>
    public const ulong Coin = 100_000_000_000;

    private ProxyProcess? _proxy;

    private BalancedNetwork(int coins) => Sealers = new RelayedNetwork(nodes: 3, definition => definition with
    {
        MinBlockTimeMs = 200,
        Allocations = [.. Enumerable.Repeat(new TransactionOutput(Coin, definition.Sealers[0]), coins)],
    })
    { Trust = "Trusted=" };

    public RelayedNetwork Sealers { get; }

    /// <summary>The key that owns all coins.</summary>
    public PrivateKey Payer => Sealers.Files.Keys[0];

    public string PayerFile => Sealers.Files.KeyPath(0);

    /// <summary>The proxy, as in http://127.0.0.1:1234. The nodes accept <see cref="NodeProcess.Token"/>.</summary>
    public Uri Address => _proxy!.Address;

    /// <summary>Starts the network, and returns when all sealers are connected and current.</summary>
    /// <param name="proxy">"nginx" or "Caddy".</param>
    /// <param name="coins">The number of the payer's coins.</param>
    /// <param name="distance">The delay of each message between the last sealer and the others.</param>
    /// <param name="isLastProcess">Whether the last sealer runs as a process, so that it can be killed.</param>
    public static async Task<BalancedNetwork> Start(string proxy, int coins = 1, TimeSpan distance = default, bool isLastProcess = false)
    {
        var network = new BalancedNetwork(coins);
        try
        {
            var sealers = network.Sealers;
            sealers.MoveAway(Last, distance);
            foreach (var number in sealers.All)
            {
                var settings = BehindProxy(sealers.SettingsOf(number));
                sealers[number] = number == Last && isLastProcess ? await NodeProcess.Start(settings) : await HostedNode.Start(settings);
            }

            await network.AwaitCurrent();
            network._proxy = await ProxyProcess.Several(proxy, [.. sealers.All.Select(number => sealers[number].Ports.HttpEndpoint)]);
            return network;
        }
        catch
        {
            await network.DisposeAsync();
            throw;
        }
    }

    /// <summary>Adds the settings that the examples ask for.</summary>
    public static NodeSettings BehindProxy(NodeSettings settings) => settings with
    {
        More = [.. settings.More, $"--Bloom:Http:Token={NodeProcess.Token}", "--Bloom:Http:TrustedProxies:0=127.0.0.1/32"],
    };

    public Task KillLast() => ((NodeProcess)Sealers[Last]).Kill();

    /// <summary>Starts the killed sealer again, on its store and ports.</summary>
    public async Task RestartLast()
    {
        var ports = Sealers[Last].Ports;
        await Sealers.Stop(Last);
        Sealers[Last] = await NodeProcess.Start(BehindProxy(Sealers.SettingsOf(Last)), ports);
        await AwaitCurrent();
    }

    public async ValueTask DisposeAsync()
    {
        if (_proxy is not null) await _proxy.DisposeAsync();
        await Sealers.DisposeAsync();
    }

    private async Task AwaitCurrent()
    {
        foreach (var number in Sealers.All)
        {
            using var api = new ApiClient(new Uri($"http://{Sealers[number].Ports.HttpEndpoint}"));
            await Eventually.True($"sealer {number} has both others, and is current", async () =>
            {
                using var answer = await api.Send(HttpMethod.Get, "peers");
                return answer.IsSuccessStatusCode && !answer.Headers.Contains("Bloom-Behind")
                    && (await ApiClient.Read(answer, Api.ApiJson.Default.PeersFacts)).Peers.Count >= 2;
            });
        }
    }
}
