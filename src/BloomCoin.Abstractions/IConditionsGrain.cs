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
public sealed record SiloReport([property: Id(0)] SiloAddress Silo, [property: Id(1)] string Name, [property: Id(2)] ReportedCondition[] Conditions);

/// <summary>A condition of a silo.</summary>
/// <param name="Kind">The number of its kind. A silo of a later version can have kinds that others do not know.</param>
/// <param name="Text">The cause and what to do, in one line.</param>
[GenerateSerializer, Immutable, Alias("conditions.condition.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ReportedCondition([property: Id(0)] int Kind, [property: Id(1)] string Text);

/// <summary>The last reports of all live silos.</summary>
/// <param name="Silos">The reports.</param>
/// <param name="IsSettled">False while the activation is so young that some silos may not have reported yet.</param>
[GenerateSerializer, Immutable, Alias("conditions.node.v1")]
internal sealed record NodeReport([property: Id(0)] SiloReport[] Silos, [property: Id(1)] bool IsSettled);
