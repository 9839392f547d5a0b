using System.Buffers;
using System.ComponentModel;
using System.Security.Cryptography;
using System.Text.Json.Serialization;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using NSec.Cryptography;

namespace BloomCoin.Keys;

/// <summary>
/// An Ed25519 private key, and the address for which it signs. Only <see cref="KeyFile"/> has access to the seed.
/// </summary>
/// <remarks>With a key agent, each method that signs waits for the agent, and can throw <see cref="SignerException"/>.</remarks>
public sealed class PrivateKey : IDisposable
{
    /// <summary>Bytes of the seed (the private key of RFC 8032), from which the key pair is derived.</summary>
    public const int SeedLength = 32;

    /// <summary>Null for a key with an <see cref="Agent"/>.</summary>
    private readonly Key? _key;

    internal PrivateKey(Hash256 publicKey, KeyAgent agent) => (Address, PublicKey, Agent) = (publicKey, publicKey, agent);

    private PrivateKey(Key key)
    {
        _key = key;
        Address = PublicKey = new Hash256(key.PublicKey.Export(KeyBlobFormat.RawPublicKey));
    }

    /// <summary>The address that pays: <see cref="PublicKey"/>, unless the key file or <see cref="For"/> names another.</summary>
    public Hash256 Address { get; private set; }

    /// <summary>The Ed25519 public key, by which an address names its signers.</summary>
    [JsonIgnore]
    public Hash256 PublicKey { get; }

    /// <summary>What signs outside this process; null for a key with a seed.</summary>
    internal KeyAgent? Agent { get; }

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

    /// <summary>Creates a key whose seed stays in a key service. Each signature of the service is verified before it is used.</summary>
    /// <param name="address">The Ed25519 public key. To sign for another address, call <see cref="For"/> on the result.</param>
    /// <param name="sign">
    /// Returns the 64 bytes of the plain Ed25519 signature of a message. The function must be thread-safe, and must limit its own time. Any
    /// exception becomes a <see cref="SignerException"/>.
    /// </param>
    public static PrivateKey FromSigner(Hash256 address, Func<byte[], byte[]> sign)
    {
        ArgumentNullException.ThrowIfNull(sign);
        return new(address, new KeyAgent(address, sign));
    }

    /// <summary>Returns a copy of the key that signs for an address. The chain accepts that once the key is among its signers.</summary>
    public PrivateKey For(Hash256 address)
    {
        Span<byte> seed = stackalloc byte[SeedLength];
        if (Agent is null) CopySeedTo(seed);
        var copy = Agent is null ? FromSeed(seed) : new PrivateKey(PublicKey, Agent);
        CryptographicOperations.ZeroMemory(seed);
        copy.Address = address;
        return copy;
    }

    /// <summary>
    /// Returns the transaction with every input signed by this key: Ed25519 over the bytes without signatures (spec/chain 4.2). The txid
    /// does not change.
    /// </summary>
    public Transaction Sign(Transaction transaction)
    {
        var signature = SignBytes(transaction.GetSigningBytes());
        var inputs = transaction.Inputs.Select(input => input with { Signature = signature }).ToArray();
        return Transaction.Create(inputs, transaction.Outputs, transaction.LockTime, transaction.Version);
    }

    /// <summary>Returns the block with this key's seal (spec/networks 2.2). The block hash does not change.</summary>
    /// <param name="block">A block whose coinbase pays this key first.</param>
    /// <param name="genesisHash">The genesis hash of the network.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Block Seal(Block block, Hash256 genesisHash) =>
        BlockSeal.Attach(block, SignBytes(BlockSeal.Of(block, genesisHash).Message));

    /// <summary>Returns this key's vote (spec/finality 2). A sealer must store it before anybody else sees it.</summary>
    /// <param name="ballot">What the vote is for.</param>
    /// <param name="genesisHash">The genesis hash of the network.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Vote Vote(Ballot ballot, Hash256 genesisHash) =>
        new(PublicKey, SignBytes(ballot.GetSignedBytes(genesisHash)));

    /// <summary>Returns this key's approval of an amendment (spec/amendments 1). It cannot be withdrawn.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Vote Approve(Amendment amendment) => new(PublicKey, SignBytes(amendment.GetSignedBytes()));

    /// <summary>Signs a <see cref="NewBlockRequest"/> at a time, in Unix seconds.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Vote RequestBlock(Hash256 genesisHash, uint time) =>
        new(PublicKey, SignBytes(NewBlockRequest.GetSignedBytes(genesisHash, time)));

    /// <summary>Signs a <see cref="NodeIdProof"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Vote ProveNodeId(Hash256 genesisHash, Hash256 challenge, uint finalHeight) =>
        new(PublicKey, SignBytes(NodeIdProof.GetSignedBytes(genesisHash, challenge, finalHeight)));

    /// <summary>Returns a text with the address. It does not contain the seed.</summary>
    public override string ToString() => $"the key of {Address}";

    /// <summary>Returns a credential with which the holder of a TLS certificate can speak for this key (spec/members 1).</summary>
    /// <param name="certificate">The result of <see cref="PeerCredential.HashOf"/>.</param>
    /// <param name="end">The time from which it proves nothing, in Unix seconds.</param>
    /// <param name="genesisHash">The genesis hash of the network.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public PeerCredential Certify(Hash256 certificate, ulong end, Hash256 genesisHash) =>
        new(PublicKey, end, SignBytes(PeerCredential.GetSignedBytes(genesisHash, end, certificate)));

    /// <summary>Makes a key agent sign a text that is no transaction, to show that it holds the key.</summary>
    /// <exception cref="SignerException">The agent has given no valid signature.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public void Probe()
    {
        if (Agent?.Probe() is { } fault) throw new SignerException($"the key {PublicKey} cannot sign: {fault}");
    }

    public void Dispose() => _key?.Dispose();

    /// <summary>Returns null instead of throwing if the agent fails. <see cref="KeyAgent.Fault"/> then has the cause.</summary>
    internal Vote? TrySign(Func<PrivateKey, Vote> sign)
    {
        try
        {
            return sign(this);
        }
        catch (SignerException)
        {
            return null;
        }
    }

    /// <summary>Writes the seed to <paramref name="destination"/>, which the caller clears.</summary>
    internal void CopySeedTo(Span<byte> destination)
    {
        var seed = _key!.Export(KeyBlobFormat.RawPrivateKey);
        seed.CopyTo(destination);
        CryptographicOperations.ZeroMemory(seed);
    }

    internal byte[] SignBytes(ReadOnlySpan<byte> message) => Agent?.Sign(message) ?? SignatureAlgorithm.Ed25519.Sign(_key!, message);

    private static KeyCreationParameters Exportable() => new() { ExportPolicy = KeyExportPolicies.AllowPlaintextExport };
}
