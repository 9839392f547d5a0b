using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Addresses;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Listening;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Addresses;
using BloomCoin.Peering.Admission;
using BloomCoin.Peering.Outbound;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Outbound;

/// <summary>
/// The connections that this gateway has chosen to dial: whether an address may be dialled now, and what the address book learns from it.
/// </summary>
/// <remarks>At most one chosen peer is in a network. No dial goes to an address that is connected, banned, or this node's own.</remarks>
internal sealed class OutboundDials(
    GatewayContext context, SessionRegistry sessions, SessionHost host, Admission admission, BanView bans, AddressRelay addresses,
    Seeds seeds, GatewayOptions options, OutboundSettings settings, Action freed)
{
    /// <summary>The time limit for the answer of a peer that is dialled only to request addresses.</summary>
    private static readonly TimeSpan AnswerTime = TimeSpan.FromSeconds(30);

    /// <summary>How long an address is taken to lead to the node that has last answered there.</summary>
    private static readonly TimeSpan NodeStays = TimeSpan.FromMinutes(10);

    private readonly ConcurrentDictionary<NetworkAddress, OutboundDial> _dials = new();
    private readonly ConcurrentQueue<(OutboundDial Dial, TimeSpan Connected)> _ended = new();
    private readonly DialBackoffs _backoffs = CreateBackoffs(context);

    /// <summary>The addresses that the search for peers has refused to dial. Its reasons do not hold for an awaited seed.</summary>
    private readonly DialBackoffs _skipped = CreateBackoffs(context);

    private readonly IPEndPoint[] _configured =
        [.. options.Connect.Select(target => IPEndPoint.TryParse(target, out var endpoint) ? endpoint : null).OfType<IPEndPoint>()];

    /// <summary>The addresses at which a sealer has answered, with its node and the timestamp at which that connection ended.</summary>
    private readonly RecentMap<NetworkAddress, (string Node, long At)> _sealers = new(DialBackoffs.Limit);

    private NetworkDefinition? _definition;

    public bool HasPooled => _dials.Values.Any(dial => dial.Kind == OutboundKind.Pooled);

    /// <summary>Whether the query for a chosen peer excludes any network.</summary>
    public bool HasTakenGroups => TakenGroups().Count > 0;

    public bool Contains(NetworkAddress address) => _dials.ContainsKey(address);

    /// <summary>Returns the connections that count towards the limits. A sealer keeps one to each other sealer beyond them.</summary>
    public List<OutboundConnection> View()
    {
        var all = _dials.Values;
        var mesh = all.Where(dial => dial is { Kind: OutboundKind.Chosen or OutboundKind.Spare, Session.IsBetweenSealers: true })
            .DistinctBy(dial => dial.Session!.Trust.Key);
        return [.. all.Except(mesh).Select(dial => dial.View(context.Time))];
    }

    public void Close(NetworkAddress address, DisconnectReason reason, string detail) =>
        _dials.GetValueOrDefault(address)?.Close(reason, detail);

    /// <summary>Closes all connections, and completes when they have ended.</summary>
    public Task End()
    {
        foreach (var dial in _dials.Values) dial.Close(DisconnectReason.ShuttingDown, "this node is stopping");
        return Task.WhenAll(_dials.Values.Select(dial => dial.Ended));
    }

    /// <summary>Does what is due for the open connections.</summary>
    public async Task Beat()
    {
        if (!ReferenceEquals(_definition, context.Network.Definition))   // a new one may admit this node or its peers
        {
            _backoffs.Clear();
            _skipped.Clear();
        }

        _definition = context.Network.Definition;
        foreach (var dial in _dials.Values)
        {
            await ReportWhenDue(dial);
            CloseWhenAnswered(dial);
        }
    }

    /// <summary>Dials the sealers that only one other gateway reaches. The search would skip that gateway's addresses.</summary>
    public void DialWanted(CancellationToken stopping)
    {
        if (context.Links.Wanted is not { Count: > 0 } wanted) return;
        foreach (var address in wanted.Except(ListTaken())) Begin(address, OutboundKind.AwaitedSeed, stopping);
    }

    /// <summary>Starts the backoff of every address whose dial has ended, unless a new definition may have ended it.</summary>
    public void ProcessEnded()
    {
        while (_ended.TryDequeue(out var ended))
        {
            if (ended.Dial.Session is { Rank: PeerRank.Sealer } sealer)
                _sealers.Set(ended.Dial.Address, (sealer.Node, context.Time.GetTimestamp()));
            if (!ended.Dial.Redefined.IsCompleted) BackOff(_backoffs, ended.Dial.Address, ended.Connected);
        }
    }

    private static DialBackoffs CreateBackoffs(GatewayContext context) =>
        new(context.Time, context.Random, context.Network.Definition is null ? null : ReconnectBackoff.LongestWhenSealed);

    /// <summary>Dials sealers, and the seeds of their network, as often as configured peers: payments wait for them.</summary>
    private void BackOff(DialBackoffs backoffs, NetworkAddress address, TimeSpan connected)
    {
        backoffs.Ended(address, connected);
        if (_sealers.ContainsKey(address) || (!context.Membership.Keys.IsEmpty && seeds.Contains(address))) backoffs.Shorten(address);
    }

    /// <summary>
    /// Closes a connection that was opened for a GET_ADDR once the peer has answered and its own requests are answered too, or after
    /// <see cref="AnswerTime"/>.
    /// </summary>
    private void CloseWhenAnswered(OutboundDial dial)
    {
        if (dial.Kind != OutboundKind.AddressFetch || dial.Session is not { EstablishedAt: { } established } session) return;
        if ((addresses.Peers[session].HasAnswered && session.IsSettled) || context.Time.GetElapsedTime(established) >= AnswerTime)
            dial.Close(DisconnectReason.ExchangeOver, "the exchange of addresses is complete");
    }

    /// <summary>
    /// Creates a query that excludes taken and skipped addresses, those of other gateways and, for a connection to keep, the networks that
    /// already have one.
    /// </summary>
    public AddressQuery Query(bool isKept)
    {
        var elsewhere = context.Cluster.Outbound;
        IPEndPoint[] excluded = [.. ListTaken(), .. elsewhere, .. _skipped.Waiting.Select(address => address.ToEndPoint())];
        return new(1, isKept ? [.. TakenGroups()] : [], excluded, isKept)
        {
            OtherGroups = [.. elsewhere.Select(address => NetworkGroup.Of(NetworkAddress.From(address)))],
        };
    }

    /// <summary>Returns the connected, configured and recently dialled addresses.</summary>
    public IPEndPoint[] ListTaken()
    {
        List<IPEndPoint> peers =
        [
            .. sessions.Known.Where(session => session.Outbound).Select(session => session.Connection.Remote),
            .. _dials.Values.Select(dial => dial.EndPoint),
        ];

        // After reading the dials: a dial enters the queue of ended ones before it leaves the dials, so no address is missed between the
        // two.
        ProcessEnded();
        var waiting = _backoffs.Waiting.Select(address => address.ToEndPoint());
        return [.. peers, .. _configured, .. waiting];
    }

    /// <summary>Returns the networks of chosen and configured peers, except trusted ones: the sealers may all be in one network.</summary>
    private HashSet<ulong> TakenGroups() =>
    [
        .. sessions.Known.Where(session => session.Rank == PeerRank.Outbound)
            .Select(session => session.Connection.Remote)
            .Where(remote => !_dials.TryGetValue(NetworkAddress.From(remote), out var dial) || dial.Kind == OutboundKind.Chosen)
            .Concat(_dials.Values.Where(dial => dial.Kind == OutboundKind.Chosen && dial.Session?.Rank.IsTrusted() != true)
                .Select(dial => dial.EndPoint))
            .Select(peer => NetworkGroup.Of(peer.Address, context.Trusted))
            .Where(group => group != NetworkGroup.None),
    ];

    /// <summary>Starts to dial an address. Returns false if it must not be dialled.</summary>
    public bool Begin(IPEndPoint address, OutboundKind kind, CancellationToken stopping)
    {
        var dial = new OutboundDial(address, kind) { Redefined = context.Network.Redefined };
        var isAllowed = kind switch
        {
            OutboundKind.Chosen => MayChoose(address),
            OutboundKind.AwaitedSeed => !IsBanned(PeerAddress.AccountOf(address.Address)),
            _ => MayDial(address),
        };
        if (!isAllowed || !_dials.TryAdd(dial.Address, dial))
        {
            BackOff(kind == OutboundKind.AwaitedSeed ? _backoffs : _skipped, dial.Address, TimeSpan.Zero);
            return false;
        }

        dial.Ended = DialAndHold(dial, stopping);
        return true;
    }

    /// <summary>
    /// Checks what the address book does not know: bans, this node's own addresses, network shares, and nodes that are connected already.
    /// </summary>
    private bool MayDial(IPEndPoint address) =>
        !IsBanned(PeerAddress.AccountOf(address.Address))
        && !context.Cluster.Addresses.IsReported(address)
        && !IsCovered(NetworkAddress.From(address))
        && admission.MayDial(address.Address)
        && (context.Trusted.Contains(address.Address)
            || !sessions.AllEstablished.Any(session => !session.Rank.IsTrusted()
                && NetworkAddress.From(session.Connection.Remote).Address == NetworkAddress.From(address).Address));

    /// <summary>Returns whether an address leads to a sealer that has enough links. A cluster has an address for each gateway.</summary>
    private bool IsCovered(NetworkAddress address) => _sealers.TryGetValue(address, out var last)
        && context.Time.GetElapsedTime(last.At) < NodeStays && context.Links.CoversNode(last.Node);

    /// <summary>Where keys count, an address with an automatic ban is dialled, and must then prove a key of the network.</summary>
    private bool IsBanned(string account) =>
        context.Membership is { Keys.IsEmpty: false, Credential: not null } ? bans.IsBannedManually(account) : bans.IsBanned(account);

    /// <summary>
    /// Also checks that no other chosen peer is of this network. The address book excludes such networks from queries, but not from
    /// anchors.
    /// </summary>
    public bool MayChoose(IPEndPoint address) =>
        MayDial(address) && !TakenGroups().Contains(NetworkGroup.Of(address.Address, context.Trusted));

    /// <summary>Dials an address, runs the session, and reports the result to the address book.</summary>
    private async Task DialAndHold(OutboundDial dial, CancellationToken stopping)
    {
        await Task.Yield();   // does not delay the beat
        HeldSession? held = null;
        try
        {
            await addresses.Book.Trying(dial.EndPoint);
            var socket = await Dialer.Dial(dial.EndPoint, context.Time, stopping);
            held = await host.HoldOutbound(
                socket, dial.Kind == OutboundKind.Feeler, session => Begun(dial, session, stopping), stopping: stopping);
            if (held.Established is null && held.Reason != DisconnectReason.SelfConnection) seeds.Failed(dial.EndPoint, held.Cause);
        }
        catch (SocketException exception)
        {
            seeds.Failed(dial.EndPoint, new CloseCause(DisconnectReason.RemoteClosed, exception.Message));
            context.Log.AddressDead(dial.EndPoint, exception.Message);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            context.Log.OutboundEnded();
        }
        catch (Exception exception)
        {
            context.Log.OutboundDelayed(exception);
        }

        await Conclude(dial, held, stopping);
    }

    /// <summary>
    /// Attaches the session to its dial. If the gateway is stopping, the session may be too late for the general close, so it is closed
    /// here.
    /// </summary>
    private void Begun(OutboundDial dial, PeerSession session, CancellationToken stopping)
    {
        dial.Session = session;
        session.IsMaintained = dial.Kind is OutboundKind.Chosen or OutboundKind.Spare or OutboundKind.AwaitedSeed;
        if (bans.IsBanned(session.Account)) session.Trust.RefuseStranger(AdmissionRefusal.Banned.ToCause());
        if (stopping.IsCancellationRequested) dial.Close(DisconnectReason.ShuttingDown, "this node is stopping");
    }

    private async Task Conclude(OutboundDial dial, HeldSession? held, CancellationToken stopping)
    {
        _ended.Enqueue((dial, held?.Established ?? TimeSpan.Zero));
        _dials.TryRemove(dial.Address, out _);
        if (stopping.IsCancellationRequested) return;   // the connection did not end because of the peer
        try
        {
            var book = addresses.Book;
            if (held?.Established is null)
            {
                if (held?.Reason != DisconnectReason.SelfConnection) await book.Failed(dial.EndPoint);
                return;
            }

            if (dial.Reported is null) await book.Good(dial.EndPoint, (ulong)held.Services, isHeld: false);
            await book.Left(dial.EndPoint);
            if (dial.Redefined.IsCompleted) freed();
        }
        catch (Exception exception)
        {
            context.Log.OutboundDelayed(exception);
        }
    }

    /// <summary>
    /// Tells the address book that the handshake succeeded, later that the peer is an anchor, and then regularly that the connection still
    /// exists.
    /// </summary>
    private async Task ReportWhenDue(OutboundDial dial)
    {
        if (dial.Session is not { EstablishedAt: { } established } session || dial.Kind == OutboundKind.Feeler) return;
        var isHeld = dial.Kind is OutboundKind.Chosen or OutboundKind.AwaitedSeed
            && context.Time.GetElapsedTime(established) >= settings.WorthKeepingAfter;
        var isDue = dial.Reported is not { } reported || isHeld != dial.IsKnownAsHeld
            || context.Time.GetElapsedTime(reported) >= settings.ReportEvery;
        if (!isDue) return;
        await addresses.Book.Good(dial.EndPoint, (ulong)session.Peer!.Services, isHeld);
        (dial.Reported, dial.IsKnownAsHeld) = (context.Time.GetTimestamp(), isHeld);
    }
}
