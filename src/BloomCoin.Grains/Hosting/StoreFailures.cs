using System.Collections.Concurrent;
using BloomCoin.Abstractions;
using BloomCoin.Ledger.Storage;
using BloomCoin.Peering;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Grains.Hosting;

/// <summary>Converts exceptions of the store to those of the grain interfaces, because clients do not have the store's classes.</summary>
internal sealed class StoreFailures(TimeProvider time, ILogger<StoreFailures> log) : IIncomingGrainCallFilter
{
    /// <summary>For each method. While the database is slow or down, thousands of calls fail for the same reason.</summary>
    private readonly ConcurrentDictionary<string, OncePerMinute> _logged = new(StringComparer.Ordinal);

    public async Task Invoke(IIncomingGrainCallContext context)
    {
        try
        {
            await context.Invoke();
        }
        catch (SupersededException exception)
        {
            WriterFence.End(context.TargetContext, exception, log);
            throw Lost(exception);
        }
        catch (StorageException exception)
        {
            throw Report($"{context.InterfaceName}.{context.MethodName}", exception);
        }
    }

    /// <summary>Logs that a call has failed, and returns the exception for its caller.</summary>
    public StoreUnavailableException Report(string call, StorageException exception)
    {
        if (_logged.GetOrAdd(call, new OncePerMinute(time)).TryTake()) log.StoreFailed(call, exception.Message);
        return Unavailable(exception);
    }

    /// <summary>Converts the exceptions of an activation, which does not pass through the call filter.</summary>
    public static async Task Translated(Func<Task> activation)
    {
        try
        {
            await activation();
        }
        catch (StorageException exception)
        {
            throw Unavailable(exception);
        }
    }

    /// <summary>Callers repeat a call after this exception, and then reach the newer activation.</summary>
    private static SiloUnavailableException Lost(SupersededException exception) => new(exception.Message);

    /// <summary>Creates the exception without an inner one, which would be serialized too and whose class the callers do not have.</summary>
    private static StoreUnavailableException Unavailable(StorageException exception) => new(exception.Message);
}
