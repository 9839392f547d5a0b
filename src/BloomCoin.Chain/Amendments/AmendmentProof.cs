using System.Text.Json.Serialization;
using BloomCoin.Chain.Finality;
using static BloomCoin.Chain.Amendments.ByteReader;

namespace BloomCoin.Chain.Amendments;

/// <summary>The receipt of a stop block's coinbase, which proves that a network has adopted an amendment. Immutable.</summary>
/// <remarks>
/// Its bytes are the payload of AMENDMENT (spec/amendments 3). Every instance is consistent in itself: the coinbase has a proposal and is
/// in the first header, and the headers lead to the committed block. <see cref="AmendmentRules.FindFault(AmendmentProof, ChainParameters,
/// SignatureVerifier)"/> checks the rest.
/// </remarks>
[JsonConverter(typeof(HexJsonConverter<AmendmentProof>))]
public sealed class AmendmentProof : IEncodedValue<AmendmentProof>
{
    /// <summary>The most headers: that of the stop block, and those of its retry blocks.</summary>
    public const int MaxHeaders = 10_000;

    /// <summary>No proof is longer.</summary>
    public const int MaxLength = 1 << 20;

    private readonly byte[] _bytes;

    private AmendmentProof(byte[] bytes)
    {
        var reader = new ByteReader(_bytes = bytes);
        var isParsed = Transaction.TryParse(reader.Take(reader.Number(sizeof(uint))).ToArray(), out var coinbase, out _);
        Require(isParsed && coinbase!.IsCoinbase, "it does not begin with a coinbase");
        Proposal = Proposal.FindIn(coinbase!) ?? throw new FormatException("its coinbase carries no amendment");
        var path = reader.Hashes(countLength: 1);
        var count = (int)reader.Number(sizeof(ushort));
        Require(count is > 0 and <= MaxHeaders, $"it has {count} headers; accepted: 1 to {MaxHeaders}");

        var header = reader.Take(BlockHeader.Length);
        (Header, Block) = (BlockHeader.Read(header), BlockHeader.HashOf(header));
        Require(MerklePath.FindRoot(coinbase!.Id, 0, path) == Header.MerkleRoot, "its coinbase is not in the block of the first header");
        for (var i = 1; i < count; i++)
        {
            var parent = BlockHeader.HashOf(header);
            header = reader.Take(BlockHeader.Length);
            Require(BlockHeader.Read(header).PrevHash == parent, "one of its headers does not follow the one before");
        }

        Commits = VoteSet.Read(reader.Rest);
        Height = Commits.Ballot.Height - count + 1;
        Require(Commits.Ballot.Block == BlockHeader.HashOf(header), "its votes are not for the last header");
        Require(Height is > 0 and < int.MaxValue && coinbase.Inputs[0].Spends.Index == Height, "its coinbase is for another height");
    }

    /// <summary>The amendment with its approvals.</summary>
    public Proposal Proposal { get; }

    public Amendment Amendment => Proposal.Amendment;

    /// <summary>The height of the stop block. The amendment holds from the next one on.</summary>
    public int Height { get; }

    /// <summary>The hash of the stop block.</summary>
    public Hash256 Block { get; }

    /// <summary>The header of the stop block.</summary>
    public BlockHeader Header { get; }

    /// <summary>The commits of the former sealers, for the stop block or for a retry block.</summary>
    public VoteSet Commits { get; }

    public ReadOnlyMemory<byte> Bytes => _bytes;

    /// <summary>Reads the bytes of a proof. The result has its own copy of them.</summary>
    /// <exception cref="FormatException">They are none.</exception>
    public static AmendmentProof Read(ReadOnlySpan<byte> bytes) =>
        bytes.Length <= MaxLength ? new(bytes.ToArray()) : throw new FormatException($"it has more than {MaxLength} bytes");

    /// <summary>Makes the proof of a stop block.</summary>
    /// <param name="stop">The stop block.</param>
    /// <param name="headers">Its header, and those of the retry blocks up to the committed block.</param>
    /// <param name="commits">The commits of a quorum.</param>
    /// <exception cref="FormatException">The parts do not fit together.</exception>
    public static AmendmentProof Create(Block stop, ReadOnlySpan<byte> headers, VoteSet commits)
    {
        var (coinbase, path) = (stop.Transactions[0], new MerkleTree(stop.Transactions.Select(transaction => transaction.Id)).PathOf(0));
        return new AmendmentProof(
        [
            .. BytesOf((ulong)coinbase.Bytes.Length, sizeof(uint)), .. coinbase.Bytes.Span,
            (byte)path.Count, .. Hash256.Join([.. path]),
            .. BytesOf((ulong)(headers.Length / BlockHeader.Length), sizeof(ushort)), .. headers,
            .. commits.ToArray(),
        ]);
    }
}
