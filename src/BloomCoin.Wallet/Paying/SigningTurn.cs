using BloomCoin.Chain;

namespace BloomCoin.Wallet.Paying;

/// <summary>Lets one call of a wallet at a time choose coins and submit, so that the wallet's payments do not conflict.</summary>
/// <remarks>
/// While no turn succeeds, the waiting calls ask the node themselves. During an outage they then fail together, not one after another.
/// </remarks>
internal sealed class SigningTurn(IWalletNode node, Hash256 payer) : IDisposable
{
    private static readonly TimeSpan ProbeAfter = TimeSpan.FromSeconds(1);

    private readonly SemaphoreSlim _turn = new(1, 1);
    private int _completed;

    /// <exception cref="NodeException">The node does not answer.</exception>
    public async Task<bool> Run(Func<Task<bool>> work, CancellationToken cancellation)
    {
        // A node that is only slow answers the probes, so they become rarer.
        for (var wait = ProbeAfter; Volatile.Read(ref _completed) is var before && !await _turn.WaitAsync(wait, cancellation);)
        {
            if (Volatile.Read(ref _completed) != before) continue;
            await node.GetAvailable(payer, cancellation);
            wait += ProbeAfter;
        }

        try
        {
            var result = await work();
            Interlocked.Increment(ref _completed);
            return result;
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();
}
