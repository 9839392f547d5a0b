using BloomCoin.Web.Api;

namespace BloomCoin.Web.Limits;

/// <summary>
/// Limits the long requests that are open at the same time, in total and for each address, so that one client cannot exclude all others.
/// All streams of events share the instance of the services; backups and waits for finality have smaller ones.
/// </summary>
internal sealed class OpenStreams(int total, int perCaller)
{
    /// <summary>The bytes that the web server buffers for a connection. With its defaults, 10 000 streams could take 11 GB.</summary>
    public const int MaxUnread = 16 * 1024, MaxUnsent = 16 * 1024;

    private readonly Lock _lock = new();

    /// <summary>The number of open requests by client, without zeros.</summary>
    private readonly Dictionary<CallerAccount, int> _open = [];
    private int _count;

    /// <summary>Counts a request until its response is complete. Returns an error if a limit is reached.</summary>
    public ProblemHttpResult? Enter(HttpContext context)
    {
        var caller = CallerAccount.Of(context);
        lock (_lock)
        {
            var own = _open.GetValueOrDefault(caller);
            if (_count == total || own == perCaller)
            {
                return Problem.Busy(
                    context, $"too many open requests of this kind: the limit is {perCaller} per address and {total} in total");
            }

            _open[caller] = own + 1;
            _count++;
        }

        context.Response.OnCompleted(() =>
        {
            Leave(caller);
            return Task.CompletedTask;
        });
        return null;
    }

    private void Leave(CallerAccount caller)
    {
        lock (_lock)
        {
            if (--_open[caller] == 0) _open.Remove(caller);
            _count--;
        }
    }
}
