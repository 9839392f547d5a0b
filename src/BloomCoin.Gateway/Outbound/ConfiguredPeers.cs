using System.Net;
using System.Net.Sockets;
using BloomCoin.Abstractions;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Listening;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Outbound;
using BloomCoin.Peering.Protocol;
using Microsoft.Extensions.Options;

namespace BloomCoin.Gateway.Outbound;

/// <summary>Maintains a connection to each peer in <see cref="GatewayOptions.Connect"/>, unless an operator has banned it.</summary>
/// <remarks>In a cluster, a gateway leaves a sealer to the other gateways while those have enough links to it.</remarks>
internal sealed class ConfiguredPeers(
    GatewayContext context, SessionRegistry sessions, SessionHost host, BanView bans, IOptions<GatewayOptions> options)
{
    private readonly OutboundConnector[] _connectors =
    [
        .. options.Value.Connect.Select(target => new OutboundConnector(HostAndPortAttribute.Parse(target), sessions, host, bans, context)),
    ];

    /// <summary>The peers that are not this node itself.</summary>
    public IEnumerable<OutboundConnector> Peers => _connectors.Where(connector => !connector.IsOwn);

    /// <summary>The peers that are not connected, although they were dialled.</summary>
    public IEnumerable<MissingPeer> Missing => _connectors.Select(connector => connector.Missing).OfType<MissingPeer>();

    public Task Run(CancellationToken stopping) => Loops.Join([.. _connectors.Select(connector => connector.Run(stopping))], stopping);
}

/// <summary>Maintains the connection to one configured peer: dials it, runs the session, waits, and dials again.</summary>
internal sealed class OutboundConnector(
    DnsEndPoint target, SessionRegistry sessions, SessionHost host, BanView bans, GatewayContext context)
{
    /// <summary>For this long after the target has led to this node itself, its other addresses are preferred.</summary>
    private static readonly TimeSpan AvoidOwn = TimeSpan.FromSeconds(20);

    /// <summary>The interval at which a gateway that stands by notices that its plan has expired.</summary>
    private static readonly TimeSpan LookAgain = TimeSpan.FromSeconds(1);

    private readonly string _name = Chain.HostAndPort.Format(target.Host, target.Port);
    private readonly OncePerMinute _logFailure = new(context.Time);
    private volatile MissingPeer? _missing;
    private volatile RedialPolicy? _policy;
    private volatile PeerSession? _session;
    private volatile bool _isOwn;
    private bool _hasLedElsewhere;
    private long? _metItself;

    /// <summary>The addresses to which the target last resolved.</summary>
    private IPEndPoint[] _addresses = [];

    public DnsEndPoint Target => target;

    /// <summary>The established session; null while there is none.</summary>
    public PeerSession? Session => _session;

    /// <summary>Whether the target has only ever led to this node itself. It is still dialled, because it may be a balancer.</summary>
    public bool IsOwn => _isOwn;

    /// <summary>Why the peer is not connected; null while it is, and before the first attempt has failed.</summary>
    public MissingPeer? Missing => _isOwn ? null : _missing;

    /// <inheritdoc cref="RedialPolicy.WasTried"/>
    public bool WasTried => _policy?.WasTried == true;

    private bool HasVotes => context.Network.Definition?.HasVotes == true;

    public async Task Run(CancellationToken stopping)
    {
        try
        {
            Reset();
            while (true)
            {
                await StandBy(stopping);
                var redefined = context.Network.Redefined;
                var wait = await DialAndHold(stopping);
                context.Log.DialAgain(target.Host, target.Port, wait);
                await redefined.WaitAsync(wait, context.Time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                stopping.ThrowIfCancellationRequested();
                if (redefined.IsCompleted) _policy!.OnRedefined();
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            context.Log.DiallingEnded(target.Host, target.Port);
        }
    }

    /// <summary>Waits while other links cover the target.</summary>
    /// <remarks>
    /// The target is then neither missing nor tried. So a sealer that starts takes no report of this gateway for the peer's absence, and
    /// asks the gateways to dial.
    /// </remarks>
    private async Task StandBy(CancellationToken stopping)
    {
        for (var changed = context.Links.Changed; context.Links.CoversTarget(_name); changed = context.Links.Changed)
        {
            Reset();
            await changed.WaitAsync(LookAgain, context.Time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stopping.ThrowIfCancellationRequested();
            Reset();   // a policy counts its time from its creation
        }
    }

    private void Reset() => (_policy, _missing, _session) = (new RedialPolicy(context.Random, context.Time), null, null);

    /// <returns>The pause before the next attempt.</returns>
    private async Task<TimeSpan> DialAndHold(CancellationToken stopping)
    {
        var begun = context.Time.GetTimestamp();
        try
        {
            if (await Dial(stopping) is not { } socket) return NoteOwn(begun);
            var held = await host.HoldOutbound(
                socket, begun: session => (session.IsMaintained, session.Target) = (true, _name), onEstablished: NoteReached,
                stopping: stopping);
            if (held.Reason == DisconnectReason.ExtraOutbound)
            {
                Reset();
                return TimeSpan.Zero;
            }

            if (held.Reason == DisconnectReason.SelfConnection) return NoteOwn(begun);
            Miss(held.Established is null ? begun : context.Time.GetTimestamp(), held.Cause);

            // A proxy in front of a node that is down accepts the connection, and closes it without a word.
            return HasVotes && held is { Established: null, Services: NodeServices.None, Reason: DisconnectReason.RemoteClosed }
                ? _policy!.EndUnansweredAttempt()
                : _policy!.EndAttempt(held.Established ?? TimeSpan.Zero);
        }
        catch (SocketException exception)
        {
            var isFirst = _missing is null;
            Miss(begun, new CloseCause(DisconnectReason.RemoteClosed, exception.Message));
            if (_logFailure.TryTake() || isFirst || !HasVotes) context.Log.DialFailed(target.Host, target.Port, exception.Message);
            if (HasVotes) return _policy!.EndUnansweredAttempt();
        }
        catch (Exception exception) when (exception is not OperationCanceledException)
        {
            _session = null;
            context.Log.SessionFailed(exception);
        }

        return _policy!.EndAttempt(TimeSpan.Zero);
    }

    /// <summary>Handles an attempt that has led to this node itself, and returns the pause before the next one.</summary>
    private TimeSpan NoteOwn(long begun)
    {
        _metItself = context.Time.GetTimestamp();
        if (_hasLedElsewhere || !Array.TrueForAll(_addresses, context.Cluster.Addresses.Contains))
        {
            Miss(begun, _missing?.Cause ?? new CloseCause(DisconnectReason.SelfConnection, "it leads to this node itself"));
        }
        else if (!_isOwn)
        {
            context.Log.DialsItself(target.Host, target.Port);
            (_isOwn, _missing) = (true, null);
            sessions.SignalChange();   // a sealer that has just started waits for this news
        }

        return _policy!.EndAttempt(TimeSpan.Zero);
    }

    private void NoteReached(PeerSession session)
    {
        (_missing, _session, _hasLedElsewhere, _isOwn) = (null, session, true, false);
        _policy!.NoteReached();
        sessions.SignalChange();   // a sealer that has just started waits for this news
    }

    private void Miss(long since, CloseCause cause) =>
        (_missing, _session) = (new MissingPeer(target, _missing?.Since ?? since, cause), null);

    /// <summary>Connects to the first address of the target that answers; returns null if this node's gateways report them all.</summary>
    private async Task<Socket?> Dial(CancellationToken stopping)
    {
        var own = context.Cluster.Addresses;
        var resolved = await Dns.GetHostAddressesAsync(target.Host, stopping);
        _addresses = Array.ConvertAll(resolved, address => new IPEndPoint(address, target.Port));
        var open = Array.FindAll(_addresses, address => !own.IsReported(address));
        if (open.Length == 0) return null;
        open = Array.FindAll(open, address => !bans.IsBannedManually(PeerAddress.AccountOf(address.Address)));
        if (open.Length == 0) throw new SocketException((int)SocketError.AccessDenied, BanView.ByOperator);
        var others = Array.FindAll(open, address => !own.Contains(address));
        if (others.Length > 0) _isOwn = false;
        if (others.Length > 0 && _metItself is { } met && context.Time.GetElapsedTime(met) < AvoidOwn) open = others;

        // An address can accept connections and still lead to no node, so after a failure any address may come first.
        if (_missing is not null) context.Random.Shuffle(open);
        return await Dialer.Dial(open.Select(address => address.Address), target.Port, context.Time, stopping);
    }
}
