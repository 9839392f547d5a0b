namespace BloomCoin.Peering;

/// <summary>
/// Joins the background loops of a service. A loop handles the failures that it expects. Any other failure ends the service, so the host
/// logs it and stops the silo, which its supervisor starts again.
/// </summary>
public static class Loops
{
    /// <summary>
    /// Completes when all loops have ended, and fails as soon as one fails. <see cref="Task.WhenAll(Task[])"/> would hide the failure for
    /// as long as another loop runs.
    /// </summary>
    /// <param name="loops">The running loops.</param>
    /// <param name="stopping">Ends the loops. A loop that is cancelled without it has failed.</param>
    public static async Task Join(Task[] loops, CancellationToken stopping)
    {
        await foreach (var ended in Task.WhenEach(loops))
        {
            try
            {
                await ended;
            }
            catch (OperationCanceledException cancelled)
            {
                if (!stopping.IsCancellationRequested) throw new InvalidOperationException("a background loop was cancelled", cancelled);
            }
        }
    }
}
