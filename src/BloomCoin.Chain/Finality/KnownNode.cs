namespace BloomCoin.Chain.Finality;

/// <summary>
/// A node that has been connected to a sealer without which there is no quorum. After a restore it may be the only one that has the later
/// blocks (spec/finality 4). The address book does not have it if it only dials.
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

    /// <summary>Returns the list with the nodes that are connected now; the same instance if nothing has changed.</summary>
    public static IReadOnlyList<KnownNode>? Update(IReadOnlyList<KnownNode>? known, IReadOnlyList<string> connected, DateTimeOffset now)
    {
        if (connected.Count == 0) return known;   // a sealer that is cut off, or has just started, learns nothing about who is gone
        var before = known ?? [];
        var after = before
            .Select(node => now - node.Seen >= Precision && connected.Contains(node.Name) ? node with { Seen = now } : node)
            .Where(node => now - node.Seen < Lifetime)
            .Concat(connected.Except(before.Select(node => node.Name)).Select(name => new KnownNode(name, now)))
            .Take(Limit).ToList();
        return after.SequenceEqual(before) ? known : after;
    }
}
