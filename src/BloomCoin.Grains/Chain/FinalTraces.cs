using System.Diagnostics;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Pool;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Grains.Chain;

/// <summary>Tells the traces of payments when their blocks are final. Makes no call while no traced payment is in an open block.</summary>
/// <remarks>Runs in the Mempool grain, which hears nothing of votes, and may be on another silo than the chain.</remarks>
internal sealed partial class FinalTraces(PaymentTraces traces, IGrainFactory grains, ILogger log)
{
    private Task _following = Task.CompletedTask;

    /// <summary>Starts to follow the chain if a trace waits. Call it after each block.</summary>
    public void Wake(CancellationToken stopping)
    {
        if (_following.IsCompleted && traces.Unsettled is not null) _following = Follow(stopping);
    }

    private async Task Follow(CancellationToken stopping)
    {
        // These calls do not belong to the trace of the block that has started them.
        Activity.Current = null;
        RequestContext.Clear();
        try
        {
            var events = grains.GetGrain<IEventLogGrain>(IEventLogGrain.Key);
            var page = await events.Read(after: null, max: 1);
            while (traces.Unsettled is var (txid, block) && !stopping.IsCancellationRequested)
            {
                var found = await grains.GetGrain<ILedgerGrain>(0).FindTransaction(txid);
                var isUndone = found is null || BlockHeader.HashOf(found.Header) != block;
                if (isUndone || found!.Confirmations.CountsAsFinal())
                {
                    traces.Settle(block, isFinal: !isUndone);
                    continue;
                }

                do page = await events.Read(page.End, IEventLogGrain.Capacity);
                while (page.Events.Length > 0 && !page.Events.Any(what => what is TipMoved or EventsMissed));
                if (page.IsCrowded) return;   // the log lets no further reader wait, so the next block continues
            }
        }
        catch (Exception failure)
        {
            LogInterrupted(log, failure);
        }
    }

    [LoggerMessage(2175, LogLevel.Debug, "The traces of payments wait for the next block, because a call has failed")]
    private static partial void LogInterrupted(ILogger log, Exception failure);
}
