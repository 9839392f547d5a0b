using System.ComponentModel;

namespace BloomCoin.Abstractions;

/// <summary>The silos of the node. A stateless worker that answers from the memory of its silo, so it needs no database. Key: any. Only clients call it.</summary>
[Alias("silos.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public interface ISilosGrain : IGrainWithIntegerKey
{
    /// <summary>Returns the active silos.</summary>
    [Alias("list"), Needs(Right.Read)]
    Task<ActiveSilo[]> List();

    /// <summary>Returns the network of the silo that has received the call.</summary>
    [Alias("network"), Needs(Right.Read)]
    Task<SiloNetwork> GetNetwork();
}

/// <summary>An active silo.</summary>
/// <param name="Address">Its address.</param>
/// <param name="Name">Its name.</param>
/// <param name="Started">The time at which it started, in whole seconds.</param>
[GenerateSerializer, Immutable, Alias("silos.silo.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ActiveSilo(
    [property: Id(0)] SiloAddress Address, [property: Id(1)] string Name, [property: Id(2)] DateTimeOffset Started)
{
    /// <summary>Gateway, Compute or All; null while they are unknown.</summary>
    [Id(3)]
    public string? Roles { get; init; }
}
