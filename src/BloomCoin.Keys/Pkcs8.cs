using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Text;

namespace BloomCoin.Keys;

/// <summary>
/// The form in which <c>openssl pkey</c> writes Ed25519 keys (PKCS #8: RFC 5958 and RFC 8410), also encrypted with a password (PBES2: RFC 8018). Without
/// another package, .NET has it only for other kinds of keys.
/// </summary>
internal static class Pkcs8
{
    /// <summary>The labels of the two forms in a PEM file.</summary>
    public const string Label = "PRIVATE KEY", EncryptedLabel = "ENCRYPTED PRIVATE KEY";

    private const string Ed25519 = "1.3.101.112", Pbes2 = "1.2.840.113549.1.5.13", Pbkdf2 = "1.2.840.113549.1.5.12";
    private const string HmacSha1 = "1.2.840.113549.2.7", HmacSha256 = "1.2.840.113549.2.9", HmacSha384 = "1.2.840.113549.2.10", HmacSha512 = "1.2.840.113549.2.11";
    private const string Aes128 = "2.16.840.1.101.3.4.1.2", Aes192 = "2.16.840.1.101.3.4.1.22", Aes256 = "2.16.840.1.101.3.4.1.42";

    /// <summary>How often a guess of the password is hashed: a quarter of a second. The highest number is for files of others.</summary>
    private const int Iterations = 600_000, MostIterations = 100_000_000;

    private const int SaltLength = 16;

    /// <summary>Encrypts a seed.</summary>
    public static byte[] Encrypt(ReadOnlySpan<byte> seed, string password)
    {
        var plain = new AsnWriter(AsnEncodingRules.DER);
        using (plain.PushSequence())
        {
            plain.WriteInteger(0);
            using (plain.PushSequence()) plain.WriteObjectIdentifier(Ed25519);
            using (plain.PushOctetString()) plain.WriteOctetString(seed);
        }

        var salt = RandomNumberGenerator.GetBytes(SaltLength);
        using var aes = Aes.Create();
        aes.Key = Derive(password, salt, Iterations, HashAlgorithmName.SHA256, aes.KeySize / 8);
        var secret = plain.Encode();
        var data = aes.EncryptCbc(secret, aes.IV);
        CryptographicOperations.ZeroMemory(secret);
        plain.Reset();

        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
        {
            using (writer.PushSequence())
            {
                writer.WriteObjectIdentifier(Pbes2);
                using (writer.PushSequence())
                {
                    using (writer.PushSequence())
                    {
                        writer.WriteObjectIdentifier(Pbkdf2);
                        using (writer.PushSequence())
                        {
                            writer.WriteOctetString(salt);
                            writer.WriteInteger(Iterations);
                            using (writer.PushSequence())
                            {
                                writer.WriteObjectIdentifier(HmacSha256);
                                writer.WriteNull();
                            }
                        }
                    }

                    using (writer.PushSequence())
                    {
                        writer.WriteObjectIdentifier(Aes256);
                        writer.WriteOctetString(aes.IV);
                    }
                }
            }

            writer.WriteOctetString(data);
        }

        return writer.Encode();
    }

    /// <summary>Reads a key.</summary>
    /// <returns>The key, or what is wrong, as the end of a sentence that begins with the file.</returns>
    public static (PrivateKey? Key, string? Fault) Read(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            var key = new AsnReader(bytes, AsnEncodingRules.BER).ReadSequence();
            key.ReadInteger();
            if (key.ReadSequence().ReadObjectIdentifier() != Ed25519) return (null, "its key is not an Ed25519 key, as openssl genpkey -algorithm ed25519 makes it");
            var seed = new AsnReader(key.ReadOctetString(), AsnEncodingRules.BER).ReadOctetString();
            if (seed.Length != PrivateKey.SeedLength) return (null, "its key is damaged");
            var read = PrivateKey.FromSeed(seed);
            CryptographicOperations.ZeroMemory(seed);
            return (read, null);
        }
        catch (AsnContentException)
        {
            return (null, "its key is damaged");
        }
    }

    /// <summary>Reads an encrypted key.</summary>
    /// <inheritdoc cref="Read(ReadOnlyMemory{byte})" path="/returns"/>
    public static (PrivateKey? Key, string? Fault) Read(ReadOnlyMemory<byte> bytes, string password)
    {
        try
        {
            var file = new AsnReader(bytes, AsnEncodingRules.BER).ReadSequence();
            var scheme = file.ReadSequence();
            if (scheme.ReadObjectIdentifier() != Pbes2) return Unknown("scheme");
            var parts = scheme.ReadSequence();
            var (derivation, cipher) = (parts.ReadSequence(), parts.ReadSequence());
            if (derivation.ReadObjectIdentifier() != Pbkdf2) return Unknown("key derivation");
            var settings = derivation.ReadSequence();
            var salt = settings.ReadOctetString();
            if (!settings.TryReadInt32(out var iterations) || iterations is < 1 or > MostIterations) return (null, "its key is damaged");
            if (settings.HasData && settings.PeekTag().HasSameClassAndValue(Asn1Tag.Integer)) settings.ReadInteger();   // the length, which follows from the cipher
            HashAlgorithmName? hash = (settings.HasData ? settings.ReadSequence().ReadObjectIdentifier() : HmacSha1) switch
            {
                HmacSha1 => HashAlgorithmName.SHA1,
                HmacSha256 => HashAlgorithmName.SHA256,
                HmacSha384 => HashAlgorithmName.SHA384,
                HmacSha512 => HashAlgorithmName.SHA512,
                _ => null,
            };
            if (hash is null) return Unknown("hash");
            var length = cipher.ReadObjectIdentifier() switch { Aes128 => 16, Aes192 => 24, Aes256 => 32, _ => 0 };
            if (length == 0) return Unknown("cipher");

            using var aes = Aes.Create();
            aes.Key = Derive(password, salt, iterations, hash.Value, length);
            var plain = aes.DecryptCbc(file.ReadOctetString(), cipher.ReadOctetString());
            var read = Read(plain);
            CryptographicOperations.ZeroMemory(plain);
            return read.Key is null ? (null, WrongPassword) : read;   // one wrong password in 256 gives bytes that end like a key
        }
        catch (AsnContentException)
        {
            return (null, "its key is damaged");
        }
        catch (CryptographicException)
        {
            return (null, WrongPassword);
        }

        static (PrivateKey?, string?) Unknown(string part) => (null, $"it is encrypted with an unusual {part}: write it again with openssl pkey -aes256");
    }

    private const string WrongPassword = "the password is wrong";

    private static byte[] Derive(string password, byte[] salt, int iterations, HashAlgorithmName hash, int length)
    {
        var bytes = Encoding.UTF8.GetBytes(password);
        var key = Rfc2898DeriveBytes.Pbkdf2(bytes, salt, iterations, hash, length);
        CryptographicOperations.ZeroMemory(bytes);
        return key;
    }
}
