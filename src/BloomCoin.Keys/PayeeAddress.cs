using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using BloomCoin.Chain;

namespace BloomCoin.Keys;

/// <summary>
/// Reads the address of somebody who is to be paid (spec/payments 1), with the result of <see cref="AddressText.TryParsePayee"/>. libsodium
/// checks the point many times faster, which a table with thousands of payees needs.
/// </summary>
internal static partial class PayeeAddress
{
    /// <param name="text">The 64 digits.</param>
    /// <param name="address">The address.</param>
    /// <param name="fault">What is wrong, as the end of a sentence that begins with the text.</param>
    public static bool TryParse(ReadOnlySpan<char> text, out Hash256 address, [NotNullWhen(false)] out string? fault)
    {
        if (!AddressText.TryParse(text, out address, out fault)) return false;
        if (IsValidPoint(address.ToArray()) != 1)
            fault = $"is nobody's address: it is mistyped, or the hash of something else; {AddressText.Advice}";
        return fault is null;
    }

    /// <summary>
    /// Returns 1 for a point of the prime-order subgroup other than the neutral one. Needs no initialisation of the library.
    /// </summary>
    [LibraryImport("libsodium", EntryPoint = "crypto_core_ed25519_is_valid_point")]
    private static partial int IsValidPoint(byte[] point);
}
