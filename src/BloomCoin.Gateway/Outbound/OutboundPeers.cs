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
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace BloomCoin.Gateway.Outbound;

/// <summary>
/// Maintains the outbound connections that are not configured. Once a second the policy decides how many connections are missing, and the address
/// book selects the addresses to dial.
/// </summary>
/// <remarks>
/// After a start, anchors are dialled first, so that an attacker who fills the address book while the node is down does not choose its peers.
/// At most one connection goes to a network, and none to an address that is connected, banned, or this node's own.
/// </remarks>
internal sealed partial class OutboundPeers
{
    /// <summary>The maximum number of dials that one beat begins.</summary>
    private const int MaxStepsPerBeat = 16;

    /// <summary>The number of anchors that are dialled first, as in Bitcoin Core.</summary>
    private const int MaxAnchors = 2;

    /// <summary>The gateway requests addresses from peers while the address book has fewer than this.</summary>
    private const int ManyAddresses = 1000;

    /// <summary>The time limit for the answer of a peer that is dialled only to request addresses.</summary>
    private static readonly TimeSpan AnswerTime = TimeSpan.FromSeconds(30);

    private readonly GatewayContext _context;
    private readonly SessionRegistry _sessions;
    private readonly SessionHost _host;
    private readonly Admission _admission;
    private readonly BanView _bans;
    private readonly AddressRelay _addresses;
    private readonly OutboundSettings _settings;
    private readonly OutboundPolicy _policy;
    private readonly ConnectionPool _pool;
    private readonly DialBackoffs _backoffs;
    private readonly IPEndPoint[] _configured;
    private readonly bool _allowsPrivate;
    private readonly ConcurrentDictionary<NetworkAddress, OutboundDial> _dials = new();
    private readonly ConcurrentQueue<(OutboundDial Dial, TimeSpan Connected)> _ended = new();

    /// <summary>The addresses at which a sealer has answered.</summary>
    private readonly RecentSet<NetworkAddress> _sealers = new(DialBackoffs.Limit);

    /// <summary>The addresses of seeds that the log has already called unusable.</summary>
    private readonly RecentSet<NetworkAddress> _unusableSeeds = new(DialBackoffs.Limit);

    private Queue<IPEndPoint>? _anchors;
    private NetworkDefinition? _definition;

    /// <summary>The timestamp since which the node has had no peer but strangers at this gateway; null while it has one.</summary>
    private long? _alone;

    /// <summary>Ends the wait for the next beat.</summary>
    private volatile TaskCompletionSource _wake = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public OutboundPeers(
        GatewayContext context, SessionRegistry sessions, SessionHost host, Admission admission, BanView bans, AddressRelay addresses,
        IOptions<GatewayOptions> options, ChainParameters chain, OutboundSettings settings)
    {
        (_context, _sessions, _host, _admission, _bans, _addresses, _settings) = (context, sessions, host, admission, bans, addresses, settings);
        Seeds = new Seeds(() => [.. options.Value.Seeds.Union(chain.Definition?.Seeds ?? []).Select(SeedAttribute.Parse)], context, addresses, Dns.GetHostAddressesAsync);
        _policy = new OutboundPolicy(options.Value.MaxPeers, settings.Pace ?? OutboundPace.For(chain.BlockTime), context.Time, context.Random);
        _pool = new ConnectionPool(options.Value.MaxPeers == 0 ? 0 : options.Value.PoolSize);
        _backoffs = new DialBackoffs(context.Time, context.Random);
        _allowsPrivate = options.Value.AllowPrivateAddresses ?? chain != ChainParameters.Mainnet;
        _configured = [.. options.Value.Connect.Select(target => IPEndPoint.TryParse(target, out var endpoint) ? endpoint : null).OfType<IPEndPoint>()];
    }

    /// <summary>The nodes from which this node gets its first addresses.</summary>
    public Seeds Seeds { get; }

    /// <summary>Runs until the gateway stops and the connections have ended.</summary>
    public async Task Run(CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(_settings.Beat, _context.Time);
        try
        {
            for (Task tick = Task.CompletedTask; ; stopping.ThrowIfCancellationRequested())
            {
                var (wake, redefined) = (_wake = new(TaskCreationOptions.RunContinuationsAsynchronously), _context.Network.Redefined);
                await TryBeat(stopping);
                if (tick.IsCompleted) tick = timer.WaitForNextTickAsync(stopping).AsTask();
                await Task.WhenAny(tick, wake.Task, redefined);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            _context.Log.OutboundEnded();
        }

        foreach (var dial in _dials.Values) dial.Close(DisconnectReason.ShuttingDown, "this node is stopping");
        await Task.WhenAll(_dials.Values.Select(dial => dial.Ended));
    }

    /// <summary>Runs one beat. If the address book cannot be reached, the next beat tries again.</summary>
    private async Task TryBeat(CancellationToken stopping)
    {
        try
        {
            await Beat(stopping);
            await BeatPool(stopping);
        }
        catch (Exception exception) when (exception is not OperationCanceledException || !stopping.IsCancellationRequested)
        {
            _context.Log.OutboundDelayed(exception);
        }
    }

    private async Task Beat(CancellationToken stopping)
    {
        if (!ReferenceEquals(_definition, _context.Network.Definition)) _backoffs.Clear();   // a new one may admit this node or its peers
        _definition = _context.Network.Definition;
        _policy.OnTip(_context.Tip.Height);
        var hasPeer = _admission.Others > 0 || _sessions.KnownEstablished.Any(session => session.Rank.IsChosen());
        _alone = hasPeer ? null : _alone ?? _context.Time.GetTimestamp();
        foreach (var dial in _dials.Values)
        {
            await ReportWhenDue(dial);
            CloseWhenAnswered(dial);
        }

        for (var steps = 0; steps < MaxStepsPerBeat; steps++)
        {
            ProcessEnded();
            var step = _policy.Next(View());
            if (step.Action == OutboundAction.Dial && !await DialOneMore(stopping)) step = _policy.NextWithoutDial(View());
            if (step.Action == OutboundAction.Feel) await FeelOne(stopping);
            if (step.Action == OutboundAction.Ask) await AskOne(stopping);
            if (step.Action == OutboundAction.Drop) Drop(step.Connection!.Address);
            if (step.Action != OutboundAction.Dial) return;
        }
    }

    /// <summary>Opens and closes the connections for a sync. Calls no grain while the node is near the tip.</summary>
    private async Task BeatPool(CancellationToken stopping)
    {
        if (_context.Tip.HeaderHeight - _context.Tip.Height < ConnectionPool.FarBehind && !_dials.Values.Any(dial => dial.Kind == OutboundKind.Pooled)) return;
        var sync = await _context.Grains.GetGrain<ISyncGrain>(0).GetStatus();
        foreach (var step in _pool.Next(View(), isSyncing: sync.Source is not null, sync.WaitsForPeers))
        {
            if (step.Connection is { } unused) _dials.GetValueOrDefault(unused.Address)?.Close(DisconnectReason.ExchangeOver, "the sync does not need it any more");
            else foreach (var address in await _addresses.Book.Select(Query(isKept: false))) Begin(address, OutboundKind.Pooled, stopping);
        }
    }

    /// <summary>Starts the backoff of every address whose dial has ended, unless a new definition may have ended it.</summary>
    private void ProcessEnded()
    {
        while (_ended.TryDequeue(out var ended))
        {
            if (ended.Dial.Session?.Rank == PeerRank.Sealer) _sealers.Add(ended.Dial.Address);
            if (!ended.Dial.Redefined.IsCompleted) BackOff(ended.Dial.Address, ended.Connected);
        }
    }

    /// <summary>Dials sealers, and the seeds of their network, as often as configured peers: payments wait for them.</summary>
    private void BackOff(NetworkAddress address, TimeSpan connected)
    {
        _backoffs.Ended(address, connected);
        if (_sealers.Contains(address) || (!_context.Membership.Keys.IsEmpty && Seeds.Contains(address))) _backoffs.Shorten(address);
    }

    /// <summary>
    /// Closes a connection that was opened for a GET_ADDR once the peer has answered and its own requests are answered too, or after
    /// <see cref="AnswerTime"/>.
    /// </summary>
    private void CloseWhenAnswered(OutboundDial dial)
    {
        if (dial.Kind != OutboundKind.AddressFetch || dial.Session is not { EstablishedAt: { } established } session) return;
        if ((_addresses.Peers[session].HasAnswered && session.IsSettled) || _context.Time.GetElapsedTime(established) >= AnswerTime)
            dial.Close(DisconnectReason.ExchangeOver, "the exchange of addresses is complete");
    }

    private List<OutboundConnection> View() => [.. _dials.Values.Select(dial => dial.View(_context.Time))];

    /// <returns>False if there is no address to dial.</returns>
    private async Task<bool> DialOneMore(CancellationToken stopping)
    {
        _anchors ??= new Queue<IPEndPoint>(await _addresses.Book.SelectAnchors(MaxAnchors));
        while (_anchors.TryDequeue(out var anchor))
        {
            if (Begin(anchor, OutboundKind.Chosen, stopping)) return true;
        }

        if (await DialSeed(stopping)) return true;
        do
        {
            var selected = await SelectByRecord();
            var dialled = Array.FindIndex(selected, address => Begin(address, OutboundKind.Chosen, stopping));
            foreach (var unused in selected.Skip(dialled + 1)) await _addresses.Book.Left(unused);
            if (dialled >= 0) return true;
        }
        while (await Seeds.AskWhenNeeded(_settings.SeedsEvery, stopping));
        return false;
    }

    /// <summary>Dials one seed at a time while the node has no peers. A book full of dead addresses would rarely select a seed.</summary>
    private async Task<bool> DialSeed(CancellationToken stopping)
    {
        if (_alone is not { } since || _context.Time.GetElapsedTime(since) < _settings.SeedsAfter) return false;
        var seeds = await Seeds.Resolve(stopping);
        foreach (var seed in seeds.Where(seed => !Routability.IsUsable(seed, _allowsPrivate) && !_unusableSeeds.Contains(seed)))
        {
            _unusableSeeds.Add(seed);
            SeedUnusable(_context.Log, seed.ToEndPoint(), Routability.IsUsable(seed, allowPrivate: true)
                ? "it is private, and Bloom:Gateway:AllowPrivateAddresses is false"
                : "it is reserved, as for examples in documentation");
        }

        return !seeds.Any(_dials.ContainsKey) && seeds.Where(seed => Routability.IsUsable(seed, _allowsPrivate))
            .Select(seed => seed.ToEndPoint()).Except(Query(isKept: false).Excluded)
            .Any(seed => MayChoose(seed) && Begin(seed, OutboundKind.Chosen, stopping));
    }

    [LoggerMessage(3065, LogLevel.Warning, "The seed at {Address} is never dialled: {Reason}")]
    private static partial void SeedUnusable(ILogger log, IPEndPoint address, string reason);

    /// <summary>
    /// Selects two addresses, the one with the better record first. Both are random selections of the address book, so a good record helps a peer but
    /// cannot make it the only choice.
    /// </summary>
    private async Task<IPEndPoint[]> SelectByRecord()
    {
        var selected = await _addresses.Book.Select(Query(isKept: true) with { Count = 2 });
        if (selected.Length < 2) return selected;
        try
        {
            var records = await Task.WhenAll(selected.Select(address => _context.Grains.GetGrain<IPeerGrain>(PeerAddress.KeyOf(address)).GetRecord()));
            var byRecord = selected.Zip(records).OrderBy(peer => peer.Second.CountFaults()).ThenByDescending(peer => peer.Second.CountOf(PeerEvent.ValidBlock));
            return [.. byRecord.Select(peer => peer.First)];
        }
        catch (Exception exception)
        {
            _context.Log.OutboundDelayed(exception);   // the store is unavailable; the order is not worth waiting for it
            return selected;
        }
    }

    private async Task FeelOne(CancellationToken stopping)
    {
        if (await _addresses.Book.SelectForTest(Query(isKept: false)) is { } address) Begin(address, OutboundKind.Feeler, stopping);
    }

    /// <summary>
    /// Connects to another node for a GET_ADDR, because a peer answers only one in a connection. It may be of any network, so that all networks
    /// become known.
    /// </summary>
    private async Task AskOne(CancellationToken stopping)
    {
        var known = await _addresses.Book.GetStatistics();
        if (known.New + known.Tried >= ManyAddresses) return;
        foreach (var address in await _addresses.Book.Select(Query(isKept: false))) Begin(address, OutboundKind.AddressFetch, stopping);
    }

    private void Drop(NetworkAddress address)
    {
        if (_dials.TryGetValue(address, out var dial))
            dial.Close(DisconnectReason.ExtraOutbound, "its last announced block is the oldest of all outbound peers");
    }

    /// <summary>
    /// Creates a query that excludes connected, configured and recently dialled addresses and, for a connection to keep, the networks that
    /// already have one.
    /// </summary>
    private AddressQuery Query(bool isKept)
    {
        List<IPEndPoint> peers =
        [
            .. _sessions.Known.Where(session => session.Outbound).Select(session => session.Connection.Remote),
            .. _dials.Values.Select(dial => dial.EndPoint),
        ];

        // After reading the dials: a dial enters the queue of ended ones before it leaves the dials, so no address is missed between the two.
        ProcessEnded();
        return new AddressQuery(
            1, isKept ? [.. TakenGroups()] : [], [.. peers, .. _configured, .. _backoffs.Waiting.Select(address => address.ToEndPoint())], isKept);
    }

    /// <summary>Returns the networks of chosen and configured peers, except trusted ones: the sealers may all be in one network.</summary>
    private HashSet<ulong> TakenGroups() =>
    [
        .. _sessions.Known.Where(session => session.Rank == PeerRank.Outbound)
            .Select(session => session.Connection.Remote)
            .Where(remote => !_dials.TryGetValue(NetworkAddress.From(remote), out var dial) || dial.Kind == OutboundKind.Chosen)
            .Concat(_dials.Values.Where(dial => dial.Kind == OutboundKind.Chosen && dial.Session?.Rank.IsTrusted() != true)
                .Select(dial => dial.EndPoint))
            .Select(peer => NetworkGroup.Of(peer.Address, _context.Trusted))
            .Where(group => group != NetworkGroup.None),
    ];

    /// <summary>Starts to dial an address. Returns false if it must not be dialled.</summary>
    private bool Begin(IPEndPoint address, OutboundKind kind, CancellationToken stopping)
    {
        var dial = new OutboundDial(address, kind) { Redefined = _context.Network.Redefined };
        if (!(kind == OutboundKind.Chosen ? MayChoose(address) : MayDial(address)) || !_dials.TryAdd(dial.Address, dial))
        {
            BackOff(dial.Address, TimeSpan.Zero);
            return false;
        }

        dial.Ended = DialAndHold(dial, stopping);
        return true;
    }

    /// <summary>Checks what the address book does not know: bans, this node's own addresses, network shares, and peers that are connected already.</summary>
    private bool MayDial(IPEndPoint address) =>
        !IsBanned(PeerAddress.AccountOf(address.Address))
        && !_context.Cluster.Addresses.Contains(address)
        && _admission.MayDial(address.Address)
        && (_context.Trusted.Contains(address.Address)
            || !_sessions.AllEstablished.Any(session => !session.Rank.IsTrusted()
                && NetworkAddress.From(session.Connection.Remote).Address == NetworkAddress.From(address).Address));

    /// <summary>Where keys count, an address with an automatic ban is dialled, and must then prove a key of the network.</summary>
    private bool IsBanned(string account) =>
        _context.Membership is { Keys.IsEmpty: false, Credential: not null } ? _bans.IsBannedManually(account) : _bans.IsBanned(account);

    /// <summary>Also checks that no other chosen peer is of this network. The address book excludes such networks from queries, but not from anchors.</summary>
    private bool MayChoose(IPEndPoint address) =>
        MayDial(address) && !TakenGroups().Contains(NetworkGroup.Of(address.Address, _context.Trusted));

    /// <summary>Dials an address, runs the session, and reports the result to the address book.</summary>
    private async Task DialAndHold(OutboundDial dial, CancellationToken stopping)
    {
        await Task.Yield();   // does not delay the beat
        HeldSession? held = null;
        try
        {
            await _addresses.Book.Trying(dial.EndPoint);
            var socket = await Dialer.Dial(dial.EndPoint, _context.Time, stopping);
            held = await _host.HoldOutbound(
                socket, dial.Kind == OutboundKind.Feeler, session => Begun(dial, session, stopping), stopping: stopping);
            if (held.Established is null) Seeds.Failed(dial.EndPoint, held.Cause);
        }
        catch (SocketException exception)
        {
            Seeds.Failed(dial.EndPoint, new CloseCause(DisconnectReason.RemoteClosed, exception.Message));
            _context.Log.AddressDead(dial.EndPoint, exception.Message);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            _context.Log.OutboundEnded();
        }
        catch (Exception exception)
        {
            _context.Log.OutboundDelayed(exception);
        }

        await Conclude(dial, held, stopping);
    }

    /// <summary>Attaches the session to its dial. If the gateway is stopping, the session may be too late for the general close, so it is closed here.</summary>
    private void Begun(OutboundDial dial, PeerSession session, CancellationToken stopping)
    {
        dial.Session = session;
        if (_bans.IsBanned(session.Account)) session.Trust.RefuseStranger(AdmissionRefusal.Banned.ToCause());
        if (stopping.IsCancellationRequested) dial.Close(DisconnectReason.ShuttingDown, "this node is stopping");
    }

    private async Task Conclude(OutboundDial dial, HeldSession? held, CancellationToken stopping)
    {
        _ended.Enqueue((dial, held?.Established ?? TimeSpan.Zero));
        _dials.TryRemove(dial.Address, out _);
        if (stopping.IsCancellationRequested) return;   // the connection did not end because of the peer
        try
        {
            var book = _addresses.Book;
            if (held?.Established is null)
            {
                if (held?.Reason != DisconnectReason.SelfConnection) await book.Failed(dial.EndPoint);
                return;
            }

            if (dial.Reported is null) await book.Good(dial.EndPoint, (ulong)held.Services, isHeld: false);
            await book.Left(dial.EndPoint);
            if (dial.Redefined.IsCompleted) _wake.TrySetResult();
        }
        catch (Exception exception)
        {
            _context.Log.OutboundDelayed(exception);
        }
    }

    /// <summary>
    /// Tells the address book that the handshake succeeded, later that the peer is an anchor, and then regularly that the connection still
    /// exists.
    /// </summary>
    private async Task ReportWhenDue(OutboundDial dial)
    {
        if (dial.Session is not { EstablishedAt: { } established } session || dial.Kind == OutboundKind.Feeler) return;
        var isHeld = dial.Kind == OutboundKind.Chosen && _context.Time.GetElapsedTime(established) >= _settings.WorthKeepingAfter;
        var isDue = dial.Reported is not { } reported || isHeld != dial.IsKnownAsHeld || _context.Time.GetElapsedTime(reported) >= _settings.ReportEvery;
        if (!isDue) return;
        await _addresses.Book.Good(dial.EndPoint, (ulong)session.Peer!.Services, isHeld);
        (dial.Reported, dial.IsKnownAsHeld) = (_context.Time.GetTimestamp(), isHeld);
    }
}

/// <summary>Intervals of the search for outbound peers. They are not configurable, because they affect other people's nodes; tests change them.</summary>
internal sealed record OutboundSettings
{
    /// <summary>The interval at which missing connections are looked for.</summary>
    public TimeSpan Beat { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The intervals of the policy; null for those of the network.</summary>
    public OutboundPace? Pace { get; init; }

    /// <summary>The duration after which a connection makes its peer an anchor.</summary>
    public TimeSpan WorthKeepingAfter { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The interval at which a connection is reported to the address book again.</summary>
    public TimeSpan ReportEvery { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The interval at which seeds are resolved while the address book is nearly empty.</summary>
    public TimeSpan SeedsEvery { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The time without a peer after which seeds are dialled, whatever the address book has.</summary>
    public TimeSpan SeedsAfter { get; init; } = TimeSpan.FromSeconds(5);
}

/// <summary>An address that this gateway chose and dials, from the attempt to the end of the connection.</summary>
internal sealed class OutboundDial(IPEndPoint endpoint, OutboundKind kind)
{
    public IPEndPoint EndPoint { get; } = endpoint;

    public NetworkAddress Address { get; } = NetworkAddress.From(endpoint);

    public OutboundKind Kind { get; } = kind;

    /// <summary>Complete if the definition of the network has changed since the dial began.</summary>
    public required Task Redefined { get; init; }

    /// <summary>The session; null until the connection is open.</summary>
    public PeerSession? Session { get; set; }

    /// <summary>The timestamp of the last report to the address book; null before the first.</summary>
    public long? Reported { get; set; }

    /// <summary>True if the last report named the peer as an anchor.</summary>
    public bool IsKnownAsHeld { get; set; }

    /// <summary>Completes when the attempt has failed or the connection has ended.</summary>
    public Task Ended { get; set; } = Task.CompletedTask;

    /// <summary>Closes the connection. Does nothing while it is being opened, because the attempt is cancelled separately.</summary>
    public void Close(DisconnectReason reason, string detail) => Session?.Connection.Close(reason, detail);

    /// <summary>Returns the data that the policy considers.</summary>
    public OutboundConnection View(TimeProvider time) => new(
        Address,
        Kind,
        Session?.EstablishedAt is { } established ? time.GetElapsedTime(established) : null,
        Session?.Merits.LastAnnouncement is { } announced and not 0 ? time.GetElapsedTime(announced) : null,
        Session?.Merits.LastBlock is { } delivered and not 0 ? time.GetElapsedTime(delivered) : null);
}
