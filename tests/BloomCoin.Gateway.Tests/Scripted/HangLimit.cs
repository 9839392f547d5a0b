namespace BloomCoin.Gateway.Tests.Scripted;

/// <summary>Turns a hang into a failure after <see cref="Eventually.Limit"/>. No test limits real time in any other way.</summary>
internal static class HangLimit
{
    public static Task WithinLimit(this Task task) => task.WaitAsync(Eventually.Limit, TestContext.Current.CancellationToken);

    public static Task<T> WithinLimit<T>(this Task<T> task) => task.WaitAsync(Eventually.Limit, TestContext.Current.CancellationToken);

    /// <summary>Creates the cancellation for one operation on a socket.</summary>
    public static CancellationTokenSource Start()
    {
        var limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(Eventually.Limit);
        return limit;
    }
}
