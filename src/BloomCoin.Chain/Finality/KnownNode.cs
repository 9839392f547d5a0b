namespace BloomCoin.Chain.Finality;

/// <summary>
/// A node that has been connected. It may be the only one that has later blocks or votes of the sealer's key (spec/finality 4). The address
/// book does not have it if it only dials.
/// </summary>
/// <param name="Name">The key that it has proved, or else its address.</param>
/// <param name="Seen">When it was last connected, to a day.</param>
internal sealed record KnownNode(string Name, DateTimeOffset Seen)
{
    /// <summary>The most nodes that are recorded. A full list may lack some, so only the operator ends a wait for it.</summary>
    public const int Limit = 64;

    /// <summary>The time after which an absent node is forgotten.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(7);

    private static readonly TimeSpan Precision = TimeSpan.FromDays(1);

    /// <summary>The configured peer or seed at which it was dialled, which outlasts a change of its key; null if there is none.</summary>
    public string? Address { get; init; }

    /// <summary>Returns the list with the nodes that are connected now; the same instance if nothing has changed.</summary>
    public static IReadOnlyList<KnownNode>? Update(IReadOnlyList<KnownNode>? known, IReadOnlyList<KnownNode> connected)
    {
        if (connected is not [{ Seen: var now }, ..]) return known;   // a node that is cut off learns nothing about who is gone
        var before = known ?? [];
        var after = before
            .Select(node => connected.FirstOrDefault(one => one.Name == node.Name) is { } present ? node.Renew(present) : node)
            .Where(node => now - node.Seen < Lifetime)
            .UnionBy(connected, node => node.Name).Take(Limit).ToList();
        return after.SequenceEqual(before) ? known : after;
    }

    /// <summary>Returns whether some names include its name or its address.</summary>
    public bool IsAmong(IReadOnlySet<string> names) => names.Contains(Name) || (Address is not null && names.Contains(Address));

    private KnownNode Renew(KnownNode present) =>
        this with { Seen = present.Seen - Seen >= Precision ? present.Seen : Seen, Address = present.Address ?? Address };
}
