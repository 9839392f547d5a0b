using System.Runtime.InteropServices;

namespace BloomCoin.Grains.Waiting;

/// <summary>Limits the calls of Orleans clients that wait on this silo, so that they leave room for other calls. Thread-safe.</summary>
internal sealed class ClientWaits
{
    /// <summary>The most waits, in all and of one client. They take half of what <see cref="Access.OpenCalls"/> allows.</summary>
    public const int Limit = 16_000, LimitPerClient = 8_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<GrainId, int> _open = [];
    private int _count;

    /// <exception cref="LimitExceededException">Too many calls wait. The client repeats the call after a pause.</exception>
    public async Task Run(GrainId client, Func<Task> wait)
    {
        lock (_lock)
        {
            if (_count == Limit || _open.GetValueOrDefault(client) == LimitPerClient)
                throw new LimitExceededException($"too many calls wait: the limit is {LimitPerClient} per client and {Limit} in total");
            Count(client, 1);
        }

        try
        {
            await wait();
        }
        finally
        {
            lock (_lock) Count(client, -1);
        }
    }

    private void Count(GrainId client, int change)
    {
        _count += change;
        if ((CollectionsMarshal.GetValueRefOrAddDefault(_open, client, out _) += change) == 0) _open.Remove(client);
    }
}
