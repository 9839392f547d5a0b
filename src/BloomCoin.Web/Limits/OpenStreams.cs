using System.Runtime.InteropServices;
using BloomCoin.Abstractions;
using BloomCoin.Web.Api;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Web.Limits;

/// <summary>Limits the requests that stay open, in total and for each caller, so that no caller excludes all others. Thread-safe.</summary>
/// <remarks>
/// All streams of events share the instance of the services. Backups, waits for finality and the waits of Orleans clients have their own.
/// </remarks>
public sealed class OpenStreams(int total, int perCaller)
{
    /// <summary>The bytes that the web server buffers for a connection. With its defaults, 10 000 streams could take 11 GB.</summary>
    public const int MaxUnread = 16 * 1024, MaxUnsent = 16 * 1024;

    /// <summary>The percentage of the places that only callers with a token get, if the node has a token.</summary>
    public const int PercentForTokens = 10;

    private readonly Lock _lock = new();

    /// <summary>The number of open requests by caller, without zeros.</summary>
    private readonly Dictionary<object, int> _open = [];

    /// <summary>Rounded up, so that a small limit has such a place too. A single place is for everybody.</summary>
    private readonly int _forTokens = Math.Min(total - 1, ((total * PercentForTokens) + 99) / 100);

    private int _count;

    /// <summary>Counts a call of an Orleans client while it waits.</summary>
    /// <exception cref="LimitExceededException">Too many calls wait. The client repeats the call after a pause.</exception>
    public async Task Run(GrainId client, Func<Task> wait)
    {
        if (TryEnter(client, reserved: 0) is { } refusal) throw new LimitExceededException(refusal);
        try
        {
            await wait();
        }
        finally
        {
            Count(client, -1);
        }
    }

    /// <summary>Counts a request until its response is complete. Returns an error if a limit is reached.</summary>
    internal ProblemHttpResult? Enter(HttpContext context)
    {
        var caller = new RequestCaller(context);
        var yields = caller.Token is null && context.RequestServices.GetRequiredService<AccessTokens>().AnyHas(Right.Read);
        if (TryEnter(caller, yields ? _forTokens : 0) is { } refusal) return Problem.Busy(context, refusal);
        context.Response.OnCompleted(() =>
        {
            Count(caller, -1);
            return Task.CompletedTask;
        });
        return null;
    }

    /// <summary>Takes a place unless only the reserved ones are free, and returns null; or else returns why not.</summary>
    private string? TryEnter(object caller, int reserved)
    {
        using var locked = _lock.EnterScope();
        if (_count >= total - reserved || _open.GetValueOrDefault(caller) == perCaller)
        {
            return $"too many open requests of this kind: the limit is {perCaller} per caller and {total} in total"
                + (reserved > 0 ? $", of which {reserved} need a token" : "");
        }

        Count(caller, 1);
        return null;
    }

    private void Count(object caller, int change)
    {
        using var locked = _lock.EnterScope();
        _count += change;
        if ((CollectionsMarshal.GetValueRefOrAddDefault(_open, caller, out _) += change) == 0) _open.Remove(caller);
    }
}
