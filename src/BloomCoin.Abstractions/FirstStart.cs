using System.ComponentModel;
using BloomCoin.Chain;

namespace BloomCoin.Abstractions;

/// <summary>How far a node has come with the beginning of its chain (spec/finality 4.5).</summary>
/// <param name="State">The state.</param>
/// <param name="NodeId">The ID of the node's database, for which alone a permission holds; null if it has none yet.</param>
[GenerateSerializer, Immutable, Alias("finality.first-start.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FirstStart([property: Id(0)] FirstStartState State, [property: Id(1)] Hash256? NodeId);

/// <summary>The states of a <see cref="FirstStart"/>.</summary>
[Alias("finality.first-start-state.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public enum FirstStartState
{
    /// <summary>The node has no block, and needs no permission or cannot use one.</summary>
    None = 0,

    /// <summary>A founder waits on a new database for the permission.</summary>
    Waiting = 1,

    /// <summary>A founder has the permission, and tries its peers.</summary>
    Permitted = 2,

    /// <summary>The node has a block, or its sealer seals.</summary>
    Begun = 3,

    /// <summary>A founder has an empty database that is not new, such as a restored one. Only a chain lets it go on.</summary>
    NeedsChain = 4,
}
