using BloomCoin.Abstractions;

namespace BloomCoin.Grains.Phases;

/// <summary>
/// Collects the last merge of each height while readers wait. They share each look at the chain, and nothing runs without them. Not
/// thread-safe: it needs the scheduler of a grain.
/// </summary>
/// <param name="readTip">Returns the height of the tip.</param>
/// <param name="describe">Returns the phases of a height; null if there are none.</param>
/// <param name="time">The clock.</param>
internal sealed class MergeLog(Func<Task<int>> readTip, Func<int, Task<PhaseRound?>> describe, TimeProvider time)
{
    /// <summary>
    /// The time between reading the tip and reading the merges up to it. Gateways collect phases for up to 100 ms, so a fast block can
    /// arrive before the phases of the other sealers.
    /// </summary>
    public static readonly TimeSpan Settling = TimeSpan.FromMilliseconds(250);

    private readonly List<PhaseRound> _merges = [];

    /// <summary>The height up to which the merges were read.</summary>
    private int _height;

    private Task _look = Task.CompletedTask;
    private int _waiting;

    /// <summary>Ends all waits, because a silo that stops waits for its open calls.</summary>
    public CancellationToken Stopping { get; init; }

    /// <inheritdoc cref="IMergeLogGrain.Read"/>
    public async Task<PhaseRound[]> Read(int after)
    {
        if (!HasAfter(after)) await WaitForMerge(after);
        return [.. _merges.Where(round => round.Merged.Height > after)];
    }

    private bool HasAfter(int height) => _merges is [.., var last] && last.Merged.Height > height;

    private async Task WaitForMerge(int after)
    {
        if (_waiting == IMergeLogGrain.MaxWaiting) throw new LimitExceededException($"{_waiting} readers wait for a merge");
        _waiting++;
        try
        {
            for (var began = time.GetTimestamp(); !HasAfter(after) && time.GetElapsedTime(began) < IMergeLogGrain.LongestWait;)
                await (_look.IsCompleted ? _look = Look() : _look);
        }
        finally
        {
            _waiting--;
        }
    }

    /// <summary>Adds the merges up to the tip. After a failure nothing is added, so the next look asks for the same heights.</summary>
    private async Task Look()
    {
        var tip = await readTip();
        await Task.Delay(Settling, time, Stopping);
        var first = Math.Max(_height, tip - IMergeLogGrain.Heights) + 1;
        var rounds = await Task.WhenAll(Enumerable.Range(first, Math.Max(0, tip - first + 1)).Select(describe));
        _merges.RemoveAll(round => round.Merged.Height <= tip - IMergeLogGrain.Heights || round.Merged.Height > tip);
        _merges.AddRange(rounds.OfType<PhaseRound>().Where(round => round.Merged.Contributors > 0).Select(WithoutStrangers));
        _height = tip;
    }

    private static PhaseRound WithoutStrangers(PhaseRound round) =>
        (round with { Contributors = Array.FindAll(round.Contributors, one => one.IsTrusted) }).WithPhasesFrom([round]);
}
