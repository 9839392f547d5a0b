using System.Text.Json;
using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Votes;

namespace BloomCoin.Ledger.Restore;

/// <summary>
/// Checks a restored chain in short steps, while the node works on it. A backup may come from another organisation, so its chain must
/// follow from the network's file.
/// </summary>
/// <remarks>
/// A restored store keeps only what is proved. It gets the node's own schema when it is opened (<see cref="RestoredFile"/>,
/// <see cref="RestoredSchema"/>). <see cref="Begin"/> proves what the node believes from its first moment, and deletes what no step will
/// prove (<see cref="RestoredRows"/>). Then the blocks follow, from the genesis block to the tip, and last a count of all outputs. The
/// progress is stored, so a restart or another silo continues there.
/// </remarks>
public sealed class RestoreCheck
{
    /// <summary>A chain up to this height is checked before the node starts, for at most <see cref="LongestAtStart"/>.</summary>
    public const int ShortChain = 5_000;

    private static readonly TimeSpan LongestAtStart = TimeSpan.FromSeconds(10), SavePeriod = TimeSpan.FromSeconds(5);

    private readonly ChainStorage _storage;
    private readonly RestoredBlocks _blocks;
    private readonly TimeProvider _time;

    /// <summary>Null when the check has ended.</summary>
    private volatile AuditProgress? _progress;

    /// <summary>The outputs at the tip where the check ends; null until the blocks are checked nearly up to the tip.</summary>
    private Census? _census;

    private long _savedAt;

    private RestoreCheck(ChainStorage storage, ChainParameters parameters, TimeProvider time, AuditProgress? progress) =>
        (_storage, _blocks, _time, _progress, _savedAt) = (storage, new(storage, parameters), time, progress, time.GetTimestamp());

    /// <summary>The height up to which the chain is checked; null if nothing is left to check. Thread-safe.</summary>
    public int? CheckedHeight => _progress is { } progress ? Math.Max(0, progress.Height) : null;

    /// <summary>Begins the check if the store is restored. Call it before anything else reads the store.</summary>
    /// <exception cref="RestoredChainException">The store differs from what it should be.</exception>
    public static async Task Begin(ChainStorage storage, ChainParameters parameters, TimeProvider time, CancellationToken cancellation)
    {
        if (!await storage.Audit.IsForeign(cancellation)) return;
        await CatchDamage(() => KeepProved(storage, parameters, time, cancellation), reason => throw new RestoredChainException(reason));
    }

    /// <summary>Continues the check that has begun, if there is one. Call it before the node starts.</summary>
    public static async Task<RestoreCheck> Open(
        ChainStorage storage, ChainParameters parameters, TimeProvider time, CancellationToken cancellation) =>
        new(storage, parameters, time, await storage.Audit.ReadProgress(cancellation));

    /// <summary>Finishes the check if the chain is short, or if it has failed before: such a node must not answer again.</summary>
    /// <inheritdoc cref="Begin" path="/exception"/>
    public async Task CheckAtStart(CancellationToken cancellation)
    {
        if (_progress is not { } first) return;
        var (isShort, started) = ((await _storage.Chain.ReadTip(cancellation))!.Height <= ShortChain, _time.GetTimestamp());
        while (first.Fault is not null || (isShort && _time.GetElapsedTime(started) < LongestAtStart))
        {
            if (!await Advance(cancellation)) return;
        }
    }

    /// <summary>Takes the next step. Calls must not overlap.</summary>
    /// <returns>False if there is none now: the check has ended, or waits for the chain's writer.</returns>
    /// <inheritdoc cref="Begin" path="/exception"/>
    public async Task<bool> Advance(CancellationToken cancellation)
    {
        if (_progress is null) return false;

        // A reorganisation between two reads looks like a difference, but not twice in the same way.
        var (next, before) = (await TryStep(cancellation), (string?)null);
        for (; next is { Progress.Fault: { } fault } && fault != before; next = await TryStep(cancellation)) before = fault;
        if (next is not { Progress: var progress }) return false;

        if (progress is not { Fault: null } || _time.GetElapsedTime(_savedAt) >= SavePeriod)
        {
            await _storage.Audit.SaveProgress(progress, cancellation);
            _savedAt = _time.GetTimestamp();
        }

        return Adopt(progress);
    }

    /// <summary>Reads the progress of another silo, which takes the steps.</summary>
    /// <inheritdoc cref="Begin" path="/exception"/>
    public async Task Follow(CancellationToken cancellation)
    {
        _census = null;
        Adopt(await _storage.Audit.ReadProgress(cancellation));
    }

    /// <returns>False if another silo has begun the check meanwhile.</returns>
    private static async Task<bool> KeepProved(
        ChainStorage storage, ChainParameters parameters, TimeProvider time, CancellationToken cancellation)
    {
        if (await storage.Audit.FindShapeFault(cancellation) is { } fault) throw new RestoredChainException(fault);
        await storage.Coins.ExtendHistory(cancellation);   // an older version can have left the history on a side branch
        var (votes, unjudged) = (new RestoredVotes(storage, parameters), (Hash256?)null);

        // A silo of an earlier version may be voting on this store, so the state can change before it is replaced.
        while (await storage.Audit.IsForeign(cancellation))
        {
            var stored = await storage.Votes.ReadState(cancellation);
            var amendments = await votes.AdoptAmendments(cancellation);
            var state = await votes.ProveFinal(stored.State, cancellation);
            if (unjudged is null)
            {
                unjudged = await new RestoredBlocks(storage, parameters).JudgeEnd(state, cancellation);
                await RestoredPayments.Collect(storage, time, cancellation);
            }

            state = await votes.ProveAnchor(state, cancellation);
            var json = stored.State is null || parameters.Definition is null ? null : FinalityJson.Write(state);
            var proved = new AuditStart(stored.Revision, json, state.Final.Height, unjudged.Value)
            {
                Commits = state.Commits,
                Amendments = amendments,
                Proposals = await votes.ProveProposals(time.GetUtcNow(), cancellation),
                ClearsFlag = parameters.Definition is null || parameters == ChainParameters.Devnet,
            };
            if (await storage.Audit.BeginAudit(proved, cancellation)) return true;
        }

        return false;
    }

    /// <summary>Turns data that cannot even be read into a fault. A store that is only unavailable still throws.</summary>
    private static async Task<T> CatchDamage<T>(Func<Task<T>> check, Func<string, T> fail)
    {
        try
        {
            return await check();
        }
        catch (Exception exception) when (exception is ChainStoreException { IsDamage: true } or InvalidDataException or FormatException
            or InvalidCastException or ArgumentException or OverflowException or JsonException
            or InvalidOperationException and not ObjectDisposedException)
        {
            return fail($"it has data that cannot be read ({exception.Message})");
        }
    }

    private bool Adopt(AuditProgress? progress) =>
        (_progress = progress) is { Fault: { } fault } ? throw new RestoredChainException(fault) : progress is not null;

    private Task<Step?> TryStep(CancellationToken cancellation) =>
        CatchDamage(() => TakeStep(_progress! with { Fault = null }, cancellation), reason => new Step(_progress! with { Fault = reason }));

    private async Task<Step?> TakeStep(AuditProgress progress, CancellationToken cancellation)
    {
        if (!await _storage.Coins.ExtendHistory(cancellation)) return new Step(progress);   // the backup of an older version
        if (!progress.Unjudged.IsZero && await _storage.Chain.FindHeader(progress.Unjudged, cancellation) is not { OnBestChain: true })
            return new Step(progress with { Fault = "a reorganisation came before the check of its blocks (--mark-restored checks anew)" });
        progress = await _blocks.Rewind(progress, cancellation);
        var tip = (await _storage.Chain.ReadTip(cancellation))!;
        if (_census is not null && await _storage.Chain.FindHeader(_census.Tip.Hash, cancellation) is not { OnBestChain: true })
            _census = null;

        // Fast blocks move the tip during every step, so the count comes when the tip is near.
        if (tip.Height - progress.Height <= RestoredBlocks.MaxBlocks) _census ??= await _storage.Audit.TakeCensus(cancellation);
        var end = (_census?.Tip ?? tip).Height;
        if (progress.Height < end) return await _blocks.CheckNext(progress, end, cancellation) is { } next ? new Step(next) : null;
        return new Step(await FindLastFault(progress, _census!, cancellation) is { } fault ? progress with { Fault = fault } : null);
    }

    private async Task<string?> FindLastFault(AuditProgress progress, Census census, CancellationToken cancellation)
    {
        var stored = await _storage.Chain.FindHeader(progress.Hash, cancellation);
        if (census.Tip != new ChainTip(progress.Hash, progress.Height, stored?.Work ?? default)) return "its tip is not its last block";
        if (census.HasStrayRows) return "it has rows for heights outside its chain";
        if (census.Outputs != progress.Outputs) return $"no block creates {census.Outputs - progress.Outputs} of its outputs";
        if (census.SpareClaims > 0) return $"no block has {census.SpareClaims} of its claims";
        var unfounded = census.Spent - progress.Spent;
        return unfounded == 0 ? null : $"no block spends {unfounded} of the outputs that it calls spent";
    }

    /// <param name="Progress">The progress after the step; null if it was the last, and has found no difference.</param>
    private sealed record Step(AuditProgress? Progress);
}
