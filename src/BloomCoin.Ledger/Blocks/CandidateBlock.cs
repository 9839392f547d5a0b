using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Keys;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Blocks;

/// <summary>A received block, judged by the rules that need no other block: 1 to 3, and 7 except for the sealer's turn.</summary>
/// <remarks>Every block enters the node here and is converted to its canonical form: <see cref="Bytes"/> is what is stored and relayed.</remarks>
internal sealed class CandidateBlock
{
    private const int ParentOffset = sizeof(uint);

    /// <summary>The most bytes of single blocks that share a write: 20 000 payments, beside which a round trip does not matter.</summary>
    private const int MaxSharedBytes = 4 << 20;

    /// <summary>The definition by which its sealer was checked; null on mainnet.</summary>
    private NetworkDefinition? _judgedBy;

    /// <summary>
    /// The <see cref="SignerRules.LabelledKeys"/> by which its signatures are valid. They may have been read from an outdated chain, so
    /// each judgement compares them, and <see cref="Refuted"/>, with the keys that it finds.
    /// </summary>
    private Hash256[]? _signedBy;

    private CandidateBlock(ReadOnlyMemory<byte> bytes, Block? block, RuleViolation? violation) => (Bytes, Block, Violation) = (bytes, block, violation);

    /// <summary>The block in canonical form; as received if it breaks a rule.</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>The parsed block; null if it breaks rule 1.</summary>
    public Block? Block { get; }

    /// <summary>The rule that the block breaks on every branch: one of its structure, or an invalid seal or signature. Null if none is known.</summary>
    public RuleViolation? Violation { get; private set; }

    /// <summary>True once the block's signatures were verified.</summary>
    public bool IsSigned => _signedBy is not null;

    /// <summary>A signature that is not valid for the signer that it names; null if none is known.</summary>
    public InputSignature? Refuted { get; private set; }

    /// <summary>The hash of the parent; null if the bytes are shorter than a header.</summary>
    public Hash256? Parent => ParentOf(Bytes.Span);

    /// <summary>The hash of the block; null if the bytes are shorter than a header.</summary>
    public Hash256? Hash => Block?.Hash ?? (Bytes.Length >= BlockHeader.Length ? BlockHeader.HashOf(Bytes.Span) : null);

    /// <summary>Returns the hash of the parent of the block that the bytes begin with; null if they are shorter than a header.</summary>
    public static Hash256? ParentOf(ReadOnlySpan<byte> bytes) =>
        bytes.Length >= BlockHeader.Length ? new Hash256(bytes[ParentOffset..]) : null;

    /// <summary>Judges every block of a batch, a long one on all cores and outside the grain's scheduler.</summary>
    public static Task<CandidateBlock[]> JudgeAll(BlockBatch batch, ChainParameters network, Cores cores) =>
        cores.Run(batch.Blob.Length, () => JudgeAll(batch.Split(), network.Rules, cores));

    /// <summary>Replaces candidates that were judged by an earlier definition, and returns whether there were any.</summary>
    public static async ValueTask<bool> FollowDefinition(Memory<CandidateBlock> candidates, ChainParameters network, Cores cores)
    {
        if (candidates.Span[0].IsJudgedBy(network)) return false;
        var blocks = Array.ConvertAll(candidates.ToArray(), candidate => candidate.Bytes);
        (await cores.Run(() => JudgeAll(blocks, network.Rules, cores))).CopyTo(candidates);
        return true;
    }

    /// <summary>Judges one block. A wrong seal is found before the store or a signature of a transaction is looked at.</summary>
    public static CandidateBlock Judge(ReadOnlyMemory<byte> bytes, IRuleSet rules)
    {
        if (!Block.TryParse(bytes, out var block, out var violation)) return new CandidateBlock(bytes, null, violation);
        violation = BlockRules.CheckStructure(block) ?? rules.CheckSeal(block, SignatureCheck.Verifies);
        if (violation is null) block = block.ToCanonical();
        return new CandidateBlock(block.Bytes, block, violation);
    }

    /// <summary>Returns whether the network still has the definition by which it was judged.</summary>
    public bool IsJudgedBy(ChainParameters network) => ReferenceEquals(_judgedBy, network.Definition);

    /// <summary>Returns a child of this block among others, a child of that child, and so on, for one write. Earlier ones win.</summary>
    public CandidateBlock[] FindFollowers(IEnumerable<CandidateBlock> others)
    {
        var children = others.Where(other => other.Violation is null).ToLookup(other => other.Parent);
        var (followers, last, bytes) = (new List<CandidateBlock>(), this, (long)Bytes.Length);
        while (last.Violation is null && children[last.Hash].FirstOrDefault() is { } next && (bytes += next.Bytes.Length) <= MaxSharedBytes)
            followers.Add(last = next);
        return [.. followers];
    }

    /// <summary>Returns a valid candidate with bytes of its own. The original's are a view of the batch in which it arrived.</summary>
    public CandidateBlock Copy()
    {
        var copy = AcceptedBlock.Parse(Bytes.ToArray());
        return new CandidateBlock(copy.Bytes, copy, null) { _judgedBy = _judgedBy };
    }

    private static CandidateBlock[] JudgeAll(IReadOnlyList<ReadOnlyMemory<byte>> blocks, IRuleSet rules, Cores cores)
    {
        var (judged, definition) = (new CandidateBlock[blocks.Count], (rules as SealedRules)?.Network);
        cores.For(judged.Length, index => (judged[index] = Judge(blocks[index], rules))._judgedBy = definition);
        return judged;
    }

    /// <summary>The signatures of consecutive blocks that are still to be verified.</summary>
    internal sealed class OpenSignatures
    {
        private readonly List<InputSignature> _signatures = [];
        private readonly List<(CandidateBlock Block, int End, Hash256[] Keys)> _blocks = [];

        public bool Any => _signatures.Count > 0;

        /// <summary>
        /// Adds the next block. <paramref name="check"/> appends its signatures to the list, or returns the rule that the block breaks.
        /// </summary>
        public RuleViolation? Add(CandidateBlock block, Func<List<InputSignature>, RuleViolation?> check)
        {
            var before = _signatures.Count;
            _signatures.EnsureCapacity(before + (block.Block?.Transactions.Count ?? 0));
            var violation = check(_signatures);
            if (block.Refuted is { } refuted && _signatures.IndexOf(refuted, before) >= 0) violation ??= refuted.ToViolation();
            var keys = SignerRules.LabelledKeys(_signatures, before);
            if (violation is not null || block._signedBy?.SequenceEqual(keys) == true)
                _signatures.RemoveRange(before, _signatures.Count - before);
            if (violation is null) _blocks.Add((block, _signatures.Count, keys));
            return violation;
        }

        /// <summary>
        /// Verifies the new signatures and records the result in each block, up to the first with an invalid one. Returns whether all are valid.
        /// </summary>
        public async Task<bool> Verify(VerifiedTransactions verified, Cores cores)
        {
            var open = await cores.Run(_blocks.Sum(one => (long)one.Block.Bytes.Length), () => FindUnknown(verified));
            var invalid = await cores.FindInvalid(open) is >= 0 and var index ? _signatures.IndexOf(open[index]) : -1;
            foreach (var (block, end, keys) in _blocks)
            {
                if (invalid >= 0 && invalid < end)
                {
                    if (_signatures[invalid].IsLabelled) block.Refuted = _signatures[invalid];
                    else block.Violation = _signatures[invalid].ToViolation();
                    return false;
                }

                block._signedBy = keys;
            }

            _signatures.Clear();
            return true;
        }

        /// <summary>Returns the signatures that the mempool has not verified. Those of one transaction follow each other.</summary>
        private List<InputSignature> FindUnknown(VerifiedTransactions verified)
        {
            var (unknown, own) = (new List<InputSignature>(), new List<InputSignature>());
            for (var i = 0; i < _signatures.Count; i++)
            {
                own.Add(_signatures[i]);
                if (i + 1 < _signatures.Count && _signatures[i + 1].Transaction == own[0].Transaction) continue;
                if (!verified.Contains(own[0].Transaction, SignerRules.LabelledKeys(own))) unknown.AddRange(own);
                own.Clear();
            }

            return unknown;
        }
    }
}
