using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Addresses;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Addresses;

/// <summary>
/// The gateway's part in the exchange of node addresses: it adds those of peers to the address book, answers GET_ADDR, and passes new addresses
/// on to two peers, so that a joining node becomes known.
/// </summary>
/// <remarks>Each connection may deliver one address in 10 s, which also limits the number of addresses that are passed on.</remarks>
internal sealed class AddressRelay(GatewayContext context, SessionRegistry sessions) : IPeerFeature
{
    /// <summary>The length up to which an ADDR is passed on. A longer one is an answer or a flood.</summary>
    public const int MaxCount = 10;

    /// <summary>The number of peers that an address is passed on to.</summary>
    private const int Fanout = 2;

    /// <summary>The number of peers that are asked again at a time.</summary>
    private const int AskedAgain = 3;

    /// <summary>The age up to which an address is passed on.</summary>
    private static readonly TimeSpan Fresh = TimeSpan.FromMinutes(10);

    public PeerState<PeerAddresses> Peers { get; } = new(peer => new PeerAddresses(peer.Context.Time));

    public IAddressBookGrain Book => context.Grains.GetGrain<IAddressBookGrain>(IAddressBookGrain.Key);

    public void Register(MessageTable messages)
    {
        messages.Add(Peers);
        messages.On<AddrMessage>(OnAddr);
        messages.OnRequest<GetAddrMessage>((peer, _) => OnGetAddr(peer));
    }

    /// <summary>
    /// Sends this node's address to an outbound peer and requests the addresses that the peer knows. Inbound peers are not asked, because an
    /// attacker could connect only to deliver chosen addresses.
    /// </summary>
    public void OnEstablished(PeerSession peer)
    {
        var addresses = Peers[peer];   // created now for every peer, because its allowance grows with time
        if (!peer.Outbound) return;
        if (FindOwnAddress(peer) is { } own)
        {
            var entry = new AddressEntry((uint)context.Time.GetUtcNow().ToUnixTimeSeconds(), OwnVersion.Services, own);
            peer.Send(new AddrMessage(ItemList.Encode<AddressEntry, AddressEntry>([entry], stackalloc byte[AddressEntry.Size])));
        }

        addresses.Request();
        peer.Send(default(GetAddrMessage));
    }

    /// <summary>Repeats GET_ADDR to some outbound peers, because an announcement does not reach every node.</summary>
    public void AskAgain()
    {
        PeerSession[] peers = [.. sessions.KnownEstablished.Where(session => session.Outbound && Peers.Find(session) is not null)];
        context.Random.Shuffle(peers);
        foreach (var peer in peers.Take(AskedAgain))
        {
            Peers[peer].RequestAgain();
            peer.Send(default(GetAddrMessage));
        }
    }

    public void OnEnded(PeerSession peer, CloseCause cause)
    {
        if (peer.Outbound && cause.Reason == DisconnectReason.SelfConnection) _ = MarkOwn(peer.Connection.Remote);
    }

    /// <summary>Tells the address book that an address is this node's own. Does not throw.</summary>
    public async Task MarkOwn(IPEndPoint address)
    {
        try
        {
            await Book.MarkOwn(address);
        }
        catch (Exception exception)
        {
            context.Log.AddressesLost(exception, 1);
        }
    }

    /// <summary>Returns the address to announce to a peer; null if there is none (spec/wire-protocol 8.1).</summary>
    private NetworkAddress? FindOwnAddress(PeerSession peer)
    {
        if (context.ExternalAddress != default) return context.ExternalAddress;
        if (context.Listening is not { Address: var address, Port: var port }) return null;
        if (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any))
        {
            if (peer is not { OwnRole: KeyRole.Sealer, IsSeenDirectly: true, Connection.LocalAddress: { } local }) return null;
            if (address.Equals(IPAddress.Any) && !NetworkAddress.From(new IPEndPoint(local, port)).IsIPv4) return null;
            address = Plain(local);
        }

        var isLocalhost = address.Equals(IPAddress.Loopback) || address.Equals(IPAddress.IPv6Loopback);
        var isOutOfReach = IPAddress.IsLoopback(address) && !IPAddress.IsLoopback(Plain(peer.Connection.Remote.Address));
        return isLocalhost || isOutOfReach ? null : NetworkAddress.From(new IPEndPoint(address, port));

        static IPAddress Plain(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
    }

    /// <summary>Handles ADDR. Of the addresses over the connection's allowance, a random choice is dropped, so that a sender cannot gain by their order.</summary>
    private void OnAddr(PeerSession session, AddrMessage message)
    {
        var peer = Peers[session];
        var addresses = message.Addresses;
        if (!peer.IsRequested && !session.Limits.Admits(MessageType.Addr)) return;
        var taken = peer.Take(addresses.Count);
        if (taken < addresses.Count) context.Log.AddressesDropped(session.Key, addresses.Count - taken);
        if (taken == 0) return;
        var isAnswer = peer.EndRequest();
        _ = Add(session, Choose(addresses, taken), mayBeRelayed: !isAnswer && addresses.Count <= MaxCount);
    }

    /// <summary>Answers an inbound peer's GET_ADDR. Frequent or outbound requests would reveal this node's connections.</summary>
    private void OnGetAddr(PeerSession session)
    {
        if (session.Outbound || !Peers[session].TryAnswer(mayRepeat: context.Network.Definition is not null)) return;
        session.Answers.Add(new AddressesAnswer(session, Book));
    }

    /// <summary>
    /// Adds a peer's addresses to the book, and passes them on if any of them was new. If the call fails they are lost, and will be announced
    /// again.
    /// </summary>
    private async Task Add(PeerSession from, byte[] blob, bool mayBeRelayed)
    {
        try
        {
            var added = await Book.Add(new AddressBatch(from.Connection.Remote.Address, blob));
            if (added > 0 && mayBeRelayed) Relay(from, blob);
        }
        catch (Exception exception)
        {
            context.Log.AddressesLost(exception, blob.Length / AddressEntry.Size);
        }
    }

    private void Relay(PeerSession from, byte[] blob)
    {
        var fresh = FreshOf(blob);
        if (fresh.Length == 0) return;
        foreach (var session in sessions.InRandomOrder(context.Random).Where(session => session != from).Take(Fanout))
            session.Send(new AddrMessage(new AddressList(fresh)));
    }

    private byte[] FreshOf(byte[] blob)
    {
        var now = context.Time.GetUtcNow().ToUnixTimeSeconds();
        var fresh = new List<byte>(blob.Length);
        foreach (var entry in blob.Chunk(AddressEntry.Size))
        {
            if (Math.Abs(now - AddressEntry.Read(entry).LastSeen) <= (long)Fresh.TotalSeconds) fresh.AddRange(entry);
        }

        return [.. fresh];
    }

    private byte[] Choose(AddressList addresses, int count)
    {
        if (count == addresses.Count) return addresses.Bytes.ToArray();
        var chosen = new byte[count * AddressEntry.Size];
        for (int index = 0, left = addresses.Count; index < addresses.Count && count > 0; index++, left--)
        {
            if (context.Random.Next(left) >= count) continue;
            count--;
            addresses.Bytes.Slice(index * AddressEntry.Size, AddressEntry.Size).CopyTo(chosen.AsSpan(count * AddressEntry.Size));
        }

        return chosen;
    }
}

/// <summary>The state of the address exchange with one peer. Used by the peer's receive loop, except where noted.</summary>
internal sealed class PeerAddresses(TimeProvider time)
{
    /// <summary>The shortest time between two answers on one connection. Peers ask every 30 s.</summary>
    public static readonly TimeSpan AnswerEvery = TimeSpan.FromSeconds(20);

    private readonly AddressIntake _intake = new(time);
    private long? _answered;
    private bool _isRequestedAgain;

    /// <summary>True while our GET_ADDR waits for its ADDR.</summary>
    public bool IsRequested { get; private set; }

    /// <summary>True when the peer has answered our GET_ADDR. Also read by the search for outbound peers.</summary>
    public bool HasAnswered { get; private set; }

    /// <summary>Records that a GET_ADDR was sent, and admits one full answer.</summary>
    public void Request()
    {
        _intake.Asked();
        IsRequested = true;
    }

    /// <summary>Records that a GET_ADDR was repeated. Called by the search for outbound peers.</summary>
    public void RequestAgain() => Volatile.Write(ref _isRequestedAgain, true);

    /// <inheritdoc cref="AddressIntake.Take"/>
    public int Take(int count)
    {
        if (Interlocked.Exchange(ref _isRequestedAgain, false)) _intake.AskedAgain();
        return _intake.Take(count);
    }

    /// <summary>Ends the pending request. Returns false if there is none.</summary>
    public bool EndRequest()
    {
        var wasRequested = IsRequested;
        IsRequested = false;
        HasAnswered |= wasRequested;
        return wasRequested;
    }

    /// <summary>Returns true for the peer's first GET_ADDR, and for a later one if it may be repeated and is not too early.</summary>
    public bool TryAnswer(bool mayRepeat)
    {
        if (_answered is { } last && (!mayRepeat || time.GetElapsedTime(last) < AnswerEvery)) return false;
        _answered = time.GetTimestamp();
        return true;
    }
}

/// <summary>The answer to GET_ADDR: a sample of the address book.</summary>
internal sealed record AddressesAnswer(PeerSession Peer, IAddressBookGrain Book) : IAnswer
{
    public async Task Send()
    {
        await Peer.Connection.WaitForRoom();
        if (await Peer.Answers.Fetch(Book.Sample) is { } sample) Peer.Send(new AddrMessage(new AddressList(sample)));
    }
}

/// <summary>
/// The configured seeds, from which a node gets its first addresses: resolves their names and adds the results to the address book, like
/// addresses that peers send.
/// </summary>
/// <param name="seeds">Returns the seeds of the configuration and of the network's definition, which can change.</param>
/// <param name="context">What all sessions share.</param>
/// <param name="addresses">Gives access to the address book.</param>
/// <param name="resolve">Resolves a name by DNS.</param>
internal sealed class Seeds(
    Func<IReadOnlyList<DnsEndPoint>> seeds, GatewayContext context, AddressRelay addresses, Func<string, CancellationToken, Task<IPAddress[]>> resolve)
{
    /// <summary>The number of addresses taken from one name. DNS answers are as untrusted as peers.</summary>
    // Tests: SeedTests.
    public const int MaxAddresses = 256;

    /// <summary>Seeds are used while the address book has fewer addresses than this, or the node has no peers.</summary>
    public const int FewAddresses = 16;

    /// <summary>The interval at which a node without peers resolves its seeds.</summary>
    public static readonly TimeSpan EveryWhileAlone = TimeSpan.FromSeconds(30);

    /// <summary>The addresses to which each seed last resolved.</summary>
    private readonly ConcurrentDictionary<DnsEndPoint, NetworkAddress[]> _found = new();

    private readonly ConcurrentDictionary<DnsEndPoint, MissingPeer> _missing = new();
    private long? _asked, _askedAlone;

    /// <summary>The other nodes among the seeds that could not be reached at the last attempt.</summary>
    public IEnumerable<MissingPeer> Missing => Others.Select(seed => _missing.GetValueOrDefault(seed)).OfType<MissingPeer>();

    /// <summary>The seeds that are not known to be this node itself.</summary>
    public IEnumerable<DnsEndPoint> Others => seeds().Where(seed =>
        !(_found.TryGetValue(seed, out var found) && found.Any(address => context.Cluster.Addresses.Contains(address.ToEndPoint()))));

    /// <summary>Resolves the seeds if the address book is nearly empty and the last time was at least <paramref name="every"/> ago.</summary>
    /// <returns>True if they were resolved.</returns>
    public async Task<bool> AskWhenNeeded(TimeSpan every, CancellationToken stopping)
    {
        var all = seeds();
        if (all.Count == 0 || (_asked is { } asked && context.Time.GetElapsedTime(asked) < every)) return false;
        _asked = context.Time.GetTimestamp();
        var known = await addresses.Book.GetStatistics();
        if (known.New + known.Tried >= FewAddresses) return false;
        foreach (var seed in all) await Ask(seed, stopping);
        return true;
    }

    /// <summary>Returns the addresses of the seeds in random order, for a node without peers. Resolves the seeds when due.</summary>
    /// <remarks>Includes the seeds that have led to this node itself, because a balancer can lead to another node the next time.</remarks>
    public async Task<NetworkAddress[]> Resolve(CancellationToken stopping)
    {
        if (_askedAlone is not { } asked || context.Time.GetElapsedTime(asked) >= EveryWhileAlone)
        {
            _askedAlone = context.Time.GetTimestamp();
            foreach (var seed in seeds()) await Ask(seed, stopping);
        }

        NetworkAddress[] found = [.. seeds().SelectMany(seed => _found.GetValueOrDefault(seed, []))];
        context.Random.Shuffle(found);
        return found;
    }

    /// <summary>Returns whether a seed has resolved to an address.</summary>
    public bool Contains(NetworkAddress address) => _found.Any(seed => seed.Value.Contains(address));

    /// <summary>Returns the addresses to which a seed has last resolved.</summary>
    public IReadOnlyList<NetworkAddress> AddressesOf(DnsEndPoint seed) => _found.GetValueOrDefault(seed, []);

    /// <summary>Returns whether a certain seed has resolved to an address.</summary>
    public bool ResolvesTo(DnsEndPoint seed, IPEndPoint address) =>
        _found.GetValueOrDefault(seed, []).Contains(NetworkAddress.From(address));

    /// <summary>Records why an address could not be dialled, in case a seed resolved to it.</summary>
    public void Failed(IPEndPoint address, CloseCause cause)
    {
        var dialled = NetworkAddress.From(address);
        foreach (var (seed, found) in _found)
        {
            if (found.Contains(dialled)) Miss(seed, cause);
        }
    }

    private void Miss(DnsEndPoint seed, CloseCause cause) => _missing.AddOrUpdate(
        seed, _ => new MissingPeer(seed, context.Time.GetTimestamp(), cause),
        (_, before) => before with { Cause = cause, IsRepeated = true });

    private async Task Ask(DnsEndPoint seed, CancellationToken stopping)
    {
        try
        {
            var found = await resolve(seed.Host, stopping);
            if (found.Length > MaxAddresses) found = found[..MaxAddresses];
            context.Log.SeedAnswered(seed.Host, found.Length);
            _found[seed] = [.. found.Select(address => NetworkAddress.From(new IPEndPoint(address, seed.Port)))];
            if (found.Length > 0) await addresses.Book.Add(new AddressBatch(found[0], Encode(found, seed.Port)));
        }
        catch (SocketException exception)
        {
            Miss(seed, new CloseCause(DisconnectReason.RemoteClosed, exception.Message));
            context.Log.SeedFailed(seed.Host, exception.Message);
        }
    }

    private byte[] Encode(IPAddress[] found, int port)
    {
        var now = (uint)context.Time.GetUtcNow().ToUnixTimeSeconds();
        var blob = new byte[found.Length * AddressEntry.Size];
        AddressEntry[] entries =
            [.. found.Select(address => new AddressEntry(now, OwnVersion.Services, NetworkAddress.From(new IPEndPoint(address, port))))];
        ItemList.Encode<AddressEntry, AddressEntry>(entries, blob);
        return blob;
    }
}
