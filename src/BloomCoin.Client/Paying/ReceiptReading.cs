using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Client.Facts;
using BloomCoin.Wallet;
using static System.FormattableString;

namespace BloomCoin.Client;

/// <summary>Makes receipts from the blocks and votes of a node (spec/payments 6). <see cref="Receipts"/> verifies them.</summary>
public static class ReceiptReading
{
    /// <summary>Returns the receipt of a final transaction; or null, and why the node has none.</summary>
    /// <remarks>On a private network it has no <see cref="Receipt.Source"/>, because that discloses a second transaction.</remarks>
    public static Task<(Receipt? Receipt, string? WhyNot)> FindReceipt(
        this IChainClient chain, Hash256 txid, CancellationToken cancellation = default) =>
        chain.FindReceipt(txid, withSource: false, cancellation);

    /// <summary>Returns the receipt of a final transaction; or null, and why the node has none.</summary>
    /// <param name="chain">The node's chain.</param>
    /// <param name="txid">The transaction.</param>
    /// <param name="withSource">Whether it has <see cref="Receipt.Source"/> on a private network too.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public static async Task<(Receipt? Receipt, string? WhyNot)> FindReceipt(
        this IChainClient chain, Hash256 txid, bool withSource, CancellationToken cancellation = default)
    {
        if (await chain.FindBlockOf(txid, cancellation) is not { } block)
            return (null, $"transaction {txid} is in no block of the best chain");
        if (block.Height == 0) return (null, "the coins that exist from the start need no receipt: the definition has them");
        if (block.Confirmations is { IsFinal: false }) return (null, Invariant($"block {block.Height} is not final yet"));
        if (await chain.FindReceiptVotes(block.Height, cancellation) is not { Commits: var commits } votes)
        {
            return (null, block.Confirmations?.Quorum is null
                ? Invariant($"block {block.Height} is final without votes, and only votes make a receipt")
                : Invariant($"block {block.Height} has no votes under the node's present definition: ask again after the next block"));
        }

        var count = commits.Ballot.Height - block.Height + 1;
        if (count > Receipts.MaxHeaders)
            return (null, Invariant($"the next votes are {count - 1} blocks after block {block.Height}, which is too far for a receipt"));

        // A block below the first votes can be replaced although it was final, and so can any block by a definition that names a parent.
        var headers = await ReadHeaders(chain, block, count, cancellation);
        if (headers.Count < count || BlockHeader.HashOf(headers[^1]) != commits.Ballot.Block)
            return (null, "the chain has changed while the receipt was made: ask again");

        var transactions = block.Parse().Transactions;
        var index = transactions.TakeWhile(transaction => transaction.Id != txid).Count();
        var source = (withSource || votes.IsPublic) && transactions[index] is { CreatesCoins: false, Inputs: [var first, ..] }
            ? await chain.FindTransaction(first.Spends.TxId, cancellation)
            : null;
        var path = new MerkleTree(transactions.Select(transaction => transaction.Id)).PathOf(index);
        var genesis = (await chain.GetIdentity(cancellation)).Genesis;
        return (Assemble(transactions[index].Bytes.Span, new(genesis, index, [.. path], [.. headers], votes, source?.Bytes)), null);
    }

    /// <summary>Returns the receipt that has come with a transaction; null if none has.</summary>
    internal static Receipt? ToReceipt(this FinalTransaction final) =>
        final.Receipt is { } parts ? Assemble(final.Found.Bytes, parts) : null;

    private static Receipt Assemble(ReadOnlySpan<byte> transaction, ReceiptParts parts)
    {
        var receipt = Receipts.Create(parts.Genesis, transaction, parts.Index, parts.Path, parts.Headers, parts.Votes.Commits);
        var source = parts.Source is null ? null : Convert.ToHexStringLower(parts.Source);
        return receipt.WithAmendments(parts.Votes.Amendments) with { Source = source };
    }

    /// <summary>Returns the header of a block and those after it, as far as the best chain continues it.</summary>
    private static async Task<List<byte[]>> ReadHeaders(IChainClient chain, FoundBlock block, int count, CancellationToken cancellation)
    {
        List<byte[]> headers = [block.Bytes[..BlockHeader.Length]];
        while (headers.Count < count)
        {
            var range = await chain.GetHeaders(block.Height + headers.Count, count - headers.Count, cancellation);
            if (range.Count == 0) break;
            for (var i = 0; i < range.Count; i++)
            {
                if (BlockHeader.Read(range[i]).PrevHash != BlockHeader.HashOf(headers[^1])) return headers;
                headers.Add(range[i].ToArray());
            }
        }

        return headers;
    }
}
