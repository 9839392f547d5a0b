using BloomCoin.Ledger.Storage;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Grains.Chain;

/// <summary>Completes the history of addresses after an upgrade, in steps that the chain's grain runs. Not thread-safe.</summary>
internal sealed class HistoryCatchUp(ICoinStore coins, TimeProvider time, ILogger log)
{
    /// <summary>The time between two attempts to complete the history of addresses.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private long? _begun;

    /// <summary>Takes one step, and returns the time until the next.</summary>
    /// <remarks>Blocks are stored between two steps. The activation can end there too, and the next one continues.</remarks>
    public async Task<TimeSpan> Step(CancellationToken cancellation)
    {
        try
        {
            if (!await coins.ExtendHistory(cancellation))
            {
                if (_begun is null) log.HistoryStarted();
                _begun ??= time.GetTimestamp();
                return TimeSpan.Zero;
            }

            if (_begun is { } start) log.HistoryComplete(time.GetElapsedTime(start));
            _begun = null;
        }
        catch (Exception exception) when (!cancellation.IsCancellationRequested)
        {
            log.HistoryWaits(exception);
        }
        catch (OperationCanceledException)
        {
            // The silo is stopping. The next activation continues.
        }

        return Period;
    }
}
