using System.Buffers.Binary;
using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;

namespace BloomCoin.Chain;

/// <summary>
/// A node's signature that lets the holder of a TLS certificate speak for the node until a certain time (spec/members 1).
/// </summary>
/// <remarks>In VERSION: 0 the key (32); 32 u64 end, big-endian; 40 the signature (64).</remarks>
/// <param name="Key">The node's Ed25519 public key.</param>
/// <param name="End">The time from which it proves nothing, in Unix seconds.</param>
/// <param name="Signature">The signature over <see cref="GetSignedBytes"/>.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PeerCredential(Hash256 Key, ulong End, ReadOnlyMemory<byte> Signature)
{
    /// <summary>The length in VERSION, in bytes.</summary>
    public const int Length = SignatureOffset + SignatureLength;

    /// <summary>The time from the signature to the end.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(7);

    /// <summary>How far ahead the end may be. The day beyond <see cref="Lifetime"/> allows for clocks that differ.</summary>
    public static readonly TimeSpan MaxAhead = TimeSpan.FromDays(8);

    private const int SignatureOffset = Hash256.Length + sizeof(ulong), SignatureLength = 64;

    /// <summary>Returns the hash by which a credential names a certificate.</summary>
    /// <param name="subjectPublicKeyInfo">The public key of the certificate, in DER.</param>
    public static Hash256 HashOf(ReadOnlySpan<byte> subjectPublicKeyInfo) => new(SHA256.HashData(subjectPublicKeyInfo));

    /// <summary>Returns what the node signs.</summary>
    /// <param name="genesisHash">The genesis hash of the network.</param>
    /// <param name="end">The end, in Unix seconds.</param>
    /// <param name="certificate">The result of <see cref="HashOf"/>.</param>
    public static byte[] GetSignedBytes(Hash256 genesisHash, ulong end, Hash256 certificate)
    {
        Span<byte> time = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(time, end);
        return [.. "BloomCoin peer"u8, .. genesisHash.ToArray(), .. time, .. certificate.ToArray()];
    }

    /// <summary>Reads the credential at the start of some bytes. Returns false if they are too few. Does not verify it.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out PeerCredential? credential)
    {
        credential = bytes.Length < Length ? null : new PeerCredential(
            new Hash256(bytes[..Hash256.Length]),
            BinaryPrimitives.ReadUInt64BigEndian(bytes[Hash256.Length..]),
            bytes[SignatureOffset..Length].ToArray());
        return credential is not null;
    }

    /// <summary>Returns whether the credential has not ended, and ends at most <see cref="MaxAhead"/> after a time.</summary>
    public bool IsCurrent(DateTimeOffset now) => End > (ulong)now.ToUnixTimeSeconds() && End <= (ulong)(now + MaxAhead).ToUnixTimeSeconds();

    /// <summary>Returns the bytes in VERSION.</summary>
    public byte[] ToArray()
    {
        Span<byte> end = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(end, End);
        return [.. Key.ToArray(), .. end, .. Signature.Span];
    }
}
