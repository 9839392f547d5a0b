using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Blocks;

/// <summary>The answer to GET_BLOCKS: one BLOCK for each known hash, in order, then NOT_FOUND for the rest (spec/wire-protocol 5.3).</summary>
/// <remarks>
/// Blocks are read in pieces of up to 1 MiB as the peer takes them, so that 500 blocks never wait in memory at once. A longer block is sent
/// from a copy that all peers share.
/// </remarks>
/// <param name="Peer">The peer.</param>
/// <param name="Newest">The last new block; null if there is none.</param>
/// <param name="Hashes">1 to 500 hashes of 32 bytes.</param>
internal sealed record BlocksAnswer(PeerSession Peer, NewestBlock? Newest, byte[] Hashes) : IAnswer
{
    public SendLane Lane => SendLane.Chain;

    public int RequestBytes => Hashes.Length;

    private SharedBlocks Copies => Peer.Context.Capacity.SharedBlocks;

    public async Task Send()
    {
        var connection = Peer.Connection;
        var missing = new List<byte>();
        for (var offset = 0; offset < Hashes.Length && connection.IsOpen;)
        {
            await connection.WaitForRoom();
            if (await Peer.Answers.FetchPart(offset, () => ReadNext(offset)) is not { } piece)
            {
                missing.AddRange(Hashes[offset..]);   // tells the peer at once to request them from others
                break;
            }

            using var held = connection.UnsentMemory.Lease(piece.Found.Blob.Length);
            if (piece.Shared is { } block) connection.Send(block);
            else if (piece.Awaited > 0) await Copies.WaitForRoom(piece.Awaited, Peer.Rank, connection.Share, connection.Closing);
            foreach (var found in piece.Found.Split())
            {
                await connection.WaitForRoom();
                Peer.Send(new BlockMessage(found.Span));
            }

            missing.AddRange(piece.Missing);
            offset += piece.Answered * Hash256.Length;
        }

        if (missing.Count > 0) Peer.Send(new NotFoundMessage(MessageType.Block, new HashList(missing.ToArray())));
    }

    /// <summary>
    /// Reads the next blocks. A long block is returned as the shared copy (<see cref="SharedBlocks"/>), because the peer may take
    /// minutes to read the frames before it.
    /// </summary>
    private async Task<Piece> ReadNext(int offset)
    {
        var first = new Hash256(Hashes.AsSpan(offset));
        if (first == Newest?.Hash) return new Piece(BlockBatch.Empty, 1, [], Newest.Frame);
        var reads = Peer.Context.Capacity.BlockReadsOf(Peer.Rank);
        await reads.WaitAsync(Peer.Connection.Closing);   // another peer may read the same long block meanwhile
        try
        {
            if (Copies.Borrow(first, Peer.Connection.Share) is { } held) return new Piece(BlockBatch.Empty, 1, [], held);
            var request = new BlockRequest(Hashes[offset..], Peer.Context.Capacity.PieceBytes);
            var answer = await Peer.Context.Grains.GetGrain<IBlockReaderGrain>(0).Read(request);
            var blocks = answer.Found.Split();
            if (blocks.Count == 0 || blocks[^1].Length <= SharedBlocks.MinLength)
                return new Piece(answer.Found, answer.Answered, answer.Missing);

            // The reader stops at the block that reaches the requested size, so only the last one can be long. If others come before it, it is
            // left out here and read again as the first of the next piece.
            var before = answer.Found.Blob.Length - BlockBatch.PrefixLength - blocks[^1].Length;
            if (answer.Answered > 1) return new Piece(new BlockBatch(answer.Found.Blob[..before]), answer.Answered - 1, answer.Missing);
            return Copies.Borrow(first, blocks[0], Peer.Rank, Peer.Connection.Share) is { } block
                ? new Piece(BlockBatch.Empty, 1, [], block)
                : new Piece(BlockBatch.Empty, 0, [], Awaited: blocks[0].Length);
        }
        finally
        {
            reads.Release();
        }
    }

    /// <param name="Found">Blocks of up to 1 MiB.</param>
    /// <param name="Answered">The number of hashes that this piece answers.</param>
    /// <param name="Missing">The hashes among them that are unknown here.</param>
    /// <param name="Shared">A longer block, or the newest one.</param>
    /// <param name="Awaited">The length of a longer block that cannot be shared yet; otherwise 0.</param>
    private sealed record Piece(BlockBatch Found, int Answered, byte[] Missing, SharedFrame? Shared = null, int Awaited = 0);
}
