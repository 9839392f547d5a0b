namespace BloomCoin.Benchmarks;

/// <summary>
/// The sizes of a smoke run, which only shows that a benchmark works. A benchmark passes each of its sizes through the method for that kind
/// of size. Other runs get the size back unchanged.
/// </summary>
internal static class Sizes
{
    public const string SmokeOption = "--smoke";

    public static bool IsSmoke { get; } = Environment.GetCommandLineArgs().Contains(SmokeOption);

    /// <summary>Limits the duration of a load, a warm-up or a pause.</summary>
    public static TimeSpan Seconds(double seconds) => TimeSpan.FromSeconds(IsSmoke ? Math.Min(seconds, 0.5) : seconds);

    /// <summary>Limits the seconds between two blocks.</summary>
    public static uint BlockTime(uint seconds) => (uint)Limit((int)seconds, (int)Chain.NetworkDefinition.MinBlockTime);

    /// <summary>Limits the repetitions of a measurement or a fault.</summary>
    public static int Runs(int count) => Limit(count, 1);

    /// <summary>Limits a number of nodes or silos to the least that the measurement needs. Their starts take most of a smoke run.</summary>
    public static int Nodes(int count, int needed = 1) => Limit(count, needed);

    /// <summary>Limits a number of peers, wallets or owners of coins.</summary>
    public static int Peers(int count) => Limit(count, 100);

    /// <summary>Limits the payments of one load.</summary>
    public static int Payments(int count) => Limit(count, 100);

    /// <summary>Limits the payments a second of a load that runs beside the whole benchmark.</summary>
    public static int Rate(int perSecond) => Limit(perSecond, 10);

    /// <summary>Limits the coins that payments spend in turn.</summary>
    public static int Coins(int count) => Limit(count, 300);

    /// <summary>Limits the length of a chain.</summary>
    public static int Blocks(int count) => Limit(count, 300);

    /// <summary>Limits cases that run the same code to the last one.</summary>
    public static T[] Cases<T>(params T[] cases) => IsSmoke ? cases[^1..] : cases;

    /// <summary>Limits a rising series of sizes to the smallest one.</summary>
    public static int[] Series(params int[] sizes) => IsSmoke ? sizes[..1] : sizes;

    /// <summary>Limits a size of no other kind.</summary>
    public static int Limit(int size, int limit) => IsSmoke ? Math.Min(size, limit) : size;
}
