using BloomCoin.Chain;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Wallet.Sharing;

/// <summary>Lets a few calls wait at the node. When one has its block, the others look their claims up. Thread-safe.</summary>
internal sealed class SharedWaits
{
    private readonly Lock _lock = new();

    /// <summary>Completes when the next wait at the node ends.</summary>
    private TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The number of waits at the node, and the height of the last block that one has returned.</summary>
    private int _atNode, _height;

    /// <inheritdoc cref="Rounds.AwaitFinal"/>
    /// <param name="txid">The transaction.</param>
    /// <param name="lookUp">Returns the claim of the transaction's name.</param>
    /// <param name="rounds">The loop of the call.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<BlockPlaceFacts?> AwaitFinal(Hash256 txid, Func<Task<Claim?>> lookUp, Rounds rounds, CancellationToken cancellation)
    {
        for (var (end, seen) = (rounds.Elapsed + Rounds.LongestPause, Volatile.Read(ref _height)); rounds.Elapsed < end;)
        {
            Task? ended = null;
            bool isNews;
            lock (_lock)
            {
                (isNews, seen) = (seen != _height, _height);
                if (isNews || _atNode >= Gathering.MostAlone) ended = _ended.Task;
                else _atNode++;
            }

            if (ended is null) return await AwaitAtNode(txid, rounds, cancellation);
            if (!isNews) await ended.WaitAsync(cancellation);
            else if (await lookUp() is { IsFinal: true } claim) return claim.Txid == txid ? claim.Block : null;
        }

        return null;
    }

    private async Task<BlockPlaceFacts?> AwaitAtNode(Hash256 txid, Rounds rounds, CancellationToken cancellation)
    {
        BlockPlaceFacts? block = null;
        try
        {
            return block = await rounds.AwaitFinal(txid, cancellation);
        }
        finally
        {
            lock (_lock)
            {
                _ended.SetResult();
                _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
                (_atNode, _height) = (_atNode - 1, block?.Height ?? _height);
            }
        }
    }
}
