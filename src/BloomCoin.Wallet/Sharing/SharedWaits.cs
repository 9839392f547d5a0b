using BloomCoin.Chain;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Wallet.Sharing;

/// <summary>Lets a few calls wait at the node. When one has its block, the others look their claims up. Thread-safe.</summary>
/// <remarks>The others' wait does not grow, because those at the node may wait for a later block. They share their look-ups.</remarks>
internal sealed class SharedWaits(TimeProvider time)
{
    private readonly Lock _lock = new();

    /// <summary>Completes when the next wait at the node ends.</summary>
    private TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The number of waits at the node, and the height of the last block that one has returned.</summary>
    private int _atNode, _height;

    /// <summary>Waits a moment, and returns the block of a transaction if it is final by then.</summary>
    /// <param name="txid">The transaction.</param>
    /// <param name="wait">Waits at the node.</param>
    /// <param name="lookUp">Returns the claim of the transaction's name.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<FinalPlace?> AwaitFinal(
        Hash256 txid, Func<Task<FinalPlace?>> wait, Func<Task<Claim?>> lookUp, CancellationToken cancellation)
    {
        for (var (begun, seen) = (time.GetTimestamp(), Volatile.Read(ref _height));
            Rounds.LongestPause - time.GetElapsedTime(begun) is { Ticks: > 0 } left;)
        {
            Task? ended = null;
            bool isNews;
            lock (_lock)
            {
                (isNews, seen) = (seen != _height, _height);
                if (isNews || _atNode >= Gathering.MostAlone) ended = _ended.Task;
                else _atNode++;
            }

            if (ended is null) return await AwaitAtNode(wait);
            if (isNews)
            {
                if (await lookUp() is { IsFinal: true } claim) return claim.Txid == txid ? new(claim.Block!) : null;
                continue;
            }

            await ended.WaitAsync(left, time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            cancellation.ThrowIfCancellationRequested();
            if (!ended.IsCompleted) break;
        }

        return null;
    }

    private async Task<FinalPlace?> AwaitAtNode(Func<Task<FinalPlace?>> wait)
    {
        FinalPlace? final = null;
        try
        {
            return final = await wait();
        }
        finally
        {
            lock (_lock)
            {
                _ended.SetResult();
                _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
                (_atNode, _height) = (_atNode - 1, final?.Block.Height ?? _height);
            }
        }
    }
}
