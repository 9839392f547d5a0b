using System.ComponentModel;

namespace BloomCoin.Chain;

/// <summary>The upper four bits of a signature's last byte, which name the signer that has made it (spec/chain 4.6).</summary>
/// <remarks>
/// Ed25519 leaves these bits zero in all but one of 2^127 signatures. With the label, an input costs one verification however many keys
/// its owner has. Without one, the signature is that of the address's own key, and is valid or forged on every branch alike.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SignatureLabel
{
    private const int At = TransactionInput.SignatureLength - 1, Flag = 0x80, Shift = 4;

    /// <summary>Returns the position of the key among the signers, from 0 to 7; null if the signature has no label.</summary>
    public static int? Read(ReadOnlySpan<byte> signature) => signature[At] >= Flag ? (signature[At] - Flag) >> Shift : null;

    /// <summary>Leaves the Ed25519 signature of an input.</summary>
    public static void Remove(Span<byte> signature)
    {
        if (signature[At] >= Flag) signature[At] &= (1 << Shift) - 1;
    }

    internal static void Write(Span<byte> signature, int position)
    {
        Remove(signature);
        signature[At] |= (byte)(Flag | (position << Shift));
    }
}
