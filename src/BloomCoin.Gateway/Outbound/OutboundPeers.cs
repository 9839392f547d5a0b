using System.Net;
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
/// </remarks>
internal sealed partial class OutboundPeers
{
    /// <summary>The maximum number of dials that one beat begins.</summary>
    private const int MaxStepsPerBeat = 16;

    /// <summary>The number of anchors that are dialled first, as in Bitcoin Core.</summary>
    private const int MaxAnchors = 2;

    /// <summary>The gateway requests addresses from peers while the address book has fewer than this.</summary>
    private const int ManyAddresses = 1000;

    private readonly GatewayContext _context;
    private readonly SessionRegistry _sessions;
    private readonly AddressRelay _addresses;
    private readonly OutboundSettings _settings;
    private readonly OutboundPolicy _policy;
    private readonly ConnectionPool _pool;
    private readonly OutboundDials _dials;
    private readonly bool _allowsPrivate;

    /// <summary>The addresses of seeds that the log has already called unusable.</summary>
    private readonly RecentSet<NetworkAddress> _unusableSeeds = new(DialBackoffs.Limit);

    private Queue<IPEndPoint>? _anchors;

    /// <summary>The timestamp since which the node has had no peer but strangers; null while it has one.</summary>
    private long? _alone;

    /// <summary>Ends the wait for the next beat.</summary>
    private volatile TaskCompletionSource _wake = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Whether the next beat dials all seeds that are not connected.</summary>
    private bool _areSeedsAwaited;

    public OutboundPeers(
        GatewayContext context, SessionRegistry sessions, SessionHost host, Admission admission, BanView bans, AddressRelay addresses,
        IOptions<GatewayOptions> options, ChainParameters chain, OutboundSettings settings)
    {
        (_context, _sessions, _addresses, _settings) = (context, sessions, addresses, settings);
        Seeds = new Seeds(() => [.. options.Value.Seeds.Union(chain.Definition?.Seeds ?? []).Select(SeedAttribute.Parse)], context, addresses, Dns.GetHostAddressesAsync);
        var maxPeers = options.Value.MaxPeersOn(chain);
        _policy = new OutboundPolicy(maxPeers, settings.Pace ?? OutboundPace.For(chain.BlockTime), context.Time, context.Random);
        _pool = new ConnectionPool(maxPeers == 0 ? 0 : options.Value.PoolSize);
        _allowsPrivate = options.Value.AllowPrivateAddresses ?? chain != ChainParameters.Mainnet;
        _dials = new OutboundDials(
            context, sessions, host, admission, bans, addresses, Seeds, options.Value, settings, freed: () => _wake.TrySetResult());
        context.Sealer.NodesSought += (_, _) =>
        {
            Volatile.Write(ref _areSeedsAwaited, true);
            _wake.TrySetResult();
        };
    }

    /// <summary>The nodes from which this node gets its first addresses.</summary>
    public Seeds Seeds { get; }

    /// <summary>Whether the network is not mainnet. Its nodes may be few, and all in one data centre.</summary>
    private bool IsSealed => _context.Network.Definition is not null;

    /// <summary>Returns an established session that this gateway has dialled at an address of a seed; null if there is none.</summary>
    public PeerSession? FindSession(DnsEndPoint seed) => _sessions.KnownEstablished
        .FirstOrDefault(session => session is { Outbound: true, IsFeeler: false } && Seeds.ResolvesTo(seed, session.Connection.Remote));

    /// <summary>Returns the seeds of which no address is ever dialled, each with the reason.</summary>
    public IEnumerable<(DnsEndPoint Seed, string Reason)> ListUnusableSeeds() =>
        from seed in Seeds.Others
        let found = Seeds.AddressesOf(seed)
        where found.Count > 0 && !found.Any(address => Routability.IsUsable(address, _allowsPrivate))
        select (seed, ExplainUnusable(found[0]));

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

        await _dials.End();
    }

    /// <summary>Runs one beat. If the address book cannot be reached, the next beat tries again.</summary>
    private async Task TryBeat(CancellationToken stopping)
    {
        try
        {
            await Beat(stopping);
            if (IsSealed) await DialSpares(stopping);
            if (Interlocked.Exchange(ref _areSeedsAwaited, false)) await DialAwaitedSeeds(stopping);
            await BeatPool(stopping);
        }
        catch (Exception exception) when (exception is not OperationCanceledException || !stopping.IsCancellationRequested)
        {
            _context.Log.OutboundDelayed(exception);
        }
    }

    private async Task Beat(CancellationToken stopping)
    {
        _policy.OnTip(_context.Tip.Height);
        _alone = _sessions.HasContact || _context.Cluster.HasContact ? null : _alone ?? _context.Time.GetTimestamp();
        _dials.DialWanted(stopping);
        await _dials.Beat();
        for (var steps = 0; steps < MaxStepsPerBeat; steps++)
        {
            _dials.ProcessEnded();
            var step = _policy.Next(_dials.View());
            if (step.Action == OutboundAction.Dial && !await DialOneMore(stopping)) step = _policy.NextWithoutDial(_dials.View());
            if (step.Action == OutboundAction.Feel) await FeelOne(stopping);
            if (step.Action == OutboundAction.Ask) await AskOne(stopping);
            if (step.Action == OutboundAction.Drop)
            {
                var why = step.Connection!.Kind == OutboundKind.Spare
                    ? "another network needs its place"
                    : "its last announced block is the oldest";
                _dials.Close(step.Connection.Address, DisconnectReason.ExtraOutbound, why);
            }

            if (step.Action != OutboundAction.Dial) return;
        }
    }

    /// <summary>Fills the free places with further nodes of the networks that have a chosen peer.</summary>
    private async Task DialSpares(CancellationToken stopping)
    {
        for (var steps = 0; steps < MaxStepsPerBeat && _dials.HasTakenGroups && _policy.HasSparePlace(_dials.View()); steps++)
        {
            if (!await DialAny(OutboundKind.Spare, stopping)) return;
        }
    }

    /// <summary>Opens and closes the connections for a sync. Calls no grain while the node is near the tip.</summary>
    private async Task BeatPool(CancellationToken stopping)
    {
        if (_context.Tip.HeaderHeight - _context.Tip.Height < ConnectionPool.FarBehind && !_dials.HasPooled) return;
        var sync = await _context.Grains.GetGrain<ISyncGrain>(0).GetStatus();
        foreach (var step in _pool.Next(_dials.View(), isSyncing: sync.Source is not null, sync.WaitsForPeers))
        {
            if (step.Connection is not { } unused) await DialAny(OutboundKind.Pooled, stopping);
            else _dials.Close(unused.Address, DisconnectReason.ExchangeOver, "the sync does not need it any more");
        }
    }

    /// <returns>False if there is no address to dial.</returns>
    private async Task<bool> DialOneMore(CancellationToken stopping)
    {
        _anchors ??= new Queue<IPEndPoint>(await SelectAnchors());
        while (_anchors.TryDequeue(out var anchor))
        {
            if (_dials.Begin(anchor, OutboundKind.Chosen, stopping)) return true;
        }

        if (await DialSeed(stopping)) return true;
        do
        {
            var selected = await SelectByRecord();
            var dialled = Array.FindIndex(selected, address => _dials.Begin(address, OutboundKind.Chosen, stopping));
            foreach (var unused in selected.Skip(dialled + 1)) await _addresses.Book.Left(unused);
            if (dialled >= 0) return true;
        }
        while (await Seeds.AskWhenNeeded(_settings.SeedsEvery, stopping));
        return false;
    }

    /// <summary>Returns the latest anchors to which no other gateway is connected.</summary>
    private async Task<IPEndPoint[]> SelectAnchors()
    {
        var elsewhere = _context.Cluster.Outbound.Select(NetworkAddress.From).ToHashSet();
        var selected = await _addresses.Book.SelectAnchors(Math.Min(MaxAnchors + elsewhere.Count, AddressQuery.MaxCount));
        IPEndPoint[] anchors = [.. selected.Where(anchor => !elsewhere.Contains(NetworkAddress.From(anchor))).Take(MaxAnchors)];
        foreach (var unused in selected.Except(anchors)) await _addresses.Book.Left(unused);
        return anchors;
    }

    /// <summary>Dials one seed at a time while the node has no peers. A book full of dead addresses would rarely select a seed.</summary>
    private async Task<bool> DialSeed(CancellationToken stopping)
    {
        if (_alone is not { } since || _context.Time.GetElapsedTime(since) < _settings.SeedsAfter) return false;
        var seeds = await Seeds.Resolve(stopping);
        foreach (var seed in seeds.Where(seed => !Routability.IsUsable(seed, _allowsPrivate) && !_unusableSeeds.Contains(seed)))
        {
            _unusableSeeds.Add(seed);
            SeedUnusable(_context.Log, seed.ToEndPoint(), ExplainUnusable(seed));
        }

        return !seeds.Any(_dials.Contains) && seeds.Where(seed => Routability.IsUsable(seed, _allowsPrivate))
            .Select(seed => seed.ToEndPoint()).Except(_dials.Query(isKept: false).Excluded)
            .Any(seed => _dials.MayChoose(seed) && _dials.Begin(seed, OutboundKind.Chosen, stopping));
    }

    /// <summary>Dials each seed, however many peers the node has, because no other node can answer for a seed.</summary>
    private async Task DialAwaitedSeeds(CancellationToken stopping)
    {
        var found = (await Seeds.Resolve(stopping)).Where(address => Routability.IsUsable(address, _allowsPrivate))
            .Select(address => address.ToEndPoint()).Except(_dials.ListTaken()).ToList();
        foreach (var seed in Seeds.Others.Where(seed => FindSession(seed) is null))
        {
            if (found.Find(address => Seeds.ResolvesTo(seed, address)) is { } next) _dials.Begin(next, OutboundKind.AwaitedSeed, stopping);
        }
    }

    private static string ExplainUnusable(NetworkAddress address) => Routability.IsUsable(address, allowPrivate: true)
        ? "it is private, and Bloom:Gateway:AllowPrivateAddresses is false"
        : "it is reserved, as for examples in documentation";

    [LoggerMessage(3065, LogLevel.Warning, "The seed at {Address} is never dialled: {Reason}")]
    private static partial void SeedUnusable(ILogger log, IPEndPoint address, string reason);

    /// <summary>
    /// Selects two addresses, the one with the better record first. Both are random selections of the address book, so a good record helps a peer but
    /// cannot make it the only choice.
    /// </summary>
    private async Task<IPEndPoint[]> SelectByRecord()
    {
        var selected = await _addresses.Book.Select(_dials.Query(isKept: true) with { Count = 2 });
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
        if (await _addresses.Book.SelectForTest(_dials.Query(isKept: false)) is { } address)
            _dials.Begin(address, OutboundKind.Feeler, stopping);
    }

    /// <summary>
    /// Connects to another node for a GET_ADDR. It may be of any network, so that all networks become known. A small network has no other
    /// node, so its peers and the names of its lost seeds are asked again.
    /// </summary>
    private async Task AskOne(CancellationToken stopping)
    {
        var known = await _addresses.Book.GetStatistics();
        if (known.New + known.Tried >= ManyAddresses) return;
        await DialAny(OutboundKind.AddressFetch, stopping);
        if (!IsSealed) return;
        _addresses.AskAgain();
        if (Seeds.Others.Any(seed => FindSession(seed) is null)) await Seeds.Resolve(stopping);
    }

    /// <returns>False if the book has no address to dial.</returns>
    private async Task<bool> DialAny(OutboundKind kind, CancellationToken stopping)
    {
        var selected = await _addresses.Book.Select(_dials.Query(isKept: false));
        foreach (var address in selected) _dials.Begin(address, kind, stopping);
        return selected.Length > 0;
    }
}
