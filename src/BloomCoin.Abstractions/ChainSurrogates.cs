using BloomCoin.Chain;

namespace BloomCoin.Abstractions;

/// <summary>
/// The serialized form of <see cref="Hash256"/>. BloomCoin.Chain does not reference Orleans, so its types need surrogates.
/// </summary>
[GenerateSerializer, Alias("hash256.v1")]
internal struct Hash256Surrogate
{
    [Id(0)] public byte[] Bytes { get; set; }
}

[RegisterConverter]
internal sealed class Hash256Converter : IConverter<Hash256, Hash256Surrogate>
{
    public Hash256 ConvertFromSurrogate(in Hash256Surrogate surrogate) => new(surrogate.Bytes);

    public Hash256Surrogate ConvertToSurrogate(in Hash256 value) => new() { Bytes = value.ToArray() };
}

[GenerateSerializer, Alias("chain.work.v1")]
internal struct ChainWorkSurrogate
{
    [Id(0)] public byte[] BigEndian { get; set; }
}

[RegisterConverter]
internal sealed class ChainWorkConverter : IConverter<ChainWork, ChainWorkSurrogate>
{
    public ChainWork ConvertFromSurrogate(in ChainWorkSurrogate surrogate) => ChainWork.FromBytes(surrogate.BigEndian);

    public ChainWorkSurrogate ConvertToSurrogate(in ChainWork value) => new() { BigEndian = value.ToArray() };
}

[GenerateSerializer, Alias("chain.tip.v1")]
internal struct ChainTipSurrogate
{
    [Id(0)] public Hash256 Hash { get; set; }
    [Id(1)] public int Height { get; set; }
    [Id(2)] public ChainWork Work { get; set; }
}

[RegisterConverter]
internal sealed class ChainTipConverter : IConverter<ChainTip, ChainTipSurrogate>
{
    public ChainTip ConvertFromSurrogate(in ChainTipSurrogate surrogate) => new(surrogate.Hash, surrogate.Height, surrogate.Work);

    public ChainTipSurrogate ConvertToSurrogate(in ChainTip value) => new() { Hash = value.Hash, Height = value.Height, Work = value.Work };
}

[GenerateSerializer, Alias("outpoint.v1")]
internal struct OutPointSurrogate
{
    [Id(0)] public Hash256 TxId { get; set; }
    [Id(1)] public uint Index { get; set; }
}

[RegisterConverter]
internal sealed class OutPointConverter : IConverter<OutPoint, OutPointSurrogate>
{
    public OutPoint ConvertFromSurrogate(in OutPointSurrogate surrogate) => new(surrogate.TxId, surrogate.Index);

    public OutPointSurrogate ConvertToSurrogate(in OutPoint value) => new() { TxId = value.TxId, Index = value.Index };
}

[GenerateSerializer, Alias("signers.set.v1")]
internal struct SignerSetSurrogate
{
    [Id(0)] public byte[] Bytes { get; set; }
}

[RegisterConverter]
internal sealed class SignerSetConverter : IConverter<SignerSet, SignerSetSurrogate>
{
    public SignerSet ConvertFromSurrogate(in SignerSetSurrogate surrogate) => SignerSet.Read(surrogate.Bytes);

    public SignerSetSurrogate ConvertToSurrogate(in SignerSet value) => new() { Bytes = value.ToBytes() };
}

[GenerateSerializer, Alias("signers.change.v1")]
internal struct SignerChangeSurrogate
{
    [Id(0)] public int Height { get; set; }
    [Id(1)] public SignerSet Signers { get; set; }
}

[RegisterConverter]
internal sealed class SignerChangeConverter : IConverter<SignerChange, SignerChangeSurrogate>
{
    public SignerChange ConvertFromSurrogate(in SignerChangeSurrogate surrogate) => new(surrogate.Height, surrogate.Signers);

    public SignerChangeSurrogate ConvertToSurrogate(in SignerChange value) => new() { Height = value.Height, Signers = value.Signers };
}
