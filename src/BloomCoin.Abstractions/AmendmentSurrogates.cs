using BloomCoin.Chain.Amendments;

namespace BloomCoin.Abstractions;

/// <summary>The serialized form of <see cref="Amendment"/>.</summary>
[GenerateSerializer, Alias("amendment.v1")]
internal struct AmendmentSurrogate
{
    [Id(0)] public byte[] Bytes { get; set; }
}

[RegisterConverter]
internal sealed class AmendmentConverter : IConverter<Amendment, AmendmentSurrogate>
{
    public Amendment ConvertFromSurrogate(in AmendmentSurrogate surrogate) => Amendment.Read(surrogate.Bytes);

    public AmendmentSurrogate ConvertToSurrogate(in Amendment value) => new() { Bytes = value.Bytes.ToArray() };
}

/// <summary>The serialized form of <see cref="Proposal"/>.</summary>
[GenerateSerializer, Alias("amendment.proposal.v1")]
internal struct ProposalSurrogate
{
    [Id(0)] public byte[] Bytes { get; set; }
}

[RegisterConverter]
internal sealed class ProposalConverter : IConverter<Proposal, ProposalSurrogate>
{
    public Proposal ConvertFromSurrogate(in ProposalSurrogate surrogate) => Proposal.Read(surrogate.Bytes);

    public ProposalSurrogate ConvertToSurrogate(in Proposal value) => new() { Bytes = value.ToArray() };
}

/// <summary>The serialized form of <see cref="AmendmentProof"/>.</summary>
[GenerateSerializer, Alias("amendment.proof.v1")]
internal struct AmendmentProofSurrogate
{
    [Id(0)] public byte[] Bytes { get; set; }
}

[RegisterConverter]
internal sealed class AmendmentProofConverter : IConverter<AmendmentProof, AmendmentProofSurrogate>
{
    public AmendmentProof ConvertFromSurrogate(in AmendmentProofSurrogate surrogate) => AmendmentProof.Read(surrogate.Bytes);

    public AmendmentProofSurrogate ConvertToSurrogate(in AmendmentProof value) => new() { Bytes = value.Bytes.ToArray() };
}
