using System.Buffers.Binary;
using System.ComponentModel;

namespace BloomCoin.Chain.Rules;

/// <summary>
/// The rules of all networks but mainnet: known keys seal the blocks, difficulty follows every block, and the best chain is the longest (spec/networks 2
/// and 3).
/// </summary>
/// <remarks>The definition can be replaced while the rules are in use. So each check reads <see cref="Network"/> anew, and nothing copies from it.</remarks>
/// <param name="network">The definition of the network.</param>
/// <param name="genesisHash">The hash of its genesis block.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SealedRules(NetworkDefinition network, Hash256 genesisHash) : IRuleSet
{
    private volatile NetworkDefinition _network = network;

    /// <summary>The current definition of the network.</summary>
    public NetworkDefinition Network
    {
        get => _network;
        internal set => _network = value;
    }

    public Hash256 GenesisHash => genesisHash;

    /// <summary>The version of every coinbase. Equal coinbases on two networks would allow payments to be replayed.</summary>
    public uint CoinbaseVersion { get; } = BinaryPrimitives.ReadUInt32LittleEndian(genesisHash.ToArray());

    public int MaxSecondsAhead => 15;

    public int MinSecondsLater => Network.MinBlockTimeMs is null ? 1 : 0;

    public int SealersKept => SealerHistory.Length;

    /// <summary>
    /// Returns a difficulty that falls with every second that the block takes. So a network that has lost most of its miners goes on at once.
    /// </summary>
    public uint NextDifficulty(HeaderWindow parent, uint timestamp) => NextDifficulty(parent.Difficulty, (long)timestamp - parent.Timestamp);

    /// <summary>Returns the difficulty of a block whose timestamp is <paramref name="elapsed"/> seconds after its parent's.</summary>
    public uint NextDifficulty(uint parentDifficulty, long elapsed) => Network.MinBlockTimeMs is null
        ? Retarget.Next(parentDifficulty, Retarget.Millionths(Network.BlockTime, elapsed), unit: 1_000_000)
        : Constants.EasiestDifficulty;

    /// <summary>Returns 1. Work by difficulty would reward blocks that are dated back.</summary>
    public ChainWork WorkOf(uint difficulty) => new(1);

    /// <summary>
    /// Of two chains of equal length, the one whose last hash is lower is better, so that all nodes choose the same one. If each kept the one that it
    /// saw first, a network with as few sealers as it needs could stop for good.
    /// </summary>
    public bool IsBetter(ChainTip tip, ChainTip best) => tip.Work > best.Work || (tip.Work == best.Work && tip.Hash < best.Hash);

    /// <summary>
    /// Returns the reward and the fees. A reward that the definition sets comes with a bound: as much as one output can have (spec/networks 1.6).
    /// </summary>
    public UInt128 MaxReward(int height, UInt128 fees) =>
        Network.RewardAt(height) is { } reward ? UInt128.Min(reward + fees, Constants.MaxAmount) : Rewards.At(height) + fees;

    public bool HasClaims(int height) => height >= Network.ClaimsFrom;

    public bool HasSigners(int height) => height >= Network.SignersFrom;

    public SignerChange? FindSigners(Hash256 address, SignerChange? lastRecord) =>
        lastRecord is not null && HasSigners(lastRecord.Height) ? lastRecord
        : Network.FirstSigners.TryGetValue(address, out var first) ? new SignerChange(0, first)
        : null;

    public RuleViolation? CheckSeal(Block block, Func<BlockSeal, bool> isValid)
    {
        if (CheckCertificate(block.Certificate) is { } misshapen) return misshapen;
        if (block.Transactions.Count == 0) return new(Fault.NoSealer, "the block has no coinbase, which names its sealer");

        var coinbase = block.Transactions[0];
        if (coinbase.Version != CoinbaseVersion)
        {
            return RuleViolation.Of(Fault.OtherNetwork,
                $"the version of the coinbase is 0x{coinbase.Version:x8}, that of this network's is 0x{CoinbaseVersion:x8}");
        }

        var height = coinbase.Inputs[0].Spends.Index;   // rule 3 compares it with the block's height when the parent is known
        if (height > int.MaxValue || !Network.SealersAt((int)height).Contains(block.Sealer))
            return RuleViolation.Of(Fault.NoSealer, $"{block.Sealer} is not a sealer at height {height}");
        return isValid(BlockSeal.Of(block, genesisHash)) ? null : RuleViolation.Of(Fault.BadSeal, $"the seal does not verify by {block.Sealer}");
    }

    public RuleViolation? CheckTurn(Block block, int height, SealerHistory before)
    {
        var others = OthersBetween(Network.SealersAt(height).Count);
        return before.BlocksSince(block.Sealer) is var since && since >= others ? null : RuleViolation.Of(Fault.SealedTooSoon,
            $"{block.Sealer} sealed the block {since + 1} before this one; {others} blocks of other sealers must lie between");
    }

    /// <summary>Returns how long a miner waits with its block after a bloom, so that sealers with a higher priority come first.</summary>
    /// <remarks>This is a policy and not a rule (spec/networks 2.9). It is the wait of a miner that knows nothing of other nodes.</remarks>
    /// <param name="sealer">The miner's own key.</param>
    /// <param name="height">The height of the next block.</param>
    /// <param name="before">The sealers of the blocks before it.</param>
    /// <returns>The time; null if the key may not seal this block.</returns>
    public TimeSpan? WaitAfterBloom(Hash256 sealer, int height, SealerHistory before) =>
        new SealingOrder(Network, height, before).GetWait(sealer, Presence.Racing());

    /// <summary>
    /// Returns how many blocks of other sealers must lie between two blocks of one: s - 1 with s = floor(n / 2) + 1. So any s consecutive blocks have s
    /// different sealers.
    /// </summary>
    /// <param name="sealers">n: the number of sealers.</param>
    public static int OthersBetween(int sealers) => sealers / 2;

    private static RuleViolation? CheckCertificate(Certificate certificate) =>
        certificate is { Rounds: Constants.RequiredRounds, OscillatorCount: Constants.Oscillators } ? null : RuleViolation.Of(Fault.CertificateShape,
            $"a certificate has {Constants.RequiredRounds} rounds and {Constants.Oscillators} oscillators, this one {certificate.Rounds} and {certificate.OscillatorCount}");
}

/// <summary>What sealers must know about the last blocks of a branch: who has sealed them, and whether there was a payment.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SealerHistory
{
    /// <summary>The number of blocks that are kept: twice as many as a network can have sealers. Rule 7 needs up to 50, and miners use the rest to take turns.</summary>
    public const int Length = 2 * NetworkDefinition.MaxSealers;

    /// <summary>A ring buffer: the sealer of the n-th block is at index n modulo the length.</summary>
    private readonly Hash256[] _sealers;

    private int _count;

    /// <summary>The number of blocks up to the last one with a payment; null if there was none.</summary>
    private int? _paid;

    private SealerHistory(Hash256[] sealers, int count) => (_sealers, _count) = (sealers, count);

    /// <param name="sealers">The last sealers, oldest first: <see cref="Length"/> of them, or all if the chain is shorter.</param>
    public SealerHistory(params IEnumerable<Hash256> sealers)
        : this(new Hash256[Length], 0)
    {
        foreach (var sealer in sealers) Add(sealer);
    }

    /// <summary>The sealers, oldest first.</summary>
    public IReadOnlyList<Hash256> Sealers => [.. _sealers.AsSpan((_count % Length)..Kept), .. _sealers.AsSpan(..(_count % Length))];

    /// <summary>How many blocks follow the last one with a payment; null if none is known.</summary>
    public int? BlocksSincePayment => _count - _paid;

    private int Kept => Math.Min(_count, Length);

    /// <summary>Adds the sealer of the next block.</summary>
    public void Add(Hash256 sealer) => _sealers[_count++ % Length] = sealer;

    /// <summary>Adds the next block.</summary>
    /// <param name="sealer">Its sealer.</param>
    /// <param name="transactions">The number of its transactions. The first one is the reward, and the others are payments.</param>
    public void Add(Hash256 sealer, int transactions)
    {
        Add(sealer);
        if (transactions > 1) _paid = _count;
    }

    /// <summary>Returns how many blocks follow the last block of a sealer; <see cref="int.MaxValue"/> if none of the kept blocks is by this sealer.</summary>
    public int BlocksSince(Hash256 sealer)
    {
        for (var back = 0; back < Kept; back++)
        {
            if (At(back) == sealer) return back;
        }

        return int.MaxValue;
    }

    /// <summary>Creates an independent copy.</summary>
    public SealerHistory Clone() => new((Hash256[])_sealers.Clone(), _count) { _paid = _paid };

    private Hash256 At(int back) => _sealers[(_count - 1 - back) % Length];
}
