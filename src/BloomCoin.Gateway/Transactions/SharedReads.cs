using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Transactions;

/// <summary>Reads transactions from the mempool for the answers to GET_TX. Thread-safe.</summary>
/// <remarks>
/// Full nodes get the same inventory, and so send the same request within milliseconds. They share one call of the mempool, and the
/// checksums of its frames.
/// </remarks>
internal sealed class SharedReads(GatewayContext context)
{
    /// <summary>The number of reads in memory. Each has about 1 MiB at most.</summary>
    // Memory: 10 MB of a gateway. Tests: SharedReadsTests.
    public const int Limit = 8;

    /// <summary>How long a read is shared. A transaction that leaves the mempool can be served for that long.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromMilliseconds(500);

    private readonly SingleFlight<Read, FoundTransactions> _reads = new(Limit, Lifetime, context.Time);

    /// <summary>Returns the first of some transactions, as many as fit into a piece of an answer.</summary>
    public async Task<FoundTransactions> Find(ReadOnlyMemory<byte> txids)
    {
        var maxBytes = context.Capacity.PieceBytes;
        var read = new Read(txids, maxBytes);
        if (_reads.Find(read) is not { } shared) return await _reads.Run(read, () => Call(txids, maxBytes));

        // A transaction that was missing may have arrived since.
        return await shared is { IsComplete: true } found ? found : await Call(txids, maxBytes);
    }

    private async Task<FoundTransactions> Call(ReadOnlyMemory<byte> txids, int maxBytes)
    {
        var answer = await context.Mempool.Find(txids.ToArray(), maxBytes);
        var (missing, found, next) = (Hash256.Split(answer.Missing).ToHashSet(), answer.Found.Split(), 0);
        var frames = new TransactionFrame?[answer.Answered];
        for (var index = 0; index < frames.Length; index++)
        {
            if (!missing.Contains(new Hash256(txids.Span[(index * Hash256.Length)..]))) frames[index] = TransactionFrame.Of(found[next++]);
        }

        return new FoundTransactions(frames, answer.Found.Blob.Length, IsComplete: missing.Count == 0);
    }

    private readonly record struct Read(ReadOnlyMemory<byte> Txids, int MaxBytes)
    {
        public bool Equals(Read other) => MaxBytes == other.MaxBytes && Txids.Span.SequenceEqual(other.Txids.Span);

        public override int GetHashCode() => Txids.Length;
    }
}

/// <summary>A part of the answer to a GET_TX.</summary>
/// <param name="Frames">The transaction of each answered txid; null if the mempool has none that fits into a TX.</param>
/// <param name="Bytes">The size of the transactions.</param>
/// <param name="IsComplete">Whether the mempool had all of them.</param>
internal sealed record FoundTransactions(TransactionFrame?[] Frames, int Bytes, bool IsComplete);

/// <summary>A TX with its checksum.</summary>
internal readonly record struct TransactionFrame(FrameHeader Header, ReadOnlyMemory<byte> Payload)
{
    /// <summary>Returns null if the transaction is too long for a TX. A reorganisation can return such a one from a block.</summary>
    public static TransactionFrame? Of(ReadOnlyMemory<byte> transaction) =>
        transaction.Length > TxMessage.MaxLength ? null : new(FrameHeader.For(MessageType.Tx, transaction.Span), transaction);
}
