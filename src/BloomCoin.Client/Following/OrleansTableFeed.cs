using System.Runtime.CompilerServices;
using BloomCoin.Chain;
using BloomCoin.Client.Reading;
using BloomCoin.Wallet;
using BloomCoin.Wallet.Reading;

namespace BloomCoin.Client;

/// <summary>Follows the table of all payments through the grains of a node, page by page. It hands on only whole pages.</summary>
internal static class OrleansTableFeed
{
    public static IAsyncEnumerable<PaymentRow> Read(
        IBloomClient node, TablePosition after, TimeProvider time, CancellationToken cancellation)
    {
        var missing = new MissingBlock(time);
        return EventsClient.OutagesOf(node.Events)
            .Follow(
                _ => Task.FromResult(after), start => ReadPages(node, start, missing, time, default), page => page[^1].Position!.Value,
                cancellation)
            .SelectMany(page => page);
    }

    private static async IAsyncEnumerable<List<PaymentRow>> ReadPages(
        IBloomClient node, TablePosition after, MissingBlock missing, TimeProvider time,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var source = new NodeSource(node);
        while (true)
        {
            var end = await node.Chain.FindPageEnd(after, int.MaxValue, cancellation);
            if (end is not null) missing.Reset();
            if (end?.Position == after)
            {
                await FinalBlocks.WaitForNext(node, after.Height, cancellation);
            }
            else if (end is not null && await ReadPage(new(source, after, end), cancellation) is { } page)
            {
                after = end.Position!.Value;
                yield return page;
            }
            else
            {
                var reason = $"the node cannot continue the table of payments after {after} yet";
                try
                {
                    await TableEnds.Check(node, after, time, beforePause: null, cancellation);
                }
                catch (ChainReorganisedException refusal) when (missing.MayRepeat(refusal.IsProven))
                {
                    reason = refusal.Message;
                }

                EventsClient.OutagesOf(node.Events).LogWait(reason);
                await CatchUp.Of(node, time).WaitToAskAgain(cancellation);
            }
        }
    }

    /// <summary>Returns null if the node has lost blocks meanwhile. After a failover, it gets them again.</summary>
    private static async Task<List<PaymentRow>?> ReadPage(PaymentRows rows, CancellationToken cancellation)
    {
        try
        {
            var page = new List<PaymentRow>();
            while (!rows.IsAtEnd) page.AddRange((await rows.ReadNext(cancellation)).Where(row => row.Kind != PaymentRow.Milestone));
            return page;
        }
        catch (ChainReorganisedException)
        {
            return null;
        }
    }

    /// <summary>Reads through the grains of the node. Not thread-safe.</summary>
    private sealed class NodeSource(IBloomClient node) : IPaymentSource
    {
        /// <summary>The height from which addresses can have signers, and the final height at which the node has said so.</summary>
        private (int? From, int AsOf) _signers = (null, -1);

        public async Task<IReadOnlyList<Block>> ReadBlocks(int start, int count, int maxBytes, CancellationToken cancellation)
        {
            var hashes = Array.ConvertAll(await node.Chain.ListBlocks(start, count, cancellation), one => BlockHeader.HashOf(one.Header));
            return hashes.Length > 0 && await node.Chain.GetBlocks(hashes, maxBytes, cancellation) is { Missing.Length: 0 } answer
                ? [.. answer.Found.Split().Select(BlockReading.Parse)]
                : [];
        }

        public async Task<TransactionOutput?[]> ReadOutputs(IReadOnlyList<OutPoint> outputs, CancellationToken cancellation)
        {
            var found = new Dictionary<OutPoint, TransactionOutput?>(outputs.Count);
            foreach (var some in outputs.Chunk(SpentOutputs.MaxOutputs))
            {
                foreach (var known in await node.Ledger.FindOutputs(some, cancellation))
                    found[known.Output] = new(known.Amount, known.Address);
            }

            return [.. outputs.Select(output => found.GetValueOrDefault(output))];
        }

        public async Task<IReadOnlyList<Transaction>> ReadFirstTransactions(Block genesis, CancellationToken cancellation) =>
            (await node.Chain.FindBlock(genesis.Hash, cancellation))?.GenesisTransaction is not { } bytes ? genesis.Transactions
            : Transaction.TryParse(bytes, out var coins, out var violation) ? [coins]
            : throw new InvalidDataException($"the node returned an invalid transaction: {violation}");

        public async Task<bool> HasSigners(int height, CancellationToken cancellation)
        {
            if (_signers.From is null && _signers.AsOf < height)
                _signers = ((await node.Chain.FindDefinition(cancellation))?.SignersFrom, height);
            return height >= _signers.From;
        }
    }
}
