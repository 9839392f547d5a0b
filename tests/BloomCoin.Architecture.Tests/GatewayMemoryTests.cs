using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using BloomCoin.Architecture.Tests.Reference;

namespace BloomCoin.Architecture.Tests;

/// <summary>Adds up the memory that a silo takes when all its bounds are reached at once.</summary>
public sealed partial class GatewayMemoryTests
{
    private const double KB = 1000, MB = 1000 * KB, MiB = 1 << 20;

    /// <summary>The estimates for a peer with TLS and its grains, and for an open stream or request.</summary>
    private const double Peer = 110 * KB, Stream = 32 << 10;

    /// <summary>The bounds that count bytes.</summary>
    private static readonly string[] InBytes =
    [
        "Bounds.Unsent", "Bounds.Received", "Bounds.IncomingBlocks", "Bounds.SharedBlocks", "BodyCache.MaxBytes",
    ];

    /// <summary>The bounds that count entries, each with an estimate of an entry's bytes.</summary>
    private static readonly (string Count, double Bytes)[] InEntries =
    [
        ("Bounds.Lobby", Peer), ("TrustedProxies.MaxWaiting", 3.5 * KB), ("IBanListGrain.Limit", 150),
    ];

    /// <summary>The same for the HTTP API, which every silo serves.</summary>
    private static readonly (string Count, double Bytes)[] OfApi =
    [
        ("WebSettings.DefaultStreams", Stream), ("FinalityWaits.Limit", Stream), ("FundsLine.MaxWaiting", Stream),
        ("PaymentFollower.MaxPendingInAll", 2 * KB), ("PendingTransactions.MaxTransactions", 8.4 * KB), ("ReadLimiter.MaxOpen", MiB),
        ("ReadLimiter.ReservedForPayments", MiB), ("ReadLimiter.SharedBytes", 1),
    ];

    [Fact]
    public void All_bounds_of_a_gateway_fit_into_the_heap_of_its_pod()
    {
        const double Parsed = 2.4;   // the memory of a transaction that waits for the mempool, relative to its bytes
        var settings = JsonNode.Parse(
            Read("appsettings/appsettings.Cluster.json"), documentOptions: new() { CommentHandling = JsonCommentHandling.Skip });
        var peers = (int)settings!["Bloom"]!["Gateway"]!["MaxConnections"]!;
        var inboxes = (3 * CitedNumber.ValueOf("Bounds.InboxBytes")) + CitedNumber.ValueOf("Bounds.InboxBytesOfKeys");
        var smaller = Repository.Sources.SelectMany(file => SmallerBound().Matches(File.ReadAllText(file.FullName)))
            .Sum(bound => CitedNumber.Read(CitedNumber.Pattern().Match(bound.Value)) * (bound.Groups["each"].Success ? peers : 1));
        var sum = (peers * Peer) + (Parsed * inboxes) + smaller + InBytes.Sum(CitedNumber.ValueOf)
            + InEntries.Concat(OfApi).Sum(bound => CitedNumber.ValueOf(bound.Count) * bound.Bytes);

        Assert.InRange(smaller, 100 * MB, sum);
        Assert.InRange(sum, 1024 * MiB, HeapOf("gateway"));
    }

    [Fact]
    public void The_mempool_and_all_bounds_of_the_API_leave_a_compute_pod_the_gibibyte_that_it_requests() => Assert.InRange(
        CitedNumber.ValueOf("MempoolLimits.MaxBytes") + OfApi.Sum(bound => CitedNumber.ValueOf(bound.Count) * bound.Bytes),
        1024 * MiB,
        HeapOf("compute") - (1024 * MiB));

    private static double HeapOf(string pod)
    {
        const double HeapShare = 0.75;   // the default of .NET in a container
        var limit = Read($"deploy/kubernetes/base/{pod}.yaml").Split("limits:")[1].Split("memory:")[1].Split("Mi")[0];
        return HeapShare * int.Parse(limit, CultureInfo.InvariantCulture) * MiB;
    }

    private static string Read(string path) => File.ReadAllText(Path.Combine(Repository.Root.FullName, path));

    /// <summary>Matches the estimate at the constant of a smaller bound.</summary>
    [GeneratedRegex("// Memory: .*?(?<each> for each peer)? of a gateway", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex SmallerBound();
}
