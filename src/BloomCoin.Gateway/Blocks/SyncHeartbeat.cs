using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Blocks;

/// <summary>
/// Reports this gateway's peers to the sync and reads the tip: every two seconds, and at once when peers change. A tip whose push was
/// lost is therefore announced to peers within five seconds. They may have to build on it before there is another one (spec/networks 2.4).
/// </summary>
internal sealed class SyncHeartbeat(
    GatewayContext context, SessionRegistry sessions, PeerState<PeerBlocks> blocks, DirectFetch fetch, Action<TipNews> announce)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    /// <summary>How long the push of a tip may take. Peers that get the header before it would have to ask for the block.</summary>
    private static readonly TimeSpan PushTakes = TimeSpan.FromSeconds(1);

    private volatile bool _isWithdrawn;

    public async Task Run(CancellationToken stopping)
    {
        var tipRead = context.Time.GetTimestamp();
        while (!stopping.IsCancellationRequested && !_isWithdrawn)
        {
            try
            {
                var (isDialling, missesPeers, missesSeeds) = context.Reach();   // first, so that a peer that it counts is in the list
                var dialled = context.ListDialled();
                var peers = new GatewayPeers(context.Silo, [.. Candidates()])
                {
                    IsDialling = isDialling,
                    MissesPeers = missesPeers || missesSeeds,
                    HasConfiguredPeers = !missesPeers,
                    Dialled = dialled,
                    IsKeyShared = context.IsKeyShared,
                    IsClockAhead = context.IsClockAhead,
                    IsBlockRequested = context.IsBlockRequested(),
                };
                var headers = await context.Grains.GetGrain<ISyncGrain>(0).Announce(peers);
                var before = context.Tip.Current;
                var tip = await context.Grains.GetGrain<IChainGrain>(0).GetTip();
                context.Tip.Refresh(before, new KnownTip(tip.Height, tip.Hash), headers);
                if (before.Hash != tip.Hash) tipRead = context.Time.GetTimestamp();
                else if (!before.IsAnnounced && context.Time.GetElapsedTime(tipRead) >= PushTakes) await AnnounceMissed(before);
                await sessions.WaitForChange(Period, stopping);
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                return;
            }
            catch (Exception exception)
            {
                context.Log.HeartbeatFailed(exception);
                await Task.Delay(Period, context.Time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>
    /// Tells the sync that no peer of this gateway can be asked any more. If the call fails, the sync notices by its failing requests.
    /// </summary>
    public async Task Withdraw()
    {
        _isWithdrawn = true;
        try
        {
            await context.Grains.GetGrain<ISyncGrain>(0).Announce(new GatewayPeers(context.Silo, []) { IsDialling = true });
        }
        catch (Exception exception)
        {
            context.Log.HeartbeatFailed(exception);
        }
    }

    private async Task AnnounceMissed(KnownTip tip)
    {
        var header = await context.Grains.GetChainSegment(tip.Height).GetHeaders(tip.Height, 1);
        if (header.Count == 1 && BlockHeader.HashOf(header[0]) == tip.Hash && context.Tip.Current == tip)
            announce(new TipNews(header, null, null));
    }

    /// <summary>Returns the peers for the sync. Without news the oldest come first, because it asks each new one for headers.</summary>
    private IEnumerable<SyncPeer> Candidates()
    {
        var best = new PriorityQueue<PeerSession, (int, bool, uint, long)>();
        var fewOfEachKey = sessions.KnownEstablished.Where(session => HasBlocks(session) && session.Trust.Share is not null)
            .GroupBy(session => session.Trust.Share).SelectMany(same => same.OrderByDescending(Usefulness).Take(Bounds.SyncPeersPerKey));
        foreach (var session in fewOfEachKey.Concat(sessions.AllEstablished.Where(one => HasBlocks(one) && one.Trust.Share is null)))
        {
            var (news, age) = Usefulness(session);
            var rank = (-(int)session.Rank, session.Outbound, news, age);
            if (best.Count < GatewayPeers.Limit) best.Enqueue(session, rank);
            else best.EnqueueDequeue(session, rank);
        }

        return best.UnorderedItems.OrderByDescending(peer => peer.Priority).Select(peer => Report(peer.Element));

        static bool HasBlocks(PeerSession session) => session.Peer!.Services.HasFlag(NodeServices.Blocks);

        (uint News, long Age) Usefulness(PeerSession peer) => (HasNews(peer) ? peer.ClaimedHeight : 0, -peer.EstablishedAt!.Value);
    }

    private bool HasNews(PeerSession session) => context.Tip.Current is var tip && (session.ClaimedHeight > tip.Height
        || (session.ClaimedHeight == tip.Height && blocks.Find(session)?.Announced is { } announced && announced != tip.Hash));

    /// <summary>
    /// Reports a peer without its last announcement while the announced block is under way, because the sync would download it again.
    /// </summary>
    private SyncPeer Report(PeerSession session)
    {
        var (height, announced) = (session.ClaimedHeight, blocks.Find(session)?.Announced);
        if (announced is { } block && fetch.IsUnderWay(block)) (height, announced) = (Math.Min(height, (uint)context.Tip.Height), null);
        return new SyncPeer(session.Key, session.Connection.Id, height, announced, session.Rank.IsTrusted())
        {
            Node = session.IsIdentified ? session.Node : null,
            Name = session.Name,
            IsChosen = session.Rank.IsChosen(),
            OffersFastSync = session.OffersFastSync,
        };
    }
}
