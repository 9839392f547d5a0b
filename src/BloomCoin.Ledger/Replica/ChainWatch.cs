using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Chain.Rules;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Votes;
using BloomCoin.Peering;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Ledger.Replica;

/// <summary>Finds what an operator must know about the chain, and reports it as conditions of the silo.</summary>
internal sealed class ChainWatch(
    ChainParameters parameters, IChainStore store, SiloConditions conditions, TimeProvider time, ILogger<ChainWatch> log, MinerSettings? miner = null)
{
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    private static readonly ConditionKind[] Kinds =
    [
        ConditionKind.TooFewSealers, ConditionKind.NotSealing, ConditionKind.SealerKeyTwice, ConditionKind.ConfirmedBlockUndone,
        ConditionKind.BlocksLost, ConditionKind.FinalityStalled, ConditionKind.SealerNotVoting, ConditionKind.SealerWaits,
        ConditionKind.FinalityContradicted, ConditionKind.ParentNeeded, ConditionKind.ClockDiffers, ConditionKind.VotesSplit,
        ConditionKind.HeightsRunOut, ConditionKind.SealerLate, ConditionKind.DiskSlow, ConditionKind.NodeIdTwice,
        ConditionKind.KnownNodesFull, ConditionKind.SealerNotConnected,
    ];

    private readonly PaceWatch _pace = new(time);

    private readonly MissedTurns? _turns = parameters.Definition is not null && miner?.Key is { } key ? new MissedTurns(parameters, key.Address) : null;

    private bool _isDatabaseSlow;

    private Hash256? Own => miner?.Key?.Address;

    /// <summary>Whether it is a fault if two nodes have the same key. Everybody has the key of the devnet.</summary>
    private bool HasSecretKeys => parameters.Definition is not null && parameters != ChainParameters.Devnet;

    /// <summary>The keys that the writer of the chain has seen.</summary>
    public SealerKeys Keys { get; } = new(miner?.Key?.Address, time);

    /// <summary>Whether the chain goes on as it should; null if nobody expects blocks, or before the first look.</summary>
    public ChainPace? Pace { get; private set; }

    /// <summary>Reports the conditions that hold now. Call it every two seconds, also after a failure.</summary>
    /// <param name="chain">The writer of the chain.</param>
    /// <param name="votes">Its votes; null on a network that can never have any.</param>
    /// <param name="sync">Reads the progress of the sync.</param>
    /// <param name="hasPayments">Returns whether payments wait for a block.</param>
    public async Task Look(ChainWriter chain, ChainVotes? votes, Func<Task<SyncStatus>> sync, Func<Task<bool>> hasPayments)
    {
        ReportFinality(chain, votes, time.GetUtcNow());
        if (votes is not null) await ReportWait(chain, votes);
        if (parameters.Definition is not { } network) return;
        if (votes is not null)
            conditions.Report(ConditionKind.VotesSplit, await votes.Splits.Describe(network, votes.State.Final.Height, chain.Tip.Height));
        conditions.Report(ConditionKind.HeightsRunOut, DescribeLastHeights(network, chain.Tip.Height));
        await JudgePace(network, chain, votes, sync, hasPayments);
    }

    /// <summary>Returns a warning if blocks without a pause would reach the greatest height within a year; otherwise null.</summary>
    public static string? DescribeLastHeights(NetworkDefinition network, int height) =>
        (long)((int.MaxValue - height) * network.BusyBlockTime.TotalDays) is var days and < 365
            ? $"The chain ends at height {int.MaxValue}, which blocks without a pause reach in {days} days. "
                + "Create a new network, and allocate the balances in it"
            : null;

    /// <summary>Ends the conditions, because another activation reports them from now on.</summary>
    public void End()
    {
        foreach (var kind in Kinds) conditions.Report(kind, null);
    }

    private void ReportFinality(ChainWriter chain, ChainVotes? votes, DateTimeOffset now)
    {
        if (votes is null)
        {
            if (HasSecretKeys) conditions.Report(ConditionKind.SealerKeyTwice, Keys.Describe());
            return;
        }

        var report = new FinalityReport(parameters.Definition!, votes.State, new BlockId(chain.Tip.Height, chain.Tip.Hash), Own)
        {
            IsStarting = votes.Recovery.Status.IsStarting(votes.Uptime),
            Stop = votes.Gate.Stop,
            Proofs = parameters.Proofs,
            IsRunning = key => votes.IsRunning(key) || HasSealedLately(chain.End, key),
        };
        conditions.Report(ConditionKind.SealerKeyTwice, report.DescribeEvidence(votes.Evidence.Recent) ?? Keys.Describe());
        conditions.Report(ConditionKind.ClockDiffers, Own is null ? null : DescribeClock(votes.Gate, chain.Stored.Best.Timestamp, now));
        conditions.Report(ConditionKind.SealerNotVoting, report.DescribeAbsent(votes.Turnout));
        conditions.Report(ConditionKind.SealerLate, report.DescribeLate(votes.Turnout));
        conditions.Report(ConditionKind.SealerNotConnected, report.DescribeUnconnected(votes.Gate.Attendance.FindUnconnected()));
        conditions.Report(ConditionKind.DiskSlow, DescribeDisk(votes.Writes));
        var lacksVotes = _pace.LacksVotes && !IsOwnFault(chain, votes);
        conditions.Report(ConditionKind.FinalityStalled, lacksVotes ? report.DescribeStall(votes.Turnout) : null);
        conditions.Report(ConditionKind.FinalityContradicted, report.DescribeContradiction(now));
        conditions.Report(ConditionKind.ParentNeeded, report.DescribeParent(votes.Turnout, isStalled: Pace?.State == PaceState.Stalled));
        ReportKnownNodes(parameters.Definition!, votes, chain.Stored.Best.Id);
    }

    private static string? DescribeClock(SealGate gate, uint tipTime, DateTimeOffset now) =>
        gate.Clocks is { StopsSealer: true } clocks && clocks.Describe() is { } fault ? $"{fault}. The node seals nothing meanwhile"
        : SealerClock.Describe(gate.FindClockJump(tipTime)) ?? SealerClock.DescribeLag(tipTime, now);

    private async Task ReportWait(ChainWriter chain, ChainVotes votes)
    {
        var (state, status) = (votes.State, votes.Recovery.Status);
        var final = Own is not null && state.Wait is not null ? await store.ReadOutlines(state.Final.Height, 1) : [];
        var report = new WaitReport(parameters.Definition!, state, chain.Stored.Best.Id, status)
        {
            FinalTime = final.Count > 0 ? TimeOf(final[0]) : null,
            IsRunning = key => votes.IsRunning(key) || HasSealedLately(chain.End, key),
        };
        conditions.Report(ConditionKind.SealerWaits, Own is { } key ? report.Describe(key, votes.Uptime) : null);
    }

    /// <remarks>Most nodes without a key serve strangers and never become the sealer, so their full list is no fault.</remarks>
    private void ReportKnownNodes(NetworkDefinition network, ChainVotes votes, BlockId tip)
    {
        var report = new KnownNodesReport(votes.State, votes.Gate.News);
        var needsList = Own is { } key && votes.State.IsSealer(network, key) && votes.State.Wait is null
            && SealerWait.GetGoal(key, votes.State.ScopeAt(tip).InCharge(network, tip.Height + 1)) is WaitGoal.Chains or WaitGoal.Operator;
        conditions.Report(ConditionKind.NodeIdTwice, report.DescribeSharedId());
        conditions.Report(ConditionKind.KnownNodesFull, needsList ? report.DescribeFull() : null);
    }

    /// <summary>
    /// Returns whether this node explains why nothing moves: its sealer is starting, or another condition names its agent or a slow part.
    /// A writer that has time to spare has seen all that its peers have sent, so a slow part alone excuses no sealer.
    /// </summary>
    private bool IsOwnFault(ChainWriter chain, ChainVotes? votes) => (conditions.IsNodeSlow && chain.IsHeldUp)
        || chain.End.Hold == SealWait.Signer
        || (chain.End.IsSealingHeld && votes is not null && votes.Recovery.Status.IsStarting(votes.Uptime));

    /// <summary>The times of votes include the wait for the processor, and an idle sealer has no quick one that ends the report.</summary>
    private string? DescribeDisk(WriteTimes writes)
    {
        (var wasSlow, _isDatabaseSlow) = (_isDatabaseSlow, conditions.HoldsInNode(ConditionKind.DatabaseSlow));
        if (!_isDatabaseSlow && (wasSlow || conditions.HoldsInNode(ConditionKind.ProcessorSlow))) writes.Forget();
        return Own is null ? null : writes.Describe();
    }

    /// <summary>Reports whether the chain stands still, or goes on without this node.</summary>
    private async Task JudgePace(
        NetworkDefinition network, ChainWriter chain, ChainVotes? votes, Func<Task<SyncStatus>> sync, Func<Task<bool>> hasPayments)
    {
        if (!HasSecretKeys && Own is null) return;   // on the devnet only a node that mines expects blocks

        var (end, before) = (chain.End, Pace);
        Pace = await _pace.Judge(network, end, hasPayments, async () => await sync() is { Source: not null });
        if (Pace is { State: PaceState.Idle, NextBlockBy: { } latest } && before?.State != PaceState.Idle) log.ChainIdle(Stall.Format(latest));
        var lacksSealers = _pace.LacksBlocks && !IsOwnFault(chain, votes);
        conditions.Report(ConditionKind.TooFewSealers, lacksSealers ? await DescribeStall(network, chain, votes) : null);
        if (_turns is null) return;
        var ageAtArrival = time.GetUtcNow() - time.GetElapsedTime(chain.Stored.Since) - DateTimeOffset.FromUnixTimeSeconds(end.Timestamp);
        var wasNews = ageAtArrival <= PaceWatch.LongestWait(network) && !end.IsSealingHeld;   // a sealer that must wait misses no turn
        conditions.Report(ConditionKind.NotSealing, _turns.Describe(end.Tip.Height, new SealerHistory(end.Sealers), wasNews));
    }

    private async Task<string> DescribeStall(NetworkDefinition network, ChainWriter chain, ChainVotes? votes)
    {
        var height = chain.Tip.Height;
        var start = Math.Max(1, height + 1 - SealerHistory.Length);
        var last = await store.ReadOutlines(start, height + 1 - start);
        SealedBlock[] blocks = [.. last.Select(block => new SealedBlock(block.Sealer, TimeOf(block)))];
        return Stall.Describe(network, height + 1, blocks, Own, key => votes?.IsRunning(key) ?? key == Own, chain.HasRefusedEarlyBlock)
            + Stall.AdviseOnNewKeys(network, chain.End.FinalHeight);
    }

    /// <summary>Returns whether a key has had its turn among the last blocks, while blocks still come.</summary>
    private bool HasSealedLately(ChainEnd end, Hash256 key) =>
        Pace?.State != PaceState.Stalled && end.Sealers.TakeLast(parameters.Definition!.SealersAt(end.Tip.Height).Count).Contains(key);

    private static DateTimeOffset TimeOf(BlockOutline block) => DateTimeOffset.FromUnixTimeSeconds(BlockHeader.Read(block.Header).Timestamp);
}
