namespace BloomCoin.Architecture.Tests;

/// <summary>Fails a test with what breaks a rule, the rule itself, and the remedy.</summary>
internal static class Rule
{
    public static void Check<T>(string rule, string remedy, IEnumerable<T> breaches)
    {
        if (breaches.Select(breach => $"\n  {breach}").ToList() is [_, ..] lines)
            Assert.Fail($"Rule: {rule}\nRemedy: {remedy}\nBroken by:{string.Concat(lines)}");
    }

    /// <summary>Returns the values that occur more than once.</summary>
    public static IEnumerable<T> Repeated<T>(IEnumerable<T> values) =>
        values.GroupBy(value => value).Where(same => same.Count() > 1).Select(same => same.Key);
}
