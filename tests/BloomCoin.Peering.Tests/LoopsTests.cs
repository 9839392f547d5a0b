namespace BloomCoin.Peering.Tests;

public sealed class LoopsTests
{
    private static readonly CancellationToken Stopped = new(canceled: true);

    private readonly TaskCompletionSource _other = new();

    [Fact]
    public Task A_failure_is_reported_while_other_loops_run() => Assert.ThrowsAsync<FormatException>(
        () => Loops.Join([_other.Task, Task.CompletedTask, Task.FromException(new FormatException())], CancellationToken.None));

    [Fact]   // such as by the time limit of a call
    public Task A_loop_that_is_cancelled_before_the_stop_has_failed() => Assert.ThrowsAsync<InvalidOperationException>(
        () => Loops.Join([_other.Task, Task.FromCanceled(Stopped)], CancellationToken.None));

    [Fact]
    public async Task A_stop_waits_for_all_loops()
    {
        var joined = Loops.Join([_other.Task, Task.FromCanceled(Stopped)], Stopped);
        Assert.False(joined.IsCompleted);
        _other.SetResult();
        await joined;
    }
}
