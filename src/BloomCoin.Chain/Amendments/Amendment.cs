using System.Collections.Concurrent;
using System.Security.Cryptography;
using static BloomCoin.Chain.Amendments.ByteReader;

namespace BloomCoin.Chain.Amendments;

/// <summary>A change of a network that its sealers can approve (spec/amendments 1). Immutable.</summary>
public sealed class Amendment
{
    /// <summary>The length of the longest amendment.</summary>
    public const int MaxLength = ChangeAt + 21 + ((NetworkLimits.MaxSealers + NetworkLimits.MaxMembers) * Hash256.Length);

    /// <summary>A node approves only an amendment that ends within this time.</summary>
    public static readonly TimeSpan LongestLife = TimeSpan.FromDays(7);

    private const int ChangeAt = (2 * Hash256.Length) + sizeof(uint);

    /// <summary>Keys that were checked before. Each amendment of the members repeats all of them.</summary>
    private static readonly ConcurrentDictionary<Hash256, bool> CheckedKeys = [];

    private readonly byte[] _bytes;
    private readonly Lazy<string?> _keyFault;

    /// <param name="genesis">The genesis hash of the network.</param>
    /// <param name="replaces">The list hash of the sealers that approve it.</param>
    /// <param name="end">The latest timestamp of a block that carries it, in Unix seconds.</param>
    /// <param name="change">The new values. The order of keys does not matter.</param>
    /// <exception cref="FormatException">It changes nothing, or a value is out of its range.</exception>
    public Amendment(Hash256 genesis, Hash256 replaces, uint end, NetworkChange change)
    {
        change = change with { Sealers = change.Sealers?.Order().ToArray(), Members = change.Members?.Order().ToArray() };
        (Genesis, Replaces, End, Change) = (genesis, replaces, end, change);
        _bytes = [.. genesis.ToArray(), .. replaces.ToArray(), .. BytesOf(end, sizeof(uint)), .. change.ToBytes()];
        Id = new Hash256(SHA256.HashData(_bytes));
        _keyFault = new(() => (change.Sealers ?? []).Concat(change.Members ?? [])
            .Where(key => !IsKey(key)).Select(key => $"{key} is not an Ed25519 public key").FirstOrDefault());
    }

    /// <summary>The SHA-256 of its bytes.</summary>
    public Hash256 Id { get; }

    /// <summary>The genesis hash of the network.</summary>
    public Hash256 Genesis { get; }

    /// <summary>The list hash of the sealers that approve it.</summary>
    public Hash256 Replaces { get; }

    /// <summary>The latest timestamp of a block that carries it, in Unix seconds.</summary>
    public uint End { get; }

    public NetworkChange Change { get; }

    public ReadOnlyMemory<byte> Bytes => _bytes;

    /// <summary>Reads the bytes of an amendment.</summary>
    /// <exception cref="FormatException">They are none, or a value is out of its range.</exception>
    public static Amendment Read(ReadOnlySpan<byte> bytes) => ReadWhole(bytes, Read);

    /// <summary>Returns the bytes that an approval signs.</summary>
    public byte[] GetSignedBytes() => [.. "BloomCoin approval"u8, .. Id.ToArray()];

    /// <summary>
    /// Names a key that is no point of the curve; null if there is none. The first call takes a millisecond for each new key.
    /// </summary>
    public string? FindKeyFault() => _keyFault.Value;

    /// <summary>Returns whether another amendment differs at most by its end.</summary>
    public bool IsLike(Amendment other) =>
        (Genesis, Replaces) == (other.Genesis, other.Replaces) && _bytes.AsSpan(ChangeAt).SequenceEqual(other._bytes.AsSpan(ChangeAt));

    internal static Amendment Read(ref ByteReader reader)
    {
        var all = reader.Rest;
        var amendment = new Amendment(reader.Hash(), reader.Hash(), (uint)reader.Number(sizeof(uint)), NetworkChange.Read(ref reader));
        Require(all[..^reader.Rest.Length].SequenceEqual(amendment._bytes),
            "it has an unknown field, or keys that are not in ascending order");
        return amendment;
    }

    private static bool IsKey(Hash256 key) => CheckedKeys.GetOrAdd(key, static unknown =>
    {
        if (CheckedKeys.Count >= 4 * NetworkLimits.MaxMembers) CheckedKeys.Clear();
        return Ed25519Point.IsKey(unknown);
    });
}
