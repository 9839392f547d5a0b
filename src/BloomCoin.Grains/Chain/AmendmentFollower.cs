using BloomCoin.Chain;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Serialization;

namespace BloomCoin.Grains.Chain;

/// <summary>Completes the definition of this silo by the amendments that the Chain grain adopts on another one.</summary>
internal sealed class AmendmentFollower(
    ChainParameters parameters, LocalChain local, IGrainFactory grains, IClusterMembershipService cluster, TimeProvider time,
    ILogger<AmendmentFollower> log) : BackgroundService
{
    /// <summary>The pause after a failed call, and between two looks at whether the chain has left this silo.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>The longest pause after a silo of an earlier version has refused the call. It logs each one.</summary>
    private static readonly TimeSpan PauseAfterRefusal = TimeSpan.FromMinutes(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            var redefined = parameters.Redefined;
            var next = parameters.Definition?.HasVotes != true ? redefined
                : local.Writer.Value is not null ? Task.Delay(Pause, time, stoppingToken)
                : Follow(stoppingToken);
            await next.WaitAsync(stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task Follow(CancellationToken stopping)
    {
        var (silos, start) = (cluster.CurrentSnapshot.Version, time.GetTimestamp());
        try
        {
            var proofs = await grains.GetGrain<IChainFeed>(0).WaitForProofs([.. parameters.Proofs.Select(proof => proof.Block)]);
            parameters.Adopt(proofs);

            // A silo that is stopping answers at once.
            if (proofs.Length == 0 && Pause - time.GetElapsedTime(start) is { Ticks: > 0 } rest) await Task.Delay(rest, time, stopping);
        }
        catch (Exception exception) when (!stopping.IsCancellationRequested)
        {
            log.AmendmentsNotFollowed(exception);

            // The chain leaves an earlier version only when a silo stops.
            do await Task.Delay(Pause, time, stopping);
            while (exception is SerializerException
                && cluster.CurrentSnapshot.Version == silos && time.GetElapsedTime(start) < PauseAfterRefusal);
        }
    }
}
