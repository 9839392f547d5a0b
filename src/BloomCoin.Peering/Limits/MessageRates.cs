using BloomCoin.Chain;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Limits;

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

    /// <summary>The limits that <see cref="NodeServices.FastSync"/> promises: 10 000 blocks and 20 000 headers a second.</summary>
    private static readonly MessageRates FastSync =
        Mainnet.With(new Dictionary<MessageType, int> { [MessageType.GetBlocks] = 1200, [MessageType.GetHeaders] = 600 });

    private readonly int[] _perMinute;

    /// <summary>Returns the limit of VOTES, which follows the definition of the network; null if that limit is fixed too.</summary>
    private readonly Func<int>? _votes;

    private MessageRates(Func<MessageType, int> perMinute, Func<int>? votes = null) =>
        (_perMinute, _votes) = ([.. Types.Select(perMinute)], votes);

    /// <summary>The types with a limit, in the order of <see cref="IndexOf"/>.</summary>
    public static IReadOnlyList<MessageType> LimitedTypes => Types;

    /// <summary>Whether a node with these limits may offer <see cref="NodeServices.FastSync"/>.</summary>
    public bool AllowFastSync => !IsBelow(FastSync, MessageType.GetBlocks) && !IsBelow(FastSync, MessageType.GetHeaders);

    /// <summary>The MEMPOOL and the GET_TX that <see cref="NodeServices.FastRelay"/> promises on the network.</summary>
    private int OfFastRelay { get; init; } = 1200;

    /// <summary>Returns the GET_BLOCKS or GET_HEADERS that a peer accepts in a minute. More would count as a flood.</summary>
    public static int OfSync(MessageType request, bool offersFastSync) => (offersFastSync ? FastSync : Mainnet).PerMinute(request);

    /// <summary>Returns the index of a type in <see cref="LimitedTypes"/>; -1 if it has no limit.</summary>
    public static int IndexOf(MessageType type) => Indexes[(byte)type];

    /// <summary>
    /// Returns the limits on a sealed network (spec/networks 5): three times as many blocks as it makes on average, phases every
    /// second, and a fast sync.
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

    /// <summary>Returns the limits on a network. That of VOTES follows the most sealers that its current definition has.</summary>
    public static MessageRates Of(ChainParameters network)
    {
        if (network.Definition is null) return Mainnet;
        var rates = OfSealed(network.BlockTime);
        if (network.MinBlockTime is not { } interval) return new(rates.PerMinute, () => Votes(blocks: 30));

        var fastBlocks = (int)Math.Ceiling(TimeSpan.FromMinutes(1) / interval);
        MessageType[] ofEachBlock =
            [MessageType.Block, MessageType.Headers, MessageType.Phase, MessageType.Coherence, MessageType.GetPhase];
        return new(type => rates.PerMinute(type) + (ofEachBlock.Contains(type) ? 3 * fastBlocks : 0), () => Votes(fastBlocks))
        {
            OfFastRelay = 12_000,
        };

        int Votes(int blocks) => 4 * blocks * (MostSealers(network.Definition) + 5);

        static int MostSealers(NetworkDefinition definition) =>
            definition.Changes.Aggregate(definition.Sealers.Count, (most, change) => Math.Max(most, change.Sealers.Count));
    }

    /// <summary>Returns these limits, raised to those of <see cref="NodeServices.FastRelay"/>; null if a setting forbids that.</summary>
    /// <param name="network">The limits without settings.</param>
    public MessageRates? WithFastRelay(MessageRates network)
    {
        MessageType[] types = [MessageType.Mempool, MessageType.GetTx];
        if (types.Any(type => IsBelow(network, type))) return null;
        return With(types.Where(type => PerMinute(type) > 0)
            .ToDictionary(type => type, type => Math.Max(PerMinute(type), network.OfFastRelay)));
    }

    /// <summary>Returns the budget of an address on a sealed network, if these are the limits of a connection (spec/networks 5).</summary>
    /// <param name="network">The limits without settings. A limit that is set lower applies to the whole address.</param>
    public MessageRates ForAddress(MessageRates network) => new(
        type => IsBelow(network, type) ? PerMinute(type) : int.CreateSaturating((long)PerMinute(type) * ConnectionsOfAddress),
        _votes is null ? null : () => _votes() * ConnectionsOfAddress);

    /// <summary>Returns these limits with changes.</summary>
    /// <param name="changed">The new limits; 0 means unlimited.</param>
    public MessageRates With(IReadOnlyDictionary<MessageType, int> changed) =>
        new(type => changed.TryGetValue(type, out var limit) ? limit : PerMinute(type),
            changed.ContainsKey(MessageType.Votes) ? null : _votes);

    /// <summary>Returns the limit of a type; 0 means unlimited.</summary>
    public int PerMinute(MessageType type) => type == MessageType.Votes && _votes is not null ? _votes() : _perMinute[IndexOf(type)];

    private bool IsBelow(MessageRates other, MessageType type) => PerMinute(type) > 0 && PerMinute(type) < other.PerMinute(type);
}
