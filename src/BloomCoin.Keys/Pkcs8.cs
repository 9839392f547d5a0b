using System.Formats.Asn1;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Security.Cryptography.Pkcs;

namespace BloomCoin.Keys;

/// <summary>
/// The form in which <c>openssl pkey</c> writes Ed25519 keys (PKCS #8: RFC 5958 and RFC 8410), also encrypted with a password.
/// </summary>
internal static class Pkcs8
{
    /// <summary>The labels of the two forms in a PEM file.</summary>
    public const string Label = "PRIVATE KEY", EncryptedLabel = "ENCRYPTED PRIVATE KEY";

    private const string Ed25519 = "1.3.101.112", Pbes2 = "1.2.840.113549.1.5.13", Pbkdf2 = "1.2.840.113549.1.5.12";

    /// <summary>How often a guess of the password is hashed. The highest number is for files of others.</summary>
    private const int Iterations = 600_000, MostIterations = 100_000_000;

    /// <summary>The tag before the seed, which its length follows.</summary>
    private const byte OctetString = (byte)UniversalTagNumber.OctetString;

    private const string Damaged = "its key is damaged";

    /// <summary>HMAC with SHA-1, SHA-256, SHA-384 and SHA-512.</summary>
    private static readonly string[] Hashes = ["1.2.840.113549.2.7", "1.2.840.113549.2.9", "1.2.840.113549.2.10", "1.2.840.113549.2.11"];

    /// <summary>Encrypts a seed.</summary>
    public static byte[] Encrypt(ReadOnlySpan<byte> seed, string password)
    {
        byte[] secret = [OctetString, PrivateKey.SeedLength, .. seed];
        var encrypted = new Pkcs8PrivateKeyInfo(new Oid(Ed25519), algorithmParameters: null, secret, skipCopies: true)
            .Encrypt(password, new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, Iterations));
        CryptographicOperations.ZeroMemory(secret);
        return encrypted;
    }

    /// <summary>Reads a key.</summary>
    /// <returns>The key, or what is wrong, as the end of a sentence that begins with the file.</returns>
    public static (PrivateKey? Key, string? Fault) Read(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return KeyOf(Pkcs8PrivateKeyInfo.Decode(bytes, out _, skipCopy: true));
        }
        catch (CryptographicException)
        {
            return (null, Damaged);
        }
    }

    /// <summary>Reads an encrypted key.</summary>
    /// <inheritdoc cref="Read(ReadOnlyMemory{byte})" path="/returns"/>
    public static (PrivateKey? Key, string? Fault) Read(ReadOnlyMemory<byte> bytes, string password)
    {
        if (FindFaultOfEncryption(bytes) is { } fault) return (null, fault);
        foreach (var form in Password.FormsOf(password))
        {
            try
            {
                var decrypted = Pkcs8PrivateKeyInfo.DecryptAndDecode(form, bytes, out _);
                var read = KeyOf(decrypted);
                CryptographicOperations.ZeroMemory(MemoryMarshal.AsMemory(decrypted.PrivateKeyBytes).Span);
                return read;
            }
            catch (CryptographicException)
            {
                // The next form may be the right one.
            }
        }

        return (null, "the password is wrong");
    }

    private static (PrivateKey? Key, string? Fault) KeyOf(Pkcs8PrivateKeyInfo key) => key.AlgorithmId.Value != Ed25519
        ? (null, "its key is not an Ed25519 key, as openssl genpkey -algorithm ed25519 makes it")
        : key.PrivateKeyBytes.Span is [OctetString, PrivateKey.SeedLength, .. { Length: PrivateKey.SeedLength } seed]
            ? (PrivateKey.FromSeed(seed), null)
            : (null, Damaged);

    /// <summary>
    /// Returns why a key is not to be decrypted. The library would report an unknown algorithm like a wrong password, and would hash for as
    /// long as the file asks.
    /// </summary>
    private static string? FindFaultOfEncryption(ReadOnlyMemory<byte> bytes)
    {
        const string Aes128 = "2.16.840.1.101.3.4.1.2", Aes192 = "2.16.840.1.101.3.4.1.22", Aes256 = "2.16.840.1.101.3.4.1.42";
        try
        {
            var scheme = new AsnReader(bytes, AsnEncodingRules.BER).ReadSequence().ReadSequence();
            if (scheme.ReadObjectIdentifier() != Pbes2) return Unusual("scheme");
            var parts = scheme.ReadSequence();
            var (derivation, cipher) = (parts.ReadSequence(), parts.ReadSequence());
            if (derivation.ReadObjectIdentifier() != Pbkdf2) return Unusual("key derivation");
            if (cipher.ReadObjectIdentifier() is not (Aes128 or Aes192 or Aes256)) return Unusual("cipher");
            var settings = derivation.ReadSequence();
            settings.ReadOctetString();   // the salt
            if (!settings.TryReadInt32(out var iterations) || iterations is < 1 or > MostIterations) return Damaged;
            if (settings.HasData && settings.PeekTag().HasSameClassAndValue(Asn1Tag.Integer)) settings.ReadInteger();   // the key's length
            return !settings.HasData || Hashes.Contains(settings.ReadSequence().ReadObjectIdentifier()) ? null : Unusual("hash");
        }
        catch (AsnContentException)
        {
            return Damaged;
        }

        // openssl pkey would hash the password only 2048 times.
        static string Unusual(string part) =>
            $"it is encrypted with an unusual {part}: write it again with openssl pkcs8 -topk8 -iter {Iterations} -in OLD -out NEW";
    }
}
