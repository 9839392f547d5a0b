namespace BloomCoin.Abstractions;

/// <summary>Reports a call that the node has given up as a timeout, which every caller expects. For silos and clients.</summary>
/// <remarks>
/// Orleans cancels a grain that does not start within 30 s, and a grain cancels a query that its database does not answer. The caller
/// would get an <see cref="OperationCanceledException"/>, although it has passed no token.
/// </remarks>
internal sealed class CancelledCalls : IOutgoingGrainCallFilter
{
    public Task Invoke(IOutgoingGrainCallContext context) =>
        context.TargetId.IsSystemTarget() || context.Request.IsCancellable ? context.Invoke() : Call(context);

    private static async Task Call(IOutgoingGrainCallContext context)
    {
        try
        {
            await context.Invoke().ConfigureAwait(ConfigureAwaitOptions.None);
        }
        catch (OperationCanceledException cancelled)
        {
            throw new TimeoutException($"the grain {context.TargetId.Type} did not start or answer in time", cancelled);
        }
    }
}
