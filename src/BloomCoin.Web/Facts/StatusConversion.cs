using BloomCoin.Abstractions;
using BloomCoin.Client;
using BloomCoin.Client.Facts;
using BloomCoin.Web.Live;

namespace BloomCoin.Web.Facts;

/// <summary>Reads and converts the state of a node.</summary>
internal static class StatusConversion
{
    extension(StatusFacts)
    {
        /// <summary>Queries the node.</summary>
        public static async Task<StatusFacts> Read(IBloomClient node, CancellationToken cancellation = default)
        {
            var (seen, waiting, gateways, silos) = (
                new NodePoll(node).Read(cancellation),
                node.Mempool.List(1, cancellation),
                node.Silos.ListGateways(cancellation),
                node.Silos.List(cancellation));
            await Task.WhenAll(seen, waiting, gateways, silos);
            return Convert(await seen, (await waiting).Count, await gateways, await silos);
        }
    }

    extension(GatewayFacts)
    {
        /// <summary>Converts the figures that a gateway reports.</summary>
        public static GatewayFacts Of(GatewayLoad load) =>
            new(load.Gateway, load.Inbound, load.Outbound, load.MessagesReceived, load.MessagesSent, load.BytesReceived, load.BytesSent);
    }

    extension(SiloFacts)
    {
        /// <summary>Converts the figures that a silo reports.</summary>
        public static SiloFacts Of(SiloView silo) => new(
            silo.Name, silo.Address, UtcTime.Format(silo.Started), silo.Activations, silo.Processor is { } part ? Math.Round(part, 4) : null, silo.Memory);
    }

    extension(SyncFacts)
    {
        public static SyncFacts Of(SyncStatus status) => new(status.IsRunning, status.Height, status.HeaderHeight, status.Peers, status.StoreFault, status.Source);
    }

    extension(PaceFacts)
    {
        public static PaceFacts Of(ChainPace pace) => new(pace.State.ToString().ToLowerInvariant(), pace.NextBlockBy is { } latest ? UtcTime.Format(latest) : null);
    }

    extension(MinerFacts)
    {
        public static MinerFacts Of(int number, MinerState state) => new(
            MinerName.Of(number),
            state.Height,
            state.Attempt,
            state.Round,
            Math.Round(state.Coherence, 6),
            Math.Round(state.MeanPhase, 6),
            state.Blocks,
            state.Merges)
        {
            WaitsFor = state.WaitsFor switch
            {
                SealWait.Payments => "a payment",
                SealWait.Turn => "the block of another sealer",
                SealWait.Votes => "the votes on the last block",
                SealWait.Spacing => "the time between two blocks",
                SealWait.Bloom => "a bloom",
                SealWait.OlderSealer => "a sealer whose turn comes first",
                SealWait.ParentDate => "the date of the last block",
                SealWait.Store => "the database",
                SealWait.Sync => "the blocks of other nodes",
                SealWait.Clock => "a correct clock",
                SealWait.Amendment => "the votes on an amendment",
                SealWait.Recovery => "the end of the sealer's pause",
                SealWait.Signer => "the agent of the sealer's key",
                _ => null,
            },
        };
    }

    private static StatusFacts Convert(NodeSnapshot node, int waiting, IReadOnlyList<GatewayLoad> gateways, IReadOnlyList<SiloView> silos) => new(
        node.Network,
        node.Tip.Height,
        node.Tip.Hash.ToString(),
        UtcTime.Format(node.TipTime),
        SyncFacts.Of(node.Sync),
        node.WorkingHeight,
        node.Merge?.Coherence,
        node.Merge?.Contributors ?? 0,
        [.. node.Miners.Select(miner => MinerFacts.Of(miner.Key, miner.Value))],
        waiting,
        [.. gateways.Select(gateway => GatewayFacts.Of(gateway))],
        [.. silos.Select(silo => SiloFacts.Of(silo))])
    {
        Pace = node.Pace is { } pace ? PaceFacts.Of(pace) : null,
        FinalBlock = node.End is { } end ? TipConversion.FinalBlockOf(end) : null,
    };
}
