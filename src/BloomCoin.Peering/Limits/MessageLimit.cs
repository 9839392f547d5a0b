using BloomCoin.Chain;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Limits;

/// <summary>
/// Enforces the limit of one message type for one peer (spec/wire-protocol 6.3). Messages over the limit are dropped; more than three times
/// the limit in a minute is a violation.
/// </summary>
/// <remarks>
/// Dropped messages count too. A minute begins with the first message after the end of the previous minute, so a flood is detected within
/// the minute in which it begins. Do not count messages that this node requested. Not thread-safe.
/// </remarks>
/// <param name="perMinute">The limit; 0 means unlimited.</param>
/// <param name="time">The clock.</param>
public sealed class MessageLimit(int perMinute, TimeProvider time)
{
    /// <summary>A peer that sends more than this many times the limit in a minute is disconnected.</summary>
    public const int Tolerated = 3;

    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly TokenBucket _bucket = new(perMinute, time);
    private long _minute = time.GetTimestamp();
    private long? _noted;
    private int _count;

    public int PerMinute => perMinute;

    /// <summary>Returns whether a message is within the limit, without counting it towards a penalty.</summary>
    public bool TryTake() => perMinute == 0 || _bucket.TryTake();

    /// <summary>Counts a message and returns what to do with it.</summary>
    public LimitVerdict Judge()
    {
        if (perMinute == 0) return LimitVerdict.Accept;
        var now = time.GetTimestamp();
        if (time.GetElapsedTime(_minute, now) >= Minute) (_minute, _count) = (now, 0);
        _count++;
        var isWithin = _bucket.TryTake(1, now);
        if (_count > (long)Tolerated * perMinute) return LimitVerdict.Violation;
        if (isWithin) return LimitVerdict.Accept;
        if (_noted is { } noted && time.GetElapsedTime(noted, now) < Minute) return LimitVerdict.Ignore;
        _noted = now;
        return LimitVerdict.IgnoreAndNote;
    }
}

/// <summary>The verdict of a message limit.</summary>
public enum LimitVerdict
{
    /// <summary>The message is within the limit.</summary>
    Accept,

    /// <summary>Drop the message.</summary>
    Ignore,

    /// <summary>
    /// Drop the message and apply the penalty rate_limited, which happens at most once a minute (spec/wire-protocol 7.1).
    /// </summary>
    IgnoreAndNote,

    /// <summary>The peer has exceeded three times the limit: disconnect it with protocol_violation.</summary>
    Violation,
}

/// <summary>
/// The limits for messages per minute from one peer, by type (spec/wire-protocol 6.3). VERSION and VERACK have none, because the handshake
/// allows each only once.
/// </summary>
public sealed class MessageRates
{
    /// <summary>The connections for which an address has a budget on a sealed network, such as the gateways of a cluster.</summary>
    public const int ConnectionsOfAddress = 16;

    private const int MainnetBlocks = 10;

    private static readonly MessageType[] Types =
        [.. Enum.GetValues<MessageType>().Where(type => type is not (MessageType.None or MessageType.Version or MessageType.Verack))];

    private static readonly sbyte[] Indexes = [.. Enumerable.Range(0, 256).Select(type => (sbyte)Array.IndexOf(Types, (MessageType)type))];

    /// <summary>The limits on mainnet. Must stay below the static fields that it uses.</summary>
    public static readonly MessageRates Mainnet = new(type => type switch
    {
        MessageType.Block => MainnetBlocks,   // only blocks that were not requested
        MessageType.GetBlocks => 20,
        MessageType.Phase => 60,
        _ => 100,
    });

    /// <summary>The limits that <see cref="NodeServices.FastSync"/> promises: 10 000 blocks and 20 000 headers a second, more than a store takes.</summary>
    private static readonly MessageRates FastSync = Mainnet.With(new Dictionary<MessageType, int> { [MessageType.GetBlocks] = 1200, [MessageType.GetHeaders] = 600 });

    private readonly int[] _perMinute;

    /// <summary>Returns the limit of VOTES, which follows the definition of the network; null if that limit is fixed too.</summary>
    private readonly Func<int>? _votes;

    private MessageRates(Func<MessageType, int> perMinute, Func<int>? votes = null) =>
        (_perMinute, _votes) = ([.. Types.Select(perMinute)], votes);

    /// <summary>The types with a limit, in the order of <see cref="IndexOf"/>.</summary>
    public static IReadOnlyList<MessageType> LimitedTypes => Types;

    /// <summary>Whether a node with these limits may offer <see cref="NodeServices.FastSync"/>.</summary>
    public bool AllowFastSync => Array.TrueForAll([MessageType.GetBlocks, MessageType.GetHeaders], type => PerMinute(type) == 0 || PerMinute(type) >= FastSync.PerMinute(type));

    /// <summary>Returns the GET_BLOCKS or GET_HEADERS that a peer accepts in a minute. A peer that offers no fast sync disconnects a node that sends more.</summary>
    public static int OfSync(MessageType request, bool offersFastSync) => (offersFastSync ? FastSync : Mainnet).PerMinute(request);

    /// <summary>Returns the index of a type in <see cref="LimitedTypes"/>; -1 if it has no limit.</summary>
    public static int IndexOf(MessageType type) => Indexes[(byte)type];

    /// <summary>
    /// Returns the limits on a sealed network (spec/networks 5): three times as many blocks as it makes on average, phases every second, and a fast sync.
    /// </summary>
    /// <param name="blockTime">The mean time between two blocks.</param>
    public static MessageRates OfSealed(TimeSpan blockTime) => FastSync.With(new Dictionary<MessageType, int>
    {
        [MessageType.Block] = Math.Max(MainnetBlocks, (int)(TimeSpan.FromMinutes(3) / blockTime)),
        [MessageType.Phase] = 120,
        [MessageType.GetVotes] = 600,
        [MessageType.Approvals] = 600,
        [MessageType.Amendment] = 600,
        [MessageType.GetAmendment] = 600,
        [MessageType.NeedBlock] = 600,
    });

    /// <summary>
    /// Returns the limits on a network. That of VOTES is 120 (n + 5), where n is the most sealers that its current definition has.
    /// </summary>
    public static MessageRates Of(ChainParameters network)
    {
        return network.Definition is null
            ? Mainnet
            : new(OfSealed(network.BlockTime).PerMinute, () => 120 * (MostSealers(network.Definition) + 5));

        static int MostSealers(NetworkDefinition definition) =>
            definition.Changes.Aggregate(definition.Sealers.Count, (most, change) => Math.Max(most, change.Sealers.Count));
    }

    /// <summary>Returns these limits with those of <see cref="NodeServices.FastRelay"/>.</summary>
    public MessageRates WithFastRelay() =>
        With(new Dictionary<MessageType, int> { [MessageType.Mempool] = 1200, [MessageType.GetTx] = 1200 });

    /// <summary>Returns the budget of an address on a sealed network, if these are the limits of a connection (spec/networks 5).</summary>
    public MessageRates ForAddress() =>
        new(type => PerMinute(type) * ConnectionsOfAddress, _votes is null ? null : () => _votes() * ConnectionsOfAddress);

    /// <summary>Returns these limits with changes.</summary>
    /// <param name="changed">The new limits; 0 means unlimited.</param>
    public MessageRates With(IReadOnlyDictionary<MessageType, int> changed) =>
        new(type => changed.TryGetValue(type, out var limit) ? limit : PerMinute(type),
            changed.ContainsKey(MessageType.Votes) ? null : _votes);

    /// <summary>Returns the limit of a type; 0 means unlimited.</summary>
    public int PerMinute(MessageType type) => type == MessageType.Votes && _votes is not null ? _votes() : _perMinute[IndexOf(type)];
}

/// <summary>A token bucket that starts full and refills evenly. Not thread-safe.</summary>
/// <remarks>
/// In any period, <see cref="TryTake(int)"/> grants at most the tokens of that period plus one full bucket; there are no fixed windows between which a burst could
/// double the rate.
/// </remarks>
/// <param name="size">The most tokens that it saves up.</param>
/// <param name="refill">The time in which an empty bucket becomes full.</param>
/// <param name="time">The clock.</param>
public sealed class TokenBucket(int size, TimeSpan refill, TimeProvider time)
{
    private double _tokens = size;
    private long _filled = time.GetTimestamp();

    /// <summary>Creates a bucket for a limit per minute, which holds the tokens of one minute (spec/wire-protocol 6.3).</summary>
    public TokenBucket(int perMinute, TimeProvider time)
        : this(perMinute, TimeSpan.FromMinutes(1), time)
    {
    }

    /// <summary>The most tokens that can be taken at once.</summary>
    public int Size => size;

    /// <summary>The time in which an empty bucket becomes full.</summary>
    public TimeSpan Refill => refill;

    /// <summary>The number of available tokens, rounded down.</summary>
    public int Whole
    {
        get
        {
            Fill(time.GetTimestamp());
            return (int)Math.Max(_tokens, 0);
        }
    }

    /// <summary>Whether a token is available, so that <see cref="Reserve"/> would return zero.</summary>
    public bool HasToken => Whole > 0;

    /// <summary>Takes tokens if as many are available. A receiver uses this to enforce a limit.</summary>
    public bool TryTake(int count = 1) => TryTake(count, time.GetTimestamp());

    /// <summary>
    /// Takes tokens if as many are available. <paramref name="now"/> is the current timestamp, for callers that have already read the clock.
    /// </summary>
    public bool TryTake(int count, long now)
    {
        Fill(now);
        if (_tokens < count) return false;
        _tokens -= count;
        return true;
    }

    /// <summary>
    /// Takes the next token, even if it is not available yet, and returns how long to wait for it. A sender uses this to obey a limit.
    /// </summary>
    public TimeSpan Reserve()
    {
        Spend(1);
        return Until(0);
    }

    /// <summary>Takes tokens that were used without asking, even if they are not available. The debt is refilled first.</summary>
    /// <param name="count">The number of tokens.</param>
    /// <param name="mostOwed">The largest debt. Tokens beyond it are forgotten.</param>
    public void Spend(int count, long mostOwed = long.MaxValue)
    {
        Fill(time.GetTimestamp());
        _tokens = Math.Max(_tokens - count, -mostOwed);
    }

    /// <summary>Returns tokens that were taken but not used.</summary>
    public void Return(int count) => _tokens = Math.Min(size, _tokens + count);

    /// <summary>Returns the time until as many tokens are available.</summary>
    public TimeSpan Until(int count)
    {
        Fill(time.GetTimestamp());
        return _tokens >= count ? TimeSpan.Zero : refill * ((count - _tokens) / size);
    }

    private void Fill(long now)
    {
        _tokens = Math.Min(size, _tokens + (size * (time.GetElapsedTime(_filled, now) / refill)));
        _filled = now;
    }
}

/// <summary>
/// A gateway's part of the budget that an address has in the whole cluster for one message type (spec/wire-protocol 6.3). The reputation
/// grain of the address holds the budget and leases parts of it to gateways. Not thread-safe.
/// </summary>
/// <param name="perMinute">The limit per minute over all gateways, at least 1.</param>
/// <param name="time">The clock.</param>
public sealed class LeasedBudget(int perMinute, TimeProvider time)
{
    /// <summary>The lifetime of a lease that is not renewed.</summary>
    public static readonly TimeSpan Length = TimeSpan.FromMinutes(2);

    /// <summary>
    /// A gateway gets one in this many of the free tokens, so that some are left for other gateways, even while a dead gateway still holds
    /// a lease. While the grain cannot be reached, each gateway uses this share of the whole limit.
    /// </summary>
    public const int Share = 4;

    /// <summary>This gateway's share of the limit; null before the first time that the grain could not be reached.</summary>
    private TokenBucket? _share;

    private int _count, _left, _spent, _reported;
    private bool _usesShare;
    private long _leased = time.GetTimestamp();

    public int PerMinute => perMinute;

    /// <summary>The number of accepted messages since the start.</summary>
    public long Taken { get; private set; }

    /// <summary>Whether the lease is used up.</summary>
    public bool IsEmpty => _left == 0 && !_usesShare;

    /// <summary>Returns whether only a reserve is left. At most half of a lease counts as its reserve.</summary>
    public bool IsDownTo(int reserve) => _left <= Math.Min(reserve, _count / 2) && !_usesShare;

    /// <summary>Accepts one message if it is within the lease.</summary>
    public bool TryTake()
    {
        if (_usesShare ? !_share!.TryTake() : _left == 0 || time.GetElapsedTime(_leased) >= Length) return false;
        if (!_usesShare) _left--;
        _spent++;
        Taken++;
        return true;
    }

    /// <summary>Returns the number of messages accepted since the last report, to be sent to the grain.</summary>
    public int Report()
    {
        _reported = _spent;
        _spent = 0;
        return _reported;
    }

    /// <summary>Starts a new lease of <paramref name="count"/> messages, less those accepted since the last report.</summary>
    public void Renew(int count)
    {
        (_count, _reported, _usesShare) = (count, 0, false);
        _left = Math.Max(count - _spent, 0);
        _leased = time.GetTimestamp();
    }

    /// <summary>Switches to this gateway's share of the limit until the grain answers.</summary>
    public void GoOnAlone()
    {
        _share ??= new TokenBucket(Math.Max(perMinute / Share, 1), time);
        _usesShare = true;
    }

    /// <summary>Adds the last report to the next one, because the grain did not receive it.</summary>
    public void ReportLost()
    {
        _spent += _reported;
        _reported = 0;
    }
}
