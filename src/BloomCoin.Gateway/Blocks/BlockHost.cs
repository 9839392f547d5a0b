using System.Diagnostics;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Relay.Blocks;

namespace BloomCoin.Gateway.Blocks;

/// <summary>Connects the relay of blocks to the gateway's sessions and to the grains.</summary>
internal sealed class BlockHost(
    GatewayContext context, SessionRegistry sessions, PeerState<PeerBlocks> peers, SyncDownloads downloads, SiloConditions conditions)
    : IBlockHost
{
    public IEnumerable<BlockPeer> Peers => sessions.AllEstablished.Select(session => peers[session]);

    public IEnumerable<BlockPeer> KnownPeers => sessions.KnownEstablished.Select(session => peers[session]);

    public Task Redefined => context.Network.Redefined;

    public bool IsNodeSlow => conditions.IsNodeSlow;

    private IChainGrain Chain => field ??= context.Grains.GetGrain<IChainGrain>(0);

    private ISyncGrain Sync => field ??= context.Grains.GetGrain<ISyncGrain>(0);

    public BlockPeer? Find(Guid connection) => sessions.Find(connection) is { } session ? peers[session] : null;

    public bool IsRequestedBySync(Hash256 block) => downloads.Contains(block);

    public void ReportSoon() => sessions.SignalChange();

    public void ReportCaughtUp(BlockPeer peer) => sessions.SignalPresence(((PeerBlocks)peer).Session);

    public Task<int> ReportToSync(IEnumerable<SyncPeer> candidates) => context.Pushes.Report(
        declined => Sync.Announce(context.Sealer.CreateReport(context.Silo, candidates) with { Declined = declined }));

    /// <summary>
    /// Tells the sync that no peer of this gateway can be asked any more. If the call fails, the sync notices by its failing requests.
    /// </summary>
    public async Task Withdraw()
    {
        try
        {
            await Sync.Announce(new GatewayPeers(context.Silo, []) { IsDialling = true });
        }
        catch (Exception exception)
        {
            context.Log.HeartbeatFailed(exception);
        }
    }

    public async Task<AppendReport> Offer(BlockBatch block, Hash256 hash, BlockPeer source)
    {
        var connection = ((PeerBlocks)source).Session.Connection;
        using var span = Instrumentation.StartTrace("bloom.block.received", ActivityKind.Consumer);
        span?.SetTag("bloom.block", hash.ToString()).SetTag("network.peer.address", connection.Remote.Address.ToString());
        try
        {
            return await Chain.Offer(block, connection.Id);
        }
        catch (Exception exception)
        {
            span.Fail(exception);
            throw;
        }
    }

    public Task<ChainTip> ReadTip() => Chain.GetTip();

    public Task<HeaderRange> ReadHeader(int height) => context.Grains.GetChainSegment(height).GetHeaders(height, 1);
}
