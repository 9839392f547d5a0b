using System.Collections.Concurrent;
using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Tests.Support;

/// <summary>A real store whose changes fail or wait on request, before or after their commit, and which can lose transactions.</summary>
internal sealed class FailingMempool : IMempoolStore, IWriterStore
{
    private IMempoolStore _store = null!;
    private IWriterStore _writers = null!;

    /// <summary>Makes changes fail without a commit, and the checks of a writer's epoch.</summary>
    public bool IsBroken { get; set; }

    /// <summary>Makes changes fail after their commit, as when the connection is lost before the acknowledgement.</summary>
    public bool LosesAnswers { get; set; }

    /// <summary>Changes begin when this task has completed.</summary>
    public Task Held { get; set; } = Task.CompletedTask;

    /// <summary>The number of changes that have begun.</summary>
    public int Changes { get; private set; }

    /// <summary>The newest epoch of each writer.</summary>
    public ConcurrentDictionary<string, WriterEpoch> Writers { get; } = new(StringComparer.Ordinal);

    /// <summary>The writers whose checks have failed.</summary>
    public ConcurrentBag<string> FailedChecks { get; } = [];

    public void Around(IMempoolStore store, IWriterStore writers) => (_store, _writers) = (store, writers);

    /// <summary>Loses transactions, as after a failover to a standby that had not received them.</summary>
    public Task Lose(params Hash256[] ids) => _store.Change(Writers["mempool"], new MempoolChange([], ids, []));

    public Task<IReadOnlyList<KeptTransaction>> ReadTransactions(long after, int count, CancellationToken cancellation = default) =>
        _store.ReadTransactions(after, count, cancellation);

    public Task<IReadOnlyList<UndoneBlock>> ReadUndone(int count, CancellationToken cancellation = default) =>
        _store.ReadUndone(count, cancellation);

    public async Task Change(WriterEpoch writer, MempoolChange change, CancellationToken cancellation = default)
    {
        Changes++;
        await Held;
        if (!IsBroken) await _store.Change(writer, change, cancellation);
        if (IsBroken || LosesAnswers) throw WentAway();
    }

    public async Task<WriterEpoch> TakeOver(string writer, CancellationToken cancellation = default) => Writers[writer] = await _writers.TakeOver(writer, cancellation);

    public Task Confirm(WriterEpoch writer, CancellationToken cancellation = default)
    {
        if (!IsBroken) return _writers.Confirm(writer, cancellation);
        FailedChecks.Add(writer.Name);
        throw WentAway();
    }

    private static ChainStoreException WentAway() => new("the database went away", isTransient: true, new IOException());
}
