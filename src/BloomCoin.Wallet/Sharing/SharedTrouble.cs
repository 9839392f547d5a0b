namespace BloomCoin.Wallet.Sharing;

/// <summary>Lets all calls that wait at one connection share the question why. Thread-safe.</summary>
/// <remarks>The answer can be a second old, so it serves only notes. No refusal may rest on it.</remarks>
internal sealed class SharedTrouble
{
    private static readonly TimeSpan Life = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private (Task<string?> Reason, TimeProvider Clock, long Asked)? _last;

    /// <summary>Returns the node's <see cref="IWalletNode.FindTrouble"/>, or why it gives no answer.</summary>
    public Task<string?> Find(IWalletNode node, TimeProvider time, CancellationToken cancellation)
    {
        lock (_lock)
        {
            if (_last is not var (_, clock, asked) || clock != time || time.GetElapsedTime(asked) >= Life)
                _last = (Ask(node), time, time.GetTimestamp());
            return _last.Value.Reason.WaitAsync(cancellation);
        }
    }

    private static async Task<string?> Ask(IWalletNode node)
    {
        try
        {
            return await node.FindTrouble(CancellationToken.None);
        }
        catch (NodeException failure)
        {
            return failure.Message;
        }
    }
}
