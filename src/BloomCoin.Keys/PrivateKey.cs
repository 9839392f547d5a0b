using System.Buffers;
using System.Security.Cryptography;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using NSec.Cryptography;

namespace BloomCoin.Keys;

/// <summary>
/// The Ed25519 private key of an address. It can spend the address's outputs. Only <see cref="KeyFile"/> has access to the seed.
/// </summary>
public sealed class PrivateKey : IDisposable
{
    /// <summary>Bytes of the seed (the private key of RFC 8032), from which the key pair is derived.</summary>
    public const int SeedLength = 32;

    private readonly Key _key;

    private PrivateKey(Key key)
    {
        _key = key;
        Address = new Hash256(key.PublicKey.Export(KeyBlobFormat.RawPublicKey));
    }

    /// <summary>The address: the Ed25519 public key.</summary>
    public Hash256 Address { get; }

    /// <summary>Generates a new key with the system's random number generator.</summary>
    public static PrivateKey Generate() => new(Key.Create(SignatureAlgorithm.Ed25519, Exportable()));

    /// <summary>Creates the key of the devnet's only sealer. Everybody can: its seed is public (spec/networks 1.4).</summary>
    public static PrivateKey OfDevnet() => FromSeed(SHA256.HashData("BloomCoin devnet"u8));

    /// <summary>Creates the key from its 32-byte seed.</summary>
    public static PrivateKey FromSeed(ReadOnlySpan<byte> seed)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(seed.Length, SeedLength, nameof(seed));
        return new(Key.Import(SignatureAlgorithm.Ed25519, seed, KeyBlobFormat.RawPrivateKey, Exportable()));
    }

    /// <summary>
    /// Returns the transaction with every input signed by this key: Ed25519 over the bytes without signatures (spec/chain 4.2). The txid
    /// does not change.
    /// </summary>
    public Transaction Sign(Transaction transaction)
    {
        var signature = SignatureAlgorithm.Ed25519.Sign(_key, transaction.GetSigningBytes());
        var inputs = transaction.Inputs.Select(input => input with { Signature = signature }).ToArray();
        return Transaction.Create(inputs, transaction.Outputs, transaction.LockTime, transaction.Version);
    }

    /// <summary>Returns the block with this key's seal (spec/networks 2.2). The block hash does not change.</summary>
    /// <param name="block">A block whose coinbase pays this key first.</param>
    /// <param name="genesisHash">The genesis hash of the network.</param>
    public Block Seal(Block block, Hash256 genesisHash) =>
        BlockSeal.Attach(block, SignatureAlgorithm.Ed25519.Sign(_key, BlockSeal.Of(block, genesisHash).Message));

    /// <summary>Returns this key's vote (spec/finality 2). A sealer must store it before anybody else sees it.</summary>
    /// <param name="ballot">What the vote is for.</param>
    /// <param name="genesisHash">The genesis hash of the network.</param>
    public Vote Vote(Ballot ballot, Hash256 genesisHash) =>
        new(Address, SignatureAlgorithm.Ed25519.Sign(_key, ballot.GetSignedBytes(genesisHash)));

    /// <summary>Returns this key's approval of an amendment (spec/amendments 1). It cannot be withdrawn.</summary>
    public Vote Approve(Amendment amendment) => new(Address, SignatureAlgorithm.Ed25519.Sign(_key, amendment.GetSignedBytes()));

    /// <summary>Signs a <see cref="NewBlockRequest"/> at a time, in Unix seconds.</summary>
    public Vote RequestBlock(Hash256 genesisHash, uint time) =>
        new(Address, SignatureAlgorithm.Ed25519.Sign(_key, NewBlockRequest.GetSignedBytes(genesisHash, time)));

    /// <summary>Signs a <see cref="NodeIdProof"/>.</summary>
    public Vote ProveNodeId(Hash256 genesisHash, Hash256 challenge, uint finalHeight) =>
        new(Address, SignatureAlgorithm.Ed25519.Sign(_key, NodeIdProof.GetSignedBytes(genesisHash, challenge, finalHeight)));

    /// <summary>Returns a text with the address. It does not contain the seed.</summary>
    public override string ToString() => $"the key of {Address}";

    /// <summary>Returns a credential with which the holder of a TLS certificate can speak for this key (spec/members 1).</summary>
    /// <param name="certificate">The result of <see cref="PeerCredential.HashOf"/>.</param>
    /// <param name="end">The time from which it proves nothing, in Unix seconds.</param>
    /// <param name="genesisHash">The genesis hash of the network.</param>
    public PeerCredential Certify(Hash256 certificate, ulong end, Hash256 genesisHash) =>
        new(Address, end, SignatureAlgorithm.Ed25519.Sign(_key, PeerCredential.GetSignedBytes(genesisHash, end, certificate)));

    public void Dispose() => _key.Dispose();

    /// <summary>Writes the seed to <paramref name="destination"/>, which the caller clears.</summary>
    internal void CopySeedTo(Span<byte> destination)
    {
        var seed = _key.Export(KeyBlobFormat.RawPrivateKey);
        seed.CopyTo(destination);
        CryptographicOperations.ZeroMemory(seed);
    }

    private static KeyCreationParameters Exportable() => new() { ExportPolicy = KeyExportPolicies.AllowPlaintextExport };
}
