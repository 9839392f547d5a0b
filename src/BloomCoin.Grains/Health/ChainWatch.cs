using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Grains.Chain;
using BloomCoin.Grains.Mining;
using BloomCoin.Grains.Storage;
using BloomCoin.Peering;
using Microsoft.Extensions.Logging;
using Orleans.Core;

namespace BloomCoin.Grains.Health;

/// <summary>Finds what an operator must know about the chain, and reports it as conditions of the silo. Each activation of the Chain grain has one.</summary>
internal sealed class ChainWatch(
    ChainParameters parameters, IChainStore store, SiloConditions conditions, TimeProvider time, ILogger<ChainWatch> log, MinerSettings? miner = null)
{
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    private static readonly ConditionKind[] Kinds =
        [ConditionKind.TooFewSealers, ConditionKind.NotSealing, ConditionKind.SealerKeyTwice, ConditionKind.ConfirmedBlockUndone, ConditionKind.BlocksLost];

    private readonly PaceWatch _pace = new(time);

    private readonly MissedTurns? _turns = parameters.Definition is not null && miner?.Key is { } key ? new MissedTurns(parameters, key.Address) : null;

    /// <summary>Changes that have undone blocks and were not judged yet.</summary>
    private readonly Queue<TipChange> _undone = [];

    private ChainIncidents _incidents = new();

    /// <summary>What the storage has; null until it was read.</summary>
    private ChainIncidents? _stored;

    private Hash256? Own => miner?.Key?.Address;

    /// <summary>Whether it is a fault if two nodes have the same key, or if final blocks are undone. Everybody has the key of the devnet.</summary>
    private bool HasSecretKeys => parameters.Definition is not null && parameters != ChainParameters.Devnet;

    /// <summary>The keys that the writer of the chain has seen.</summary>
    public SealerKeys Keys { get; } = new(miner?.Key?.Address, time);

    /// <summary>Whether the chain goes on as it should; null if nobody expects blocks, or before the first look.</summary>
    public ChainPace? Pace { get; private set; }

    /// <summary>Takes a change of the best chain.</summary>
    public void Take(TipChange change)
    {
        if (change.Undone > 0 && !change.IsLoss && HasSecretKeys) _undone.Enqueue(change);
    }

    /// <summary>Reports the conditions that hold now. Call it every two seconds, also after a failure.</summary>
    /// <param name="chain">The writer of the chain.</param>
    /// <param name="sync">Reads the progress of the sync.</param>
    /// <param name="hasPayments">Returns whether payments wait for a block.</param>
    /// <param name="storage">The storage of the incidents.</param>
    public async Task Look(ChainWriter chain, Func<Task<SyncStatus>> sync, Func<Task<bool>> hasPayments, IStorage<ChainIncidents> storage)
    {
        var now = time.GetUtcNow();
        if (HasSecretKeys) conditions.Report(ConditionKind.SealerKeyTwice, Keys.Describe());
        if (chain.TakeLoss() is { } loss) _incidents = _incidents.Add(new ChainIncidents { Lost = new Incident(loss.From, loss.To, now) { IsRepaired = loss.IsRepaired } });
        await Try(JudgeUndone);
        await Try(() => Store(storage));
        conditions.Report(ConditionKind.ConfirmedBlockUndone, _incidents.DescribeUndone(now));
        conditions.Report(ConditionKind.BlocksLost, _incidents.DescribeLost(now));
        if (parameters.Definition is { } network) await Try(() => JudgePace(network, chain, sync, hasPayments));
    }

    /// <summary>Ends the conditions, because another activation reports them from now on.</summary>
    public void End()
    {
        foreach (var kind in Kinds) conditions.Report(kind, null);
    }

    /// <summary>Runs one part. A fault of the store or of another grain must not stop the others, and the next look repeats it.</summary>
    private async Task Try(Func<Task> part)
    {
        try
        {
            await part();
        }
        catch (Exception exception)
        {
            log.ChainNotWatched(exception);
        }
    }

    private async Task JudgeUndone()
    {
        while (_undone.TryPeek(out var change))
        {
            var found = await Judge(change);
            _undone.Dequeue();
            if (found is not null) _incidents = _incidents.Add(found);
        }
    }

    /// <summary>Returns which of the undone blocks were final: as many sealers had confirmed them as must run. Null if there are none.</summary>
    private async Task<ChainIncidents?> Judge(TipChange change)
    {
        var sealers = parameters.Definition!.SealersAt(change.Replaced.Height).Count;
        var final = change.Undone - SealedRules.OthersBetween(sealers);
        if (final <= 0) return null;
        var blocks = await store.ReadOutlines(change.Replaced.Hash, change.Undone);
        var payments = blocks.Take(final).Sum(block => block.Transactions - 1);
        return new ChainIncidents { Undone = new Incident(change.From, change.From + final - 1, time.GetUtcNow()) { Payments = payments, Sealers = sealers } };
    }

    /// <summary>Reports whether the chain stands still, or goes on without this node.</summary>
    private async Task JudgePace(NetworkDefinition network, ChainWriter chain, Func<Task<SyncStatus>> sync, Func<Task<bool>> hasPayments)
    {
        if (!HasSecretKeys && Own is null) return;   // on the devnet only a node that mines expects blocks

        var (end, before) = (chain.End, Pace);
        Pace = await _pace.Judge(network, end, hasPayments, async () => await sync() is { Source: not null });
        if (Pace is { State: PaceState.Idle, NextBlockBy: { } latest } && before?.State != PaceState.Idle) log.ChainIdle(Stall.Format(latest));
        conditions.Report(ConditionKind.TooFewSealers, Pace.State == PaceState.Stalled ? await DescribeStall(network, chain) : null);
        if (_turns is null) return;
        var ageAtArrival = time.GetUtcNow() - time.GetElapsedTime(chain.TipSince) - DateTimeOffset.FromUnixTimeSeconds(end.Timestamp);
        conditions.Report(ConditionKind.NotSealing, _turns.Describe(end.Tip.Height, new SealerHistory(end.Sealers), wasNews: ageAtArrival <= PaceWatch.LongestWait(network)));
    }

    private async Task<string> DescribeStall(NetworkDefinition network, ChainWriter chain)
    {
        var height = chain.Tip.Height;
        var start = Math.Max(1, height + 1 - SealerHistory.Length);
        var last = await store.ReadOutlines(start, height + 1 - start);
        return Stall.Describe(network, height + 1, [.. last.Select(block => new SealedBlock(block.Sealer, TimeOf(block)))], Own, chain.HasRefusedEarlyBlock);
    }

    private static DateTimeOffset TimeOf(BlockOutline block) => DateTimeOffset.FromUnixTimeSeconds(BlockHeader.Read(block.Header).Timestamp);

    private async Task Store(IStorage<ChainIncidents> storage)
    {
        if (_stored is null)
        {
            await storage.ReadStateAsync();
            _stored = storage.State;
            _incidents = _stored.Add(_incidents);
        }

        if (_incidents == _stored) return;
        storage.State = _incidents;
        await storage.WriteStateAsync();
        _stored = _incidents;
    }
}

/// <summary>
/// What has happened to final blocks. An operator must see it although it is over, so it is stored, and shown for a day after it last happened. State name
/// <see cref="Name"/>.
/// </summary>
[GenerateSerializer, Alias("chain.incidents.v1")]
internal sealed record ChainIncidents
{
    public const string Name = "chain.incidents";

    /// <summary>How long an incident is shown after it last happened.</summary>
    public static readonly TimeSpan Shown = TimeSpan.FromDays(1);

    /// <summary>Blocks that were undone although enough sealers had confirmed them; null if there are none.</summary>
    [Id(0)]
    public Incident? Undone { get; init; }

    /// <summary>Blocks that the database has lost; null if there are none.</summary>
    [Id(1)]
    public Incident? Lost { get; init; }

    public ChainIncidents Add(ChainIncidents later) => new() { Undone = Incident.Join(Undone, later.Undone), Lost = Incident.Join(Lost, later.Lost) };

    /// <summary>Describes the undone blocks; null when nobody must see it any more.</summary>
    public string? DescribeUndone(DateTimeOffset now) => Undone is not { } undone || now - undone.At >= Shown
        ? null
        : $"{undone.Heights} undone at {Stall.Format(undone.At)}, although {SealedRules.OthersBetween(undone.Sealers) + 1} of {undone.Sealers} sealers had confirmed them. "
            + (undone.Payments == 0 ? "They had no payments" : $"Their payments ({undone.Payments}) count only if the chain contains them again: check them before you rely on them")
            + ". The usual cause is a sealer's key on two nodes";

    /// <summary>Describes the lost blocks; null when nobody must see it any more.</summary>
    public string? DescribeLost(DateTimeOffset now) => Lost is not { } lost || now - lost.At >= Shown
        ? null
        : $"{lost.Heights} lost by the database at {Stall.Format(lost.At)}, although it had acknowledged them: it was restored from a backup, or failed over to a replica that lagged. "
            + (lost.IsRepaired
                ? "This node still had them in memory and has stored them again"
                : "The blocks return from peers, but payments that only this node had are gone: check those from that time")
            + ". Let the database replicate synchronously, so that the next failover loses nothing";
}

/// <summary>Blocks to which something has happened.</summary>
/// <param name="From">The lowest height.</param>
/// <param name="To">The highest height.</param>
/// <param name="At">When it last happened.</param>
[GenerateSerializer, Immutable, Alias("chain.incident.v1")]
internal sealed record Incident([property: Id(0)] int From, [property: Id(1)] int To, [property: Id(2)] DateTimeOffset At)
{
    /// <summary>The number of payments in them; 0 if it is unknown.</summary>
    [Id(3)]
    public int Payments { get; init; }

    /// <summary>The number of sealers at that time.</summary>
    [Id(4)]
    public int Sealers { get; init; }

    /// <summary>Whether lost blocks are stored again.</summary>
    [Id(5)]
    public bool IsRepaired { get; init; }

    public string Heights => From == To ? $"Block {From} was" : $"Blocks {From} to {To} were";

    /// <summary>Joins two incidents that an operator must see together.</summary>
    public static Incident? Join(Incident? earlier, Incident? later) => earlier is null || later is null || later.At - earlier.At >= ChainIncidents.Shown
        ? later ?? earlier
        : later with { From = Math.Min(earlier.From, later.From), To = Math.Max(earlier.To, later.To), Payments = earlier.Payments + later.Payments, IsRepaired = earlier.IsRepaired && later.IsRepaired };
}

/// <summary>Notices that a chain goes on without this node's sealer. It counts blocks and not time, so a chain that waits for payments is no fault.</summary>
/// <param name="network">The sealed network. Its definition can change.</param>
/// <param name="own">The key of this node.</param>
internal sealed class MissedTurns(ChainParameters network, Hash256 own)
{
    /// <summary>The sealers take turns, so one that runs practically never misses this many of them.</summary>
    public const int Turns = 10;

    /// <summary>The height from which on blocks of others count: that of the last own block, or later.</summary>
    private int? _from;

    /// <summary>Returns what to do if the sealer is missing; otherwise null.</summary>
    /// <param name="height">The height of the tip.</param>
    /// <param name="last">The last sealers.</param>
    /// <param name="wasNews">Whether the tip was new when it arrived. The sealer could not take part in blocks that were made before the node had the chain.</param>
    public string? Describe(int height, SealerHistory last, bool wasNews)
    {
        var sealers = network.Definition!.SealersAt(height + 1);
        if (!wasNews || !sealers.Contains(own))
        {
            _from = null;
            return null;
        }

        var back = last.BlocksSince(own);
        _from = Math.Max(_from ?? height, back == int.MaxValue ? 0 : height - back);
        return height - _from >= Turns * sealers.Count
            ? $"This node's key {Stall.Short(own)} has sealed no block since height {_from}, although it should seal one of {sealers.Count}. Events 2042 and 2043 in the log say why. "
                + "Check its clock too, and whether the other sealers trust its address"
            : null;
    }
}
