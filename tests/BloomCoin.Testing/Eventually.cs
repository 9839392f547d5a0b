using System.Data.Common;
using System.Net.Sockets;

namespace BloomCoin.Testing;

/// <summary>
/// Waits for results that another process or task produces. A check that fails because its server is starting, moving or busy counts as
/// "not yet". Any other exception ends the wait at once.
/// </summary>
public static class Eventually
{
    /// <summary>The time after which a wait counts as a hang. It says nothing about how quick the product must be.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    /// <summary>The shortest and the longest pause between two checks.</summary>
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(5), LongestPause = TimeSpan.FromMilliseconds(250);

    /// <inheritdoc cref="True(string, Func{Task{bool}})"/>
    public static Task True(string what, Func<bool> condition) => True(what, () => Task.FromResult(condition()));

    /// <summary>Waits until a condition holds. An assertion inside the condition must hold at every check.</summary>
    public static Task True(string what, Func<Task<bool>> condition) => True(what, LongestPause, condition);

    /// <summary>The same for a condition that moves a fake clock by a step. No pause is longer, so that the clock keeps its pace.</summary>
    public static Task True(string what, TimeSpan step, Func<Task<bool>> condition) => Poll(what, step, condition, IsTransient);

    /// <inheritdoc cref="Passes(Func{Task})"/>
    public static Task Passes(Action assertions) => Passes(() =>
    {
        assertions();
        return Task.CompletedTask;
    });

    /// <summary>Waits until all assertions pass in one run. After a hang, the test fails with the assertion that failed last.</summary>
    public static Task Passes(Func<Task> assertions) => Passes(LongestPause, assertions);

    /// <summary>The same for assertions that move a fake clock by a step.</summary>
    public static Task Passes(TimeSpan step, Func<Task> assertions)
    {
        return Poll("the assertions pass", step, Check, failure => IsAssertion(failure) || IsTransient(failure));

        async Task<bool> Check()
        {
            await assertions();
            return true;
        }
    }

    private static async Task Poll(string what, TimeSpan step, Func<Task<bool>> check, Predicate<Exception> meansNotYet)
    {
        var time = TimeProvider.System;
        var start = time.GetTimestamp();
        while (true)
        {
            var checkStart = time.GetTimestamp();
            Exception? failure = null;
            try
            {
                if (await check().WaitAsync(Limit, time)) return;
            }
            catch (Exception exception) when (meansNotYet(exception))
            {
                failure = exception;
            }

            var waited = time.GetElapsedTime(start);
            if (waited >= Limit)
                throw new TimeoutException($"not true within {Limit}: {what}{(failure is null ? "" : $": {failure.Message}")}", failure);

            // Costly checks and long waits get longer pauses, so that the checks leave the processor to the work that they wait for.
            var pause = Math.Min(step.Ticks, Math.Max(time.GetElapsedTime(checkStart).Ticks, waited.Ticks / 20));
            await Task.Delay(TimeSpan.FromTicks(Math.Clamp(pause, ShortestPause.Ticks, LongestPause.Ticks)), time);
        }
    }

    // The benchmarks use this class too, so it knows the exceptions of xunit and Orleans only by name.
    private static bool IsAssertion(Exception failure) => failure.GetType().GetInterface("IAssertionException") is not null;

    private static bool IsTransient(Exception failure) =>
        failure is TimeoutException or HttpRequestException or IOException or SocketException or DbException { IsTransient: true }
        || failure.GetType().Name is "SiloUnavailableException" or "OrleansMessageRejectionException" or "ConnectionFailedException"
        || (failure.InnerException is { } cause && IsTransient(cause));
}
