using BloomCoin.Node.Tests.Cluster;
using BloomCoin.Node.Tests.Crash;
using Xunit.Sdk;
using Xunit.v3;

[assembly: AssemblyFixture(typeof(PostgreSqlServer))]
[assembly: BloomCoin.NeedsLinux("whole nodes, which these tests control with signals, shells and /proc")]
[assembly: CaptureConsole]   // the log of a hosted node belongs to the output of its test
[assembly: TestCollectionOrderer(typeof(BloomCoin.Node.Tests.LongestFirst))]

namespace BloomCoin.Node.Tests;

/// <summary>
/// Starts the collections that take longest first, so that none of them runs alone at the end. Most tests wait for processes, so xunit.runner.json lets
/// more of them run at once than there are processors.
/// </summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    private static readonly string[] Longest =
    [
        SiloCluster.OneAtATime, SiloCluster.OnSeparateHosts, Waiting.First, Waiting.Second, nameof(Web.ShopNode), nameof(KillTests),
        nameof(Released.RecordedNetworksTests), nameof(Slowness.SlowPartsTests), nameof(Slowness.SlowCommitsTests),
    ];

    /// <summary>The tests in these folders are short and hardly wait, so they keep the processors busy until the end.</summary>
    private static readonly string[] Shortest = [".Startup.", ".Configuration.", ".Mining.", ".Corruption."];

    public IReadOnlyCollection<T> OrderTestCollections<T>(IReadOnlyCollection<T> testCollections)
        where T : ITestCollection => [.. testCollections.OrderBy(collection => RankOf(collection.TestCollectionDisplayName))];

    private static int RankOf(string name) => Longest.Any(name.Contains) ? 0 : Shortest.Any(name.Contains) ? 2 : 1;
}
