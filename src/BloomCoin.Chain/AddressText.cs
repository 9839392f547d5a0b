using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;

namespace BloomCoin.Chain;

/// <summary>
/// Addresses as people read and type them (spec/payments 1). The letters among the 64 hexadecimal digits are upper or lower case by a hash of the address, so
/// that a typing mistake is noticed. Programs get lower case, from <see cref="Hash256.ToString"/>.
/// </summary>
public static class AddressText
{
    /// <summary>What to do about a refused payee. Correcting the letters by hand could make a wrong address pass.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public const string Advice = "get the address from its owner again";

    /// <summary>Returns the 64 digits, with letters that carry the check.</summary>
    public static string Format(Hash256 address) => string.Create(2 * Hash256.Length, address, (text, one) =>
    {
        Span<byte> bytes = stackalloc byte[Hash256.Length], check = stackalloc byte[Hash256.Length];
        one.CopyTo(bytes);
        SHA256.HashData(bytes, check);
        Convert.TryToHexStringLower(bytes, text, out _);
        for (var i = 0; i < text.Length; i++)
        {
            var digit = i % 2 == 0 ? check[i / 2] >> 4 : check[i / 2] & 0xf;
            if (digit >= 8) text[i] = char.ToUpperInvariant(text[i]);
        }
    });

    /// <summary>Reads an address in lower case, in upper case, or with letters that carry the check.</summary>
    /// <param name="text">The 64 digits.</param>
    /// <param name="address">The address.</param>
    /// <param name="fault">What is wrong, as the end of a sentence that begins with the text.</param>
    public static bool TryParse(ReadOnlySpan<char> text, out Hash256 address, [NotNullWhen(false)] out string? fault)
    {
        fault = !Hash256.TryParse(text, out address) ? "is not an address of 64 hexadecimal digits"
            : text.ContainsAnyInRange('a', 'f') && text.ContainsAnyInRange('A', 'F') && !text.SequenceEqual(Format(address))
                ? $"is mistyped: its upper and lower case letters do not belong to its digits; {Advice}"
            : null;
        return fault is null;
    }

    /// <summary>Reads the address of somebody who is to be paid. Refuses also what cannot be the key of anybody, such as most txids and block hashes.</summary>
    /// <param name="text">The 64 digits.</param>
    /// <param name="address">The address.</param>
    /// <param name="fault">What is wrong, as the end of a sentence that begins with the text.</param>
    public static bool TryParsePayee(ReadOnlySpan<char> text, out Hash256 address, [NotNullWhen(false)] out string? fault)
    {
        if (!TryParse(text, out address, out fault)) return false;
        if (Ed25519Point.FindFault(address) is { } reason)
            fault = $"is nobody's address: it is mistyped, or the hash of something else ({reason}); {Advice}";
        return fault is null;
    }
}
