using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json.Serialization;

namespace BloomCoin.Chain;

/// <summary>The keys that sign for an address, and how many of them must sign (spec/chain 4.6). Immutable.</summary>
public sealed class SignerSet : IEquatable<SignerSet>
{
    /// <summary>The most keys of an address.</summary>
    public const int MaxKeys = 8;

    private readonly Hash256[] _keys;

    /// <param name="threshold">The number of different keys that must sign.</param>
    /// <param name="keys">1 to 8 different Ed25519 public keys, in any order.</param>
    /// <exception cref="ArgumentException">The keys or the threshold are out of range.</exception>
    public SignerSet(int threshold, IEnumerable<Hash256> keys)
    {
        (Threshold, _keys) = (threshold, [.. keys.Order()]);
        if (FindFault(threshold, _keys) is { } fault) throw new ArgumentException(fault, nameof(keys));
    }

    [JsonConstructor]
    private SignerSet(IReadOnlyList<Hash256> keys, int threshold)
        : this(threshold, keys)
    {
    }

    /// <summary>The number of different keys that must sign. A transaction needs as many inputs of the address.</summary>
    public int Threshold { get; }

    /// <summary>The keys in ascending byte order.</summary>
    public IReadOnlyList<Hash256> Keys => _keys;

    /// <summary>Returns the signers of an address that has set none: its own key.</summary>
    public static SignerSet Of(Hash256 address) => new(1, [address]);

    /// <summary>Creates a set, or says why the keys or the threshold are out of range.</summary>
    public static bool TryCreate(
        int threshold, IReadOnlyList<Hash256> keys, [NotNullWhen(true)] out SignerSet? signers, [NotNullWhen(false)] out string? fault)
    {
        fault = FindFault(threshold, keys);
        signers = fault is null ? new SignerSet(threshold, keys) : null;
        return signers is not null;
    }

    /// <summary>Returns the key that must have made the signature of an input; null if the signature names none of these keys.</summary>
    /// <param name="address">The owner of the input.</param>
    /// <param name="signature">The 64 bytes in the input.</param>
    public Hash256? FindKey(Hash256 address, ReadOnlySpan<byte> signature) => SignatureLabel.Read(signature) switch
    {
        null => Array.IndexOf(_keys, address) >= 0 ? address : null,
        { } position => position < _keys.Length && _keys[position] != address ? _keys[position] : null,
    };

    /// <summary>
    /// Returns a key's signature as an input of the address carries it: with the key's position, unless it is the address.
    /// </summary>
    /// <param name="address">The owner of the input.</param>
    /// <param name="key">The key that has signed.</param>
    /// <param name="signature">Its Ed25519 signature of the signing bytes.</param>
    /// <exception cref="ArgumentException">The key is none of these, or the signature does not have 64 bytes.</exception>
    public byte[] Label(Hash256 address, Hash256 key, ReadOnlySpan<byte> signature)
    {
        var position = Array.IndexOf(_keys, key);
        if (position < 0) throw new ArgumentException($"{key} does not sign for {address}", nameof(key));
        if (signature.Length != TransactionInput.SignatureLength)
            throw new ArgumentException("a signature has 64 bytes", nameof(signature));
        var labelled = signature.ToArray();
        if (key != address) SignatureLabel.Write(labelled, position);
        return labelled;
    }

    /// <summary>Returns a transaction with signatures. All of its inputs must belong to the address. The txid stays the same.</summary>
    /// <param name="transaction">The transaction. Signatures that it has are replaced.</param>
    /// <param name="address">The owner of the inputs.</param>
    /// <param name="signatures">Ed25519 signatures of the signing bytes, by key. Spare ones and those of other keys are left out.</param>
    /// <exception cref="ArgumentException">There are fewer inputs, or fewer signatures of these keys, than the threshold.</exception>
    public Transaction Attach(Transaction transaction, Hash256 address, IReadOnlyDictionary<Hash256, byte[]> signatures)
    {
        var used = _keys.Where(signatures.ContainsKey).Take(Threshold).Select(key => Label(address, key, signatures[key])).ToList();
        if (used.Count < Threshold) throw new ArgumentException($"{address} needs the signatures of {this}", nameof(signatures));
        if (transaction.Inputs.Count < Threshold)
            throw new ArgumentException($"{address} needs one input for each signature of {this}", nameof(transaction));
        return Transaction.Create(
            [.. transaction.Inputs.Select((input, i) => input with { Signature = used[Math.Min(i, used.Count - 1)] })],
            transaction.Outputs, transaction.LockTime, transaction.Version);
    }

    /// <summary>
    /// Returns the address to which a definition allocates the first coins of these signers (spec/networks 1.6). It looks like a
    /// key, so wallets pay it, and a hash, so nobody has its private key. Takes several milliseconds.
    /// </summary>
    public Hash256 DeriveAddress()
    {
        var hash = SHA256.HashData([.. "BloomCoin first signers"u8, .. ToBytes()]);
        while (Ed25519Point.FindFault(new Hash256(hash)) is not null) hash = SHA256.HashData(hash);
        return new Hash256(hash);
    }

    /// <summary>Returns the threshold in one byte, and the keys.</summary>
    public byte[] ToBytes() => [(byte)Threshold, .. Hash256.Join(_keys)];

    /// <summary>Reads the result of <see cref="ToBytes"/>.</summary>
    /// <exception cref="FormatException">The bytes are no signers.</exception>
    public static SignerSet Read(ReadOnlySpan<byte> bytes) =>
        bytes.Length % Hash256.Length == 1 && TryCreate(bytes[0], Hash256.Split(bytes[1..]), out var signers, out _)
            ? signers
            : throw new FormatException("signers are a threshold and 1 to 8 different keys");

    public bool Equals(SignerSet? other) => Threshold == other?.Threshold && _keys.AsSpan().SequenceEqual(other._keys);

    public override bool Equals(object? obj) => Equals(obj as SignerSet);

    public override int GetHashCode() => HashCode.Combine(Threshold, _keys.Length, _keys[0]);

    /// <summary>Returns for example "2 of 3 keys".</summary>
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Threshold} of {_keys.Length} {(_keys.Length == 1 ? "key" : "keys")}");

    private static string? FindFault(int threshold, IReadOnlyList<Hash256> keys) =>
        keys.Count is < 1 or > MaxKeys ? string.Create(CultureInfo.InvariantCulture, $"{keys.Count} keys; accepted: 1 to {MaxKeys}")
        : keys.Distinct().Count() < keys.Count ? "a key is there twice; accepted: different keys"
        : threshold < 1 || threshold > keys.Count
            ? string.Create(CultureInfo.InvariantCulture, $"the threshold is {threshold}; accepted for these keys: 1 to {keys.Count}")
        : null;
}

/// <summary>The signers that an address has set.</summary>
/// <param name="Height">
/// The height of the block with the record; 0 for the first signers of a definition. They sign from the next block on.
/// </param>
/// <param name="Signers">The signers.</param>
public sealed record SignerChange(int Height, SignerSet Signers);
