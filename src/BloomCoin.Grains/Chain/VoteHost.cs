using BloomCoin.Abstractions;
using BloomCoin.Chain.Finality;
using BloomCoin.Grains.Events;
using BloomCoin.Grains.Health;
using BloomCoin.Grains.Hosting;
using BloomCoin.Grains.Sync;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Votes;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Grains.Chain;

/// <summary>
/// Connects finality to the cluster: its news go to the gateways, the miners, the sync and the event log. Each activation of the Chain
/// grain has one.
/// </summary>
internal sealed class VoteHost(
    IGrainFactory grains, GatewayClient gateways, EventPublisher events, FinalityMetrics metrics, TimeProvider time,
    ILogger<ChainGrain> log)
    : IVoteHost
{
    /// <summary>
    /// The time between two steps without a vote or a block, by which a new definition and the end of a wait are noticed.
    /// </summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    /// <summary>The same while a sealer tries its peers at its first start, which delays the first block of a network.</summary>
    private static readonly TimeSpan StartPeriod = TimeSpan.FromMilliseconds(100);

    /// <summary>The pause after a question to the sync. With the wait for the next tick, it matches the gateways' reports.</summary>
    private static readonly TimeSpan NewsPause = TimeSpan.FromSeconds(1.5);

    private ChainWriter _writer = null!;
    private ChainWatch _watch = null!;

    /// <summary>The last question to the sync of a sealer that does not wait.</summary>
    private Task _listening = Task.CompletedTask;

    private ChainVotes Votes => _writer.Votes!;

    /// <summary>Begins to report on a writer that has this host.</summary>
    public IDisposable Attach(ChainWriter writer, ChainWatch watch)
    {
        (_writer, _watch) = (writer, watch);
        return metrics.Show(writer);
    }

    /// <summary>The time until the next <see cref="Tick"/>.</summary>
    public TimeSpan UntilTick =>
        Votes.State.Wait is { Cause: WaitCause.NewKey } wait && time.GetUtcNow() - wait.Since < SealerWait.ClockMargin
            ? StartPeriod
            : Period;

    public async Task Tick()
    {
        var isWaiting = Votes is { Key: not null, State.Wait: not null };
        Votes.Peers = isWaiting ? await ReadContact() : PeerContact.Trying;
        if (!isWaiting && Votes.Key is not null && _listening.IsCompleted) _listening = Listen();
        await _writer.Settle();
        FetchWanted();
        await Votes.Evidence.Save();
    }

    public void Send(VoteNews news) => gateways.PushVotes(news);

    public void OnStep(FinalityChange change)
    {
        var (before, after, tip) = (change.Before, change.After, change.Tip);
        if (after.Final != before.Final || change.SealingChanged) grains.GetGrain<IMempoolGrain>(0).OnTip().Ignore();   // wakes the miners
        if (after.Final != before.Final)
        {
            events.Publish(
                new TipMoved(tip.Height, tip.Hash, Added: 0, Undone: 0, _writer.TipTransactions) { FinalHeight = after.Final.Height });
            if (after.Final.Hash == tip.Hash) metrics.RecordDelay(time.GetElapsedTime(_writer.TipSince));
            log.BlockFinal(after.Final.Height, after.Final.Hash);
        }

        FetchWanted();
        Report(change);
    }

    private void Report(FinalityChange change)
    {
        var (before, after) = (change.Before, change.After);
        if (after.Wait is { Cause: not WaitCause.NewKey } wait && wait != before.Wait) log.SealerWaits(wait.Cause);
        if (after.Wait is null && before.Wait is { Cause: not WaitCause.NewKey }) log.SealerGoesOn();
        if (after.Contradiction is { Theirs.Ballot: var theirs } seen && theirs != before.Contradiction?.Theirs.Ballot)
            log.FinalContradicted(theirs.Height, theirs.Block, string.Join(", ", seen.FindCommonKeys()));
        if (change.StaysFinal is not null) log.VotesRestarted(after.Used[0].From);
        if (change.Undone is var (from, to)) log.FinalUndone(from, to);
        _watch.Take(change);
    }

    /// <summary>Tells the sync of a block for which there is a quorum, and which the chain lacks.</summary>
    private void FetchWanted()
    {
        if (Votes.Wanted is { } wanted) grains.GetGrain<ISyncFeed>(0).Fetch(wanted.Height, wanted.Hash).Ignore();
    }

    /// <summary>Gets the news for the next step. The steps do not wait for it, because the sync may be on a silo that has failed.</summary>
    private async Task Listen()
    {
        try
        {
            Hear(await grains.GetGrain<ISyncFeed>(0).GetNews());
        }
        catch (Exception)
        {
            // The sync logs its own failures. Without it nothing is downloaded, and the next tick asks again.
            Votes.News = Votes.News with { IsBehind = false, IsClockAhead = false, IsBlockRequested = false };
        }

        await Task.Delay(NewsPause, time);
    }

    private void Hear(SyncStatus sync) => Votes.News = new PeerNews
    {
        Examined = sync.Examined ?? [],
        IsBehind = sync.IsBehind,
        IsClockAhead = sync.IsClockAhead,
        IsKeyShared = sync.IsKeyShared,
        IsBlockRequested = sync.IsBlockRequested,
    };

    private async Task<PeerContact> ReadContact()
    {
        var sync = await grains.GetGrain<ISyncGrain>(0).GetStatus();
        Hear(sync);
        if (!sync.HasTriedPeers) return PeerContact.Trying;
        if (!sync.HasAllChains) return PeerContact.Partial;
        if (sync.Peers > 0) return PeerContact.Complete;
        var known = await grains.GetGrain<IAddressBookGrain>(IAddressBookGrain.Key).GetStatistics();
        return known.Tried + known.New > 0 ? PeerContact.Partial : PeerContact.Complete;
    }
}
