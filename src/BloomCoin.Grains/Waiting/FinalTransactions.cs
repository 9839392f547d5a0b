using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Hosting;
using BloomCoin.Grains.Workers;
using BloomCoin.Ledger.Storage;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Grains.Waiting;

/// <inheritdoc cref="IFinalTransactions"/>
/// <remarks>The <see cref="FinalBlockReader"/> has the newest blocks. Callers share the questions that remain for the store.</remarks>
internal sealed class FinalTransactions(
    FinalBlockReader reader, BlockQueries queries, GatheredQueries gathered, OlderTrees trees, ChainParameters parameters,
    StoreFailures failures, IHostApplicationLifetime silo, TimeProvider time) : IFinalTransactions
{
    /// <summary>The most callers whose blocks are confirmed together.</summary>
    private const int MostConfirmed = 1000;

    private readonly Batcher<RecentBlock, ConfirmedBlock?> _confirmations =
        new(time, MostConfirmed, blocks => ReaderQueue.AsReader(() => Confirm(blocks, queries)));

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
            return await gathered.FindHeight(txid, cancellation) is null ? null : await FindStored(txid, cancellation);
        });

    public Task<FinalTransaction?> Find(Hash256 txid, ReceiptNeed receipt, ReadPermit permit, CancellationToken cancellation) =>
        Ask(nameof(Find), async () =>
        {
            if (await Recall(txid, receipt, cancellation) is { } recent) return recent;
            var final = await FindStored(txid, cancellation);
            if (final is not { Found: var found } || receipt == ReceiptNeed.None
                || await gathered.FindProof(found.Height, found.Header, cancellation) is not { } proof
                || await trees.Find(BlockHeader.HashOf(found.Header), permit, cancellation) is not { } tree) return final;
            return await AddReceipt(found, proof, tree, tree.IndexOf(txid), receipt, cancellation);
        });

    /// <remarks>Most payments have one input, whose amount and owner the source of their receipt tells without a query.</remarks>
    public async Task<TransactionOutput?[]?> ReadSpent(FinalTransaction final, CancellationToken cancellation) =>
        !Transaction.TryParse(final.Found.Bytes, out var transaction, out _) ? null
        : transaction.Inputs is [var only] && final.Receipt?.Source is { } source && Transaction.TryParse(source, out var earlier, out _)
            ? [earlier.Outputs[(int)only.Spends.Index]]
            : await Ask(nameof(ReadSpent), () => gathered.ReadSpent(transaction, cancellation));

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
        if (await gathered.FindHeight(txid, cancellation) is not { } height) return null;
        var read = reader.Height;
        if (height > read) reader.Wake();   // the block's event may be lost

        // The reader ends the waits of a block after it has added that block.
        if (height > read || wait.Ended.IsCompleted || reader.Find(txid) is not null) return null;
        return await FindStored(txid, cancellation);
    }

    private async Task<FinalTransaction?> FindStored(Hash256 txid, CancellationToken cancellation) =>
        await gathered.FindTransaction(txid, cancellation) is { } found && found.Confirmations.CountsAsFinal()
            ? new(found, Receipt: null)
            : null;

    private async Task<FinalTransaction> Answer(ConfirmedBlock confirmed, int index, ReceiptNeed need, CancellationToken cancellation)
    {
        var (block, summary) = (confirmed.Block, confirmed.Summary);
        var found = new FoundTransaction(block.Transactions[index].ToArray(), block.Height, summary.Header, summary.Confirmations);
        return need == ReceiptNeed.None || await confirmed.Proof.WaitAsync(cancellation) is not { } proof
            ? new(found, Receipt: null)
            : await AddReceipt(found, proof, block.Tree, index, need, cancellation);
    }

    private async Task<FinalTransaction> AddReceipt(
        FoundTransaction found, BlockProof proof, MerkleTree tree, int index, ReceiptNeed need, CancellationToken cancellation)
    {
        byte[]? source = null;
        if ((need == ReceiptNeed.WithSource || proof.Votes.IsPublic) && Transaction.TryParse(found.Bytes, out var transaction, out _)
            && transaction is { CreatesCoins: false, Inputs: [var first, ..] })
        {
            source = reader.Find(first.Spends.TxId) is var (earlier, position)
                ? earlier.Transactions[position].ToArray()
                : await gathered.ReadBytes(first.Spends.TxId, cancellation);
        }

        return new(found, new ReceiptParts(parameters.GenesisHash, index, [.. tree.PathOf(index)], proof.Headers, proof.Votes, source));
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
