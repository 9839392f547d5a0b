using System.Buffers.Binary;
using System.Collections.ObjectModel;
using System.ComponentModel;
using System.Security.Cryptography;
using BloomCoin.Chain.Amendments;

namespace BloomCoin.Chain;

/// <summary>The definition of a sealed network (spec/networks 1): the same file for all of its nodes.</summary>
/// <param name="Name">The name that is shown to people: 1 to 32 of a-z, 0-9 and -.</param>
/// <param name="GenesisTime">The timestamp of the genesis block, in Unix seconds.</param>
/// <param name="BlockTime">The mean time between two blocks, in seconds.</param>
/// <param name="Sealers">The Ed25519 public keys that may seal blocks, from block 1 on.</param>
/// <param name="Changes">Later sealers, quorums, rewards and fee rates, in ascending order of their heights.</param>
/// <param name="Seeds">The first peers of a node, as host:port.</param>
public sealed record NetworkDefinition(
    string Name, uint GenesisTime, uint BlockTime, IReadOnlyList<Hash256> Sealers, IReadOnlyList<SealerChange> Changes, IReadOnlyList<string> Seeds)
{
    /// <summary>The shortest and the longest block time, in seconds.</summary>
    public const uint MinBlockTime = 2, MaxBlockTime = 3600;

    /// <summary>The range of <see cref="MinBlockTimeMs"/>.</summary>
    public const uint ShortestFastBlockMs = 100, LongestFastBlockMs = 1000;

    /// <summary>The largest number of sealers.</summary>
    // Bounds the recorded requests for a new block too. Tests: VoteRelayTests.
    public const int MaxSealers = NetworkLimits.MaxSealers;

    /// <summary>The largest number of members.</summary>
    public const int MaxMembers = NetworkLimits.MaxMembers;

    /// <summary>The largest accepted file, in bytes: enough for a hundred changes of a hundred sealers.</summary>
    public const int MaxFileLength = 1024 * 1024;

    /// <summary>The largest reward, in units: 1 000 coins.</summary>
    public const ulong MaxReward = NetworkLimits.MaxReward;

    /// <summary>The most allocations. Their transaction has 80 KB then.</summary>
    public const int MaxAllocations = 2_000;

    /// <summary>The largest sum of all allocations, in units: 90 000 000 coins. JavaScript can compute with it without rounding.</summary>
    public const ulong MaxAllocated = 90_000_000 * Constants.UnitsPerBloom;

    /// <summary>The longest idle time, in seconds.</summary>
    public const uint MaxIdleTime = 600;

    /// <summary>The seconds before an entry of <see cref="Changes"/> during which blocks do not pause: seven days.</summary>
    public const uint MaxNotice = 7 * 24 * 3600;

    /// <summary>The highest fee rate that a definition can set, in units a byte: a usual payment then costs about two coins.</summary>
    public const ulong MaxFeeRate = NetworkLimits.MaxFeeRate;

    /// <summary>The symbol of a network that names none.</summary>
    public const string DefaultSymbol = "BLOOM";

    /// <summary>The network for development. Everybody can derive the private key of its only sealer (spec/networks 1.4).</summary>
    public static NetworkDefinition Devnet { get; } = new(
        "devnet", GenesisTime: 1_735_689_600, BlockTime: 5,
        [Hash256.Parse("1dc72aadefae14b0e846eed4cd638157cea018933debc080a07d6987ba85caf4")], Changes: [], Seeds: [])
    {
        HasClaims = true,
    };

    /// <summary>What each block creates, in units; null for the reward of mainnet, which halves.</summary>
    public ulong? Reward { get; init; }

    /// <summary>The coins that exist from the start, in any order. A network that has some also has a <see cref="Reward"/>.</summary>
    public IReadOnlyList<TransactionOutput> Allocations { get; init; } = [];

    /// <summary>The seconds between two blocks while there is nothing to confirm; null if blocks never pause.</summary>
    public uint? IdleTime { get; init; }

    /// <summary>
    /// The milliseconds between two blocks while payments wait; null on a network without fast blocks (spec/fast-blocks 1). It needs a
    /// <see cref="Quorum"/>, and is part of the identity.
    /// </summary>
    public uint? MinBlockTimeMs { get; init; }

    /// <summary>The time between two blocks while blocks do not pause. The height of a planned change is counted in it.</summary>
    public TimeSpan BusyBlockTime => GetPace().Busy;

    /// <summary>What people read after amounts.</summary>
    public string Symbol { get; init; } = DefaultSymbol;

    /// <summary>The keys of the nodes that may connect beside the sealers (spec/members 4); null if every node may.</summary>
    public IReadOnlyList<Hash256>? Members { get; init; }

    /// <summary>The number of sealers whose votes make a block final, from block 1 on; null if the network starts without votes.</summary>
    public int? Quorum { get; init; }

    /// <summary>The least fee that mempools accept, in units a byte; null if the network sets none. A policy, not a rule.</summary>
    public ulong? FeeRate { get; init; }

    /// <summary>Whether no block may repeat a claim, from block 1 on (spec/chain 4.4).</summary>
    public bool HasClaims { get; init; }

    /// <summary>The first height at which no block may repeat a claim; null if the network lacks that rule.</summary>
    public int? ClaimsFrom => HasClaims ? 1 : Changes.FirstOrDefault(change => change.AddsClaims)?.Height;

    /// <summary>Whether addresses can set their signers from block 1 on (spec/chain 4.6). It is part of the identity.</summary>
    public bool HasSigners { get; init; }

    /// <summary>The first height whose records set signers; null if the network lacks that rule.</summary>
    /// <remarks>Devnet has the rule by its name, because <see cref="HasSigners"/> would change its genesis block.</remarks>
    public int? SignersFrom => HasSigners || Name == Devnet.Name ? 1 : Changes.FirstOrDefault(change => change.AddsSigners)?.Height;

    /// <summary>
    /// The signers of the allocations that have some, by <see cref="SignerSet.DeriveAddress"/>. They need <see cref="HasSigners"/>.
    /// </summary>
    public IReadOnlyDictionary<Hash256, SignerSet> FirstSigners { get; init; } = ReadOnlyDictionary<Hash256, SignerSet>.Empty;

    /// <summary>
    /// The proofs of the amendments that have completed this definition, oldest first. A file has their entries, but not them.
    /// </summary>
    public IReadOnlyList<AmendmentProof> Amendments { get; init; } = [];

    /// <summary>Whether blocks get votes, now or from a later height on.</summary>
    public bool HasVotes => QuorumAt(int.MaxValue) is not null;

    /// <summary>
    /// Identifies the network in its genesis block. It depends on the first sealers and the first reward only, so the network stays the same when they change.
    /// </summary>
    public Hash256 ComputeIdentity()
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData("BloomCoin network"u8);
        Span<byte> number = stackalloc byte[sizeof(uint)];
        foreach (var value in (ReadOnlySpan<uint>)[GenesisTime, BlockTime, (uint)Sealers.Count])
        {
            BinaryPrimitives.WriteUInt32LittleEndian(number, value);
            hash.AppendData(number);
        }

        foreach (var sealer in Sealers.Order()) hash.AppendData(sealer.ToArray());
        if (Reward is { } reward) AppendCoins(hash, reward);
        if (MinBlockTimeMs is { } fast)
        {
            BinaryPrimitives.WriteUInt32LittleEndian(number, fast);
            hash.AppendData(number);
        }

        if (HasSigners) hash.AppendData([.. "signers"u8, .. Hash256.Join([.. FirstSigners.Keys.Order()])]);
        return new Hash256(hash.GetHashAndReset());
    }

    /// <summary>
    /// Creates the transaction whose outputs are the allocations; null if there are none. It is not part of the genesis block's bytes, and spends nothing.
    /// </summary>
    public Transaction? CreateGenesisTransaction() => Allocations.Count == 0
        ? null
        : Transaction.Create([new(new OutPoint(ComputeIdentity(), uint.MaxValue), default)], [.. SortedAllocations()]);

    /// <summary>Returns the pace of the network's blocks.</summary>
    public BlockPace GetPace() => new(BlockTime, MinBlockTimeMs, IdleTime);

    /// <summary>Returns what the block at a height creates, in units; null for the reward of mainnet.</summary>
    public ulong? RewardAt(int height)
    {
        for (var i = Changes.Count - 1; i >= 0; i--)
        {
            if (height >= Changes[i].Height && Changes[i].Reward is { } reward) return reward;
        }

        return Reward;
    }

    /// <summary>
    /// Returns the number of sealers whose votes make the block at a height final; null if there are no votes at that height.
    /// </summary>
    public int? QuorumAt(int height) =>
        Changes.LastOrDefault(change => change.Height <= height && change.Quorum is not null)?.Quorum ?? Quorum;

    /// <summary>Returns the least fee for a transaction in the block at a height, in units a byte; null if the network sets none.</summary>
    public ulong? FeeRateAt(int height) =>
        Changes.LastOrDefault(change => change.Height <= height && change.FeeRate is not null)?.FeeRate ?? FeeRate;

    /// <summary>Returns the keys that may seal the block at a height.</summary>
    public IReadOnlyList<Hash256> SealersAt(int height)
    {
        for (var i = Changes.Count - 1; i >= 0; i--)
        {
            if (height >= Changes[i].Height) return Changes[i].Sealers;
        }

        return Sealers;
    }

    /// <summary>Returns whether a key may seal blocks at any height.</summary>
    public bool MaySeal(Hash256 key) => Sealers.Contains(key) || Changes.Any(change => change.Sealers.Contains(key));

    /// <summary>Returns the smallest number that is more than half of a number of sealers.</summary>
    public static int SmallestQuorum(int sealers) => NetworkLimits.SmallestQuorum(sealers);

    /// <summary>Reads a definition file.</summary>
    /// <param name="json">The contents of the file, in UTF-8, or in the encoding of its byte order mark.</param>
    /// <exception cref="FormatException">The file is not a valid definition. The message names the field and what is accepted.</exception>
    public static NetworkDefinition Parse(ReadOnlySpan<byte> json) => NetworkFile.Read(json);

    /// <summary>Reads a node's definition without the fields of later releases. The result may have another genesis hash.</summary>
    /// <exception cref="FormatException">A known field is not valid.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static NetworkDefinition ParseKnownFields(ReadOnlySpan<byte> json) => NetworkFile.Read(json, skipsUnknown: true);

    /// <summary>Returns the definition file with all that nodes need.</summary>
    public string ToJson() => NetworkFile.Write(this);

    /// <summary>Returns the definition file with each <see cref="SealerChange.IsAmendment"/>, which verifiers of receipts need.</summary>
    public string ToExportedJson() => NetworkFile.Write(this, flagsAmendments: true);

    private void AppendCoins(IncrementalHash hash, ulong reward)
    {
        Span<byte> entry = stackalloc byte[sizeof(ulong) + sizeof(uint)];
        BinaryPrimitives.WriteUInt64LittleEndian(entry, reward);
        BinaryPrimitives.WriteUInt32LittleEndian(entry[sizeof(ulong)..], (uint)Allocations.Count);
        hash.AppendData(entry);
        foreach (var (amount, address) in SortedAllocations())
        {
            BinaryPrimitives.WriteUInt64LittleEndian(entry, amount);
            hash.AppendData(address.ToArray());
            hash.AppendData(entry[..sizeof(ulong)]);
        }
    }

    private IEnumerable<TransactionOutput> SortedAllocations() => Allocations.OrderBy(output => output.Address).ThenBy(output => output.Amount);
}

/// <summary>Replaces the sealers of a network, because a key was lost or stolen, or its quorum, reward or fee rate.</summary>
/// <param name="Height">The first height at which the change is valid.</param>
/// <param name="Sealers">All sealers from there on.</param>
public sealed record SealerChange(int Height, IReadOnlyList<Hash256> Sealers)
{
    /// <summary>What each block creates from there on, in units; null if that does not change.</summary>
    public ulong? Reward { get; init; }

    /// <summary>The number of sealers whose votes make a block final from there on; null if that does not change.</summary>
    public int? Quorum { get; init; }

    /// <summary>The least fee from there on, in units a byte; null if that does not change.</summary>
    public ulong? FeeRate { get; init; }

    /// <summary>Whether no block may repeat a claim from there on. Nothing ends that rule.</summary>
    public bool AddsClaims { get; init; }

    /// <summary>Whether addresses can set their signers from there on. Nothing ends that rule.</summary>
    public bool AddsSigners { get; init; }

    /// <summary>
    /// The hash of the block before that height, which the operators declare final; null if the sealers hand over by their votes.
    /// </summary>
    public Hash256? Parent { get; init; }

    /// <summary>Whether the file says that <see cref="Parent"/> is an amendment's block, and so no repair. Nodes ignore it.</summary>
    public bool IsAmendment { get; init; }

    /// <summary>The amendment that has added this entry; null if the file has it.</summary>
    internal AmendmentProof? Proof { get; init; }
}
