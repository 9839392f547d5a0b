using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Gateway.Sessions;
using Microsoft.Extensions.Options;

namespace BloomCoin.Gateway.Listening;

/// <summary>
/// Reports this gateway's connections to the directory of gateways, every two seconds and earlier after many changes, and learns about the
/// other gateways from the answer.
/// </summary>
/// <remarks>While the directory cannot be reached, the last answer stays valid, and this gateway limits its own connections.</remarks>
internal sealed class DirectoryHeartbeat(
    GatewayContext context, SessionRegistry sessions, Admission admission, PeerShedding shedding, SealerLinks links,
    IOptions<GatewayOptions> options)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    /// <summary>The minimum time between two reports.</summary>
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(200);

    private readonly Lock _learning = new();
    private string[] _addresses = [];

    /// <summary>The links in the last report.</summary>
    private SealerLink[] _links = [];

    private IGatewayDirectoryGrain Directory => context.Grains.GetGrain<IGatewayDirectoryGrain>(IGatewayDirectoryGrain.Key);

    /// <summary>Registers this gateway. Call it before the first connection, because the others must know its nonce to recognise it.</summary>
    public Task Begin(IPEndPoint listening)
    {
        _addresses = [.. AddressesOf(listening)];
        return Report();
    }

    public async Task Run(CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(Look, context.Time);
        try
        {
            var reported = context.Time.GetTimestamp();
            while (await timer.WaitForNextTickAsync(stopping))
            {
                var isDue = admission.HasChanged || context.Time.GetElapsedTime(reported) >= Period;
                if (!isDue && links.List().SequenceEqual(_links)) continue;
                reported = context.Time.GetTimestamp();
                await Report();
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            context.Log.DirectoryEnded();
        }
    }

    /// <summary>Unregisters this gateway after its last connection has ended. If the call fails, the directory notices after ten seconds.</summary>
    public async Task End()
    {
        try
        {
            await Directory.Leave(context.Silo);
        }
        catch (Exception exception)
        {
            context.Log.DirectoryUnavailable(exception);
        }
    }

    /// <summary>Applies the directory's view, which arrives as the answer to a report or as a push when gateways join or leave.</summary>
    public void Take(ClusterView view)
    {
        if (Learn(view))
        {
            var networks = view.OtherNetworks.ToDictionary(network => network.Network, network => network.Connections);
            admission.Learn(view.OtherConnections, networks);
            shedding.Apply(view);
            links.Follow(view.Links);
        }

        foreach (var (network, count) in view.Drop) admission.Drop(network, count);
    }

    /// <summary>Adopts only the nonce of the newest view, because each change of the nonce closes connections.</summary>
    /// <returns>True if the view's number of connections is complete enough to use.</returns>
    private bool Learn(ClusterView view)
    {
        using var locked = _learning.EnterScope();
        var isUsable = context.Cluster.Learn(view);
        if (context.Cluster.Nonce != 0) context.Nonce = context.Cluster.Nonce;
        return isUsable;
    }

    private async Task Report()
    {
        try
        {
            var (connections, networks) = admission.Report();
            _links = links.List();
            Take(await Directory.Report(new GatewayReport(
                context.Silo, context.Nonce, _addresses, connections, [.. networks.Select(network => new NetworkCount(network.Key, network.Value))])
            {
                Trusted = options.Value.Trusted,
                Links = _links,
                Outbound = [.. sessions.KnownEstablished.Where(session => session.Outbound).Select(session => session.Connection.Remote)],
                HasContact = sessions.HasContact,
            }));
        }
        catch (Exception exception)
        {
            context.Log.DirectoryUnavailable(exception);
        }
    }

    /// <summary>Returns the addresses that reach this gateway from other machines, for which a loopback or wildcard address would be useless.</summary>
    private IEnumerable<string> AddressesOf(IPEndPoint listening)
    {
        var address = listening.Address;
        if (!IPAddress.IsLoopback(address) && !address.Equals(IPAddress.Any) && !address.Equals(IPAddress.IPv6Any)) yield return listening.ToString();
        if (options.Value.ExternalAddress is { } external) yield return external;
    }
}
