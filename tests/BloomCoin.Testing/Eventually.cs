namespace BloomCoin.Testing;

/// <summary>Polls a condition until it is true or a time limit is reached, for results that another process or task produces.</summary>
public static class Eventually
{
    /// <summary>The default time limit. It is long enough for a machine that is busy with other tests; a passing test waits a fraction of it.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    /// <summary>The shortest and the longest pause between two checks.</summary>
    private static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(50), Longest = TimeSpan.FromMilliseconds(250);

    public static Task True(string what, Func<bool> condition, TimeSpan? within = null) =>
        True(what, () => Task.FromResult(condition()), within);

    public static async Task True(string what, Func<Task<bool>> condition, TimeSpan? within = null)
    {
        var start = TimeProvider.System.GetTimestamp();
        for (var check = start; !await condition(); check = TimeProvider.System.GetTimestamp())
        {
            if (TimeProvider.System.GetElapsedTime(start) > (within ?? Limit))
                throw new TimeoutException($"not true within {within ?? Limit}: {what}");

            // Pause as long as the check took. Otherwise a costly check would take the processor from the result that it waits for.
            var took = TimeProvider.System.GetElapsedTime(check);
            await Task.Delay(took < Shortest ? Shortest : took > Longest ? Longest : took, TimeProvider.System);
        }
    }
}
