namespace BloomCoin.Node.Hosting;

/// <summary>Ends the process if a silo that stops cannot leave its cluster. What it has acknowledged is in the database already.</summary>
/// <remarks>
/// Without the database, Orleans tries for two minutes to record that the silo has left. No supervisor waits as long.
/// </remarks>
internal static class StopDeadline
{
    /// <summary>The 30 s of the host for a graceful stop, and some time to tell the others that it has failed.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(35);

    /// <summary>Waits until a node that has begun to stop is done. Does not return if that takes too long.</summary>
    public static async Task Await(Task stopped, WebApplication node, int exitCode)
    {
        if (await Task.WhenAny(stopped, Task.Delay(Limit, TimeProvider.System)) != stopped)
        {
            node.Logger.StopTimedOut(Limit.TotalSeconds);
            node.Services.GetRequiredService<ConsoleLog>().Dispose();   // writes the lines that are still queued
            Environment.Exit(exitCode);
        }

        await stopped;
    }
}
