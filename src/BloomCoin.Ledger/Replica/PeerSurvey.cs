using BloomCoin.Abstractions;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Votes;

namespace BloomCoin.Ledger.Replica;

/// <summary>Tells a sealer's votes what the sync knows of the peers. No step waits for that: the sync's silo may have failed.</summary>
internal sealed class PeerSurvey(Voting voting, IReplicaHost host, TimeProvider time)
{
    private PeerNews _news = PeerNews.None;

    /// <summary>The time until the next run. Gateways report every two seconds, but a wait delays blocks, most of all the first.</summary>
    public TimeSpan Pause => TimeSpan.FromSeconds(voting.Votes.State.Wait switch
    {
        null => 2,
        { Cause: WaitCause.NewKey } wait when time.GetUtcNow() - wait.Since < SealerWait.ClockMargin => 0.1,
        _ => 1,
    });

    public async Task Run()
    {
        var (network, wait) = (voting.Network, voting.Votes.State.Wait);
        try
        {
            var sync = await host.ReadSync();
            _news = new PeerNews
            {
                Contact = wait is null ? PeerContact.Trying : await JudgeContact(sync),
                AskedUnder = (network, wait),
                Examined = sync.Examined ?? [],
                HasConfiguredPeers = sync.HasConfiguredPeers,
                IsBehind = sync.IsBehind,
                IsClockAhead = sync.IsClockAhead,
                IsKeyShared = sync.IsKeyShared,
                IsBlockRequested = sync.IsBlockRequested,
            };
        }
        catch (Exception) when (wait is null)
        {
            // The sync logs its own failures. Without it nothing is downloaded, and the next run asks again.
            _news = new PeerNews { Examined = _news.Examined, IsKeyShared = _news.IsKeyShared };
        }

        await voting.ReportPeers(_news);
    }

    private async Task<PeerContact> JudgeContact(SyncStatus sync) =>
        !sync.HasTriedPeers ? PeerContact.Trying
        : sync.HasAllChains && (sync.Peers > 0 || !await host.HasAddresses()) ? PeerContact.Complete
        : PeerContact.Partial;
}
