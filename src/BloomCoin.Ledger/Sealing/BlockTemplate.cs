using System.Buffers.Binary;
using System.Security.Cryptography;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Rules;
using BloomCoin.Keys;
using BloomCoin.Phases.Kuramoto;

namespace BloomCoin.Ledger.Sealing;

/// <summary>The next block of a sealed network, without its bloom, its payments and its seal.</summary>
/// <remarks>
/// The bloom does not depend on the payments, and no rule ties them together. So they are selected when the block is sealed, and a new one never restarts the
/// oscillators.
/// </remarks>
/// <param name="Parent">The end of the chain that the block extends.</param>
/// <param name="Rules">The rules of the network.</param>
/// <param name="Key">The sealer's key, which receives the reward and the fees.</param>
/// <param name="WasOffered">Whether the sealer was offered its lost turn, and has not got it back.</param>
internal sealed record BlockTemplate(ChainEnd Parent, SealedRules Rules, PrivateKey Key, bool WasOffered = false)
{
    /// <summary>The largest transaction list in bytes: about 40 000 payments. The rules allow 32 MiB, but a node keeps 16 to store them again after a failover.</summary>
    public const int MaxTransactionBytes = 8 << 20;

    /// <summary>The bytes for each second of the block time: about 5 000 payments, which two cores can verify and store in that time.</summary>
    private const int BytesPerSecond = 1 << 20;

    private const uint Version = 1;

    /// <summary>The definition of the network, which names the sealers.</summary>
    private readonly NetworkDefinition _network = Rules.Network;

    public int Height => Parent.Tip.Height + 1;

    /// <summary>The bytes of transactions that fit. The other sealers must have taken the block before their next one is due.</summary>
    public int Capacity => CapacityOf(_network);

    /// <summary>How long the sealer leaves to those whose turn comes first; null if it may not seal this block.</summary>
    public TimeSpan? Wait { get; } = OrderAfter(Parent, Rules).GetWait(Key.Address, PresenceAt(Parent, WasOffered));

    public Turn Turn => OrderAfter(Parent, Rules).TurnOf(Key.Address);

    public bool HasFastBlocks => _network.MinBlockTimeMs is not null;

    public bool FollowsOtherSealer => Parent.Sealers is [.., var last] && last != Key.Address;

    /// <inheritdoc cref="SealPlanner.KeepsPhases"/>
    public bool KeepsPhases => SealPlanner.KeepsPhases(_network, Parent);

    /// <inheritdoc cref="Capacity"/>
    public static int CapacityOf(NetworkDefinition network) => (int)Math.Min(MaxTransactionBytes, (long)network.BlockTime * BytesPerSecond);

    /// <summary>Returns whether the sealer would skip the same absent sealers with newer knowledge.</summary>
    public bool HasSameAbsences(ChainEnd end, bool wasOffered) =>
        PresenceAt(Parent, WasOffered).Absent.AsSpan().SequenceEqual(PresenceAt(end, wasOffered).Absent);

    /// <summary>Whether this is still the next block: the chain has the same tip, and the same keys may seal.</summary>
    public bool IsNext(ChainTip tip) => tip.Hash == Parent.Tip.Hash && ReferenceEquals(Rules.Network, _network);

    /// <summary>Returns the difficulty of a block that is sealed now, in compact form. It falls with every second.</summary>
    public uint DifficultyAt(DateTimeOffset now) => Rules.NextDifficulty(Parent.Difficulty, (long)TimestampAt(now) - Parent.Timestamp);

    /// <summary>Creates the oscillators of one attempt. They depend only on the template, the nonce and the difficulty, so an attempt can be reproduced.</summary>
    /// <param name="nonce">The nonce of the attempt.</param>
    /// <param name="profile">The parameters of the oscillators.</param>
    /// <param name="difficulty">The difficulty at first, in compact form.</param>
    public KuramotoOscillators Begin(uint nonce, KuramotoProfile profile, uint difficulty) =>
        new(Seed(nonce), profile, CompactTarget.DifficultyOf(difficulty));

    /// <summary>Creates the block from the template, a complete bloom and payments.</summary>
    /// <param name="payments">The mempool's selection for this parent; null for a block without payments.</param>
    /// <param name="nonce">The nonce of the attempt.</param>
    /// <param name="bloom">The bloom.</param>
    /// <param name="oscillators">The oscillators in the last round of the bloom.</param>
    /// <param name="now">The time for the block's timestamp, unless the parent's demands a later one.</param>
    /// <param name="end">The newest state of <see cref="Parent"/>, if it can make the block a stop block or a retry block.</param>
    public Block Seal(
        BlockSelection? payments, uint nonce, Bloom bloom, KuramotoOscillators oscillators, DateTimeOffset now, ChainEnd? end = null)
    {
        Span<double> phases = stackalloc double[Constants.Oscillators];
        Span<float> rounded = stackalloc float[Constants.Oscillators];
        oscillators.CopyPhases(phases);
        for (var i = 0; i < phases.Length; i++) rounded[i] = (float)phases[i];

        var reward = (ulong)UInt128.Min(Rules.MaxReward(Height, payments?.Fees ?? 0), Constants.MaxAmount);   // one output cannot have more
        if (end?.IsStopped == true) reward = 0;
        var coinbase = Transaction.CreateCoinbase(Height, reward, Key.Address, version: Rules.CoinbaseVersion);
        if (end?.Approved is { } approved)
        {
            coinbase = Transaction.Create([.. coinbase.Inputs], [.. coinbase.Outputs, .. approved.ToOutputs()], version: coinbase.Version);
            nonce = Proposal.CarrierNonce;
        }

        Transaction[] transactions = [coinbase, .. payments?.Transactions.Split().Select(Parse) ?? []];
        var merkleRoot = MerkleRoot.Compute([.. transactions.Select(transaction => transaction.Id)], out _);
        var header = new BlockHeader(
            Version, Parent.Tip.Hash, merkleRoot, TimestampAt(now), DifficultyAt(now), nonce, bloom.R[^1], bloom.Psi[^1], (uint)phases.Length);
        var certificate = Certificate.Create((uint)bloom.Start, bloom.R, bloom.Psi, rounded);
        return Key.Seal(Block.Create(header, certificate, transactions), Rules.GenesisHash);
    }

    private static SealingOrder OrderAfter(ChainEnd end, SealedRules rules) =>
        new(rules.Network, end.Tip.Height + 1, new SealerHistory(end.Sealers));

    /// <remarks>A sealer whose offer has passed races too, because a liar can seal early at each offer.</remarks>
    private static Presence PresenceAt(ChainEnd end, bool wasOffered) =>
        end.Absent is { } absent && !wasOffered ? Presence.Judged(absent) : Presence.Racing(end.Connected ?? []);

    private static Transaction Parse(ReadOnlyMemory<byte> bytes) => Transaction.TryParse(bytes, out var transaction, out var violation)
        ? transaction
        : throw new InvalidOperationException($"the mempool selected bytes that are not a transaction: {violation}");

    private uint TimestampAt(DateTimeOffset now) =>
        (uint)Math.Clamp(now.ToUnixTimeSeconds(), (long)Parent.Timestamp + Rules.MinSecondsLater, uint.MaxValue);

    /// <summary>SHA-256(prev_hash | the sealer's address | u32 nonce, little-endian).</summary>
    private byte[] Seed(uint nonce)
    {
        Span<byte> bytes = stackalloc byte[(2 * Hash256.Length) + sizeof(uint)];
        Parent.Tip.Hash.CopyTo(bytes);
        Key.Address.CopyTo(bytes[Hash256.Length..]);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[(2 * Hash256.Length)..], nonce);
        return SHA256.HashData(bytes);
    }
}
