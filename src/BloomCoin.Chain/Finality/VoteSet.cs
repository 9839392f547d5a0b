using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;

namespace BloomCoin.Chain.Finality;

/// <summary>Votes of different keys for one ballot. Immutable. Whoever gets one from outside must verify its signatures.</summary>
/// <remarks>
/// Its bytes are the payload of VOTES (spec/finality 3); big-endian: u8 kind; u32 height; block hash; list hash; u8 count; as many
/// pairs of a key and its signature.
/// </remarks>
[JsonConverter(typeof(HexJsonConverter<VoteSet>))]
public sealed class VoteSet : IEncodedValue<VoteSet>
{
    /// <summary>The most votes: those of the old and of the new sealers in a handover.</summary>
    public const int MaxVotes = 2 * NetworkLimits.MaxSealers;

    /// <summary>The length of the longest payload.</summary>
    public const int MaxLength = VotesAt + (MaxVotes * Vote.Length);

    private const int HeightAt = 1, BlockAt = HeightAt + sizeof(uint), ListAt = BlockAt + Hash256.Length;
    private const int CountAt = ListAt + Hash256.Length, VotesAt = CountAt + 1;

    /// <param name="ballot">What the votes are for.</param>
    /// <param name="votes">1 to <see cref="MaxVotes"/> votes of different keys.</param>
    /// <exception cref="ArgumentException">The ballot or the votes cannot be written as a payload.</exception>
    public VoteSet(Ballot ballot, params IEnumerable<Vote> votes)
        : this(ballot, [.. votes], fault: out var fault)
    {
        if (fault is not null) throw new ArgumentException(fault, nameof(votes));
    }

    private VoteSet(Ballot ballot, Vote[] votes, out string? fault) => (Ballot, Votes, fault) = (ballot, votes, FindFault(ballot, votes));

    public Ballot Ballot { get; }

    public IReadOnlyList<Vote> Votes { get; }

    /// <summary>The keys that have voted.</summary>
    public IEnumerable<Hash256> Keys => Votes.Select(vote => vote.Key);

    /// <summary>The length of the payload.</summary>
    public int Length => VotesAt + (Votes.Count * Vote.Length);

    /// <summary>Reads a payload. The result has its own copy of the bytes.</summary>
    /// <param name="payload">All bytes of the payload.</param>
    /// <param name="votes">The votes, whose signatures are not verified yet.</param>
    /// <param name="fault">What is wrong with the payload.</param>
    public static bool TryRead(ReadOnlySpan<byte> payload, [NotNullWhen(true)] out VoteSet? votes, [NotNullWhen(false)] out string? fault)
    {
        votes = null;
        if (payload.Length < VotesAt || payload.Length != VotesAt + (payload[CountAt] * Vote.Length))
        {
            fault = $"{payload.Length} bytes are not {VotesAt} and {Vote.Length} for each vote";
            return false;
        }

        var height = BinaryPrimitives.ReadInt32BigEndian(payload[HeightAt..]);
        var ballot = new Ballot((VoteKind)payload[0], height, new Hash256(payload[BlockAt..]), new Hash256(payload[ListAt..]));
        var pairs = new Vote[payload[CountAt]];
        for (var i = 0; i < pairs.Length; i++)
        {
            var pair = payload.Slice(VotesAt + (i * Vote.Length), Vote.Length);
            pairs[i] = new Vote(new Hash256(pair), pair[Hash256.Length..].ToArray());
        }

        var read = new VoteSet(ballot, pairs, out fault);
        if (fault is not null) return false;
        votes = read;
        return true;
    }

    /// <summary>Reads a payload that is expected to be well-formed, such as a stored one.</summary>
    /// <exception cref="FormatException">It is not.</exception>
    public static VoteSet Read(ReadOnlySpan<byte> payload) =>
        TryRead(payload, out var votes, out var fault) ? votes : throw new FormatException(fault);

    /// <summary>Writes the payload to the first <see cref="Length"/> bytes of <paramref name="destination"/>.</summary>
    public void Write(Span<byte> destination)
    {
        destination[0] = (byte)Ballot.Kind;
        BinaryPrimitives.WriteInt32BigEndian(destination[HeightAt..], Ballot.Height);
        Ballot.Block.CopyTo(destination[BlockAt..]);
        Ballot.List.CopyTo(destination[ListAt..]);
        destination[CountAt] = (byte)Votes.Count;
        for (var i = 0; i < Votes.Count; i++)
        {
            var pair = destination[(VotesAt + (i * Vote.Length))..];
            Votes[i].Key.CopyTo(pair);
            Votes[i].Signature.Span.CopyTo(pair[Hash256.Length..]);
        }
    }

    /// <summary>Returns the payload.</summary>
    public byte[] ToArray()
    {
        var bytes = new byte[Length];
        Write(bytes);
        return bytes;
    }

    /// <summary>Returns the votes that match a condition; null if none does.</summary>
    public VoteSet? Filter(Func<Vote, bool> matches)
    {
        var matching = Votes.Where(matches).ToList();
        return matching.Count == Votes.Count ? this : matching.Count == 0 ? null : new VoteSet(Ballot, matching);
    }

    public override string ToString() => $"{Votes.Count} x {Ballot.Kind} of block {Ballot.Height} ({Ballot.Block})";

    private static string? FindFault(Ballot ballot, Vote[] votes)
    {
        if (ballot.Kind is not (VoteKind.Prepare or VoteKind.Commit)) return $"the kind is {(int)ballot.Kind}; expected 1 or 2";
        if (ballot.Height < 0) return $"the height is {(uint)ballot.Height}; expected at most {int.MaxValue}";
        if (votes.Length is 0 or > MaxVotes) return $"there are {votes.Length} votes; expected 1 to {MaxVotes}";
        for (var i = 0; i < votes.Length; i++)
        {
            var (key, signature) = votes[i];
            if (signature.Length != Vote.SignatureLength)
                return $"a signature has {signature.Length} bytes; expected {Vote.SignatureLength}";
            for (var earlier = 0; earlier < i; earlier++)
            {
                if (votes[earlier].Key == key) return $"the key {key} votes twice";
            }
        }

        return null;
    }

    ReadOnlyMemory<byte> IEncodedValue<VoteSet>.Bytes => ToArray();

    static VoteSet IEncodedValue<VoteSet>.Read(ReadOnlySpan<byte> bytes) => Read(bytes);
}
