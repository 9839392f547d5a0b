namespace BloomCoin.Chain.Rules;

/// <summary>The order in which the sealers try to seal one block (spec/networks 2.9). It is a policy, which no node checks.</summary>
/// <remarks>
/// Without an order, miners that share their phases would bloom together, and all of them would seal. The sealers stand in one line: by
/// their <see cref="Turn"/>, and then the oldest first.
/// </remarks>
/// <param name="network">The definition of the network.</param>
/// <param name="height">The height of the block.</param>
/// <param name="before">The sealers of the blocks before it.</param>
internal sealed class SealingOrder(NetworkDefinition network, int height, SealerHistory before)
{
    /// <summary>The rounds of n blocks after which a sealer without a block loses its turn, and within which it is offered one.</summary>
    private const int RoundsUntilLost = 2, RoundsPerOffer = 4;

    private static readonly TimeSpan LongestDelay = TimeSpan.FromSeconds(1);

    private readonly IReadOnlyList<Hash256> _sealers = network.SealersAt(height);

    /// <summary>Returns how long a miner waits for each sealer that comes before it.</summary>
    public static TimeSpan GetDelayPerSealer(NetworkDefinition network) =>
        TimeSpan.FromSeconds(network.MinBlockTimeMs is null ? network.BlockTime : NetworkDefinition.MinBlockTime) / 5 is var delay
            && delay < LongestDelay ? delay : LongestDelay;

    /// <summary>Returns how long a miner waits after its bloom; null if its key may not seal this block.</summary>
    public TimeSpan? GetWait(Hash256 sealer, Presence presence)
    {
        if (!_sealers.Contains(sealer) || !MaySeal(sealer)) return null;
        var (own, age) = (TurnOf(sealer), AgeOf(sealer));
        if (presence.Races && own == Turn.Lost) own = Turn.Kept;
        return GetDelayPerSealer(network) * _sealers.Count(other => other != sealer && !presence.Absent.Contains(other) && IsFirst(other));

        bool IsFirst(Hash256 other) => TurnOf(other) switch
        {
            Turn.Offered when presence.Races && !presence.Connected.Contains(other) => false,
            var turn when turn != own => turn > own && MaySeal(other),
            _ => AgeOf(other) is var older && (older > age || (older == age && other < sealer)),
        };
    }

    public Turn TurnOf(Hash256 sealer) =>
        AgeOf(sealer) < RoundsUntilLost * _sealers.Count ? Turn.Kept
        : height % (RoundsPerOffer * _sealers.Count) == RoundsPerOffer * _sealers.Count(other => other < sealer) ? Turn.Offered
        : Turn.Lost;

    private bool MaySeal(Hash256 sealer) => before.BlocksSince(sealer) >= SealedRules.OthersBetween(_sealers.Count);

    /// <summary>Returns the blocks since a sealer's last one, which a sealer without any has sealed just before it joined.</summary>
    private long AgeOf(Hash256 sealer)
    {
        var joined = network.Changes
            .LastOrDefault(entry => entry.Height <= height && !network.SealersAt(entry.Height - 1).Contains(sealer));
        var (since, member) = (before.BlocksSince(sealer), (long)height - (joined?.Height ?? 1));
        return since < member ? since : member + _sealers.Count(other => sealer < other);
    }
}

/// <summary>The standing of one of n sealers in the line for a block. A higher value comes first.</summary>
internal enum Turn
{
    /// <summary>The sealer has no block among the last 2n. Liars that seal as often as they may cannot delay one for so long.</summary>
    Lost,

    Kept,

    /// <summary>The sealer has lost its turn, and this is its one height in 4n at which the others wait for it.</summary>
    Offered,
}

/// <summary>What a miner knows about the other sealers when it takes its place in the <see cref="SealingOrder"/>.</summary>
internal readonly struct Presence
{
    private Presence(bool races, Hash256[] absent, Hash256[] connected) => (Races, Absent, Connected) = (races, absent, connected);

    /// <summary>Whether the miner cannot count on an offer, and so acts as if it had kept its turn.</summary>
    public bool Races { get; }

    /// <summary>The sealers for which the miner never waits. A miner that races knows none.</summary>
    public Hash256[] Absent { get; }

    /// <summary>The only sealers whose offers a miner that races respects.</summary>
    public Hash256[] Connected { get; }

    public static Presence Judged(params Hash256[] absent) => new(races: false, absent, []);

    public static Presence Racing(params Hash256[] connected) => new(races: true, [], connected);
}
