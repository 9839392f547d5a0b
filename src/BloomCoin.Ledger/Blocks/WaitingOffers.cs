using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Ledger.Blocks;

/// <summary>The pushed blocks that wait for the writer. The first one whose turn comes takes its descendants along. Thread-safe.</summary>
/// <remarks>
/// A write costs about the same for one block as for many. Without this, a store that needs longer for a write than the network needs for
/// a block would fall behind without end.
/// </remarks>
internal sealed class WaitingOffers
{
    private readonly Lock _lock = new();

    /// <summary>The offers that no call has begun to judge, oldest first.</summary>
    private readonly OrderedDictionary<CandidateBlock, BlockOffer> _waiting = [];

    /// <summary>The offers that may be valid and have not ended, by their hashes.</summary>
    private readonly Dictionary<Hash256, BlockOffer> _open = [];

    /// <summary>Lets a block wait, and returns its report.</summary>
    /// <param name="offer">The block.</param>
    /// <param name="take">Waits for the writer, and judges the offer if <see cref="Remove"/> still finds it.</param>
    public async Task<AppendReport> Run(BlockOffer offer, Func<Task> take)
    {
        var (block, parent) = (offer.Block, (BlockOffer?)null);
        lock (_lock)
        {
            _waiting.Add(block, offer);
            if (block.Violation is null)
            {
                _open.TryAdd(block.Hash!.Value, offer);
                parent = _open.GetValueOrDefault(block.Parent!.Value);
            }
        }

        try
        {
            // While the signatures of its parent are verified, the writer would take the block for an orphan.
            if (parent is not null) await parent.Ended.Task;
            if (!offer.Report.Task.IsCompleted) await take();
            return await offer.Report.Task;
        }
        finally
        {
            End(offer);
        }
    }

    /// <summary>Removes an offer, and returns false if an earlier one has taken it along.</summary>
    public bool Remove(BlockOffer offer)
    {
        lock (_lock) return _waiting.Remove(offer.Block);
    }

    /// <summary>Removes and returns the offers that follow one, in their order on the chain.</summary>
    public BlockOffer[] RemoveFollowers(BlockOffer first)
    {
        using var locked = _lock.EnterScope();
        var followers = Array.ConvertAll(first.Block.FindFollowers(_waiting.Keys), block => _waiting[block]);
        foreach (var follower in followers) _waiting.Remove(follower.Block);
        return followers;
    }

    private void End(BlockOffer offer)
    {
        lock (_lock)
        {
            _waiting.Remove(offer.Block);
            if (offer.Block.Hash is { } hash && _open.GetValueOrDefault(hash) == offer) _open.Remove(hash);
        }

        offer.Ended.SetResult();
    }
}

/// <summary>A pushed block, and the connection that it came over.</summary>
internal sealed class BlockOffer(CandidateBlock block, Guid? source)
{
    public CandidateBlock Block => block;

    public Guid? Source => source;

    /// <summary>Gets the result, from the call of this block or from the one that has taken it along.</summary>
    public TaskCompletionSource<AppendReport> Report { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when its call has ended, even if it failed.</summary>
    public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}
