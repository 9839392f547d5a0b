using System.Globalization;
using Xunit;

namespace BloomCoin.Testing;

/// <summary>Writes measurements and details of failures to the output of the running test.</summary>
public static class Report
{
    private static readonly Lock Writing = new();

    public static void Line(FormattableString text) => Line(text.ToString(CultureInfo.InvariantCulture));

    /// <remarks>A fixture belongs to no test, so the log of its node goes to a file among the reports of ./dev test.</remarks>
    public static void Line(string text)
    {
        if (TestContext.Current.TestOutputHelper is { } output)
        {
            output.WriteLine(text);
        }
        else if (Environment.GetEnvironmentVariable("BLOOM_TEST_REPORTS") is { } folder && Directory.Exists(folder))
        {
            lock (Writing) File.AppendAllLines(Path.Combine(folder, $"fixtures-{Environment.ProcessId}.log"), [text]);
        }
    }

    /// <summary>Creates a random number generator with the seed in BLOOM_TEST_SEED, or with a new one, and prints the seed.</summary>
    public static Random Random()
    {
        var seed = int.TryParse(Environment.GetEnvironmentVariable("BLOOM_TEST_SEED"), CultureInfo.InvariantCulture, out var given)
            ? given
            : System.Security.Cryptography.RandomNumberGenerator.GetInt32(int.MaxValue);
        Line($"BLOOM_TEST_SEED={seed} repeats this");
        return new Random(seed);
    }
}
