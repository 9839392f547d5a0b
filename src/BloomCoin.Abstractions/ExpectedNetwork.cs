using System.ComponentModel;

namespace BloomCoin.Abstractions;

/// <summary>The network for which a client's call is meant. It travels in Orleans' request context.</summary>
/// <remarks>It has a type of its own, so that a silo which would not check it cannot read the call at all.</remarks>
/// <param name="Genesis">The genesis hash, or its first digits.</param>
[GenerateSerializer, Immutable, SuppressReferenceTracking, Alias("network.expected.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ExpectedNetwork([property: Id(0)] string Genesis)
{
    /// <summary>The key in the request context.</summary>
    public const string Key = "bloom.network";

    public bool Matches(SiloNetwork silo) => silo.Genesis.StartsWith(Genesis, StringComparison.OrdinalIgnoreCase);
}

/// <summary>The network to which a silo belongs.</summary>
/// <param name="Name">The network's name.</param>
/// <param name="Genesis">The hash of its genesis block.</param>
/// <param name="Address">The silo's address for clients.</param>
[GenerateSerializer, Immutable, Alias("network.silo.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SiloNetwork([property: Id(0)] string Name, [property: Id(1)] string Genesis, [property: Id(2)] string Address)
{
    /// <summary>The silos that its cluster has or has had. Of two silos of one node, at least one lists the other.</summary>
    [Id(3)]
    public SiloAddress[] Members { get; init; } = [];

    public override string ToString() => $"{Name} ({Genesis}) at {Address}";
}

/// <summary>A silo has refused a call that was meant for another network. The message is the silo's <see cref="SiloNetwork"/>.</summary>
[GenerateSerializer, Alias("network.other.v1")]
public sealed class OtherNetworkException : Exception
{
    public OtherNetworkException()
    {
    }

    public OtherNetworkException(string message)
        : base(message)
    {
    }

    public OtherNetworkException(string message, Exception inner)
        : base(message, inner)
    {
    }
}
