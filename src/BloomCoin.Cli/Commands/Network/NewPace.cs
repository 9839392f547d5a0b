using BloomCoin.Chain;

namespace BloomCoin.Cli.Commands.Network;

/// <summary>What the creator of a network says about the time between its blocks.</summary>
/// <param name="BlockTime">The mean time between two blocks; null for the default.</param>
/// <param name="MinBlockTime">The time between two fast blocks; zero for no fast blocks, null for the default.</param>
internal sealed record NewPace(TimeSpan? BlockTime, TimeSpan? MinBlockTime)
{
    private const uint UsualSeconds = 5, UsualFastMs = 200;

    /// <summary>The block time of the definition, in seconds.</summary>
    public uint Seconds => (uint?)BlockTime?.TotalSeconds ?? UsualSeconds;

    /// <summary>Returns a definition with the choice of fast blocks. They would multiply a reward, so only an option gives both.</summary>
    /// <param name="definition">A definition that has its reward.</param>
    public NetworkDefinition AddTo(NetworkDefinition definition) => definition with
    {
        MinBlockTimeMs = MinBlockTime == TimeSpan.Zero ? null
            : (uint?)MinBlockTime?.TotalMilliseconds ?? (BlockTime is null && definition.Reward == 0 ? UsualFastMs : null),
    };

    /// <summary>Says whether the new network has fast blocks, and how to get the opposite.</summary>
    public string Explain(NetworkDefinition created)
    {
        if (created.MinBlockTimeMs is not null)
        {
            return "The network has fast blocks, which cannot be changed later. " + (created.Reward is null
                ? "Its reward soon halves and ends. For one that lasts, create it with --reward or --coins instead."
                : "To do without them, create it with --min-block-time none instead.");
        }

        var cause = MinBlockTime is not null ? "" : BlockTime is not null ? ", because you have named --block-time"
            : ", because its blocks pay a reward";
        return $"""
            The network has no fast blocks{cause}. Under load, payments wait seconds for a block.
            That cannot be changed later. For fast blocks, create the network with --min-block-time {UsualFastMs}ms instead.
            """;
    }
}
