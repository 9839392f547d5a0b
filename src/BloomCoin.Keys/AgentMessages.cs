using System.Buffers.Binary;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Keys;

/// <summary>The layout of two requests to an SSH agent, and of their answers.</summary>
/// <remarks>
/// A string is a big-endian u32 and that many bytes. Each message is a string whose first byte is its type. The requests here include
/// their length, and the answers do not.
/// </remarks>
internal static class AgentMessages
{
    /// <summary>The longest answer: 256 KiB. Tests: BrokenAgentTests.</summary>
    public const int MaxLength = 256 << 10;

    public const byte Failure = 5;

    private const byte List = 11, Keys = 12, Sign = 13, Signature = 14;

    private static ReadOnlySpan<byte> Ed25519 => "ssh-ed25519"u8;

    public static byte[] ListRequest() => WithLength([List]);

    /// <summary>Returns the request for a signature: the key, the message, and a u32 without flags.</summary>
    public static byte[] SignRequest(Hash256 address, ReadOnlySpan<byte> message) =>
        WithLength([Sign, .. WithLength([.. WithLength(Ed25519), .. WithLength(address.ToArray())]), .. WithLength(message), 0, 0, 0, 0]);

    /// <summary>Returns the Ed25519 keys of a list; null for a malformed answer. Skips other keys and all comments.</summary>
    public static List<Hash256>? ReadKeys(ReadOnlySpan<byte> answer)
    {
        if (answer is not [Keys, .. var rest] || !BinaryPrimitives.TryReadUInt32BigEndian(rest, out var count)) return null;
        var keys = new List<Hash256>();
        for (rest = rest[sizeof(uint)..]; count > 0; count--)
        {
            if (!TryReadString(ref rest, out var key) || !TryReadString(ref rest, out _)) return null;
            if (ReadEd25519(key, Hash256.Length) is { } address) keys.Add(new Hash256(address));
        }

        return rest.IsEmpty ? [.. keys.Distinct()] : null;
    }

    /// <summary>Returns an Ed25519 signature; null for any other answer.</summary>
    public static byte[]? ReadSignature(ReadOnlySpan<byte> answer) =>
        answer is [Signature, .. var rest] && TryReadString(ref rest, out var signature) && rest.IsEmpty
            ? ReadEd25519(signature, Vote.SignatureLength)
            : null;

    /// <summary>Reads a key or a signature, which are both two strings: the algorithm and the value.</summary>
    private static byte[]? ReadEd25519(ReadOnlySpan<byte> rest, int length) =>
        TryReadString(ref rest, out var algorithm) && algorithm.SequenceEqual(Ed25519)
        && TryReadString(ref rest, out var value) && value.Length == length && rest.IsEmpty ? value.ToArray() : null;

    private static bool TryReadString(scoped ref ReadOnlySpan<byte> rest, out ReadOnlySpan<byte> value)
    {
        value = default;
        if (!BinaryPrimitives.TryReadUInt32BigEndian(rest, out var length) || length > rest.Length - sizeof(uint)) return false;
        value = rest.Slice(sizeof(uint), (int)length);
        rest = rest[(sizeof(uint) + value.Length)..];
        return true;
    }

    private static byte[] WithLength(ReadOnlySpan<byte> value)
    {
        byte[] bytes = [0, 0, 0, 0, .. value];
        BinaryPrimitives.WriteInt32BigEndian(bytes, value.Length);
        return bytes;
    }
}
