using BloomCoin.Chain;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Abstractions;

/// <summary>The serialized form of <see cref="VoteSet"/>: the payload of VOTES.</summary>
[GenerateSerializer, Alias("votes.v1")]
internal struct VoteSetSurrogate
{
    [Id(0)] public byte[] Payload { get; set; }
}

[RegisterConverter]
internal sealed class VoteSetConverter : IConverter<VoteSet, VoteSetSurrogate>
{
    public VoteSet ConvertFromSurrogate(in VoteSetSurrogate surrogate) => VoteSet.Read(surrogate.Payload);

    public VoteSetSurrogate ConvertToSurrogate(in VoteSet value) => new() { Payload = value.ToArray() };
}

/// <summary>The serialized form of <see cref="VoteScope"/>. Without a final list, its quorum is 0.</summary>
[GenerateSerializer, Alias("votes.scope.v1")]
internal struct VoteScopeSurrogate
{
    [Id(0)] public int FinalHeight { get; set; }
    [Id(1)] public Hash256 FinalBlock { get; set; }
    [Id(2)] public int TipHeight { get; set; }
    [Id(3)] public int Quorum { get; set; }
    [Id(4)] public byte[] Sealers { get; set; }
    [Id(5)] public Hash256? Parent { get; set; }
}

[RegisterConverter]
internal sealed class VoteScopeConverter : IConverter<VoteScope, VoteScopeSurrogate>
{
    public VoteScope ConvertFromSurrogate(in VoteScopeSurrogate surrogate) => new(
        surrogate.FinalHeight,
        surrogate.FinalBlock,
        surrogate.Quorum == 0 ? null : new SealerList(surrogate.Quorum, Hash256.Split(surrogate.Sealers), surrogate.Parent),
        surrogate.TipHeight);

    public VoteScopeSurrogate ConvertToSurrogate(in VoteScope value) => new()
    {
        FinalHeight = value.FinalHeight,
        FinalBlock = value.FinalBlock,
        TipHeight = value.TipHeight,
        Quorum = value.FinalList?.Quorum ?? 0,
        Sealers = Hash256.Join([.. value.FinalList?.Sealers ?? []]),
        Parent = value.FinalList?.Parent,
    };
}
