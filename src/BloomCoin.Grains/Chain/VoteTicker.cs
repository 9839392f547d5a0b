using BloomCoin.Abstractions;
using BloomCoin.Chain.Finality;
using BloomCoin.Grains.Sync;
using BloomCoin.Ledger.Votes;

namespace BloomCoin.Grains.Chain;

/// <summary>Takes the steps of finality that no vote and no block causes, with the sync's news of the peers.</summary>
internal sealed class VoteTicker(Voting voting, IGrainFactory grains, TimeProvider time)
{
    /// <summary>
    /// The time between two steps without a vote or a block, by which a new definition and the end of a wait are noticed.
    /// </summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    /// <summary>The same while a sealer tries its peers at its first start, which delays the first block of a network.</summary>
    private static readonly TimeSpan StartPeriod = TimeSpan.FromMilliseconds(100);

    /// <summary>The pause after a question to the sync. With the wait for the next tick, it matches the gateways' reports.</summary>
    private static readonly TimeSpan NewsPause = TimeSpan.FromSeconds(1.5);

    /// <summary>The last question to the sync of a sealer that does not wait.</summary>
    private Task _listening = Task.CompletedTask;

    private ChainVotes Votes => voting.Votes;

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
        await voting.Writer.Settle();
        if (Votes.Voter.Wanted is { } wanted) grains.GetGrain<ISyncFeed>(0).Fetch(wanted.Height, wanted.Hash).Ignore();
        await Votes.Evidence.Save();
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
