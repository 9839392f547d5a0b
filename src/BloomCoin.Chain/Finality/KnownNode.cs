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

    /// <summary>The word that stands for the unknown address of the node whose backup or copy the store is.</summary>
    public const string Backup = "backup";

    /// <summary>The time after which an absent node is forgotten.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(7);

    /// <summary>Its node ID; null if it has proved none, and in records that versions before 0.9.0 have stored.</summary>
    public Hash256? Id { get; init; }

    /// <summary>The IP address at which it was last connected, for the operator.</summary>
    public string? Host { get; init; }

    /// <summary>The configured peer or seed as which it was last dialled; null if there is none.</summary>
    public string? Address { get; init; }

    /// <summary>Whether the record came with a backup or a copy, and so lasts until the node is met or the store's sealer votes.</summary>
    public bool? IsInherited { get; init; }

    /// <summary>The nodes that were connected with its ID at the same time; null if there was only one.</summary>
    public NodeCopies? Copies { get; init; }

    /// <summary>Whether it is the node whose backup or copy the store is, and has not been connected since.</summary>
    internal bool IsOriginal => Id is not null && Host is null;

    /// <summary>What tells it from all other nodes.</summary>
    internal string Identity => Id is { } id ? $"id:{id}" : Name;

    /// <summary>The key that it has last proved; null if it has proved none.</summary>
    internal Hash256? Key => Hash256.TryParse(Name, out var key) ? key : null;
}

/// <summary>Several running nodes with one ID, as after a physical copy of a database.</summary>
/// <param name="Count">Their number.</param>
/// <param name="Seen">When they were last connected together, to a day.</param>
internal sealed record NodeCopies(int Count, DateTimeOffset Seen);

/// <summary>What the operator has declared lost during one wait.</summary>
/// <param name="Identities">The identities and the dialled addresses of the nodes.</param>
/// <param name="Words">The operator's words for them. A repeated command must not drop a further node that has the same IP address.</param>
internal sealed record LostNodes(IReadOnlyList<string> Identities, IReadOnlyList<string> Words);
