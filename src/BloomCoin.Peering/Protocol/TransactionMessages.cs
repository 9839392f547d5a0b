using BloomCoin.Chain;

namespace BloomCoin.Peering.Protocol;

/// <summary>TX (0x20): one transaction, in answer to GET_TX.</summary>
/// <remarks>spec/wire-protocol 2 and 5. The transaction is opaque here; its layout is in spec/chain 4.1.</remarks>
public readonly ref struct TxMessage(ReadOnlySpan<byte> transaction) : IMessage<TxMessage>
{
    /// <summary>The longest payload, in bytes.</summary>
    public const int MaxLength = Constants.MaxTransactionLength;

    /// <summary>The shortest payload, in bytes.</summary>
    public const int MinLength = 1;

    /// <inheritdoc/>
    public static MessageType Type => MessageType.Tx;

    /// <summary>The whole transaction.</summary>
    public ReadOnlySpan<byte> Transaction { get; } = transaction;

    /// <inheritdoc/>
    public int Length => Transaction.Length;

    /// <inheritdoc/>
    public static bool TryRead(ReadOnlySpan<byte> payload, out TxMessage message, out ProtocolViolation violation)
    {
        violation = payload.Between(MinLength, MaxLength);
        message = violation == ProtocolViolation.None ? new TxMessage(payload) : default;
        return violation == ProtocolViolation.None;
    }

    /// <inheritdoc/>
    public void Write(Span<byte> payload) => Transaction.CopyTo(payload);
}

/// <summary>GET_TX (0x21): requests transactions by txid. Answered with one TX per known txid, then NOT_FOUND for the rest.</summary>
/// <remarks>spec/wire-protocol 2 and 5. 0 u16 count (1 to 1000); 2 count x 32-byte txid.</remarks>
public readonly ref struct GetTxMessage(HashList txids) : IMessage<GetTxMessage>
{
    /// <summary>The largest number of txids; the smallest is 1.</summary>
    public const int MaxCount = 1000;

    /// <summary>The longest payload, in bytes.</summary>
    public const int MaxLength = sizeof(ushort) + MaxCount * HashLayout.Size;   // 32 002

    /// <inheritdoc/>
    public static MessageType Type => MessageType.GetTx;

    /// <summary>The requested txids.</summary>
    public HashList Txids { get; } = txids.Within(1, MaxCount);

    /// <inheritdoc/>
    public int Length => Txids.CountedLength;

    /// <inheritdoc/>
    public static bool TryRead(ReadOnlySpan<byte> payload, out GetTxMessage message, out ProtocolViolation violation)
    {
        var read = HashList.TryReadCounted(payload, 1, MaxCount, out var txids, out violation);
        message = read ? new GetTxMessage(txids) : default;
        return read;
    }

    /// <inheritdoc/>
    public void Write(Span<byte> payload) => Txids.WriteCounted(payload);
}

/// <summary>MEMPOOL (0x22): an inventory of transactions, or with an empty payload the request for one.</summary>
/// <remarks>
/// spec/wire-protocol 2 and 5. Empty; or 0 u16 count (0 to 5000), 2 count x 32-byte txid. An empty inventory has two zero bytes, the request
/// none. A peer fetches the transactions that it lacks with GET_TX.
/// </remarks>
public readonly ref struct MempoolMessage : IMessage<MempoolMessage>
{
    /// <summary>The largest number of txids in an inventory; the smallest is 0.</summary>
    public const int MaxCount = 5000;

    /// <summary>The longest payload, in bytes.</summary>
    public const int MaxLength = sizeof(ushort) + MaxCount * HashLayout.Size;   // 160 002

    /// <summary>Creates an inventory. For the request see <see cref="Request"/>.</summary>
    public MempoolMessage(HashList txids)
    {
        Txids = txids.Within(0, MaxCount);
        IsInventory = true;
    }

    /// <inheritdoc/>
    public static MessageType Type => MessageType.Mempool;

    /// <summary>The request for an inventory.</summary>
    public static MempoolMessage Request => default;

    /// <summary>True for an inventory, false for the request for one.</summary>
    public bool IsInventory { get; }

    /// <summary>The txids of transactions that the sender holds; empty in a request.</summary>
    public HashList Txids { get; }

    /// <inheritdoc/>
    public int Length => IsInventory ? Txids.CountedLength : 0;

    /// <inheritdoc/>
    public static bool TryRead(ReadOnlySpan<byte> payload, out MempoolMessage message, out ProtocolViolation violation)
    {
        message = Request;
        violation = ProtocolViolation.None;
        if (payload.IsEmpty) return true;
        if (!HashList.TryReadCounted(payload, 0, MaxCount, out var txids, out violation)) return false;

        message = new MempoolMessage(txids);
        return true;
    }

    /// <inheritdoc/>
    public void Write(Span<byte> payload)
    {
        if (IsInventory) Txids.WriteCounted(payload);
    }
}
