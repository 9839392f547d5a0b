using System.ComponentModel;

namespace BloomCoin.Abstractions;

/// <summary>Exchanges between the silos what an operator must know about each of them. Key: <see cref="Key"/>. Stays active while silos report.</summary>
/// <remarks>
/// Every silo of a cluster calls it every two seconds. Nothing is persisted, because every report contains all conditions of a silo. A silo is removed when it has not
/// reported for 10 s or is dead.
/// </remarks>
[Alias("conditions.v1"), SilosOnly]
internal interface IConditionsGrain : IGrainWithStringKey
{
    /// <summary>The key of the only grain.</summary>
    const string Key = "conditions";

    /// <summary>Stores the conditions of a silo and returns those of all silos.</summary>
    [Alias("report")]
    Task<NodeReport> Report(SiloReport silo);
}

/// <summary>The conditions that hold on one silo.</summary>
/// <param name="Silo">The silo.</param>
/// <param name="Name">The silo's name.</param>
/// <param name="Conditions">Its conditions.</param>
[GenerateSerializer, Immutable, Alias("conditions.silo.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SiloReport(
    [property: Id(0)] SiloAddress Silo, [property: Id(1)] string Name, [property: Id(2)] ReportedCondition[] Conditions)
{
    /// <summary>The silos that this one misses; null if it does not say.</summary>
    [Id(3)]
    internal AbsentSilos? Absent { get; init; }

    /// <summary>The silo's time of day when the report, or the answer with it, was sent; null if the silo does not say.</summary>
    [Id(4)]
    internal DateTimeOffset? Clock { get; init; }
}

/// <summary>The silos that have left the cluster, and whose places no other silo has taken.</summary>
/// <param name="Version">The version of the membership for which the list holds.</param>
/// <param name="Silos">The silos.</param>
[GenerateSerializer, Immutable, Alias("conditions.absent-silos.v1")]
internal sealed record AbsentSilos([property: Id(0)] long Version, [property: Id(1)] AbsentSilo[] Silos);

/// <summary>A silo that has left the cluster.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Roles">Its roles as flags; 0 if they never arrived.</param>
/// <param name="Since">When it left.</param>
/// <param name="IsLost">Whether it has ended without a shutdown.</param>
[GenerateSerializer, Immutable, Alias("conditions.absent-silo.v1")]
internal sealed record AbsentSilo(
    [property: Id(0)] string Name, [property: Id(1)] int Roles, [property: Id(2)] DateTimeOffset Since, [property: Id(3)] bool IsLost)
{
    /// <summary>Its IP address and port; null from a silo of 0.17.0.</summary>
    [Id(4)]
    public string? Endpoint { get; init; }
}

/// <summary>A condition of a silo.</summary>
/// <param name="Kind">The number of its kind. A silo of a later version can have kinds that others do not know.</param>
/// <param name="Text">The cause and what to do, in one line.</param>
[GenerateSerializer, Immutable, Alias("conditions.condition.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ReportedCondition([property: Id(0)] int Kind, [property: Id(1)] string Text)
{
    /// <summary>The cause for everybody; null if the kind decides what everybody reads.</summary>
    [Id(2)]
    internal string? PublicText { get; init; }
}

/// <summary>The last reports of all live silos.</summary>
/// <param name="Silos">The reports.</param>
/// <param name="IsSettled">False while the activation is so young that some silos may not have reported yet.</param>
[GenerateSerializer, Immutable, Alias("conditions.node.v1")]
internal sealed record NodeReport([property: Id(0)] SiloReport[] Silos, [property: Id(1)] bool IsSettled);
