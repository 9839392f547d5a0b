using System.Globalization;
using System.Numerics;
using System.Security.Cryptography;
using System.Text;
using BloomCoin.Chain;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Ledger.Tests.Signing;

/// <summary>Keys that sign for addresses, honestly or not.</summary>
internal static class Keyring
{
    private static readonly BigInteger Order =
        (BigInteger.One << 252) + BigInteger.Parse("27742317777372353535851937790883648493", CultureInfo.InvariantCulture);

    public static Owner[] All { get; } = [.. Enumerable.Range(0, SignerSet.MaxKeys).Select(number => new Owner(NameOf(number)))];

    public static SignerSet SetOf(int threshold, params int[] keys) => new(threshold, keys.Select(key => All[key].Address));

    /// <summary>
    /// Returns a transaction with a valid signature of each key, in turn for its inputs, under the labels of some signers.
    /// </summary>
    /// <remarks>A key that is there twice makes two different signatures.</remarks>
    public static Transaction Sign(Transaction unsigned, Hash256 address, SignerSet signers, IReadOnlyList<Hash256> keys)
    {
        var bytes = unsigned.GetSigningBytes();
        var signatures = keys.Select((key, i) => signers.Label(
            address, key, keys.Take(i).Contains(key) ? SignAnew(key, bytes, i) : All[NumberOf(key)].Key.SignBytes(bytes))).ToList();
        return Transaction.Create(
            [.. unsigned.Inputs.Select((input, i) => input with { Signature = signatures[i % signatures.Count] })],
            unsigned.Outputs, version: unsigned.Version);
    }

    /// <summary>Signs as Ed25519 does, but with the secret of another key as the nonce. Libraries always give the same signature.</summary>
    private static byte[] SignAnew(Hash256 key, byte[] message, int nonce)
    {
        var point = All[nonce].Address.ToArray();
        var challenge = new BigInteger(SHA512.HashData([.. point, .. key.ToArray(), .. message]), isUnsigned: true);
        var scalar = ((SecretOf(nonce) + (challenge * SecretOf(NumberOf(key)))) % Order).ToByteArray(isUnsigned: true);
        return [.. point, .. scalar, .. new byte[Hash256.Length - scalar.Length]];
    }

    private static BigInteger SecretOf(int number)
    {
        var secret = SHA512.HashData(SHA256.HashData(Encoding.ASCII.GetBytes(NameOf(number))))[..Hash256.Length];
        (secret[0], secret[^1]) = ((byte)(secret[0] & 248), (byte)((secret[^1] & 127) | 64));
        return new BigInteger(secret, isUnsigned: true);
    }

    private static int NumberOf(Hash256 key) => Array.FindIndex(All, owner => owner.Address == key);

    private static string NameOf(int number) => FormattableString.Invariant($"signer {number}");
}
