using System.Runtime.Versioning;

namespace BloomCoin.Node.Tests.Slowness;

/// <summary>Counts the answers of PostgreSQL for which a payment waits, one after the other. On Azure, each one may cross a zone.</summary>
[UnsupportedOSPlatform("windows"), Trait("Needs", "Time"), Trait("Needs", "PostgreSQL")]   // a key file is protected by its mode
public sealed class RoundTripTests(PostgreSqlServer server, ITestOutputHelper output)
{
    /// <summary>
    /// The mempool reads the coins and stores the payment (2). The writer reads the coins, and stores the block (3) and its votes (1). The
    /// answer reads the payment, the final height and the sealers (3). To allow more, change the number here and give the reason.
    /// </summary>
    private const int RoundTrips = 9;

    /// <summary>The client asks while the node still writes, so its reads can overlap the writes and shorten the series.</summary>
    private const int ClientReads = 3;

    /// <remarks>The node's timers ask the database too, and can only add to a count. So the lowest one holds.</remarks>
    [Fact]
    public async Task A_payment_at_a_sealer_waits_for_at_most_nine_answers_until_its_client_has_read_final()
    {
        await using var network = new SlowNetwork(SlowNode.OnlySealer, SlowPart.Answers, server);
        await network.Start();
        await using var payer = new SteadyPayer(network.Files, network.Paid);
        await payer.Pay();
        await network.SetDelay(TimeSpan.FromMilliseconds(150));   // long enough for the requests that do not wait for each other to overlap

        var counts = new List<int>();
        while (counts.Count < 40 && counts.All(count => count > RoundTrips))
        {
            var before = network.DatabaseLink.RoundTrips;
            await payer.Pay();
            counts.Add(network.DatabaseLink.RoundTrips - before);
        }

        output.WriteLine(string.Join(", ", counts));
        Assert.InRange(counts.Min(), RoundTrips - ClientReads, RoundTrips);
    }
}
