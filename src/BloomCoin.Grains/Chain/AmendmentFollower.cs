using BloomCoin.Chain;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Grains.Chain;

/// <summary>Completes the definition of this silo by the amendments that the Chain grain adopts on another one.</summary>
internal sealed class AmendmentFollower(
    ChainParameters parameters, LocalChain local, IGrainFactory grains, TimeProvider time, ILogger<AmendmentFollower> log)
    : BackgroundService
{
    /// <summary>The least time between two calls that bring no proof, and between two looks at where the chain is.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            var redefined = parameters.Redefined;
            await (parameters.Definition?.HasVotes == true ? Follow(stoppingToken) : redefined)
                .WaitAsync(stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task Follow(CancellationToken stopping)
    {
        var pause = Task.Delay(Pause, time, stopping);
        if (local.Writer.Value is not null || !await TryAdopt()) await pause;
    }

    /// <summary>Waits for new proofs, and returns whether there were any.</summary>
    private async Task<bool> TryAdopt()
    {
        try
        {
            var proofs = await grains.GetGrain<IChainFeed>(0).WaitForProofs([.. parameters.Proofs.Select(proof => proof.Block)]);
            parameters.Adopt(proofs);
            return proofs.Length > 0;
        }
        catch (Exception exception)
        {
            log.AmendmentsNotFollowed(exception);
            return false;
        }
    }
}
