using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Client.Facts;
using BloomCoin.Wallet;

namespace BloomCoin.Client.Reading;

/// <summary>Finds the balance of an address at a past moment: the block by bisection, and then one row of the address's history.</summary>
internal static class PastBalance
{
    /// <summary>Returns the balance after the last block that is not dated after a moment.</summary>
    /// <exception cref="NodeException">No final block is dated after the moment (404), or the history lacks the balance (503).</exception>
    public static async Task<PastBalanceFacts> Read(IBloomClient node, Hash256 owner, DateTimeOffset moment, CancellationToken cancellation)
    {
        var final = await node.Chain.FindFinal(0, (await node.Chain.GetTip(cancellation)).Height, cancellation);
        var after = await StatementPeriod.FindAfter(moment, node.Chain, final, cancellation);
        if (after > final)
        {
            throw new NodeException($"the balance at {UtcTime.Format(moment)} is not final, because this node has no final block of a "
                + "later time: ask again later, or another node")
            { Status = HttpStatusCode.NotFound };
        }

        // A node can lose blocks during the search, as in a failover. So one more answer must show the blocks on both sides of the moment.
        var around = await node.Chain.ListBlocks(Math.Max(0, after - 1), after == 0 ? 1 : 2, cancellation);
        var last = around.FirstOrDefault(block => block.Height < after);
        if (around is not [.., var next] || !IsLater(next) || !next.CountsAsFinal() || (last is not null && IsLater(last)))
            throw Unavailable("the node has lost blocks meanwhile");
        if (last is null) return new(owner.ToString(), UtcTime.Format(moment), 0, Block: null);

        var (indexed, rows) = await node.Ledger.GetHistory(owner, new TransactionPlace(after, 0), 1, cancellation);
        return indexed >= last.Height && (rows is [var row] ? row.Balance : 0) is { } total
            ? new(owner.ToString(), UtcTime.Format(moment), checked((ulong)total),
                BlockPlaceFacts.Of(last.Height, last.Header, last.Confirmations))
            : throw Unavailable("the node still completes the history of addresses");

        bool IsLater(BlockSummary block) => StatementPeriod.TimeOf(block) > moment;
    }

    private static NodeException Unavailable(string reason) =>
        new($"{reason}; try again later") { Status = HttpStatusCode.ServiceUnavailable };
}
