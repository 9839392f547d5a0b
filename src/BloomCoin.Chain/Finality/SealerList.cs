using System.Buffers.Binary;
using System.ComponentModel;
using System.Security.Cryptography;
using System.Text.Json.Serialization;

namespace BloomCoin.Chain.Finality;

/// <summary>The sealers and the quorum at a height (spec/finality 1). Two lists with the same <see cref="Hash"/> are the same.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SealerList
{
    private readonly Hash256[] _sealers;

    /// <param name="quorum">The number of sealers whose votes make a block final.</param>
    /// <param name="sealers">Their keys, in any order.</param>
    /// <param name="parent">The newest <c>parent</c> in the definition up to the height; null if there is none.</param>
    public SealerList(int quorum, IEnumerable<Hash256> sealers, Hash256? parent = null)
    {
        (Quorum, _sealers, Parent) = (quorum, [.. sealers.Order()], parent);
        Span<byte> counts = stackalloc byte[2 * sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(counts, quorum);
        BinaryPrimitives.WriteInt32LittleEndian(counts[sizeof(int)..], _sealers.Length);
        Hash = new Hash256(SHA256.HashData([.. counts, .. Hash256.Join(_sealers), .. parent?.ToArray() ?? []]));
    }

    /// <summary>Restores a list from its properties.</summary>
    [JsonConstructor]
    public SealerList(IReadOnlyList<Hash256> sealers, int quorum, Hash256? parent)
        : this(quorum, sealers, parent)
    {
    }

    /// <summary>The number of sealers whose votes make a block final.</summary>
    public int Quorum { get; }

    /// <summary>The keys in ascending order.</summary>
    public IReadOnlyList<Hash256> Sealers => _sealers;

    /// <summary>The block from which the operators last started the votes anew; null if they never did.</summary>
    public Hash256? Parent { get; }

    /// <summary>The list hash. Every vote signs it, so that sealers with different definitions never form a quorum together.</summary>
    public Hash256 Hash { get; }

    /// <summary>How many sealers may fail without stopping finality.</summary>
    public int MayFail => _sealers.Length - Quorum;

    /// <summary>How many sealers may lie, or have their key stolen, without breaking finality.</summary>
    public int MayLie => (2 * Quorum) - _sealers.Length - 1;

    /// <summary>Whether there are several sealers, and a single one that forgets its votes can break finality.</summary>
    internal bool ToleratesOnlyCrashes => _sealers.Length > 1 && MayLie == 0;

    /// <summary>Returns the list at a height; null if blocks get no votes there.</summary>
    public static SealerList? At(NetworkDefinition network, int height) => SealerSchedule.Of(network).At(height);

    public bool Contains(Hash256 key) => Array.BinarySearch(_sealers, key) >= 0;

    /// <summary>Returns whether different keys include a quorum of this list.</summary>
    public bool IsQuorum(IEnumerable<Hash256> keys) => keys.Count(Contains) >= Quorum;

    /// <summary>Returns whether votes are commits of a quorum of this list, with its hash. Does not verify their signatures.</summary>
    public bool IsCommittedBy(VoteSet votes) => votes.Ballot.Kind == VoteKind.Commit && votes.Ballot.List == Hash && IsQuorum(votes.Keys);
}
