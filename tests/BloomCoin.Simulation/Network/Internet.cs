namespace BloomCoin.Simulation.Network;

/// <summary>Where nodes are, and how fast messages travel between them.</summary>
/// <remarks>
/// The shares, round trips and bandwidths are those measured for Bitcoin's network in 2019 by Nagayama, Banno and Shudo, "Identifying Impacts of Protocol
/// and Internet Development on the Bitcoin Network" (arXiv:1912.05208), as published with their simulator SimBlock. SimBlock uses the times as those of one
/// way. They are round trips: light in a fibre takes 30 to 45 ms from North America to Europe, not 124. So a message takes half of them here. Only the
/// sender's bandwidth counts, because nodes receive about twice as fast as they send.
/// </remarks>
internal static class Internet
{
    /// <summary>The shape of the Pareto distribution of the latencies between two regions: a few links are much slower than the mean, and none is more than 20 % faster.</summary>
    private const double Shape = 5;

    /// <summary>The bytes that TCP sends on an idle connection before it waits for an acknowledgement (RFC 6928). Each round trip doubles them.</summary>
    private const int InitialWindow = 14_600;

    private const double Megabit = 1e6 / 8;

    private static readonly Region[] Regions =
    [
        new(0.3316, 19.2 * Megabit, [32, 124, 184, 198, 151, 189]),    // North America
        new(0.4998, 20.7 * Megabit, [124, 11, 227, 237, 252, 294]),    // Europe
        new(0.0090, 5.8 * Megabit, [184, 227, 88, 325, 301, 322]),     // South America
        new(0.1177, 15.7 * Megabit, [198, 237, 325, 85, 58, 198]),     // Asia
        new(0.0224, 10.2 * Megabit, [151, 252, 301, 58, 12, 126]),     // Japan
        new(0.0195, 11.3 * Megabit, [189, 294, 322, 198, 126, 16]),    // Australia
    ];

    /// <summary>Returns a random region, as often as nodes are in it.</summary>
    public static Region Place(Random random)
    {
        var left = random.NextDouble();
        return Array.Find(Regions, region => (left -= region.Share) < 0) ?? Regions[0];
    }

    /// <summary>Returns the time that a packet takes between two nodes. It stays the same for a connection.</summary>
    public static TimeSpan Latency(Region from, Region to, Random random)
    {
        var mean = from.RoundTrips[Array.IndexOf(Regions, to)] / 2.0;
        return TimeSpan.FromMilliseconds(mean * (Shape - 1) / Shape / Math.Pow(1 - random.NextDouble(), 1 / Shape));
    }

    /// <summary>Returns how many round trips TCP waits for acknowledgements while it sends a message on an idle connection.</summary>
    public static int Waits(int bytes)
    {
        var waits = 0;
        for (long window = InitialWindow, sent = window; sent < bytes; sent += window *= 2) waits++;
        return waits;
    }
}

/// <summary>A region of the world.</summary>
/// <param name="Share">The share of the nodes that are in it.</param>
/// <param name="Upload">The bytes that a node can send in a second.</param>
/// <param name="RoundTrips">The mean round trips to all regions, in milliseconds.</param>
internal sealed record Region(double Share, double Upload, int[] RoundTrips);
