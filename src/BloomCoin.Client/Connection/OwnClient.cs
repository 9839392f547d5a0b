using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Messaging;

namespace BloomCoin.Client.Connection;

/// <summary>Decides whether the application's own Orleans client leads to the node, and so is shared.</summary>
/// <remarks>This is decided at the start, because code can name the node after the services were added. Tests: SetUpTests.</remarks>
internal sealed partial class OwnClient
{
    private readonly IServiceProvider _host;
    private readonly BloomClientOptions _node;
    private readonly Lazy<bool> _isShared;

    public OwnClient(
        IServiceProvider host, IOptions<StaticGatewayListProviderOptions> own, IOptions<BloomClientOptions> node, SeparateConnection ours,
        QuietLog log)
    {
        (_host, _node, Ours) = (host, node.Value, ours.Services);
        NamesNode = _node.ConnectionString is null && _node.Addresses().Any(gateway => own.Value.Gateways.Exists(uri =>
            uri.Port == gateway.Port && IsSameHost(uri.DnsSafeHost, gateway.Host)));
        _isShared = new(() =>
        {
            if (!NamesNode && !FindsNode()) return false;
            log.Begin();
            return true;
        });
    }

    /// <summary>The services of the library's own connection, which have the settings for the node.</summary>
    public IServiceProvider Ours { get; }

    /// <summary>Whether the client's fixed list has a gateway of the node.</summary>
    public bool NamesNode { get; }

    /// <summary>Whether the client names the node, or finds it by its own means, such as a membership table.</summary>
    public bool IsShared => _isShared.Value;

    private bool IsSameHost(string one, string other) => one.Equals(other, StringComparison.OrdinalIgnoreCase)
        || Ask(async () => (await NamedGateways.Resolve(one)).Intersect(await NamedGateways.Resolve(other)).Any());

    /// <remarks>Equal ids prove nothing, because all nodes have the same by default. A client with other ids is not asked.</remarks>
    private bool FindsNode()
    {
        var (own, node) = (IdsOf(_host), IdsOf(Ours));
        if (own.ClusterId != node.ClusterId && own.ServiceId != node.ServiceId) return false;
        var (theirs, ours) = (_host.GetRequiredService<IGatewayListProvider>(), Ours.GetRequiredService<IGatewayListProvider>());
        return Ask(async () => (await List(theirs)).Intersect(await List(ours)).Any());

        static ClusterOptions IdsOf(IServiceProvider services) => services.GetRequiredService<IOptions<ClusterOptions>>().Value;

        static async Task<IEnumerable<string>> List(IGatewayListProvider provider)
        {
            await provider.InitializeGatewayListProvider();
            return (await provider.GetGateways()).Select(gateway => gateway.Authority);
        }
    }

    /// <summary>Blocks, because a container creates its services synchronously. Without an answer, the clients stay apart.</summary>
    private bool Ask(Func<Task<bool>> question)
    {
        try
        {
            return Task.Run(question).WaitAsync(_node.ConnectTimeout, TimeProvider.System).GetAwaiter().GetResult();
        }
        catch (Exception failure)
        {
            var log = _host.GetRequiredService<ILogger<OwnClient>>();
            LogUndecided(log, failure);
            return false;
        }
    }

    [LoggerMessage(5003, LogLevel.Warning, "The gateways of the application's Orleans client could not be compared with the node's")]
    private static partial void LogUndecided(ILogger log, Exception failure);
}
