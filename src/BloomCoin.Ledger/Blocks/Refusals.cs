using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Rules;
using BloomCoin.Keys;
using BloomCoin.Peering;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Ledger.Blocks;

/// <summary>Words the refusals of blocks, and remembers those blocks: the invalid ones, and those that wait for their parent.</summary>
internal sealed class Refusals(ChainParameters parameters, ChainMetrics metrics, ILogger log)
{
    /// <summary>The largest number of condemned blocks that are remembered. A forgotten one only costs another judgement.</summary>
    // Memory: 1 MB, and as much for blocks that contradict the final one. Tests: VotingTests, RememberedBlocksTests.
    public const int MaxCondemned = 10_000;

    /// <summary>
    /// Blocks that break a rule by what their hash covers, so that no other body can make them valid, and their descendants. They are
    /// neither judged nor downloaded again.
    /// </summary>
    private readonly RecentSet<Hash256> _condemned = new(MaxCondemned);

    /// <summary>The definition of the network by which blocks were condemned and orphans checked.</summary>
    private NetworkDefinition? _judgedBy = parameters.Definition;

    /// <summary>The tip when a block was last logged that may be valid.</summary>
    private Hash256? _notNewsOn;

    public OrphanBlocks Orphans { get; } = new();

    /// <summary>The tip when a block was last refused because it is dated too far ahead.</summary>
    public Hash256? RefusedEarlyOn { get; private set; }

    /// <summary>Forgets the verdicts that a changed definition of the network can reverse.</summary>
    public void FollowDefinition()
    {
        if (ReferenceEquals(_judgedBy, parameters.Definition)) return;
        _judgedBy = parameters.Definition;
        _condemned.Clear();
        Orphans.Clear();
    }

    /// <inheritdoc cref="IChainGrain.FindCondemned"/>
    public int FindCondemned(ReadOnlySpan<byte> hashes)
    {
        FollowDefinition();
        for (var i = 0; i < hashes.Length / Hash256.Length; i++)
        {
            if (_condemned.Contains(new Hash256(hashes[(i * Hash256.Length)..]))) return i;
        }

        return -1;
    }

    /// <summary>Returns the violation of a candidate that is condemned, or whose parent is; null if neither is.</summary>
    public RuleViolation? CheckCondemned(CandidateBlock candidate) =>
        candidate.Hash is { } hash && _condemned.Contains(hash) ? new(Fault.InvalidParent, $"{hash} is known to be invalid")
        : candidate.Parent is { } parent && _condemned.Contains(parent) ? new(Fault.InvalidParent, $"its parent {parent} is invalid")
        : null;

    /// <summary>
    /// Refuses the first candidate. If no other body can make it valid, the candidates and orphans that follow it are condemned with it.
    /// </summary>
    public BlockRefusal Refuse(int height, ReadOnlyMemory<CandidateBlock> candidates, RuleViolation violation)
    {
        var refused = candidates.Span[0];
        var kind = MayBeLateRetryBlock(refused, violation) ? RefusalKind.NotNews : KindOf(violation);
        if (kind == RefusalKind.Condemned && refused.Hash is { } hash) Condemn(hash, candidates.Span[1..]);
        return new BlockRefusal(height, (int)violation.Rule, violation.Detail, kind, refused.Hash);
    }

    /// <summary>Refuses the first candidate, whose parent is not stored.</summary>
    public BlockRefusal RefuseWithoutParent(ReadOnlyMemory<CandidateBlock> candidates) => Refuse(
        -1,
        candidates,
        candidates.Span[0].Violation is { IsOwnLimit: false } broken
            ? broken
            : new(Fault.DoesNotLink, $"its parent {candidates.Span[0].Parent} is unknown"));

    /// <summary>Refuses a block whose parent was just refused, without asking the store.</summary>
    public BlockRefusal RefuseFollower(CandidateBlock follower) =>
        CheckCondemned(follower) is { } known ? Refuse(-1, new[] { follower }, known) : RefuseWithoutParent(new[] { follower });

    /// <summary>Refuses a block that may be valid, without blaming its sender.</summary>
    public static BlockRefusal NotNews(int height, CandidateBlock candidate, string reason) =>
        new(height, (int)Rule.Parent, reason, RefusalKind.NotNews, candidate.Hash);

    /// <summary>
    /// Counts a refusal and logs it. Orphans are not logged: every block that a peer announces is one until the sync has caught up with it.
    /// Of the blocks that may be valid, only the first on each tip is logged, because a sealer can send any number without a penalty.
    /// </summary>
    public void Report(BlockRefusal refusal, Hash256 tip)
    {
        metrics.Refused(refusal.Kind);
        if (refusal.Kind == RefusalKind.TooEarly) RefusedEarlyOn = tip;
        if (refusal.Kind == RefusalKind.NotNews && _notNewsOn == tip) return;
        if (refusal.Kind == RefusalKind.NotNews) _notNewsOn = tip;
        if (refusal.Kind == RefusalKind.Unsupported) log.ChainUnsupported(refusal.Height, refusal.Hash, refusal.Reason);
        else if (refusal.Kind != RefusalKind.Orphan) log.BlockRefused(refusal.Name, refusal.Rule, refusal.Reason);
    }

    private void Condemn(Hash256 hash, ReadOnlySpan<CandidateBlock> followers)
    {
        _condemned.Add(hash);
        foreach (var follower in followers)
        {
            if (follower.Hash is not { } next || follower.Parent is not { } parent || !_condemned.Contains(parent)) break;
            _condemned.Add(next);
        }

        var parents = new Queue<Hash256>([hash]);
        while (parents.TryDequeue(out var parent))
        {
            foreach (var orphan in Orphans.TakeChildren(parent))
            {
                _condemned.Add(orphan.Hash!.Value);
                parents.Enqueue(orphan.Hash.Value);
            }
        }
    }

    /// <summary>
    /// Returns whether a block would be allowed if an amendment had not replaced the sealers. Its sender may not have adopted that yet.
    /// </summary>
    private bool MayBeLateRetryBlock(CandidateBlock refused, RuleViolation violation)
    {
        if (violation.Fault is not (Fault.NoSealer or Fault.SealedTooSoon)) return false;
        if (refused.Block is not { Transactions: [var coinbase, ..] } block) return false;
        var (network, height) = (parameters.Definition!, coinbase.Inputs[0].Spends.Index);
        return network.Amendments.LastOrDefault(proof => proof.Height < height) is { } last
            && height - last.Height < AmendmentProof.MaxHeaders && network.SealersAt(last.Height).Contains(block.Sealer)
            && SignatureCheck.Verifies(BlockSeal.Of(block, parameters.GenesisHash));
    }

    private RefusalKind KindOf(RuleViolation violation) => violation.Fault switch
    {
        Fault.DoesNotLink => RefusalKind.Orphan,
        Fault.TimestampTooFarAhead => RefusalKind.TooEarly,
        Fault.NoSealer => RefusalKind.UnknownSealer,
        _ when violation.IsOwnLimit && parameters == ChainParameters.Mainnet => RefusalKind.Unsupported,
        _ => violation.CondemnsHash ? RefusalKind.Condemned : RefusalKind.Invalid,
    };
}
