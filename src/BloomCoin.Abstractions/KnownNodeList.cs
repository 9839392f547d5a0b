using System.ComponentModel;
using BloomCoin.Chain;

namespace BloomCoin.Abstractions;

/// <summary>The nodes for which a sealer on a node's store waits after a restore (spec/finality 4.3).</summary>
/// <param name="Nodes">The configured peers and seeds without a record, and then the recorded nodes, oldest first.</param>
/// <param name="IsFull">Whether the list has no room, and so may lack nodes.</param>
[GenerateSerializer, Immutable, Alias("finality.known-list.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record KnownNodeList([property: Id(0)] KnownNodeEntry[] Nodes, [property: Id(1)] bool IsFull)
{
    /// <summary>Whether the node's sealer has a wait that <see cref="IFinalityGrain.Resume"/> would end.</summary>
    [Id(2)]
    public bool IsSealerWaiting { get; init; }

    /// <summary>Whether it is too early for that, because nodes may still connect, or the node still fetches their blocks.</summary>
    [Id(3)]
    public bool IsTooEarly { get; init; }
}

/// <summary>One entry of a <see cref="KnownNodeList"/>.</summary>
/// <param name="Name">Its name in the status, by which it can be forgotten or declared lost.</param>
/// <param name="IsConnected">Whether it is connected now.</param>
[GenerateSerializer, Immutable, Alias("finality.known-node.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record KnownNodeEntry([property: Id(0)] string Name, [property: Id(1)] bool IsConnected)
{
    /// <summary>Its node ID; null if it has proved none.</summary>
    [Id(2)]
    public Hash256? Id { get; init; }

    /// <summary>The key that it has last proved; null if it has proved none.</summary>
    [Id(3)]
    public Hash256? Key { get; init; }

    /// <summary>The address at which it is dialled, or else its last IP address; null if neither is known.</summary>
    [Id(4)]
    public string? Address { get; init; }

    /// <summary>A time on the last day on which it was connected; null if the store has not met it.</summary>
    [Id(5)]
    public DateTimeOffset? Seen { get; init; }

    /// <summary>The number of running nodes that were seen with its ID at once.</summary>
    [Id(6)]
    public int Copies { get; init; } = 1;

    /// <summary>Whether the sealer waits for it now.</summary>
    [Id(7)]
    public bool IsAwaited { get; init; }

    /// <summary>Whether the operator has declared it lost during the present wait.</summary>
    [Id(8)]
    public bool IsLost { get; init; }
}

/// <summary>The result of <see cref="IFinalityGrain.ForgetNodes"/>.</summary>
/// <param name="Forgotten">The names of the dropped nodes.</param>
/// <param name="Refusal">Why no node was dropped; null if some were.</param>
[GenerateSerializer, Immutable, Alias("finality.forgotten.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ForgetReport([property: Id(0)] string[] Forgotten, [property: Id(1)] string? Refusal);
