using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Grains.Hosting;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Replica;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Votes;
using BloomCoin.Peering;
using Microsoft.Extensions.Logging;
using Orleans.Core;

namespace BloomCoin.Grains.Health;

/// <summary>Keeps the <see cref="ChainIncidents"/> of a replica in grain storage, and reports them as conditions.</summary>
internal sealed class IncidentWatch(
    ChainParameters parameters, IChainStore store, SiloConditions conditions, TimeProvider time, ILogger<ChainWatch> log)
{
    /// <summary>Changes that have undone blocks and were not judged yet.</summary>
    private readonly Queue<TipChange> _undone = [];

    private ChainIncidents _incidents = new();

    /// <summary>What the storage has; null until it was read.</summary>
    private ChainIncidents? _stored;

    /// <summary>Takes a change of the best chain.</summary>
    public void Take(TipChange change)
    {
        var hasSecretKeys = parameters.Definition is not null && parameters != ChainParameters.Devnet;
        if (change.Undone > 0 && !change.IsLoss && hasSecretKeys) _undone.Enqueue(change);
    }

    /// <summary>Records final blocks that an entry with <c>parent</c> has undone.</summary>
    public void Take(FinalityChange change)
    {
        if (change.Undone is var (from, to))
            _incidents = _incidents.Add(new ChainIncidents { Undone = new Incident(from, to, time.GetUtcNow()) { IsByParent = true } });
    }

    /// <summary>Stores new incidents, and reports the recent ones. Call it every two seconds.</summary>
    public async Task Report(ChainWriter chain, IStorage<ChainIncidents> storage)
    {
        var now = time.GetUtcNow();
        if (chain.Stored.TakeLoss() is { } loss)
            _incidents = _incidents.Add(new() { Lost = new Incident(loss.From, loss.To, now) { IsRepaired = loss.IsRepaired } });
        await Try(JudgeUndone);
        await Try(() => Store(storage));
        conditions.Report(ConditionKind.ConfirmedBlockUndone, _incidents.DescribeUndone(now));
        conditions.Report(ConditionKind.BlocksLost, _incidents.DescribeLost(now));
    }

    /// <summary>Runs one part. A fault of the store must not stop the others, and the next look repeats it.</summary>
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

    /// <summary>
    /// Returns which of the undone blocks were final without votes: a majority of the sealers had confirmed them. Null if none was.
    /// </summary>
    private async Task<ChainIncidents?> Judge(TipChange change)
    {
        var network = parameters.Definition!;
        if (network.QuorumAt(change.From) is not null) return null;
        var blocks = await store.ReadOutlines(change.Replaced.Hash, change.Undone);
        var counts = Confirming.Count(network, change.From, [.. blocks.Select(block => block.Sealer)], finalHeight: 0);
        var final = counts.TakeWhile((count, i) => count > network.SealersAt(change.From + i).Count / 2).Count();
        if (final == 0) return null;
        var sealers = network.SealersAt(change.From + final - 1).Count;
        var payments = blocks.Take(final).Sum(block => block.Transactions - 1);
        var incident = new Incident(change.From, change.From + final - 1, time.GetUtcNow()) { Payments = payments, Sealers = sealers };
        return new ChainIncidents { Undone = incident };
    }

    private async Task Store(IStorage<ChainIncidents> storage)
    {
        if (_stored is null)
        {
            await storage.ReadStateAsync();
            _stored = storage.State;
            _incidents = _stored.Add(_incidents);
        }

        if (_incidents == _stored) return;
        var incidents = _incidents;   // more may happen during the write
        await storage.Overwrite(incidents);
        _stored = incidents;
    }
}
