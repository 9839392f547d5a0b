using System.Threading.Channels;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client.Facts;

namespace BloomCoin.Client;

/// <summary>
/// Follows a node's events, and reads each new block and transaction once into the <see cref="FollowedAddresses"/>. Its calls do not depend
/// on the number of followers.
/// </summary>
/// <remarks>Events only say when to read. Blocks must link by their hashes, and the node must call that very hash final.</remarks>
internal sealed class NewsReader(IBloomClient node, FollowedAddresses followed, TimeProvider time)
{
    /// <summary>The most inputs of the new blocks that are read at once. After more, every follower queries the node.</summary>
    public const int MaxInputs = 50_000;

    /// <summary>The same for the number of blocks: those of a few seconds, with fast blocks.</summary>
    private const int MaxNewBlocks = FollowedAddresses.MaxBlocks / 2;

    /// <summary>The reviews that follow a change, because the mempool learns of blocks and rivals a moment later.</summary>
    private const int ReviewsAfterChange = 2;

    /// <summary>
    /// The intervals of reviews, after a change and without one. No event says that a transaction was evicted, and the last event can be
    /// lost with its silo.
    /// </summary>
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(2), Seldom = TimeSpan.FromMinutes(1);

    /// <summary>The events that are not handled yet. Null stands for a tick of the timer.</summary>
    private readonly Channel<NodeEvent?> _events = Channel.CreateBounded<NodeEvent?>(256);
    private long _reviewed = time.GetTimestamp(), _changes;
    private int _reviewsLeft, _searchesLeft;

    /// <summary>
    /// The payments of the last undone blocks. They return to the mempool without an event, so the next reviews look for them.
    /// </summary>
    private Hash256[] _undone = [];

    /// <summary>Reads until it is ended, or fails.</summary>
    /// <param name="started">Called when the reader has its first position.</param>
    /// <param name="end">Ends the reader.</param>
    public async Task Run(Action started, CancellationToken end)
    {
        var position = await node.Events.GetPosition(end);
        followed.Restart(await ReadTip(end), wakes: false);
        await using var timer = time.CreateTimer(_ => _events.Writer.TryWrite(null), null, Soon, Soon);
        _ = CopyEvents(position, end);
        started();
        while (await _events.Reader.WaitToReadAsync(end))
        {
            List<Hash256> accepted = [];
            while (accepted.Count <= SpentOutputs.MaxOutputs - TransactionsAccepted.MaxTransactions && _events.Reader.TryRead(out var what))
            {
                if (what is TransactionsAccepted some) accepted.AddRange(some.Txids);
                else if (what is TipMoved moved) await OnTipMoved(moved, end);
                else if (what is EventsMissed) followed.Restart(followed.Tip);
                else if (what is null && IsReviewDue()) await Review(end);
            }

            await ReadPending([.. accepted], end);
        }
    }

    /// <summary>Copies the node's events into the channel, and ends the channel with their failure.</summary>
    private async Task CopyEvents(EventPosition position, CancellationToken end)
    {
        try
        {
            while (true)
            {
                await foreach (var what in node.Events.Read(position, end))
                {
                    position = what.Position;
                    await _events.Writer.WriteAsync(what, end);
                }

                // A client whose events end cannot say when something happens.
                await Task.Delay(AddressSubscription.Pause, time, end);
                await _events.Writer.WriteAsync(new EventsMissed(Count: null), end);
            }
        }
        catch (Exception failure)
        {
            _events.Writer.Complete(failure);
        }
    }

    private async Task OnTipMoved(TipMoved moved, CancellationToken end)
    {
        if (moved.Undone > 0 || !followed.Contains(new NamedBlock(moved.Height, moved.Hash))) await FollowTip(end);

        // A follower that waits for a block below those in memory has to ask for itself.
        if (!await TryAdvanceFinal(end) && moved.FinalHeight is not null) followed.WakeUnsettled();
    }

    /// <summary>Reads the blocks that lead to the present tip. An event's tip may have been replaced since.</summary>
    private async Task FollowTip(CancellationToken end)
    {
        var (tip, blocks, inputs) = (await ReadTip(end), new List<(Hash256, uint, ResolvedTransaction[])>(), 0);
        var fork = tip;
        while (!followed.CanContinueAt(fork))
        {
            var isNear = blocks.Count < MaxNewBlocks && tip.Height - followed.Tip.Height <= MaxNewBlocks
                && fork.Height >= followed.FirstOpen;
            var block = isNear ? (await node.Chain.FindBlock(fork.Hash, end))?.Parse() : null;
            if (block is null || (inputs += block.Transactions.Sum(transaction => transaction.Inputs.Count)) > MaxInputs)
            {
                followed.Restart(tip);
                return;
            }

            blocks.Insert(0, (fork.Hash, block.Header.Timestamp, await SpentOutputs.Resolve(node, block.Transactions, end)));
            fork = new NamedBlock(fork.Height - 1, block.Header.PrevHash);
        }

        if (followed.ContinueAt(fork, blocks) is { Count: > 0 } undone) (_undone, _searchesLeft) = ([.. undone], ReviewsAfterChange);
    }

    private async Task<bool> TryAdvanceFinal(CancellationToken end)
    {
        var (start, tip) = (followed.FirstOpen, followed.Tip.Height);
        var blocks = start > tip ? [] : await node.Chain.ListBlocks(start, tip - start + 1, end);
        return blocks.LastOrDefault(FinalityRule.CountsAsFinal) is { } final
            && followed.TrySetFinal(new NamedBlock(final.Height, BlockHeader.HashOf(final.Header)));
    }

    /// <remarks>The mempool follows a block a moment later, so what it has can be in a block that was read before.</remarks>
    private async Task ReadPending(Hash256[] txids, CancellationToken end)
    {
        var paying = followed.SelectPaying(await node.Mempool.ReadTransactions(txids, end));
        var confirmed = await node.Ledger.FindConfirmed(paying.Select(transaction => transaction.Id), end);
        paying.RemoveAll(transaction => confirmed.Contains(transaction.Id));
        foreach (var transaction in await SpentOutputs.Resolve(node, paying, end)) followed.AddPending(transaction);
    }

    private bool IsReviewDue()
    {
        var changes = followed.Changes;
        (_reviewsLeft, _changes) = (changes == _changes ? Math.Max(0, _reviewsLeft - 1) : ReviewsAfterChange, changes);
        return _undone.Length > 0 || (_reviewsLeft > 0 && followed.IsAnyUnsettled) || time.GetElapsedTime(_reviewed) >= Seldom;
    }

    /// <summary>Finds what no event has told: another tip, a final block, and pending transactions that are gone or contested.</summary>
    private async Task Review(CancellationToken end)
    {
        if (time.GetElapsedTime(_reviewed) >= Seldom) followed.WakeUnsettled();
        _reviewed = time.GetTimestamp();
        await FollowTip(end);
        await TryAdvanceFinal(end);
        foreach (var txids in _undone.Chunk(SpentOutputs.MaxOutputs)) await ReadPending(txids, end);
        if (_undone.Length > 0 && --_searchesLeft == 0) _undone = [];

        HashSet<Hash256> gone = [], contested = [];
        foreach (var txids in followed.ListPending().Chunk(SpentOutputs.MaxOutputs))
        {
            gone.UnionWith(txids.Except((await node.Mempool.ReadTransactions(txids, end)).Select(transaction => transaction.Id)));
            contested.UnionWith(txids.Zip(await node.Mempool.FindContested(txids, end)).Where(one => one.Second).Select(one => one.First));
        }

        var confirmed = await node.Ledger.FindConfirmed(gone, end);
        followed.ReviewPending(confirmed, vanished: [.. gone.Except(confirmed)], contested);
    }

    private async Task<NamedBlock> ReadTip(CancellationToken end)
    {
        var tip = await node.Chain.GetTip(end);
        return new NamedBlock(tip.Height, tip.Hash);
    }
}
