using System.Text.Json.Serialization;
using BloomCoin.Chain.Finality;
using static BloomCoin.Chain.Amendments.ByteReader;

namespace BloomCoin.Chain.Amendments;

/// <summary>An amendment with approvals of it. Immutable. Whoever gets one from outside must verify their signatures.</summary>
/// <remarks>Its bytes are the payload of APPROVALS, and what a coinbase carries (spec/amendments 1 and 2).</remarks>
[JsonConverter(typeof(HexJsonConverter<Proposal>))]
public sealed class Proposal : IEncodedValue<Proposal>
{
    /// <summary>The length of the longest proposal.</summary>
    public const int MaxLength = Amendment.MaxLength + 1 + (NetworkLimits.MaxSealers * Vote.Length);

    /// <summary>The nonce of a block that carries a proposal, so that headers show which blocks can be stop blocks.</summary>
    public const uint CarrierNonce = uint.MaxValue;

    /// <param name="amendment">The amendment.</param>
    /// <param name="approvals">Signatures of <see cref="Amendment.GetSignedBytes"/>.</param>
    /// <exception cref="FormatException">They are not 1 to 100 signatures of different keys.</exception>
    public Proposal(Amendment amendment, params IEnumerable<Vote> approvals)
    {
        (Amendment, Approvals) = (amendment, [.. approvals]);
        Require(Approvals.Count is > 0 and <= NetworkLimits.MaxSealers, $"it has {Approvals.Count} approvals; accepted: 1 to 100");
        Require(Keys.Distinct().Count() == Approvals.Count, "a key approves twice");
        Require(Approvals.All(approval => approval.Signature.Length == Vote.SignatureLength), "a signature does not have 64 bytes");
    }

    public Amendment Amendment { get; }

    public IReadOnlyList<Vote> Approvals { get; }

    /// <summary>The keys that have approved.</summary>
    public IEnumerable<Hash256> Keys => Approvals.Select(approval => approval.Key);

    /// <summary>Reads the bytes of a proposal.</summary>
    /// <exception cref="FormatException">They are none.</exception>
    public static Proposal Read(ReadOnlySpan<byte> bytes) => ReadWhole(bytes, Read);

    /// <summary>Returns the proposal in a coinbase; null unless its outputs after the first are exactly <see cref="ToOutputs"/>.</summary>
    public static Proposal? FindIn(Transaction coinbase)
    {
        var outputs = coinbase.Outputs.Skip(1).ToList();
        try
        {
            var reader = new ByteReader(Hash256.Join([.. outputs.Select(output => output.Address)]));
            return Read(ref reader) is var proposal && proposal.ToOutputs().SequenceEqual(outputs) ? proposal : null;
        }
        catch (FormatException)
        {
            return null;   // such outputs mean nothing
        }
    }

    public byte[] ToArray() =>
    [
        .. Amendment.Bytes.Span,
        (byte)Approvals.Count,
        .. Approvals.SelectMany(approval => approval.Key.ToArray().Concat(approval.Signature.ToArray())),
    ];

    /// <summary>Returns outputs of amount 0 whose addresses are its bytes, filled up with zeros.</summary>
    public IEnumerable<TransactionOutput> ToOutputs() => ToArray().Chunk(Hash256.Length).Select(piece =>
    {
        Array.Resize(ref piece, Hash256.Length);
        return new TransactionOutput(0, new Hash256(piece));
    });

    private static Proposal Read(ref ByteReader reader)
    {
        var amendment = Amendment.Read(ref reader);
        var approvals = new Vote[reader.Number(1)];
        for (var i = 0; i < approvals.Length; i++) approvals[i] = new Vote(reader.Hash(), reader.Take(Vote.SignatureLength).ToArray());
        return new Proposal(amendment, approvals);
    }

    ReadOnlyMemory<byte> IEncodedValue<Proposal>.Bytes => ToArray();
}
