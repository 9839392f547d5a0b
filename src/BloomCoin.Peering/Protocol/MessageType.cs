using System.Buffers.Binary;
using BloomCoin.Chain;

namespace BloomCoin.Peering.Protocol;

/// <summary>A message that can be written into a frame.</summary>
public interface IMessage
{
    /// <summary>The type of the message.</summary>
    static abstract MessageType Type { get; }

    /// <summary>The length of the payload, in bytes.</summary>
    int Length { get; }

    /// <summary>Writes the payload. <paramref name="payload"/> has exactly <see cref="Length"/> bytes; all of them are set.</summary>
    void Write(Span<byte> payload);
}

/// <summary>A message that can be read from a payload. It is a view, valid only while the payload's bytes are.</summary>
public interface IMessage<TSelf> : IMessage
    where TSelf : IMessage<TSelf>, allows ref struct
{
    /// <summary>Reads and validates a payload. Never throws; when it returns false, <paramref name="violation"/> names the broken rule.</summary>
    static abstract bool TryRead(ReadOnlySpan<byte> payload, out TSelf message, out ProtocolViolation violation);
}

/// <summary>The type byte of a frame (spec/wire-protocol 2). Messages of other types belong to later versions and are skipped.</summary>
public enum MessageType : byte
{
    /// <summary>No message. The type of a frame whose header has not arrived.</summary>
    None = 0,

    /// <summary>The sender's version, services and height; see <see cref="VersionMessage"/>.</summary>
    Version = 0x01,

    /// <summary>Accepts the other side's VERSION; see <see cref="VerackMessage"/>.</summary>
    Verack = 0x02,

    /// <summary>One block; see <see cref="BlockMessage"/>.</summary>
    Block = 0x10,

    /// <summary>Requests blocks by hash; see <see cref="GetBlocksMessage"/>.</summary>
    GetBlocks = 0x11,

    /// <summary>Consecutive headers of the best chain; see <see cref="HeadersMessage"/>.</summary>
    Headers = 0x12,

    /// <summary>Requests headers by height; see <see cref="GetHeadersMessage"/>.</summary>
    GetHeaders = 0x13,

    /// <summary>Requested items that the sender does not have; see <see cref="NotFoundMessage"/>.</summary>
    NotFound = 0x14,

    /// <summary>Votes of sealers for one block; see <see cref="VotesMessage"/>.</summary>
    Votes = 0x15,

    /// <summary>Requests the commits that made a block final; see <see cref="GetVotesMessage"/>.</summary>
    GetVotes = 0x16,

    /// <summary>An amendment with approvals of sealers; see <see cref="ApprovalsMessage"/>.</summary>
    Approvals = 0x17,

    /// <summary>The proof of an adopted amendment; see <see cref="AmendmentMessage"/>.</summary>
    Amendment = 0x18,

    /// <summary>Requests the next proof; see <see cref="GetAmendmentMessage"/>.</summary>
    GetAmendment = 0x19,

    /// <summary>A waiting sealer asks for a new block; see <see cref="NeedBlockMessage"/>.</summary>
    NeedBlock = 0x1a,

    /// <summary>The sealers to which the sender is connected; see <see cref="LinksMessage"/>.</summary>
    Links = 0x1b,

    /// <summary>The proof of the sender's node ID; see <see cref="NodeIdMessage"/>.</summary>
    NodeId = 0x1c,

    /// <summary>Requests that proof; see <see cref="GetNodeIdMessage"/>.</summary>
    GetNodeId = 0x1d,

    /// <summary>One transaction; see <see cref="TxMessage"/>.</summary>
    Tx = 0x20,

    /// <summary>Requests transactions by txid; see <see cref="GetTxMessage"/>.</summary>
    GetTx = 0x21,

    /// <summary>An inventory of transactions, or the request for it; see <see cref="MempoolMessage"/>.</summary>
    Mempool = 0x22,

    /// <summary>One peer's oscillator phases; see <see cref="PhaseMessage"/>.</summary>
    Phase = 0x30,

    /// <summary>Requests phases by height; see <see cref="GetPhaseMessage"/>.</summary>
    GetPhase = 0x31,

    /// <summary>Coherence by height, as an acknowledgement or an announcement; see <see cref="CoherenceMessage"/>.</summary>
    Coherence = 0x32,

    /// <summary>Addresses of other nodes; see <see cref="AddrMessage"/>.</summary>
    Addr = 0x40,

    /// <summary>Requests addresses; see <see cref="GetAddrMessage"/>.</summary>
    GetAddr = 0x41,

    /// <summary>Tests whether the peer answers; see <see cref="PingMessage"/>.</summary>
    Ping = 0x42,

    /// <summary>Answers a PING; see <see cref="PongMessage"/>.</summary>
    Pong = 0x43,
}

/// <summary>Length checks shared by messages without counts.</summary>
internal static class PayloadBytes
{
    /// <summary>Checks that a payload has exactly <paramref name="length"/> bytes.</summary>
    public static ProtocolViolation Exactly(this ReadOnlySpan<byte> payload, int length) =>
        payload.Length == length ? ProtocolViolation.None : ProtocolViolation.LengthMismatch;

    /// <summary>Checks that a payload has <paramref name="least"/> to <paramref name="most"/> bytes.</summary>
    public static ProtocolViolation Between(this ReadOnlySpan<byte> payload, int least, int most)
    {
        if (payload.Length > most) return ProtocolViolation.LengthOverCap;
        return payload.Length < least ? ProtocolViolation.LengthMismatch : ProtocolViolation.None;
    }
}

/// <summary>The rule that a frame or payload breaks by its bytes alone.</summary>
/// <remarks>
/// Each costs the sender a <c>protocol_violation</c> (spec/wire-protocol 7.1). Rules that need the state of the session, such as a second VERSION
/// or a rate limit, are checked by the session.
/// </remarks>
public enum ProtocolViolation : byte
{
    /// <summary>No violation.</summary>
    None = 0,

    /// <summary>The first four bytes are not the magic (spec/wire-protocol 1).</summary>
    WrongMagic,

    /// <summary>The length exceeds the cap of its type, or 32 MiB (spec/wire-protocol 2). Detected from the header alone.</summary>
    LengthOverCap,

    /// <summary>The checksum does not match the payload, or its upper four bytes are not zero (spec/wire-protocol 1).</summary>
    BadChecksum,

    /// <summary>The payload's length does not match its layout and counts (spec/wire-protocol 2).</summary>
    LengthMismatch,

    /// <summary>A count is outside the range that its message allows (spec/wire-protocol 2 and 6).</summary>
    CountOutOfRange,

    /// <summary>VERSION's user_agent is not UTF-8 (spec/wire-protocol 3).</summary>
    InvalidUserAgent,

    /// <summary>NOT_FOUND names a type other than BLOCK and TX (spec/wire-protocol 2).</summary>
    InvalidNotFoundType,

    /// <summary>A coherence in COHERENCE is NaN or outside [0, 1] (spec/wire-protocol 4).</summary>
    CoherenceOutOfRange,
}

/// <summary>A view over the encoded items of a message. Each item is decoded when it is accessed.</summary>
/// <typeparam name="TItem">The decoded item: a span for opaque bytes such as hashes and headers, else a value.</typeparam>
/// <typeparam name="TLayout">The layout of an item on the wire.</typeparam>
public readonly ref struct ItemList<TItem, TLayout>
    where TItem : allows ref struct
    where TLayout : IItemLayout<TItem>
{
    private const int CountSize = sizeof(ushort);

    /// <summary>Creates a view over encoded items, without a count before them.</summary>
    /// <exception cref="ArgumentException">The bytes are not a whole number of items.</exception>
    public ItemList(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length % TLayout.Size != 0)
        {
            throw new ArgumentException($"{bytes.Length} bytes are not a whole number of {TLayout.Size}-byte items.", nameof(bytes));
        }

        Bytes = bytes;
    }

    /// <summary>The encoded items.</summary>
    public ReadOnlySpan<byte> Bytes { get; }

    /// <summary>The number of items.</summary>
    public int Count => Bytes.Length / TLayout.Size;

    /// <summary>Decodes the item at <paramref name="index"/>.</summary>
    public TItem this[int index] => TLayout.Read(Bytes.Slice(index * TLayout.Size, TLayout.Size));

    /// <summary>Enumerates the items in wire order.</summary>
    public Enumerator GetEnumerator() => new(this);

    /// <summary>The encoded length including the u16 count, in bytes.</summary>
    internal int CountedLength => CountSize + Bytes.Length;

    /// <summary>Reads <c>u16 count, items</c>. Checks the count's range before the length.</summary>
    internal static bool TryReadCounted(
        ReadOnlySpan<byte> counted, int least, int most, out ItemList<TItem, TLayout> list, out ProtocolViolation violation)
    {
        list = default;
        violation = ProtocolViolation.LengthMismatch;
        if (counted.Length < CountSize) return false;

        int count = BinaryPrimitives.ReadUInt16BigEndian(counted);
        if (count < least || count > most)
        {
            violation = ProtocolViolation.CountOutOfRange;
            return false;
        }

        var items = counted[CountSize..];
        if (items.Length != count * TLayout.Size) return false;

        list = new ItemList<TItem, TLayout>(items);
        violation = ProtocolViolation.None;
        return true;
    }

    /// <summary>Writes <c>u16 count, items</c>.</summary>
    internal void WriteCounted(Span<byte> output)
    {
        BinaryPrimitives.WriteUInt16BigEndian(output, (ushort)Count);
        Bytes.CopyTo(output[CountSize..]);
    }

    /// <summary>Returns this list, or throws if a message with it would be malformed: a bug in this node.</summary>
    internal ItemList<TItem, TLayout> Within(int least, int most) => Count >= least && Count <= most
        ? this
        : throw new InvalidOperationException($"The message holds {least} to {most} items, not {Count}.");

    /// <summary>Enumerates the items of a list.</summary>
    public ref struct Enumerator
    {
        private readonly ItemList<TItem, TLayout> _list;
        private int _index;

        internal Enumerator(ItemList<TItem, TLayout> list)
        {
            _list = list;
            _index = -1;
        }

        /// <summary>The current item.</summary>
        public readonly TItem Current => _list[_index];

        /// <summary>Advances to the next item; returns false after the last one.</summary>
        public bool MoveNext() => ++_index < _list.Count;
    }
}

/// <summary>Encodes values into an <see cref="ItemList{TItem, TLayout}"/>.</summary>
public static class ItemList
{
    /// <summary>
    /// Encodes <paramref name="items"/> into <paramref name="storage"/>, which must hold the number of items times the layout's size and
    /// must outlive the list.
    /// </summary>
    /// <example><c>ItemList.Encode&lt;uint, HeightLayout&gt;([41, 42], stackalloc byte[2 * HeightLayout.Size])</c></example>
    public static ItemList<TItem, TLayout> Encode<TItem, TLayout>(scoped ReadOnlySpan<TItem> items, Span<byte> storage)
        where TLayout : IItemLayout<TItem>
    {
        for (var index = 0; index < items.Length; index++) TLayout.Write(items[index], storage[(index * TLayout.Size)..]);
        return new ItemList<TItem, TLayout>(storage[..(items.Length * TLayout.Size)]);
    }
}

/// <summary>The layout of one item of an <see cref="ItemList{TItem, TLayout}"/> on the wire.</summary>
public interface IItemLayout<TItem>
    where TItem : allows ref struct
{
    /// <summary>The length of an item, in bytes.</summary>
    static abstract int Size { get; }

    /// <summary>Decodes <see cref="Size"/> bytes. Accepts any bits: the message validates the values.</summary>
    static abstract TItem Read(ReadOnlySpan<byte> item);

    /// <summary>Encodes an item at the start of <paramref name="output"/>.</summary>
    static abstract void Write(TItem item, Span<byte> output);
}

/// <summary>A block hash or a txid: 32 bytes, in the order in which they are stored and shown.</summary>
public readonly struct HashLayout : IItemLayout<ReadOnlySpan<byte>>
{
    /// <summary>The length of a hash, in bytes.</summary>
    public const int Size = Hash256.Length;

    static int IItemLayout<ReadOnlySpan<byte>>.Size => Size;

    /// <inheritdoc/>
    public static ReadOnlySpan<byte> Read(ReadOnlySpan<byte> item) => item;

    /// <inheritdoc/>
    public static void Write(ReadOnlySpan<byte> item, Span<byte> output) => item.CopyTo(output[..Size]);
}

/// <summary>A block header: 92 bytes, opaque here (spec/chain 2.1).</summary>
public readonly struct HeaderLayout : IItemLayout<ReadOnlySpan<byte>>
{
    /// <summary>The length of a header, in bytes.</summary>
    public const int Size = BlockHeader.Length;

    static int IItemLayout<ReadOnlySpan<byte>>.Size => Size;

    /// <inheritdoc/>
    public static ReadOnlySpan<byte> Read(ReadOnlySpan<byte> item) => item;

    /// <inheritdoc/>
    public static void Write(ReadOnlySpan<byte> item, Span<byte> output) => item.CopyTo(output[..Size]);
}
