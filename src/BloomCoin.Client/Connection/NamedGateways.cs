using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Messaging;

namespace BloomCoin.Client.Connection;

/// <summary>Provides the configured gateways. Resolves host names at every refresh, because a node may move to another address.</summary>
internal sealed class NamedGateways(IOptions<BloomClientOptions> options, IOptions<GatewayOptions> refresh) : IGatewayListProvider
{
    private IList<Uri> _last = [];

    public TimeSpan MaxStaleness => refresh.Value.GatewayListRefreshPeriod;

    public bool IsUpdatable => true;

    public Task InitializeGatewayListProvider() => Task.CompletedTask;

    public async Task<IList<Uri>> GetGateways()
    {
        var found = new List<Uri>();
        foreach (var gateway in options.Value.Addresses())
        {
            foreach (var address in await Resolve(gateway.Host))
            {
                found.Add(new IPEndPoint(address, gateway.Port).ToGatewayUri());
            }
        }

        return _last = found.Count > 0 ? found : _last;   // keep the last addresses while the name service fails
    }

    public static async Task<IPAddress[]> Resolve(string host)
    {
        try
        {
            return await Dns.GetHostAddressesAsync(host);
        }
        catch (SocketException)
        {
            return [];   // skip an unknown name; if no gateway is left, connecting fails with an error
        }
    }
}
