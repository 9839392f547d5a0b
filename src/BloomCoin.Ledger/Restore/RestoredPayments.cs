using BloomCoin.Chain;
using BloomCoin.Ledger.Pool;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Restore;

/// <summary>Prepares the pending payments of a restored store for the mempool, which judges all of them at its start.</summary>
internal static class RestoredPayments
{
    private const string Writer = "mempool";

    /// <summary>A payment that claims to be from a later year would never expire.</summary>
    private const int LastYear = 2100;

    /// <summary>Adds the payments of undone blocks, which stay behind, and deletes the rows that are not what their txids say.</summary>
    public static async Task Collect(ChainStorage storage, TimeProvider time, CancellationToken cancellation)
    {
        WriterEpoch? epoch = null;
        for (long after = 0; await storage.Mempool.ReadTransactions(after, Recovery.PageSize, cancellation) is [.., var last] page;)
        {
            if (page.Where(kept => !IsUsable(kept)).Select(kept => kept.Id).ToList() is [_, ..] unusable)
                await Change(new([], unusable, []));
            after = last.Number;
        }

        while (await storage.Mempool.ReadUndone(1, cancellation) is [var undone])
        {
            var payments = Block.TryParse(undone.Bytes, out var block, out _) ? block.Transactions.Skip(1) : [];
            var pending = payments.Select(one => new KeptTransaction(0, one.Id, time.GetUtcNow(), IsLocal: false, one.Bytes));
            await Change(new([.. pending], [], [undone.Hash]));
        }

        // Only a change takes over, because the mempool of another silo may run already.
        async Task Change(MempoolChange change) =>
            await storage.Mempool.Change(epoch ??= await storage.Writers.TakeOver(Writer, cancellation), change, cancellation);
    }

    private static bool IsUsable(KeptTransaction kept) =>
        kept.Received.Year <= LastYear && Transaction.TryParse(kept.Bytes, out var transaction, out _) && transaction.Id == kept.Id;
}
