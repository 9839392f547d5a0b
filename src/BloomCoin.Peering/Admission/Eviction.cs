using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Admission;

/// <summary>Chooses the inbound connection to close when a new one arrives and all places are taken. Follows Bitcoin Core's rule.</summary>
/// <remarks>
/// It protects, in this order: the oldest connection of 4 networks, chosen with a secret key; the 8 connections with the lowest round trip;
/// the 4 that last delivered a transaction; the 4 that last delivered a block; and the older half of the rest. Of the remaining
/// connections, the youngest one of the largest network is evicted. Each protection requires something that an attacker with many addresses
/// in one network cannot easily get: addresses in other networks, a short distance, useful work, or patience.
/// A peer that has delivered nothing, or has no round trip yet, does not get that protection. Trusted connections
/// (<see cref="NetworkGroup.None"/>) are never evicted (spec/networks 4.1).
/// A gateway with very many connections can pass a sample: a connection that is among the best of all is also among the best of every
/// sample that contains it.
/// The result depends only on the candidates and the key, not on their order.
/// </remarks>
public static class Eviction
{
    public const int ProtectedNetworks = 4;
    public const int ProtectedByRoundTrip = 8;
    public const int ProtectedByTransaction = 4;
    public const int ProtectedByBlock = 4;

    private static readonly Comparison<EvictionCandidate> OldestFirst = (a, b) => a.Number.CompareTo(b.Number);

    private static readonly Comparison<EvictionCandidate> FastestFirst =
        (a, b) => Then((a.RoundTrip ?? TimeSpan.MaxValue).CompareTo(b.RoundTrip ?? TimeSpan.MaxValue), a, b);

    private static readonly Comparison<EvictionCandidate> LastTransactionFirst = (a, b) => Then(b.LastTransaction.CompareTo(a.LastTransaction), a, b);

    private static readonly Comparison<EvictionCandidate> LastBlockFirst = (a, b) => Then(b.LastBlock.CompareTo(a.LastBlock), a, b);

    private static readonly Comparison<EvictionCandidate> ByNetwork = (a, b) => Then(a.Network.CompareTo(b.Network), a, b);

    /// <summary>Returns the number of the connection to evict; null if all are protected and the new connection must be refused.</summary>
    /// <param name="candidates">All inbound connections or a sample. The method reorders them.</param>
    /// <param name="key">A random secret of this gateway.</param>
    public static long? Choose(Span<EvictionCandidate> candidates, ulong key)
    {
        var rest = WithoutNetworks(WithoutTrusted(candidates), key);
        rest = Without(rest, FastestFirst, ProtectedByRoundTrip, candidate => candidate.RoundTrip is not null);
        rest = Without(rest, LastTransactionFirst, ProtectedByTransaction, candidate => candidate.LastTransaction != 0);
        rest = Without(rest, LastBlockFirst, ProtectedByBlock, candidate => candidate.LastBlock != 0);
        rest = Without(rest, OldestFirst, rest.Length / 2, _ => true);
        return YoungestOfLargest(rest);
    }

    /// <summary>
    /// Returns the connection to close in a network that has too many: the one that has delivered nothing for the longest time, or the
    /// youngest of those that never delivered anything. Null if there are no candidates.
    /// </summary>
    public static long? LeastUseful(ReadOnlySpan<EvictionCandidate> candidates)
    {
        EvictionCandidate? least = null;
        foreach (var candidate in candidates)
        {
            if (least is not { } other || IsLessUseful(candidate, other)) least = candidate;
        }

        return least?.Number;
    }

    private static bool IsLessUseful(in EvictionCandidate one, in EvictionCandidate other)
    {
        var (brought, otherBrought) = (Math.Max(one.LastBlock, one.LastTransaction), Math.Max(other.LastBlock, other.LastTransaction));
        return brought != otherBrought ? brought < otherBrought : one.Number > other.Number;
    }

    private static Span<EvictionCandidate> WithoutTrusted(Span<EvictionCandidate> candidates)
    {
        var kept = 0;
        foreach (var candidate in candidates)
        {
            if (candidate.Network != NetworkGroup.None) candidates[kept++] = candidate;
        }

        return candidates[..kept];
    }

    /// <summary>Protects the oldest connection of each of the first 4 networks in the order given by the key.</summary>
    private static Span<EvictionCandidate> WithoutNetworks(Span<EvictionCandidate> candidates, ulong key)
    {
        candidates.Sort((a, b) => Then(Order(a, key).CompareTo(Order(b, key)), a, b));
        var (networks, kept, last) = (0, 0, 0UL);
        for (var index = 0; index < candidates.Length; index++)
        {
            var order = Order(candidates[index], key);
            var isFirst = networks == 0 || order != last;
            last = order;
            if (isFirst && networks < ProtectedNetworks) networks++;
            else candidates[kept++] = candidates[index];
        }

        return candidates[..kept];
    }

    /// <summary>
    /// Protects the first <paramref name="count"/> connections in an order, as long as they satisfy <paramref name="has"/>.
    /// </summary>
    private static Span<EvictionCandidate> Without(
        Span<EvictionCandidate> candidates, Comparison<EvictionCandidate> order, int count, Predicate<EvictionCandidate> has)
    {
        candidates.Sort(order);
        var taken = 0;
        while (taken < count && taken < candidates.Length && has(candidates[taken])) taken++;
        return candidates[taken..];
    }

    private static long? YoungestOfLargest(Span<EvictionCandidate> candidates)
    {
        candidates.Sort(ByNetwork);
        var (largest, youngest) = (0, (long?)null);
        for (var start = 0; start < candidates.Length;)
        {
            var end = start + 1;
            while (end < candidates.Length && candidates[end].Network == candidates[start].Network) end++;
            var number = candidates[end - 1].Number;
            if (end - start > largest || (end - start == largest && number > youngest)) (largest, youngest) = (end - start, number);
            start = end;
        }

        return youngest;
    }

    /// <summary>
    /// Returns the rank of a candidate's network under the key, with the mixing function of SplitMix64. Peers never see the result, so a
    /// cryptographic hash is not needed.
    /// </summary>
    private static ulong Order(in EvictionCandidate candidate, ulong key) => Mix(Mix(candidate.Network ^ key) + key);

    private static ulong Mix(ulong bits)
    {
        bits = (bits ^ (bits >> 30)) * 0xBF58476D1CE4E5B9;
        bits = (bits ^ (bits >> 27)) * 0x94D049BB133111EB;
        return bits ^ (bits >> 31);
    }

    private static int Then(int order, in EvictionCandidate a, in EvictionCandidate b) => order != 0 ? order : a.Number.CompareTo(b.Number);
}

/// <summary>A connection that can be evicted.</summary>
/// <param name="Number">Identifies the connection. Younger connections have higher numbers.</param>
/// <param name="Network">Its <see cref="NetworkGroup"/>.</param>
/// <param name="RoundTrip">The shortest time between a PING and its answer; null before the first answer.</param>
/// <param name="LastBlock">The timestamp of the last valid block that it delivered; 0 before the first.</param>
/// <param name="LastTransaction">
/// The timestamp of the last transaction that it delivered and the mempool accepted; 0 before the first.
/// </param>
public readonly record struct EvictionCandidate(long Number, ulong Network, TimeSpan? RoundTrip, long LastBlock, long LastTransaction);

/// <summary>
/// Limits the share of one network in the cluster's connections: at most a quarter once there are 8 or more (spec/wire-protocol 6.5).
/// </summary>
/// <remarks>
/// The counts of this gateway are exact; those of the other gateways are as they last reported. Trusted connections
/// (<see cref="NetworkGroup.None"/>) count towards the total, but are not limited. Peers from fewer than four networks cannot satisfy the
/// rule, so a node of mainnet has at most seven connections until peers from other networks arrive. Not thread-safe.
/// </remarks>
/// <param name="guaranteed">The connections that each network may have whatever its share.</param>
public sealed class NetworkShares(int guaranteed = 0)
{
    /// <summary>
    /// The guaranteed connections except on mainnet: about a quarter of a gateway's default places. All nodes may be in one data centre.
    /// </summary>
    public const int GuaranteedWhenSealed = 32;

    /// <summary>The number of connections from which the limit applies.</summary>
    public const int LeastConnections = 8;

    /// <summary>One network may have one in this many connections.</summary>
    private const int Divisor = 4;

    /// <summary>
    /// A network is reported to the other gateways only if it has at least one in this many of this gateway's connections. Smaller ones are
    /// far from a quarter.
    /// </summary>
    private const int ToldFrom = 100;

    private readonly NetworkCounts _own = new();
    private IReadOnlyDictionary<ulong, int> _others = new Dictionary<ulong, int>();

    /// <summary>The number of connections of this gateway.</summary>
    public int Own => _own.Total;

    /// <summary>The number of connections of the other gateways, as last reported.</summary>
    public int Others { get; private set; }

    /// <summary>
    /// The networks to report to the other gateways: at most 100, because each has at least a hundredth of the connections.
    /// </summary>
    public IEnumerable<KeyValuePair<ulong, int>> Told => _own.All.Where(network => (long)network.Value * ToldFrom >= _own.Total);

    /// <summary>
    /// Returns how many of a network's connections must be closed until it is within its share or the limit no longer applies.
    /// </summary>
    /// <param name="count">The number of the network's connections.</param>
    /// <param name="total">The number of all connections.</param>
    /// <param name="guaranteed">The connections that each network may have whatever its share.</param>
    public static int Excess(int count, int total, int guaranteed = 0)
    {
        if (count <= guaranteed || IsWithin(count, total)) return 0;

        // Closing k connections reduces both numbers: (count - k) / (total - k) = 1 / 4.
        var over = (((long)count * Divisor) - total + Divisor - 2) / (Divisor - 1);
        return (int)Math.Min(over, Math.Min(total - LeastConnections + 1, count - guaranteed));
    }

    /// <summary>Counts a new connection, inbound or outbound.</summary>
    public void Add(ulong network) => _own.Add(network);

    /// <summary>Removes a closed connection from the counts.</summary>
    public void Remove(ulong network) => _own.Remove(network);

    /// <summary>Replaces the counts of the other gateways, which are summed over all of them.</summary>
    public void Learn(int total, IReadOnlyDictionary<ulong, int> networks) => (Others, _others) = (total, networks);

    /// <summary>Returns whether one more connection keeps a network within its share.</summary>
    /// <param name="network">The network of the new connection.</param>
    /// <param name="takesPlace">Whether another connection is closed for it.</param>
    public bool Admits(ulong network, bool takesPlace)
    {
        if (network == NetworkGroup.None) return true;
        var total = _own.Total + Others + (takesPlace ? 0 : 1);
        var count = _own[network] + _others.GetValueOrDefault(network) + 1;
        return count <= guaranteed || IsWithin(count, total);
    }

    private static bool IsWithin(int count, int total) => total < LeastConnections || (long)count * Divisor <= total;
}

/// <summary>
/// Limits inbound connections that have not completed their handshake to 8 per network, so that one network cannot occupy all places with
/// silent connections.
/// </summary>
/// <remarks>Not thread-safe.</remarks>
public sealed class PendingHandshakes
{
    /// <summary>The most handshakes of one network that may be in progress.</summary>
    public const int MaxPerNetwork = 8;

    private readonly NetworkCounts _pending = new();

    /// <summary>The number of handshakes in progress, of all networks.</summary>
    public int Count => _pending.Total;

    /// <summary>Returns whether another handshake of this network may begin. Always true for <see cref="NetworkGroup.None"/>.</summary>
    public bool Admits(ulong network) => _pending[network] < MaxPerNetwork;

    /// <summary>Counts a handshake that begins.</summary>
    public void Begin(ulong network) => _pending.Add(network);

    /// <summary>Removes a handshake that is complete or whose connection is closed.</summary>
    public void End(ulong network) => _pending.Remove(network);
}

/// <summary>Counts connections by network. Networks without connections take no memory. Not thread-safe.</summary>
internal sealed class NetworkCounts
{
    private readonly Dictionary<ulong, int> _counts = [];

    /// <summary>The number of all connections, including those of <see cref="NetworkGroup.None"/>.</summary>
    public int Total { get; private set; }

    public int this[ulong network] => _counts.GetValueOrDefault(network);

    public IEnumerable<KeyValuePair<ulong, int>> All => _counts;

    public void Add(ulong network)
    {
        Total++;
        if (network != NetworkGroup.None) _counts[network] = this[network] + 1;
    }

    public void Remove(ulong network)
    {
        Total--;
        if (network == NetworkGroup.None) return;
        if (this[network] > 1) _counts[network]--;
        else _counts.Remove(network);
    }
}

/// <summary>
/// Groups addresses by network for the limits of spec/wire-protocol 4 and 6, because somebody with one address in a network can usually get
/// many.
/// </summary>
public static class NetworkGroup
{
    /// <summary>The group of trusted addresses. No limit applies to it.</summary>
    public const ulong None = 0;

    private const ulong V4 = 4UL << 32;
    private const ulong V6 = 6UL << 32;

    /// <summary>
    /// Returns the network of an address: the /16 of an IPv4 address (also when mapped to IPv6) or the /32 of an IPv6 address.
    /// </summary>
    /// <param name="address">The address of a peer.</param>
    /// <param name="trusted">Networks whose addresses belong to <see cref="None"/>.</param>
    /// <returns>
    /// A unique key: the first 32 bits of the network, with the address family above them. Never 0 for an address that is not trusted.
    /// </returns>
    public static ulong Of(IPAddress address, TrustedNetworks trusted)
    {
        if (trusted.Contains(address)) return None;
        if (address.IsIPv4MappedToIPv6) address = address.MapToIPv4();

        Span<byte> bytes = stackalloc byte[16];
        address.TryWriteBytes(bytes, out _);
        return address.AddressFamily == AddressFamily.InterNetwork
            ? V4 | ((ulong)BinaryPrimitives.ReadUInt16BigEndian(bytes) << 16)
            : V6 | BinaryPrimitives.ReadUInt32BigEndian(bytes);
    }

    /// <summary>Returns the same key for an address in a message, without regard to trust and without allocating.</summary>
    public static ulong Of(NetworkAddress address) =>
        address.IsIPv4 ? V4 | ((uint)address.Address & 0xFFFF_0000) : V6 | (uint)(address.Address >> 96);
}
