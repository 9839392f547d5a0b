namespace BloomCoin.Chain.Finality;

/// <summary>
/// A node that has been connected. It may be the only one that has later blocks or votes of the sealer's key (spec/finality 4). The address
/// book does not have it if it only dials.
/// </summary>
/// <param name="Name">The key that it has last proved, or else its IP address. Only a node without an ID is recognised by this.</param>
/// <param name="Seen">When it was last connected, to a day.</param>
internal sealed record KnownNode(string Name, DateTimeOffset Seen)
{
    /// <summary>The most nodes that are recorded. A full list may lack some, so only the operator ends a wait for it.</summary>
    public const int Limit = 64;

    /// <summary>The time after which an absent node is forgotten.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(7);

    /// <summary>Its node ID; null if it or the node that has recorded it is older than version 0.9.0.</summary>
    public Hash256? Id { get; init; }

    /// <summary>The IP address at which it was last connected, for the operator.</summary>
    public string? Host { get; init; }

    /// <summary>The configured peer or seed as which it was last dialled; null if there is none.</summary>
    public string? Address { get; init; }

    /// <summary>What tells it from all other nodes.</summary>
    internal string Identity => Id is { } id ? $"id:{id}" : Name;

    /// <summary>The key that it has last proved; null if it has proved none.</summary>
    internal Hash256? Key => Hash256.TryParse(Name, out var key) ? key : null;
}
