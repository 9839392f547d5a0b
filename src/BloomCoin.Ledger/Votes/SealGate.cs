using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Keys;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Votes;

/// <summary>What finality demands of this node's next block, and why the node may seal none. May be read on any thread.</summary>
/// <param name="finality">The final block, and whether the last step still holds.</param>
/// <param name="key">The key with which the chain's writer votes; null if it has none.</param>
/// <param name="voter">The rules of finality.</param>
/// <param name="recovery">Whether the store may use that key.</param>
/// <param name="turnout">The record of the votes.</param>
/// <param name="parameters">The network, whose definition can change.</param>
/// <param name="time">The clock.</param>
internal sealed class SealGate(
    IFinality finality, Hash256? key, Voter voter, SealerRecovery recovery, Turnout turnout, ChainParameters parameters, TimeProvider time)
{
    /// <summary>The longest wait for one block with a quorum. After restores, no node may have that block any more.</summary>
    public static readonly TimeSpan LongestCatchUp = TimeSpan.FromSeconds(10);

    private readonly SealerClock _clock = new(time);
    private volatile PeerNews _news = PeerNews.None;
    private volatile NextBlock _next = new(null, HasRoom: true, null);
    private volatile Hash256[] _connected = [];

    /// <summary>Changes only with a step, because a step tells the miners of a new <see cref="Summary"/>.</summary>
    private volatile bool _isAgentDown;

    /// <summary>What <see cref="Clocks"/> has said in the last step.</summary>
    private volatile bool _isAheadOfCluster;

    /// <summary>See <see cref="ChainEnd.IsClockNew"/>. Changes only with a step too.</summary>
    private volatile bool _isClockNew;

    /// <summary>Whether a quorum has voted for a block above the tip. Changes only with a step too.</summary>
    private volatile bool _isOvertaken;

    /// <summary>That block, and since when the node has lacked it.</summary>
    private (BlockId? Block, long Since) _lacking;

    public Attendance Attendance { get; } = new(key, turnout, time);

    /// <summary>The agent of the key; null if there is none.</summary>
    public KeyAgent? Agent { get; init; }

    /// <summary>The clocks of the cluster; null on SQLite.</summary>
    public SiloClocks? Clocks { get; set; }

    /// <summary>The news of peers in the last step.</summary>
    public PeerNews News => _news;

    /// <summary>The stop block in the best chain that is not final; null if there is none.</summary>
    public BlockId? Stop => _next.Stop;

    /// <summary>What miners must hear of at once when it changes.</summary>
    public (SealWait?, bool, NextBlock, Hash256[]?, bool) Summary =>
        (FindHold(), _news.IsBlockRequested, _next, Attendance.Absent, _isClockNew);

    /// <summary>Takes over what a stored step has decided.</summary>
    public void Follow(PeerNews news, NextBlock next, NetworkDefinition network, FinalityStep step)
    {
        var height = step.Tip.Height + 1;
        if (!ReferenceEquals(news.Nodes, _news.Nodes)) _connected = [.. network.SealersAt(height).Where(news.IsConnected)];
        Attendance.Follow(SealerList.At(network, height), news, step.State.Final.Height);
        if (step.Wanted != _lacking.Block) _lacking = (step.Wanted, time.GetTimestamp());
        _isOvertaken = step.Wanted?.Height >= height && time.GetElapsedTime(_lacking.Since) < LongestCatchUp;
        (_news, _next, _isAgentDown) = (news, next, Agent?.Fault is not null);
        _isAheadOfCluster = Clocks?.StopsSealer == true;
        _isClockNew = _clock.IsNew && step.Tip.Height > 0 && network.SealersAt(height) is [var only] && only == key;
    }

    /// <summary>Returns how far the clock has jumped ahead, for which the node does not seal; null if it has not.</summary>
    public TimeSpan? FindClockJump(uint tipTimestamp) =>
        _clock.FindJump(DateTimeOffset.FromUnixTimeSeconds(tipTimestamp) + parameters.BlockTime);

    /// <summary>Adds what a miner must know about finality to the end of the chain.</summary>
    public ChainEnd Describe(StoredTip tip)
    {
        var (final, end, next) = (finality.Final, tip.Best.ToEnd(), _next);   // in this order, or the final block can be above the tip
        var hold = FindHold(end.Timestamp);
        return end with
        {
            FinalHeight = final?.Height,
            FinalBlock = final?.Hash,
            IsSealingHeld = hold is not null,
            Hold = hold,
            IsBlockRequested = _news.IsBlockRequested,
            IsClockNew = _isClockNew,
            IsStopped = next.Stop is not null,
            Approved = next.Approved,
            Round = next.Round,
            RoundNumber = next.RoundNumber,
            Connected = _connected,
            Absent = Attendance.Absent,
            MayLackBlocks = recovery.Status.MayLackBlocks,
            NeedsResume = recovery.Status.NeedsResume,
        };
    }

    /// <summary>Returns whether a block of this node's miner may follow the tip. Called under the writer's lock.</summary>
    /// <remarks>
    /// During a rollout, the miner's silo can have another key than the writer's, whose store knows nothing of that key's blocks. And the
    /// block must not be the twin of one that its sealer has left because of its date.
    /// </remarks>
    public bool MaySeal(StoredTip tip, Block block) =>
        FindHold(tip.Best.Timestamp) is null && (block.Sealer == key || !parameters.Definition!.HasVotes)
        && (Stop is not { } stop || AmendmentRules.IsRetryBlock(block, tip.Best.Height + 1, stop, parameters.Definition!))
        && !voter.Early.Any(early => early.Parent == block.Header.PrevHash && early.Sealer == block.Sealer
            && BestChain.AreTwins(early.Timestamp, block.Header.Timestamp));

    /// <summary>Without votes, a writer that has never had a key has nothing to forget, and takes the blocks of any silo's miner.</summary>
    private bool MayUseKey() => recovery.Status.Standing == Standing.Votes && (key is not null || !parameters.Definition!.HasVotes);

    private SealWait? FindHold(uint tipTimestamp) => FindClockJump(tipTimestamp) is null ? FindHold() : SealWait.Clock;

    private SealWait? FindHold() =>
        finality.IsUnsettled ? SealWait.Store
        : _isAgentDown ? SealWait.Signer
        : !MayUseKey() || !voter.Follows(parameters.Definition!) ? SealWait.Recovery
        : _news.IsClockAhead || _isAheadOfCluster ? SealWait.Clock
        : _news.IsBehind || _isOvertaken ? SealWait.Sync
        : !_next.HasRoom ? SealWait.Amendment
        : null;
}
