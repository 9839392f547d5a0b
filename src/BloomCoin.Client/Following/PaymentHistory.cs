using System.Runtime.CompilerServices;
using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Client;

/// <summary>Reads the payments to an address from its history. Many small blocks share their calls.</summary>
internal static class PaymentHistory
{
    /// <summary>The number of transactions whose outputs are in memory at a time. Each has at most 2500.</summary>
    public const int AtOnce = 20;

    /// <summary>The rows of the history to read at once. A follower that is nearly up to date needs only the short page.</summary>
    private const int Page = 1000, ShortPage = 16;

    /// <summary>The number of payments at which a group ends with its block.</summary>
    private const int Group = 100;

    /// <summary>Returns the payments between two heights, oldest first, in groups of whole blocks. The first height is left out.</summary>
    /// <remarks>An empty group follows each step of the work, because one payment can take a thousand times as long as another.</remarks>
    public static async IAsyncEnumerable<List<PaymentNews>> Read(
        IBloomClient node, Hash256 address, int after, int end, PaymentState state, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (var page in ReadPages(node.Ledger, address, after, end, cancellation))
        {
            var payments = new List<PaymentNews>();
            foreach (var rows in page.Where(row => row is { Sent: 0, Place.Position: > 0 }).Reverse().Chunk(AtOnce))
            {
                var outputs = await PaidOutputs.Read(node, Array.ConvertAll(rows, row => row.Txid), int.MaxValue, cancellation);
                foreach (var row in rows)
                {
                    if (payments.Count >= Group && payments[^1].Height != row.Place.Height)
                    {
                        yield return payments;
                        payments = [];
                    }

                    payments.AddRange(ResolvedTransaction.PaymentsAmong(row.Txid, [.. outputs[row.Txid]], address, state)
                        .Select(payment => payment with
                        {
                            Height = row.Place.Height,
                            Payer = row.HasOthers ? null : row.Other,
                            Time = DateTimeOffset.FromUnixTimeSeconds(row.Timestamp),
                        }));
                }

                yield return [];
            }

            yield return payments;
        }
    }

    /// <summary>Returns the rows of consecutive ranges of blocks. The oldest range is first, but within a range the newest row.</summary>
    private static async IAsyncEnumerable<List<AddressPayment>> ReadPages(
        ILedgerClient ledger, Hash256 address, int after, int end, [EnumeratorCancellation] CancellationToken cancellation)
    {
        // The node lists payments newest first. So this asks for as many blocks as have most of a page, judging by the last answer.
        for (long blocks = end - after; after < end;)
        {
            var last = (int)Math.Min(end, after + blocks);
            var page = await ReadPage(new TransactionPlace(last + 1, 0));
            if (page.Count == Page && last > after + 1)
            {
                blocks = Math.Max(1, Math.Min((last - after) / 2, last - page[^1].Place.Height));
                continue;
            }

            for (var more = page; more.Count == Page; page.AddRange(more)) more = await ReadPage(page[^1].Place);
            yield return page;
            (after, blocks) = (last, Math.Clamp(blocks * (Page * 4 / 5) / Math.Max(1, page.Count), 1, 4 * blocks));
        }

        async Task<List<AddressPayment>> ReadPage(TransactionPlace before) =>
            await ReadRows(before, ShortPage) is { Count: < ShortPage } few ? few : await ReadRows(before, Page);

        async Task<List<AddressPayment>> ReadRows(TransactionPlace before, int count) =>
            [.. (await ledger.GetHistory(address, before, count, cancellation)).Transactions.TakeWhile(row => row.Place.Height > after)];
    }
}
