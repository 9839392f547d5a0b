using System.Buffers.Binary;
using BloomCoin.Chain;

namespace BloomCoin.Peering.Protocol;

/// <summary>PHASE (0x30): the sender's oscillator phases for the block being mined. Acknowledged with COHERENCE.</summary>
/// <remarks>
/// spec/wire-protocol 4.1. 0 u32 height; 4 f32 coherence; 8 63 x u16 phase in units of 1/65536 turn, little-endian unlike all other integers.
/// Reading accepts any 134 bytes. A coherence that is out of range or does not match the phases is not malformed but <c>invalid_phase</c>,
/// a smaller fault, so check it before any arithmetic.
/// </remarks>
public readonly ref struct PhaseMessage : IMessage<PhaseMessage>
{
    /// <summary>The length of the phases, in bytes.</summary>
    public const int PhasesLength = Constants.Oscillators * sizeof(ushort);   // 126

    /// <summary>The exact length of the payload, in bytes.</summary>
    public const int MaxLength = PhasesOffset + PhasesLength;   // 134

    private const int CoherenceOffset = sizeof(uint);
    private const int PhasesOffset = CoherenceOffset + sizeof(float);

    /// <summary>Creates a message from encoded phases: 126 bytes, little-endian.</summary>
    /// <exception cref="ArgumentException">The phases are not 126 bytes long.</exception>
    public PhaseMessage(uint height, float coherence, ReadOnlySpan<byte> phases)
    {
        if (phases.Length != PhasesLength) throw new ArgumentException($"63 phases take 126 bytes, not {phases.Length}.", nameof(phases));

        Height = height;
        Coherence = coherence;
        Phases = phases;
    }

    /// <inheritdoc/>
    public static MessageType Type => MessageType.Phase;

    /// <summary>The height of the block being mined, tip + 1.</summary>
    public uint Height { get; }

    /// <summary>The order parameter that the sender states. Not validated: may be NaN.</summary>
    public float Coherence { get; }

    /// <summary>The encoded phases, in the form in which they are batched and merged.</summary>
    public ReadOnlySpan<byte> Phases { get; }

    /// <inheritdoc/>
    public int Length => MaxLength;

    /// <summary>Returns one phase, in units of 1/65536 turn.</summary>
    public ushort Phase(int oscillator) => BinaryPrimitives.ReadUInt16LittleEndian(Phases[(oscillator * sizeof(ushort))..]);

    /// <inheritdoc/>
    public static bool TryRead(ReadOnlySpan<byte> payload, out PhaseMessage message, out ProtocolViolation violation)
    {
        message = default;
        violation = payload.Exactly(MaxLength);
        if (violation != ProtocolViolation.None) return false;

        message = new PhaseMessage(
            BinaryPrimitives.ReadUInt32BigEndian(payload),
            BinaryPrimitives.ReadSingleBigEndian(payload[CoherenceOffset..]),
            payload[PhasesOffset..]);
        return true;
    }

    /// <inheritdoc/>
    public void Write(Span<byte> payload)
    {
        BinaryPrimitives.WriteUInt32BigEndian(payload, Height);
        BinaryPrimitives.WriteSingleBigEndian(payload[CoherenceOffset..], Coherence);
        Phases.CopyTo(payload[PhasesOffset..]);
    }
}

/// <summary>GET_PHASE (0x31): requests phases by height. Answered with one PHASE per height that the receiver holds, and with nothing for the others.</summary>
/// <remarks>spec/wire-protocol 2 and 4. 0 u16 count (1 to 100); 2 count x u32 height.</remarks>
public readonly ref struct GetPhaseMessage(HeightList heights) : IMessage<GetPhaseMessage>
{
    /// <summary>The largest number of heights; the smallest is 1.</summary>
    public const int MaxCount = 100;

    /// <summary>The longest payload, in bytes.</summary>
    public const int MaxLength = sizeof(ushort) + MaxCount * HeightLayout.Size;   // 402

    /// <inheritdoc/>
    public static MessageType Type => MessageType.GetPhase;

    /// <summary>The heights for which phases are requested.</summary>
    public HeightList Heights { get; } = heights.Within(1, MaxCount);

    /// <inheritdoc/>
    public int Length => Heights.CountedLength;

    /// <inheritdoc/>
    public static bool TryRead(ReadOnlySpan<byte> payload, out GetPhaseMessage message, out ProtocolViolation violation)
    {
        var read = HeightList.TryReadCounted(payload, 1, MaxCount, out var heights, out violation);
        message = read ? new GetPhaseMessage(heights) : default;
        return read;
    }

    /// <inheritdoc/>
    public void Write(Span<byte> payload) => Heights.WriteCounted(payload);
}

/// <summary>A block height in an <see cref="ItemList{TItem, TLayout}"/>: u32.</summary>
public readonly struct HeightLayout : IItemLayout<uint>
{
    /// <summary>The length of a height, in bytes.</summary>
    public const int Size = sizeof(uint);

    static int IItemLayout<uint>.Size => Size;

    /// <inheritdoc/>
    public static uint Read(ReadOnlySpan<byte> item) => BinaryPrimitives.ReadUInt32BigEndian(item);

    /// <inheritdoc/>
    public static void Write(uint item, Span<byte> output) => BinaryPrimitives.WriteUInt32BigEndian(output, item);
}

/// <summary>COHERENCE (0x32): coherence by height. One pair acknowledges a PHASE; several announce the heights for which the sender holds phases.</summary>
/// <remarks>
/// spec/wire-protocol 2 and 4. 0 u16 count (1 to 100); 2 count x 8-byte <see cref="CoherencePair"/>. A coherence that is NaN or outside [0, 1]
/// makes the payload malformed, so later arithmetic needs no check.
/// </remarks>
public readonly ref struct CoherenceMessage(CoherenceList pairs) : IMessage<CoherenceMessage>
{
    /// <summary>The largest number of pairs; the smallest is 1.</summary>
    public const int MaxCount = 100;

    /// <summary>The longest payload, in bytes.</summary>
    public const int MaxLength = sizeof(ushort) + MaxCount * CoherencePair.Size;   // 802

    /// <inheritdoc/>
    public static MessageType Type => MessageType.Coherence;

    /// <summary>The pairs.</summary>
    public CoherenceList Pairs { get; } = pairs.Within(1, MaxCount);

    /// <inheritdoc/>
    public int Length => Pairs.CountedLength;

    /// <inheritdoc/>
    public static bool TryRead(ReadOnlySpan<byte> payload, out CoherenceMessage message, out ProtocolViolation violation)
    {
        message = default;
        if (!CoherenceList.TryReadCounted(payload, 1, MaxCount, out var pairs, out violation)) return false;

        foreach (var pair in pairs)
        {
            if (pair.Coherence is >= 0 and <= 1) continue;   // false for NaN
            violation = ProtocolViolation.CoherenceOutOfRange;
            return false;
        }

        message = new CoherenceMessage(pairs);
        return true;
    }

    /// <inheritdoc/>
    public void Write(Span<byte> payload) => Pairs.WriteCounted(payload);
}

/// <summary>One pair of a COHERENCE. spec/wire-protocol 2: 0 u32 height; 4 f32 coherence.</summary>
/// <param name="Height">The height of the block being mined.</param>
/// <param name="Coherence">The sender's merged coherence for that height; in [0, 1] once the message is read.</param>
public readonly record struct CoherencePair(uint Height, float Coherence) : IItemLayout<CoherencePair>
{
    /// <summary>The length of a pair, in bytes.</summary>
    public const int Size = CoherenceOffset + sizeof(float);   // 8

    private const int CoherenceOffset = sizeof(uint);

    static int IItemLayout<CoherencePair>.Size => Size;

    /// <inheritdoc/>
    public static CoherencePair Read(ReadOnlySpan<byte> item) => new(
        BinaryPrimitives.ReadUInt32BigEndian(item), BinaryPrimitives.ReadSingleBigEndian(item[CoherenceOffset..]));

    /// <inheritdoc/>
    public static void Write(CoherencePair item, Span<byte> output)
    {
        BinaryPrimitives.WriteUInt32BigEndian(output, item.Height);
        BinaryPrimitives.WriteSingleBigEndian(output[CoherenceOffset..], item.Coherence);
    }
}
