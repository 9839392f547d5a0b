using static BloomCoin.Chain.Amendments.ByteReader;

namespace BloomCoin.Chain.Amendments;

/// <summary>The whole new value of each field of a definition that an amendment changes. Null leaves a field as it is.</summary>
public sealed record NetworkChange
{
    private const int HasSealers = 1, HasMembers = 2, HasReward = 4, HasFeeRate = 8, HasNoMembers = 16, HasClaims = 32, HasSigners = 64;

    /// <summary>All sealers. They go together with <see cref="Quorum"/>.</summary>
    public IReadOnlyList<Hash256>? Sealers { get; init; }

    public int? Quorum { get; init; }

    /// <summary>All members. A network that has had none becomes private.</summary>
    public IReadOnlyList<Hash256>? Members { get; init; }

    /// <summary>Whether the field <c>members</c> is removed, so that every node may connect.</summary>
    public bool MakesPublic { get; init; }

    /// <summary>What each block creates, in units.</summary>
    public ulong? Reward { get; init; }

    /// <summary>The least fee, in units a byte.</summary>
    public ulong? FeeRate { get; init; }

    /// <summary>Whether no later block may repeat a claim.</summary>
    public bool AddsClaims { get; init; }

    /// <summary>Whether addresses can set their signers in later blocks.</summary>
    public bool AddsSigners { get; init; }

    /// <summary>Whether it says who may connect.</summary>
    public bool SetsMembers => Members is not null || MakesPublic;

    internal static NetworkChange Read(ref ByteReader reader)
    {
        var fields = reader.Number(1);
        return new NetworkChange
        {
            Quorum = (fields & HasSealers) != 0 ? (int)reader.Number(1) : null,
            Sealers = (fields & HasSealers) != 0 ? reader.Hashes(countLength: 1) : null,
            Members = (fields & HasMembers) != 0 ? reader.Hashes(countLength: 2) : null,
            Reward = (fields & HasReward) != 0 ? reader.Number(sizeof(ulong)) : null,
            FeeRate = (fields & HasFeeRate) != 0 ? reader.Number(sizeof(ulong)) : null,
            MakesPublic = (fields & HasNoMembers) != 0,
            AddsClaims = (fields & HasClaims) != 0,
            AddsSigners = (fields & HasSigners) != 0,
        };
    }

    /// <exception cref="FormatException">It changes nothing, or a value is out of its range.</exception>
    internal byte[] ToBytes()
    {
        CheckRanges();
        var fields = (Sealers is null ? 0 : HasSealers) | (Members is null ? 0 : HasMembers) | (Reward is null ? 0 : HasReward)
            | (FeeRate is null ? 0 : HasFeeRate) | (MakesPublic ? HasNoMembers : 0) | (AddsClaims ? HasClaims : 0)
            | (AddsSigners ? HasSigners : 0);
        Require(fields != 0, "it changes nothing");
        byte[] sealers = Sealers is null ? [] : [(byte)Quorum!.Value, (byte)Sealers.Count, .. Hash256.Join([.. Sealers])];
        byte[] members = Members is null ? [] : [.. BytesOf((ulong)Members.Count, 2), .. Hash256.Join([.. Members])];
        return [(byte)fields, .. sealers, .. members, .. Optional(Reward), .. Optional(FeeRate)];

        static byte[] Optional(ulong? number) => number is { } known ? BytesOf(known, sizeof(ulong)) : [];
    }

    private static void CheckKeys(IReadOnlyList<Hash256> keys, string field, int least, int most)
    {
        Require(keys.Count >= least && keys.Count <= most, $"it has {keys.Count} {field}; accepted: {least} to {most}");
        Require(keys.Distinct().Count() == keys.Count, $"a key is twice among its {field}");
    }

    private void CheckRanges()
    {
        Require(Sealers is null == Quorum is null, "sealers and quorum go together");
        if (Sealers is { Count: var count })
        {
            CheckKeys(Sealers, "sealers", 1, NetworkLimits.MaxSealers);
            var least = NetworkLimits.SmallestQuorum(count);
            Require(Quorum >= least && Quorum <= count, $"its quorum is {Quorum}; accepted for {count} sealers: {least} to {count}");
        }

        if (Members is not null) CheckKeys(Members, "members", 0, NetworkLimits.MaxMembers);
        Require(Members is null || !MakesPublic, "a public network has no members");
        Require(Reward is not > NetworkLimits.MaxReward, $"its reward is {Reward} units; accepted: 0 to {NetworkLimits.MaxReward}");
        Require(FeeRate is not > NetworkLimits.MaxFeeRate, $"its fee rate is {FeeRate}; accepted: 0 to {NetworkLimits.MaxFeeRate}");
    }
}
