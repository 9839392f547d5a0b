using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Transactions;

namespace BloomCoin.Gateway.Transactions;

/// <summary>
/// The answer to GET_TX: one TX for each txid in the mempool or among the rivals of its transactions, then NOT_FOUND for the rest
/// (spec/wire-protocol 5). Transactions are read in pieces as the peer takes them.
/// </summary>
/// <param name="Peer">The peer.</param>
/// <param name="Rivals">The rivals of pending transactions.</param>
/// <param name="Txids">1 to 1000 txids of 32 bytes.</param>
internal sealed record TransactionsAnswer(PeerTransactions Peer, RivalTransactions Rivals, byte[] Txids) : IAnswer
{
    public int RequestBytes => Txids.Length;

    public async Task Send()
    {
        var session = Peer.Session;
        var mempool = session.Context.Grains.GetGrain<IMempoolGrain>(0);
        var missing = new List<byte>();
        for (var offset = 0; offset < Txids.Length && session.Connection.IsOpen;)
        {
            await session.Connection.WaitForRoom();
            var answer = await session.Answers.FetchPart(offset, () => mempool.Find(Txids[offset..], session.Context.Capacity.PieceBytes));
            if (answer is null)
            {
                missing.AddRange(Txids[offset..]);   // tells the peer at once to request them from others
                break;
            }

            using var held = session.Connection.UnsentMemory.Lease(answer.Found.Blob.Length);
            var absent = Hash256.Split(answer.Missing).ToHashSet();
            var found = answer.Found.Split();
            for (var (asked, next) = (0, 0); asked < answer.Answered; asked++)
            {
                var txid = Txids.AsMemory(offset + (asked * Hash256.Length), Hash256.Length);
                var id = new Hash256(txid.Span);
                if ((absent.Contains(id) ? Rivals.Find(id) : found[next++]) is not { } transaction || !await TrySend(txid, transaction))
                    missing.AddRange(txid.Span);
            }

            offset += answer.Answered * Hash256.Length;
        }

        if (missing.Count > 0) session.Send(new NotFoundMessage(MessageType.Tx, new HashList(missing.ToArray())));
    }

    /// <summary>
    /// Sends a transaction. Returns false if it is too long for TX, which can happen when a reorganisation returns it from a block.
    /// </summary>
    private async Task<bool> TrySend(ReadOnlyMemory<byte> txid, ReadOnlyMemory<byte> transaction)
    {
        if (transaction.Length > TxMessage.MaxLength) return false;
        await Peer.Session.Connection.WaitForRoom();
        Peer.Session.Send(new TxMessage(transaction.Span));
        Peer.Known.Add(txid.Span);
        return true;
    }
}

/// <summary>The answer to an empty MEMPOOL: the txids with the highest fee rates, at most 5000 (spec/wire-protocol 2).</summary>
internal sealed record InventoryAnswer(PeerTransactions Peer, TransactionAnnouncer Announcer) : IAnswer
{
    public async Task Send()
    {
        var session = Peer.Session;
        await session.Connection.WaitForRoom();
        var mempool = session.Context.Grains.GetGrain<IMempoolGrain>(0);
        var most = Peer.Pace.Txids?.Burst ?? MempoolMessage.MaxCount;
        if (await session.Answers.Fetch(() => mempool.GetInventory(most)) is not { } txids) return;
        Peer.SendInventory(txids);
        if (session.IsChosen && txids.Length > GetTxMessage.MaxCount * Hash256.Length) Announcer.AnnounceBacklog();
        foreach (var txid in Hash256.Split(txids).Take(TransactionPeer.MaxKnown)) Peer.Known.Add(txid);
    }
}
