using System.Buffers.Binary;
using System.Security.Cryptography;
using BloomCoin.Peering.Admission;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Addresses;

/// <summary>
/// Computes the place of an address in the table from a secret, so that an attacker cannot choose addresses that displace others.
/// </summary>
/// <remarks>
/// Works like Bitcoin Core's addrman: the addresses announced by one source network go into at most 64 of the 1024 "new" buckets, and the
/// addresses of one network into at most 8 of the 256 "tried" buckets. The hash is the first eight bytes of an HMAC-SHA-256.
/// </remarks>
/// <param name="secret">32 random bytes. They are stored with the table, because all places depend on them.</param>
public sealed class AddressPlacement(byte[] secret)
{
    // The store has at most 82 000 rows. Tests: AddressTableTests, AddressBookGrainTests.
    public const int NewBuckets = 1024;
    public const int TriedBuckets = 256;
    public const int BucketSize = 64;
    public const int NewBucketsPerSource = 64;
    public const int TriedBucketsPerGroup = 8;
    public const int SecretLength = 32;

    private const byte NewGroup = 1, NewBucket = 2, TriedAddress = 3, TriedBucket = 4, NewPosition = 5, TriedPosition = 6;

    private readonly byte[] _secret = secret.Length == SecretLength
        ? secret
        : throw new ArgumentException($"the secret has {SecretLength} bytes, not {secret.Length}", nameof(secret));

    /// <summary>Returns the place in the "new" table, a number below 1024 x 64.</summary>
    /// <param name="address">The address.</param>
    /// <param name="source">The IP address of the peer that announced it.</param>
    public int OfNew(NetworkAddress address, UInt128 source)
    {
        var from = NetworkGroup.Of(new NetworkAddress(source, 0));
        var within = Hash(NewGroup, GroupOf(address), from, default) % NewBucketsPerSource;
        var bucket = Hash(NewBucket, from, within, default) % NewBuckets;
        return Slot(NewPosition, bucket, address);
    }

    /// <summary>Returns the place in the "tried" table, a number below 256 x 64.</summary>
    public int OfTried(NetworkAddress address)
    {
        var within = Hash(TriedAddress, 0, 0, address) % TriedBucketsPerGroup;
        var bucket = Hash(TriedBucket, GroupOf(address), within, default) % TriedBuckets;
        return Slot(TriedPosition, bucket, address);
    }

    private int Slot(byte purpose, ulong bucket, NetworkAddress address) =>
        (int)((bucket * BucketSize) + (Hash(purpose, bucket, 0, address) % BucketSize));

    /// <summary>
    /// Returns the network of an address. Each loopback address and port counts as a network of its own; otherwise all nodes of a test
    /// network on one machine would share a few buckets. Loopback addresses are stored only if private addresses are allowed. There is no
    /// such exception for sources.
    /// </summary>
    private ulong GroupOf(NetworkAddress address) =>
        IsLoopback(address.Address) ? Hash(NewGroup, 0, 0, address) | (1UL << 63) : NetworkGroup.Of(address);

    private static bool IsLoopback(UInt128 address) => address == 1 || address >> 24 == 0xFFFF_7F;

    private ulong Hash(byte purpose, ulong first, ulong second, NetworkAddress address)
    {
        Span<byte> text = stackalloc byte[1 + sizeof(ulong) + sizeof(ulong) + NetworkAddress.Size];
        Span<byte> hash = stackalloc byte[HMACSHA256.HashSizeInBytes];
        text[0] = purpose;
        BinaryPrimitives.WriteUInt64BigEndian(text[1..], first);
        BinaryPrimitives.WriteUInt64BigEndian(text[(1 + sizeof(ulong))..], second);
        address.Write(text[(1 + sizeof(ulong) + sizeof(ulong))..]);
        HMACSHA256.HashData(_secret, text, hash);
        return BinaryPrimitives.ReadUInt64BigEndian(hash);
    }
}

/// <summary>The "new" or the "tried" table: buckets of 64 places each. Its memory is fixed.</summary>
/// <param name="count">The number of buckets.</param>
internal sealed class AddressBuckets(int count)
{
    private readonly KnownAddress?[] _slots = new KnownAddress?[count * AddressPlacement.BucketSize];
    private readonly int[] _sizes = new int[count];
    private readonly List<int> _used = new(count);
    private readonly int[] _usedAt = new int[count];

    /// <summary>The number of addresses.</summary>
    public int Count { get; private set; }

    public KnownAddress? this[int slot] => _slots[slot];

    /// <summary>Returns a place if it is empty, else the next empty one of its bucket; null if the bucket is full.</summary>
    public int? FindEmpty(int slot)
    {
        var first = slot - (slot % AddressPlacement.BucketSize);
        for (var step = 0; step < AddressPlacement.BucketSize; step++)
        {
            var next = first + ((slot + step) % AddressPlacement.BucketSize);
            if (_slots[next] is null) return next;
        }

        return null;
    }

    /// <summary>Stores an address in an empty place.</summary>
    public void Put(int slot, KnownAddress address)
    {
        if (_slots[slot] is not null) throw new InvalidOperationException($"place {slot} is taken");
        (_slots[slot], address.Slot) = (address, slot);
        Count++;
        var bucket = slot / AddressPlacement.BucketSize;
        if (_sizes[bucket]++ > 0) return;
        _usedAt[bucket] = _used.Count;
        _used.Add(bucket);
    }

    public void Clear(int slot)
    {
        if (_slots[slot] is null) throw new InvalidOperationException($"place {slot} is empty");
        _slots[slot] = null;
        Count--;
        var bucket = slot / AddressPlacement.BucketSize;
        if (--_sizes[bucket] > 0) return;
        var last = _used[^1];
        _used[_usedAt[bucket]] = last;
        _usedAt[last] = _usedAt[bucket];
        _used.RemoveAt(_used.Count - 1);
    }

    /// <summary>
    /// Returns a random address from a random bucket; null if the table is empty. A network with few buckets is therefore chosen rarely,
    /// however many addresses it has.
    /// </summary>
    public KnownAddress? Draw(Random random)
    {
        if (Count == 0) return null;
        var bucket = _used[random.Next(_used.Count)];
        var nth = random.Next(_sizes[bucket]);
        for (var slot = bucket * AddressPlacement.BucketSize; ; slot++)
        {
            if (_slots[slot] is { } address && nth-- == 0) return address;
        }
    }
}

/// <summary>An address in the table with its history. Times are Unix seconds, 0 for never.</summary>
/// <param name="address">The address and port on which the node listens, according to other peers.</param>
/// <param name="source">The IP address of the peer that announced it first. It determines the place in the "new" table.</param>
/// <param name="isTried">Whether it is in the "tried" table.</param>
public sealed class KnownAddress(NetworkAddress address, UInt128 source, bool isTried = false)
{
    /// <summary>An address that nobody has seen for this long is terrible.</summary>
    public static readonly TimeSpan Horizon = TimeSpan.FromDays(30);

    /// <summary>An address that never answered is terrible after this many failures.</summary>
    public const int MaxFailuresWithoutSuccess = 3;

    /// <summary>
    /// An address that has answered, but not within <see cref="LongWithoutSuccess"/>, is terrible after this many failures.
    /// </summary>
    public const int MaxFailures = 10;

    /// <inheritdoc cref="MaxFailures"/>
    public static readonly TimeSpan LongWithoutSuccess = TimeSpan.FromDays(7);

    /// <summary>How far an announced "last seen" may be ahead of this node's clock.</summary>
    public static readonly TimeSpan Ahead = TimeSpan.FromMinutes(10);

    /// <summary>An address is unlikely to be dialled again for this long after an attempt.</summary>
    public static readonly TimeSpan RecentTry = TimeSpan.FromMinutes(10);

    private const double RecentlyTried = 0.01, AfterFailure = 0.66;
    private const int MaxCountedFailures = 8;

    private const long Minute = 60;

    public NetworkAddress Address { get; } = address;

    public UInt128 Source { get; } = source;

    /// <summary>The services that the node offers, according to other peers or its VERSION.</summary>
    public NodeServices Services { get; set; }

    /// <summary>When a peer last saw it. Announced times are corrected before they are stored.</summary>
    public long LastSeen { get; set; }

    /// <summary>When this node last dialled it.</summary>
    public long LastTry { get; set; }

    /// <summary>When a handshake with it last succeeded.</summary>
    public long LastSuccess { get; set; }

    /// <summary>
    /// When this node last kept an outbound connection to it, other than a short test. The latest ones are dialled first after a restart.
    /// </summary>
    public long LastHeld { get; set; }

    /// <summary>The number of failures since the last success.</summary>
    public int Failures { get; set; }

    /// <summary>Whether it is in the "tried" table.</summary>
    public bool IsTried { get; internal set; } = isTried;

    /// <summary>When a failure was last counted. It is not stored.</summary>
    internal long LastCounted { get; set; }

    /// <summary>Its place in the "new" or the "tried" table.</summary>
    internal int Slot { get; set; }

    /// <summary>Its index in the table's list of all addresses; -1 if it is not in the table.</summary>
    internal int Index { get; set; } = -1;

    /// <summary>Returns whether the address is terrible: other addresses may replace it, and it is not announced to peers.</summary>
    public bool IsTerrible(long now) =>
        now - LastTry > Minute &&   // it may be in the middle of an attempt
        (LastSeen > now + (long)Ahead.TotalSeconds
        || now - LastSeen > (long)Horizon.TotalSeconds
        || (LastSuccess == 0 && Failures >= MaxFailuresWithoutSuccess)
        || (LastSuccess != 0 && now - LastSuccess > (long)LongWithoutSuccess.TotalSeconds && Failures >= MaxFailures));

    /// <summary>Returns the relative chance of being dialled, from 0 to 1. It falls with failures and right after an attempt.</summary>
    public double Chance(long now) =>
        Math.Pow(AfterFailure, Math.Min(Failures, MaxCountedFailures)) * (now - LastTry < (long)RecentTry.TotalSeconds ? RecentlyTried : 1);
}

/// <summary>Addresses that a gateway of the cluster is about to dial, so that no other gateway dials them at the same time.</summary>
/// <remarks>
/// A reservation has no owner, so it must be short. The directory of gateways knows the open connections, and forgets them with their
/// gateway.
/// </remarks>
public sealed class AddressReservations(TimeProvider time)
{
    /// <summary>How long a reservation lasts: as long as a dial.</summary>
    public static readonly TimeSpan Duration = TimeSpan.FromSeconds(10);

    private readonly Dictionary<NetworkAddress, long> _reserved = [];

    public bool Contains(NetworkAddress address) =>
        _reserved.TryGetValue(address, out var since) && time.GetElapsedTime(since) < Duration;

    /// <summary>Returns the networks of all reserved addresses.</summary>
    public IReadOnlySet<ulong> Groups() => _reserved.Keys.Where(Contains).Select(NetworkGroup.Of).ToHashSet();

    public void Reserve(NetworkAddress address)
    {
        foreach (var expired in _reserved.Keys.Where(other => !Contains(other)).ToList()) _reserved.Remove(expired);
        _reserved[address] = time.GetTimestamp();
    }

    public void Release(NetworkAddress address) => _reserved.Remove(address);
}

/// <summary>
/// Decides which addresses may be stored and dialled. Other peers must not be able to make this node dial addresses in its operator's own
/// network.
/// </summary>
/// <remarks>Follows IANA's registries of special-purpose addresses (RFC 6890 and its successors), like Bitcoin Core's CNetAddr.</remarks>
public static class Routability
{
    private const int AllBits = 128;
    private const int MappedBits = 96;

    /// <summary>Unspecified, multicast, reserved and documentation addresses. They are never stored.</summary>
    private static readonly Prefix[] Unusable =
    [
        V4(0, 0, 0, 0, 8), V4(192, 0, 0, 0, 24), V4(192, 0, 2, 0, 24), V4(198, 51, 100, 0, 24), V4(203, 0, 113, 0, 24),
        V4(224, 0, 0, 0, 4), V4(240, 0, 0, 0, 4),
        V6(0, 0, AllBits), V6(0x2001_0db8, 0, 32), V6(0x3fff_0000, 0, 20), V6(0x0100_0000, 0, 64), V6(0xff00_0000, 0, 8), V6(0x2001_0010, 0, 28),
        V6(0x2001_0020, 0, 28),
    ];

    /// <summary>Loopback, link-local and private addresses. They are stored only on development networks.</summary>
    private static readonly Prefix[] Private =
    [
        V4(10, 0, 0, 0, 8), V4(100, 64, 0, 0, 10), V4(127, 0, 0, 0, 8), V4(169, 254, 0, 0, 16), V4(172, 16, 0, 0, 12), V4(192, 168, 0, 0, 16),
        V4(198, 18, 0, 0, 15),
        V6(0, 1, AllBits), V6(0xfc00_0000, 0, 7), V6(0xfe80_0000, 0, 10), V6(0xfec0_0000, 0, 10),
    ];

    /// <summary>Returns whether an address may be stored and dialled.</summary>
    /// <param name="address">An address that a peer announced.</param>
    /// <param name="allowPrivate">Whether to allow loopback, link-local and private addresses.</param>
    public static bool IsUsable(NetworkAddress address, bool allowPrivate) =>
        address.Port != 0 && !IsIn(Unusable, address.Address) && (allowPrivate || !IsIn(Private, address.Address));

    private static bool IsIn(Prefix[] prefixes, UInt128 address)
    {
        foreach (var prefix in prefixes)
        {
            if (prefix.Covers(address)) return true;
        }

        return false;
    }

    private static Prefix V4(byte a, byte b, byte c, byte d, int bits) =>
        new(((UInt128)0xFFFF << 32) | (uint)((a << 24) | (b << 16) | (c << 8) | d), MappedBits + bits);

    private static Prefix V6(uint first, uint last, int bits) => new(((UInt128)first << 96) | last, bits);

    private readonly record struct Prefix(UInt128 Network, int Bits)
    {
        public bool Covers(UInt128 address) => (address ^ Network) >> (AllBits - Bits) == 0;
    }
}

/// <summary>
/// Limits the addresses that are accepted from one connection: 0.1 per second, saved up to 1000, plus 1000 for each GET_ADDR that this node
/// sent. The rest is dropped without a penalty.
/// </summary>
/// <remarks>These are Bitcoin Core's limits since 2021 (pull request 22387). Not thread-safe.</remarks>
public sealed class AddressIntake
{
    /// <summary>The number of addresses accepted per second on average.</summary>
    // Tests: AddressIntakeTests, AddressExchangeTests.
    public const double PerSecond = 0.1;

    /// <summary>The most addresses that an idle connection saves up, and the most in an answer to GET_ADDR.</summary>
    public const int Capacity = 1000;

    private readonly TokenBucket _saved;
    private int _answers;

    public AddressIntake(TimeProvider time)
    {
        _saved = new TokenBucket(Capacity, TimeSpan.FromSeconds(Capacity / PerSecond), time);
        _saved.Spend(Capacity - 1);   // a new connection may send one address
    }

    /// <summary>Allows a full answer. Call it when GET_ADDR is sent.</summary>
    public void Asked() => _answers += Capacity;

    /// <summary>Allows the answer to a repeated GET_ADDR, which only has to bring a small network. Such allowances do not add up.</summary>
    public void AskedAgain() => _answers = Math.Max(_answers, AddressTable.Small);

    /// <summary>Returns how many of <paramref name="count"/> received addresses are accepted. The caller drops the rest.</summary>
    public int Take(int count)
    {
        var answered = Math.Min(count, _answers);
        var saved = Math.Min(count - answered, _saved.Whole);
        _answers -= answered;
        _saved.Spend(saved);
        return answered + saved;
    }
}
