using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Unicode;
using BloomCoin.Chain;

namespace BloomCoin.Peering.Protocol;

/// <summary>VERSION (0x01): the sender's protocol version, services and height. The first message of each side, answered with VERACK.</summary>
/// <remarks>
/// spec/wire-protocol 3. 0 u32 version; 4 u64 services; 12 u64 timestamp; 20 addr_recv (16 + u16); 38 addr_from (16 + u16);
/// 56 u64 nonce; 64 u8 n; 65 n bytes UTF-8 user_agent; 65 + n u32 start_height; 69 + n genesis_hash (32), which older senders omit;
/// 101 + n a credential (104), inside TLS only. Later versions may append fields: further bytes are ignored. The handshake checks the
/// version, the nonce and the genesis hash.
/// </remarks>
public readonly ref struct VersionMessage : IMessage<VersionMessage>
{
    /// <summary>The protocol version of this implementation, and the lowest that it accepts.</summary>
    public const uint CurrentVersion = 1;

    /// <summary>The longest payload, in bytes. Version 1 uses at most 460; the rest is reserved for later versions.</summary>
    public const int MaxLength = 1024;

    /// <summary>The length with an empty user_agent and without genesis_hash, in bytes.</summary>
    public const int MinLength = UserAgentOffset + sizeof(uint);   // 69

    private const int ServicesOffset = sizeof(uint);
    private const int TimestampOffset = ServicesOffset + sizeof(ulong);
    private const int ReceiverOffset = TimestampOffset + sizeof(ulong);
    private const int SenderOffset = ReceiverOffset + NetworkAddress.Size;
    private const int NonceOffset = SenderOffset + NetworkAddress.Size;
    private const int UserAgentLengthOffset = NonceOffset + sizeof(ulong);
    private const int UserAgentOffset = UserAgentLengthOffset + sizeof(byte);   // 65

    /// <inheritdoc/>
    public static MessageType Type => MessageType.Version;

    /// <summary>The sender's protocol version.</summary>
    public required uint Version { get; init; }

    /// <summary>The services that the sender offers.</summary>
    public required NodeServices Services { get; init; }

    /// <summary>The sender's clock, in unix seconds.</summary>
    public required ulong Timestamp { get; init; }

    /// <summary>addr_recv: the receiver's address as the sender sees it.</summary>
    public required NetworkAddress Receiver { get; init; }

    /// <summary>addr_from: the address where the sender listens; zero if it does not say.</summary>
    public required NetworkAddress Sender { get; init; }

    /// <summary>A random number. A node that receives its own nonce has connected to itself.</summary>
    public required ulong Nonce { get; init; }

    /// <summary>The sender's software, as UTF-8 of at most 255 bytes. Untrusted: display <see cref="PrintableUserAgent"/> instead.</summary>
    public required ReadOnlySpan<byte> UserAgent { get; init; }

    /// <summary>The height of the sender's best chain, as it reports.</summary>
    public required uint StartHeight { get; init; }

    /// <summary>The hash of the first block of the sender's network, with 32 bytes (spec/networks 1.3); empty if the sender does not name its network.</summary>
    public ReadOnlySpan<byte> GenesisHash { get; init; }

    /// <summary>
    /// The bytes of the sender's <see cref="PeerCredential"/> (spec/members 2); empty for none. Requires <see cref="GenesisHash"/>.
    /// </summary>
    public ReadOnlySpan<byte> Credential { get; init; }

    /// <inheritdoc/>
    public int Length => MinLength + UserAgent.Length + GenesisHash.Length + Credential.Length;

    /// <summary>Returns the user_agent with everything but printable ASCII escaped.</summary>
    public string PrintableUserAgent() => Protocol.UserAgent.Escape(UserAgent);

    /// <inheritdoc/>
    public static bool TryRead(ReadOnlySpan<byte> payload, out VersionMessage message, out ProtocolViolation violation)
    {
        message = default;
        violation = payload.Between(MinLength, MaxLength);
        if (violation != ProtocolViolation.None) return false;

        int userAgentLength = payload[UserAgentLengthOffset];
        violation = ProtocolViolation.LengthMismatch;
        if (payload.Length < MinLength + userAgentLength) return false;

        var userAgent = payload.Slice(UserAgentOffset, userAgentLength);
        violation = ProtocolViolation.InvalidUserAgent;
        if (!Utf8.IsValid(userAgent)) return false;

        violation = ProtocolViolation.None;
        var rest = payload[(MinLength + userAgentLength)..];
        message = new VersionMessage
        {
            Version = BinaryPrimitives.ReadUInt32BigEndian(payload),
            Services = (NodeServices)BinaryPrimitives.ReadUInt64BigEndian(payload[ServicesOffset..]),
            Timestamp = BinaryPrimitives.ReadUInt64BigEndian(payload[TimestampOffset..]),
            Receiver = NetworkAddress.Read(payload[ReceiverOffset..]),
            Sender = NetworkAddress.Read(payload[SenderOffset..]),
            Nonce = BinaryPrimitives.ReadUInt64BigEndian(payload[NonceOffset..]),
            UserAgent = userAgent,
            StartHeight = BinaryPrimitives.ReadUInt32BigEndian(payload[(UserAgentOffset + userAgentLength)..]),
            GenesisHash = rest.Length < Hash256.Length ? default : rest[..Hash256.Length],
            Credential = rest.Length < Hash256.Length + PeerCredential.Length ? default : rest.Slice(Hash256.Length, PeerCredential.Length),
        };
        return true;
    }

    /// <inheritdoc/>
    public void Write(Span<byte> payload)
    {
        BinaryPrimitives.WriteUInt32BigEndian(payload, Version);
        BinaryPrimitives.WriteUInt64BigEndian(payload[ServicesOffset..], (ulong)Services);
        BinaryPrimitives.WriteUInt64BigEndian(payload[TimestampOffset..], Timestamp);
        Receiver.Write(payload[ReceiverOffset..]);
        Sender.Write(payload[SenderOffset..]);
        BinaryPrimitives.WriteUInt64BigEndian(payload[NonceOffset..], Nonce);
        payload[UserAgentLengthOffset] = checked((byte)UserAgent.Length);
        UserAgent.CopyTo(payload[UserAgentOffset..]);
        BinaryPrimitives.WriteUInt32BigEndian(payload[(UserAgentOffset + UserAgent.Length)..], StartHeight);
        GenesisHash.CopyTo(payload[(MinLength + UserAgent.Length)..]);
        Credential.CopyTo(payload[(MinLength + UserAgent.Length + GenesisHash.Length)..]);
    }
}

/// <summary>VERACK (0x02): accepts the other side's VERSION. Each side sends it once.</summary>
/// <remarks>spec/wire-protocol 3.2. The payload is empty.</remarks>
public readonly ref struct VerackMessage : IMessage<VerackMessage>
{
    /// <summary>The length of the payload, in bytes.</summary>
    public const int MaxLength = 0;

    /// <inheritdoc/>
    public static MessageType Type => MessageType.Verack;

    /// <inheritdoc/>
    public int Length => MaxLength;

    /// <inheritdoc/>
    public static bool TryRead(ReadOnlySpan<byte> payload, out VerackMessage message, out ProtocolViolation violation)
    {
        message = default;
        violation = payload.Exactly(MaxLength);
        return violation == ProtocolViolation.None;
    }

    /// <inheritdoc/>
    public void Write(Span<byte> payload)
    {
    }
}

/// <summary>Makes VERSION's user_agent, an untrusted text, safe to display (spec/wire-protocol 3).</summary>
public static class UserAgent
{
    /// <summary>
    /// Returns the text with the backslash and everything but printable ASCII written as <c>\u{hex}</c>, safe for logs and terminals.
    /// </summary>
    public static string Escape(ReadOnlySpan<byte> utf8)
    {
        var text = new StringBuilder(utf8.Length);
        while (!utf8.IsEmpty)
        {
            Rune.DecodeFromUtf8(utf8, out var rune, out var consumed);
            if (rune.Value is >= ' ' and <= '~' and not '\\') text.Append((char)rune.Value);
            else text.Append("\\u{").Append(rune.Value.ToString("x")).Append('}');
            utf8 = utf8[consumed..];
        }

        return text.ToString();
    }
}

/// <summary>The services that a node offers (spec/wire-protocol 3). Unknown bits are preserved.</summary>
[Flags]
public enum NodeServices : ulong
{
    /// <summary>No services: the node only sends requests.</summary>
    None = 0,

    /// <summary>Bit 0: serves headers and blocks.</summary>
    Blocks = 1 << 0,

    /// <summary>Bit 1: takes part in phase gossip.</summary>
    Phases = 1 << 1,

    /// <summary>Bit 2: serves a mempool.</summary>
    Mempool = 1 << 2,

    /// <summary>Bit 3: accepts as many GET_BLOCKS and GET_HEADERS as a sync at full speed sends (spec/networks 5).</summary>
    FastSync = 1 << 3,

    /// <summary>Bit 4: understands votes. Only such peers are sent VOTES and GET_VOTES.</summary>
    Votes = 1 << 4,

    /// <summary>Bit 5: accepts TLS on its port for peers (spec/members 2). It counts only in a VERSION, not in an ADDR.</summary>
    Tls = 1 << 5,

    /// <summary>Bit 6: understands amendments. Only such peers are sent APPROVALS, AMENDMENT and GET_AMENDMENT.</summary>
    Amendments = 1 << 6,

    /// <summary>Bit 7: accepts more MEMPOOL and GET_TX from peers that set this bit too (spec/networks 5).</summary>
    FastRelay = 1 << 7,

    /// <summary>
    /// Bit 8: acknowledges announced transactions, and gives an address the budget of several connections (spec/wire-protocol 5.6).
    /// </summary>
    FlowControl = 1 << 8,

    /// <summary>Bit 9: proves its node ID (spec/finality 4.3). Only such peers are sent GET_NODE_ID and NODE_ID.</summary>
    NodeId = 1 << 9,
}

/// <summary>PING (0x42): tests whether the peer answers. Answered with a PONG of the same nonce; a peer that sends nothing for 90 s after it is disconnected.</summary>
/// <remarks>spec/wire-protocol 2 and 6. 0 u64 nonce.</remarks>
public readonly ref struct PingMessage(ulong nonce) : IMessage<PingMessage>
{
    /// <summary>The exact length of the payload, in bytes.</summary>
    public const int MaxLength = sizeof(ulong);   // 8

    /// <inheritdoc/>
    public static MessageType Type => MessageType.Ping;

    /// <summary>A number chosen by the sender, which matches the answer to the request.</summary>
    public ulong Nonce { get; } = nonce;

    /// <inheritdoc/>
    public int Length => MaxLength;

    /// <inheritdoc/>
    public static bool TryRead(ReadOnlySpan<byte> payload, out PingMessage message, out ProtocolViolation violation)
    {
        violation = payload.Exactly(MaxLength);
        message = violation == ProtocolViolation.None ? new PingMessage(BinaryPrimitives.ReadUInt64BigEndian(payload)) : default;
        return violation == ProtocolViolation.None;
    }

    /// <inheritdoc/>
    public void Write(Span<byte> payload) => BinaryPrimitives.WriteUInt64BigEndian(payload, Nonce);
}

/// <summary>PONG (0x43): the answer to PING.</summary>
/// <remarks>spec/wire-protocol 2. 0 u64 nonce.</remarks>
public readonly ref struct PongMessage(ulong nonce) : IMessage<PongMessage>
{
    /// <summary>The exact length of the payload, in bytes.</summary>
    public const int MaxLength = sizeof(ulong);   // 8

    /// <inheritdoc/>
    public static MessageType Type => MessageType.Pong;

    /// <summary>The nonce of the PING.</summary>
    public ulong Nonce { get; } = nonce;

    /// <inheritdoc/>
    public int Length => MaxLength;

    /// <inheritdoc/>
    public static bool TryRead(ReadOnlySpan<byte> payload, out PongMessage message, out ProtocolViolation violation)
    {
        violation = payload.Exactly(MaxLength);
        message = violation == ProtocolViolation.None ? new PongMessage(BinaryPrimitives.ReadUInt64BigEndian(payload)) : default;
        return violation == ProtocolViolation.None;
    }

    /// <inheritdoc/>
    public void Write(Span<byte> payload) => BinaryPrimitives.WriteUInt64BigEndian(payload, Nonce);
}

/// <summary>ADDR (0x40): addresses of other nodes, in answer to GET_ADDR or unsolicited. The sender has not verified them.</summary>
/// <remarks>spec/wire-protocol 2. 0 u16 count (0 to 1000); 2 count x 30-byte <see cref="AddressEntry"/>.</remarks>
public readonly ref struct AddrMessage(AddressList addresses) : IMessage<AddrMessage>
{
    /// <summary>The largest number of addresses; the smallest is 0.</summary>
    public const int MaxCount = 1000;

    /// <summary>The longest payload, in bytes.</summary>
    public const int MaxLength = sizeof(ushort) + MaxCount * AddressEntry.Size;   // 30 002

    /// <inheritdoc/>
    public static MessageType Type => MessageType.Addr;

    /// <summary>The addresses.</summary>
    public AddressList Addresses { get; } = addresses.Within(0, MaxCount);

    /// <inheritdoc/>
    public int Length => Addresses.CountedLength;

    /// <inheritdoc/>
    public static bool TryRead(ReadOnlySpan<byte> payload, out AddrMessage message, out ProtocolViolation violation)
    {
        var read = AddressList.TryReadCounted(payload, 0, MaxCount, out var addresses, out violation);
        message = read ? new AddrMessage(addresses) : default;
        return read;
    }

    /// <inheritdoc/>
    public void Write(Span<byte> payload) => Addresses.WriteCounted(payload);
}

/// <summary>GET_ADDR (0x41): requests addresses of other nodes. Answered with ADDR.</summary>
/// <remarks>spec/wire-protocol 2. The payload is empty.</remarks>
public readonly ref struct GetAddrMessage : IMessage<GetAddrMessage>
{
    /// <summary>The length of the payload, in bytes.</summary>
    public const int MaxLength = 0;

    /// <inheritdoc/>
    public static MessageType Type => MessageType.GetAddr;

    /// <inheritdoc/>
    public int Length => MaxLength;

    /// <inheritdoc/>
    public static bool TryRead(ReadOnlySpan<byte> payload, out GetAddrMessage message, out ProtocolViolation violation)
    {
        message = default;
        violation = payload.Exactly(MaxLength);
        return violation == ProtocolViolation.None;
    }

    /// <inheritdoc/>
    public void Write(Span<byte> payload)
    {
    }
}

/// <summary>One address of an ADDR. spec/wire-protocol 2: 0 u32 last_seen; 4 u64 services; 12 address (16 + u16 port).</summary>
/// <param name="LastSeen">When the sender last saw the node, in unix seconds.</param>
/// <param name="Services">The services that the node offers, according to the sender.</param>
/// <param name="Address">Where the node listens, according to the sender.</param>
public readonly record struct AddressEntry(uint LastSeen, NodeServices Services, NetworkAddress Address) : IItemLayout<AddressEntry>
{
    /// <summary>The length of an entry, in bytes.</summary>
    public const int Size = AddressOffset + NetworkAddress.Size;   // 30

    private const int ServicesOffset = sizeof(uint);
    private const int AddressOffset = ServicesOffset + sizeof(ulong);

    static int IItemLayout<AddressEntry>.Size => Size;

    /// <inheritdoc/>
    public static AddressEntry Read(ReadOnlySpan<byte> item) => new(
        BinaryPrimitives.ReadUInt32BigEndian(item),
        (NodeServices)BinaryPrimitives.ReadUInt64BigEndian(item[ServicesOffset..]),
        NetworkAddress.Read(item[AddressOffset..]));

    /// <inheritdoc/>
    public static void Write(AddressEntry item, Span<byte> output)
    {
        BinaryPrimitives.WriteUInt32BigEndian(output, item.LastSeen);
        BinaryPrimitives.WriteUInt64BigEndian(output[ServicesOffset..], (ulong)item.Services);
        item.Address.Write(output[AddressOffset..]);
    }
}

/// <summary>A node's address on the wire. spec/wire-protocol 2: 0 16-byte IPv6, IPv4 as ::ffff:a.b.c.d; 16 u16 port.</summary>
/// <param name="Address">The IPv6 address as a big-endian integer, so that a shift yields its network prefix.</param>
/// <param name="Port">The TCP port.</param>
public readonly record struct NetworkAddress(UInt128 Address, ushort Port)
{
    /// <summary>The length on the wire, in bytes.</summary>
    public const int Size = AddressSize + sizeof(ushort);   // 18

    private const int AddressSize = 16;
    private const ulong MappedPrefix = 0xFFFF;   // the upper 96 bits of a mapped IPv4 address

    /// <summary>Whether the address is a mapped IPv4 address.</summary>
    public bool IsIPv4 => Address >> 32 == MappedPrefix;

    /// <summary>Converts a socket's end point. Drops an IPv6 scope id, which the wire format does not have.</summary>
    /// <exception cref="ArgumentException">The end point is neither IPv4 nor IPv6.</exception>
    public static NetworkAddress From(IPEndPoint endPoint)
    {
        if (endPoint.AddressFamily is not (AddressFamily.InterNetwork or AddressFamily.InterNetworkV6))
        {
            throw new ArgumentException($"{endPoint.AddressFamily} is not an IP address family.", nameof(endPoint));
        }

        Span<byte> bytes = stackalloc byte[AddressSize];
        endPoint.Address.MapToIPv6().TryWriteBytes(bytes, out _);
        return new NetworkAddress(BinaryPrimitives.ReadUInt128BigEndian(bytes), (ushort)endPoint.Port);
    }

    /// <summary>Reads an address. Any 18 bytes are valid.</summary>
    public static NetworkAddress Read(ReadOnlySpan<byte> bytes) =>
        new(BinaryPrimitives.ReadUInt128BigEndian(bytes), BinaryPrimitives.ReadUInt16BigEndian(bytes[AddressSize..]));

    /// <summary>Writes the address at the start of <paramref name="output"/>.</summary>
    public void Write(Span<byte> output)
    {
        BinaryPrimitives.WriteUInt128BigEndian(output, Address);
        BinaryPrimitives.WriteUInt16BigEndian(output[AddressSize..], Port);
    }

    /// <summary>Converts to an end point for a socket; a mapped address becomes IPv4.</summary>
    public IPEndPoint ToEndPoint()
    {
        Span<byte> bytes = stackalloc byte[AddressSize];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, Address);
        return new IPEndPoint(new IPAddress(IsIPv4 ? bytes[(AddressSize - sizeof(uint))..] : bytes), Port);
    }

    /// <summary><c>1.2.3.4:8333</c> or <c>[2001:db8::1]:8333</c>.</summary>
    public override string ToString() => ToEndPoint().ToString();
}
