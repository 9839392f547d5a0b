using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Gateway.Addresses;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Listening;
using BloomCoin.Gateway.Outbound;
using BloomCoin.Gateway.Phases;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace BloomCoin.Gateway;

/// <summary>Runs the gateway: the listener, outbound connections, features and heartbeats. Starts after the silo and stops before it.</summary>
internal sealed class GatewayHost(
    GatewayContext context,
    SessionRegistry sessions,
    MessageTable messages,
    PeerListener listener,
    Admission admission,
    ConfiguredPeers configured,
    OutboundPeers outbound,
    AddressRelay addresses,
    BanHeartbeat bans,
    DirectoryHeartbeat directory,
    CredentialRenewal credential,
    PeerConditions conditions,
    KeyConditions keyConditions,
    SaturationWatch saturation,
    SlowPeers slowPeers,
    TlsSupport tls,
    GatewayState state,
    IOptions<GatewayOptions> options) : BackgroundService
{
    private static readonly TimeSpan BeatEvery = TimeSpan.FromSeconds(1);

    /// <summary>The interval at which a gateway without a compute silo tries again to open.</summary>
    private static readonly TimeSpan OpenAgain = TimeSpan.FromSeconds(1);

    /// <summary>Cancelled first when the gateway stops: no connection is accepted or opened from then on.</summary>
    private readonly CancellationTokenSource _arriving = new();

    /// <summary>The address that peers connect to; null before the gateway is open.</summary>
    public IPEndPoint? LocalEndPoint => listener.LocalEndPoint;

    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        context.Sealer.GetReach = conditions.GetReach;
        if (tls.Obstacle is { } obstacle) context.Log.OffersNoTls(obstacle);
        await TryOpen();
        await base.StartAsync(cancellationToken);
    }

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        var wasOpen = state.IsOpen;
        state.IsOpen = false;
        await _arriving.CancelAsync();
        listener.Dispose();
        context.Log.Stopping(sessions.All.Count());
        await new Drain(context, sessions, messages.Features).Run(cancellationToken);
        CloseSessions();
        await base.StopAsync(cancellationToken);
        CloseSessions();   // again, because a connection may have been accepted just before the listener was closed
        if (wasOpen) await directory.End();
    }

    public override void Dispose()
    {
        _arriving.Cancel();   // a host that is disposed of without a stop
        base.Dispose();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!state.IsOpen)
        {
            await Task.Delay(OpenAgain, context.Time, stoppingToken);
            await TryOpen();
        }

        var arriving = _arriving.Token;
        await Loops.Join(
        [
            FollowDefinition(stoppingToken),
            listener.Run(arriving),
            configured.Run(arriving),
            outbound.Run(arriving),
            .. messages.Features.Select(feature => feature.Run(stoppingToken)),
            bans.Run(stoppingToken),
            directory.Run(stoppingToken),
            credential.Run(stoppingToken),
            RunTimer(stoppingToken),
        ], arriving);
    }

    /// <summary>
    /// Gets the tip, the bans and a credential, then listens. Does nothing while the Chain grain cannot start, because a gateway may be up
    /// before the compute silos or their database.
    /// </summary>
    private async Task TryOpen()
    {
        try
        {
            var tip = await context.Grains.GetGrain<IChainGrain>(0).GetTip();
            context.Tip.MoveTo(tip.Height, tip.Hash);
        }
        catch (Exception exception) when (exception is OrleansException or TimeoutException or StoreUnavailableException)
        {
            context.Log.NotOpenYet(exception.Message);
            return;
        }

        await Task.WhenAll(bans.Ask(), credential.Renew());
        listener.Bind();
        var endpoint = listener.LocalEndPoint!;
        if (options.Value.MaxPeers != 0) context.Listening = endpoint;
        await directory.Begin(endpoint);
        context.Log.Listening(endpoint);

        // Peers announce this node's addresses too; the address book must not offer them.
        await addresses.MarkOwn(endpoint);
        if (context.ExternalAddress != default) await addresses.MarkOwn(context.ExternalAddress.ToEndPoint());
        state.IsOpen = true;
    }

    private void CloseSessions()
    {
        foreach (var session in sessions.All) session.Connection.Close(DisconnectReason.ShuttingDown, "this node is stopping");
    }

    /// <summary>Tells the features of each new definition of the network.</summary>
    private async Task FollowDefinition(CancellationToken stopping)
    {
        for (var redefined = context.Network.Redefined; ;)
        {
            await redefined.WaitAsync(stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stopping.IsCancellationRequested) return;
            (redefined, context.RedefinedAt) = (context.Network.Redefined, context.Time.GetTimestamp());
            foreach (var feature in messages.Features) feature.OnRedefined();
            sessions.SignalChange();
        }
    }

    /// <summary>Checks the deadlines of all sessions and does the features' regular work once a second.</summary>
    private async Task RunTimer(CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(BeatEvery, context.Time);
        try
        {
            while (await timer.WaitForNextTickAsync(stopping))
            {
                foreach (var session in sessions.All) CheckDeadlines(session);
                admission.Beat();
                foreach (var feature in messages.Features) feature.Beat();
                context.Budgets.Beat();
                conditions.Beat();
                keyConditions.Beat();
                saturation.Beat();
                slowPeers.Beat();
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            context.Log.DeadlinesEnded();
        }
    }

    /// <summary>Checks one session. A bug that affects it must not end the deadlines of all others.</summary>
    private void CheckDeadlines(PeerSession session)
    {
        try
        {
            session.CheckDeadlines();
        }
        catch (Exception exception)
        {
            context.Log.SessionFailed(exception);
        }
    }
}

/// <summary>Whether this silo's gateway accepts peers. The node's readiness check reads it.</summary>
public sealed class GatewayState
{
    private volatile bool _isOpen;

    /// <summary>True from the time the gateway listens until it stops.</summary>
    public bool IsOpen
    {
        get => _isOpen;
        internal set => _isOpen = value;
    }
}

/// <summary>
/// Ends all sessions of a stopping gateway in order: features hand over their work, peers get the answers that they requested, and a connection
/// closes when neither side waits for the other.
/// </summary>
internal sealed class Drain(GatewayContext context, SessionRegistry sessions, IReadOnlyList<IPeerFeature> features)
{
    /// <summary>The maximum duration, after which connections are cut off. A peer that reads slowly must not delay an upgrade.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(20);

    /// <summary>The minimum duration, in which features finish the batches that they are collecting.</summary>
    private static readonly TimeSpan Gathering = 2 * PhaseInbox.Gathering;

    public async Task Run(CancellationToken cancellation)
    {
        var start = context.Time.GetTimestamp();
        using var timer = new PeriodicTimer(Look, context.Time);
        try
        {
            foreach (var feature in features) await feature.Drain();
            while (sessions.All.Any() && context.Time.GetElapsedTime(start) < Longest && await timer.WaitForNextTickAsync(cancellation))
            {
                if (context.Time.GetElapsedTime(start) < Gathering) continue;
                foreach (var session in sessions.All.Where(session => session.IsSettled))
                    session.Connection.Finish(DisconnectReason.ShuttingDown, "this node is stopping");
            }
        }
        catch (OperationCanceledException)
        {
            // The host does not wait any longer.
        }

        context.Log.Drained(sessions.All.Count(), context.Time.GetElapsedTime(start));
    }
}
