using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Hosting;
using BloomCoin.Grains.Workers;
using BloomCoin.Ledger.Storage;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Grains.Waiting;

/// <inheritdoc cref="IFinalTransactions"/>
/// <remarks>The <see cref="FinalBlockReader"/> has the blocks. Callers share the few questions that remain for the store.</remarks>
internal sealed class FinalTransactions(
    FinalBlockReader reader, BlockQueries queries, ICoinStore coins, ChainParameters parameters, StoreFailures failures,
    IHostApplicationLifetime silo, TimeProvider time) : IFinalTransactions
{
    /// <summary>The most questions of one statement. A source has up to 100 KB.</summary>
    private const int MostPlaces = 1000, MostSources = 100;

    private readonly Batcher<Hash256, int?> _heights = AsReaders<Hash256, int?>(time, MostPlaces, async txids =>
        [.. (await coins.ReadCoins([.. txids.Select(txid => new OutPoint(txid, 0))])).Select(found => found?.Coin.Height)]);

    private readonly Batcher<RecentBlock, ConfirmedBlock?> _confirmations =
        AsReaders<RecentBlock, ConfirmedBlock?>(time, MostPlaces, blocks => Confirm(blocks, queries));

    private readonly Batcher<Hash256, byte[]?> _sources = AsReaders<Hash256, byte[]?>(time, MostSources, async txids =>
    {
        Hash256[] distinct = [.. txids.Distinct()];
        var found = distinct.Zip(await queries.ReadTransactions(distinct)).ToDictionary();
        return [.. txids.Select(txid => found[txid])];
    });

    public Task<FinalTransaction?> Wait(Hash256 txid, TimeSpan longest, ReceiptNeed receipt, CancellationToken cancellation) =>
        Ask(nameof(Wait), async () =>
        {
            for (var begun = time.GetTimestamp(); ;)
            {
                using var wait = reader.Begin(txid);
                if ((await Recall(txid, receipt, cancellation) ?? await FindOlder(txid, wait, cancellation)) is { } final) return final;

                var left = TimeSpan.FromTicks(Math.Max(0, (longest - time.GetElapsedTime(begun)).Ticks));
                using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation, silo.ApplicationStopping);
                await ((Task)wait.Ended.WaitAsync(left, time, end.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancellation.ThrowIfCancellationRequested();
                if (!wait.Ended.IsCompleted) break;
                if (await wait.Ended is var (block, index)) return await Answer(block, index, receipt, cancellation);
            }

            // The reader may be held up, so only the store can say that the transaction is not final.
            return await _heights.Ask(txid, cancellation) is null ? null : await FindStored(txid, cancellation);
        });

    public Task<FinalTransaction?> FindRecent(Hash256 txid, ReceiptNeed receipt, CancellationToken cancellation) =>
        Ask(nameof(FindRecent), () => Recall(txid, receipt, cancellation));

    private static Batcher<TQuestion, TAnswer> AsReaders<TQuestion, TAnswer>(
        TimeProvider time, int most, Func<IReadOnlyList<TQuestion>, Task<TAnswer[]>> ask) =>
        new(time, most, questions => ReaderQueue.AsReader(() => ask(questions)));

    /// <summary>Lists the heights of some blocks at once, and returns for each block whether it is still final.</summary>
    private static async Task<ConfirmedBlock?[]> Confirm(IReadOnlyList<RecentBlock> blocks, BlockQueries queries)
    {
        var confirmed = new Dictionary<RecentBlock, ConfirmedBlock?>();
        foreach (var branch in blocks.Distinct().GroupBy(block => block.Chain))
        {
            var (first, last) = (branch.Min(block => block.Height), branch.Max(block => block.Height));
            var listed = await queries.ListBlocks(first, last - first + 1);
            foreach (var block in branch)
                confirmed[block] = ConfirmedBlock.Of(block, listed.ElementAtOrDefault(block.Height - first), queries);
        }

        return [.. blocks.Select(block => confirmed[block])];
    }

    private async Task<FinalTransaction?> Recall(Hash256 txid, ReceiptNeed receipt, CancellationToken cancellation)
    {
        if (reader.Find(txid) is not var (block, index)) return null;
        if (await _confirmations.Ask(block, cancellation) is { } confirmed) return await Answer(confirmed, index, receipt, cancellation);
        reader.Drop(block.Chain);
        return null;
    }

    /// <summary>Returns a final transaction whose block the reader will not read.</summary>
    private async Task<FinalTransaction?> FindOlder(Hash256 txid, FinalBlockReader.Wait wait, CancellationToken cancellation)
    {
        if (await _heights.Ask(txid, cancellation) is not { } height) return null;
        var read = reader.Height;
        if (height > read) reader.Wake();   // the block's event may be lost

        // The reader ends the waits of a block after it has added that block.
        if (height > read || wait.Ended.IsCompleted || reader.Find(txid) is not null) return null;
        return await FindStored(txid, cancellation);
    }

    private async Task<FinalTransaction?> FindStored(Hash256 txid, CancellationToken cancellation) =>
        await queries.FindTransaction(txid, cancellation) is { } found && found.Confirmations.CountsAsFinal()
            ? new(found, Receipt: null)
            : null;

    private async Task<FinalTransaction> Answer(ConfirmedBlock confirmed, int index, ReceiptNeed need, CancellationToken cancellation)
    {
        var (block, summary) = (confirmed.Block, confirmed.Summary);
        var found = new FoundTransaction(block.Transactions[index].ToArray(), block.Height, summary.Header, summary.Confirmations);
        if (need == ReceiptNeed.None || await confirmed.Proof.WaitAsync(cancellation) is not var (votes, headers)) return new(found, null);

        byte[]? source = null;
        if ((need == ReceiptNeed.WithSource || votes.IsPublic) && Transaction.TryParse(found.Bytes, out var transaction, out _)
            && transaction is { CreatesCoins: false, Inputs: [var first, ..] })
        {
            source = block.Chain.Find(first.Spends.TxId) is var (earlier, position)
                ? earlier.Transactions[position].ToArray()
                : await _sources.Ask(first.Spends.TxId, cancellation);
        }

        return new(found, new ReceiptParts(parameters.GenesisHash, index, [.. block.Tree.PathOf(index)], headers, votes, source));
    }

    private async Task<T> Ask<T>(string method, Func<Task<T>> question)
    {
        try
        {
            return await ReaderQueue.AsReader(question);
        }
        catch (StorageException exception)
        {
            throw failures.Report($"{typeof(IFinalTransactions).FullName}.{method}", exception);
        }
    }
}
