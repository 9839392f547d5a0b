using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using BloomCoin.Architecture.Tests.Reference;

namespace BloomCoin.Architecture.Tests;

/// <summary>Adds up the memory that a gateway takes when all its bounds are reached at once.</summary>
public sealed partial class GatewayMemoryTests
{
    private const double KB = 1000, MB = 1000 * KB, MiB = 1 << 20;

    /// <summary>The estimates for a peer with TLS and its grains, and for an open stream or request.</summary>
    private const double Peer = 110 * KB, Stream = 32 << 10;

    /// <summary>The bounds that count bytes.</summary>
    private static readonly string[] InBytes =
    [
        "Bounds.Unsent", "Bounds.Received", "Bounds.IncomingBlocks", "Bounds.SharedBlocks", "BodyCache.MaxBytes", "ReadLimiter.SharedBytes",
    ];

    /// <summary>The bounds that count entries, each with an estimate of an entry's bytes.</summary>
    private static readonly (string Count, double Bytes)[] InEntries =
    [
        ("Bounds.Lobby", Peer), ("WebSettings.DefaultStreams", Stream), ("TrustedProxies.MaxWaiting", 3.5 * KB),
        ("IBanListGrain.Limit", 150), ("PaymentFollower.MaxPendingInAll", 2 * KB), ("PendingTransactions.MaxTransactions", 8.4 * KB),
        ("ReadLimiter.MaxOpen", MiB), ("ReadLimiter.ReservedForPayments", MiB), ("FinalityWaits.Limit", Stream),
        ("FundsLine.MaxWaiting", Stream),
    ];

    [Fact]
    public void All_bounds_of_a_gateway_fit_into_the_heap_of_its_pod()
    {
        const double HeapShare = 0.75;   // the default of .NET in a container
        const double Parsed = 2.4;   // the memory of a transaction that waits for the mempool, relative to its bytes
        var settings = JsonNode.Parse(
            Read("appsettings/appsettings.Cluster.json"), documentOptions: new() { CommentHandling = JsonCommentHandling.Skip });
        var peers = (int)settings!["Bloom"]!["Gateway"]!["MaxConnections"]!;
        var inboxes = (3 * CitedNumber.ValueOf("Bounds.InboxBytes")) + CitedNumber.ValueOf("Bounds.InboxBytesOfKeys");
        var smaller = Repository.Sources.SelectMany(file => SmallerBound().Matches(File.ReadAllText(file.FullName)))
            .Sum(bound => CitedNumber.Read(CitedNumber.Pattern().Match(bound.Value)) * (bound.Groups["each"].Success ? peers : 1));
        var sum = (peers * Peer) + (Parsed * inboxes) + smaller + InBytes.Sum(CitedNumber.ValueOf)
            + InEntries.Sum(bound => CitedNumber.ValueOf(bound.Count) * bound.Bytes);

        var limit = Read("deploy/kubernetes/base/gateway.yaml").Split("limits:")[1].Split("memory:")[1].Split("Mi")[0];
        Assert.InRange(smaller, 100 * MB, sum);
        Assert.InRange(sum / MiB, 1024, HeapShare * int.Parse(limit, CultureInfo.InvariantCulture));
    }

    private static string Read(string path) => File.ReadAllText(Path.Combine(Repository.Root.FullName, path));

    /// <summary>Matches the estimate at the constant of a smaller bound.</summary>
    [GeneratedRegex("// Memory: .*?(?<each> for each peer)? of a gateway", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex SmallerBound();
}
