using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Grains.Events;
using BloomCoin.Grains.Hosting;
using BloomCoin.Grains.Sync;
using BloomCoin.Ledger.Votes;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Grains.Chain;

/// <summary>Passes the news of finality to the gateways, the miners, the sync and the event log. It neither waits nor fails.</summary>
internal sealed class VotePublisher(
    IGrainFactory grains, GatewayClient gateways, EventPublisher events, FinalityMetrics metrics, TimeProvider time,
    ChainParameters parameters, ILogger<ChainGrain> log)
{
    public void Publish(FinalityNews news)
    {
        if (news.Votes is { } votes) gateways.PushVotes(votes);
        if (news.Change is not var (before, after, tip, _, sealingChanged)) return;
        if (after.Final != before.Final || sealingChanged) grains.GetGrain<IMempoolGrain>(0).OnTip().Ignore();   // wakes the miners
        if (after.Final != before.Final)
        {
            events.Publish(
                new TipMoved(tip.Height, tip.Hash, Added: 0, Undone: 0, news.Change.TipTransactions) { FinalHeight = after.Final.Height });
            if (after.Final.Hash == tip.Hash) metrics.RecordDelay(time.GetElapsedTime(news.Change.TipSince));
            log.BlockFinal(after.Final.Height, after.Final.Hash);
        }

        if (news.Change.Adopted is not null) grains.GetGrain<ISyncFeed>(0).Reconsider().Ignore();   // it may have refused later blocks
        if (news.Change.Wanted is { } wanted) grains.GetGrain<ISyncFeed>(0).Fetch(wanted.Height, wanted.Hash).Ignore();
        Log(news.Change);
    }

    private void Log(FinalityChange change)
    {
        var (before, after) = (change.Before, change.After);
        if (after.Wait is { Cause: not WaitCause.NewKey } wait && wait != before.Wait) log.SealerWaits(wait.Cause);
        if (after.Wait is null && before.Wait is { Cause: not WaitCause.NewKey }) log.SealerGoesOn();
        if (after.Contradiction is { Theirs.Ballot: var theirs } seen && theirs != before.Contradiction?.Theirs.Ballot)
            log.FinalContradicted(theirs.Height, theirs.Block, string.Join(", ", seen.FindCommonKeys()));
        if (change.Adopted is { } proof) log.AmendmentAdopted(proof.Amendment.Id, proof.Height + 1);
        else if (change.StaysFinal is not null && !parameters.Proofs.Any(earlier => earlier.Height + 1 == after.Used[0].From))
            log.VotesRestarted(after.Used[0].From);   // a node that joins reaches a stop block after it has adopted its amendment
        if (change.Undone is var (from, to)) log.FinalUndone(from, to);
    }
}
