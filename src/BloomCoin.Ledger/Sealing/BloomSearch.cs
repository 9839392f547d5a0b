using System.Diagnostics.CodeAnalysis;
using BloomCoin.Abstractions;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Ledger.Sealing;

/// <summary>A miner's search for a bloom: runs the oscillators at their pace, shares their phases, and adopts merges.</summary>
/// <remarks>It goes on while only others may seal, because its phases help them.</remarks>
/// <param name="name">The miner's name.</param>
/// <param name="settings">The settings of all miners.</param>
/// <param name="host">Merges the phases.</param>
/// <param name="figures">The miner's counters.</param>
/// <param name="time">The clock.</param>
/// <param name="log">The log.</param>
internal sealed class BloomSearch(
    string name, MinerSettings settings, IMinerHost host, MinerFigures figures, TimeProvider time, ILogger log)
{
    /// <summary>The rounds of one step at full speed, a few milliseconds' worth.</summary>
    private const int HurriedRounds = 5_000;

    private readonly RoundPacer _pacer = new(settings.RoundsPerSecond, time);
    private readonly GossipClock _gossip = new(settings.GossipInterval, time);

    /// <summary>The newest merge that the miner has heard of. A fast block begins from it.</summary>
    private MergedPhases? _merged;

    /// <summary>Whether the oscillators have stood still since the last step. They do not catch up on that time.</summary>
    private bool _hasPaused;

    /// <summary>The work on the next block; null before the first one.</summary>
    public MiningRun? Run { get; private set; }

    /// <summary>The open gossip round, whose answer <see cref="AdoptMerge"/> takes; null if there is none.</summary>
    public Task<MergedPhases?>? Merging { get; private set; }

    /// <summary>The number of merges that it has adopted.</summary>
    public long Merges { get; private set; }

    /// <summary>The time until its next step: the next rounds, or after the bloom the next gossip round.</summary>
    public TimeSpan Pause => Run is { IsBloomed: true } ? _gossip.UntilDue : _pacer.Pause;

    /// <summary>Begins the search for a new height.</summary>
    /// <param name="next">The block.</param>
    /// <param name="firstAttempt">The index of its first nonce.</param>
    /// <param name="followsOwnBlock">Whether the miner has just sealed a block. The time to store that counts for this one.</param>
    [MemberNotNull(nameof(Run))]
    public void Begin(BlockTemplate next, int firstAttempt, bool followsOwnBlock)
    {
        var last = Run;
        Run = new MiningRun(next, settings.Profile, time.GetUtcNow(), firstAttempt);
        if (next.KeepsPhases && last is not null)
        {
            Run.Continue(last);
            Adopt(_merged);
        }

        (_hasPaused, _merged, Merging) = (last is { IsBloomed: true } && !followsOwnBlock, null, null);
    }

    public void End() => Run = null;

    /// <summary>Runs the rounds that are due, until the bloom.</summary>
    public async ValueTask Advance(BloomPace pace)
    {
        var (run, due) = (Run!, _pacer.Due());
        if (_hasPaused) (due, _hasPaused) = (Math.Min(due, _pacer.PerTick), false);
        if (run.IsBloomed) return;

        var (before, rounds) = (run.Rounds, pace == BloomPace.Usual ? due : Math.Max(due, HurriedRounds));
        run.Retarget(time.GetUtcNow(), isLate: pace == BloomPace.Late);
        if (_pacer.IsPaced ? run.Advance(rounds) : await Task.Run(() => run.Advance(rounds))) figures.Bloomed();
        figures.Ran(run.Rounds - before, run.Oscillators.R);
    }

    /// <summary>Starts a gossip round if one is due. Nothing waits for its answer.</summary>
    public void Share()
    {
        if (_gossip.IsDue(Run!.Template.Height, Run.Oscillators.R)) Merging ??= Contribute(Run);
    }

    /// <summary>Adopts the answer of the gossip round, if that has come.</summary>
    public void AdoptMerge()
    {
        if (Merging is not { IsCompleted: true } answered) return;
        Merging = null;
        var merged = answered.GetAwaiter().GetResult();
        if (merged?.Contributors >= (_merged?.Contributors ?? 0)) _merged = merged;   // news can overtake the answer
        Adopt(merged);
    }

    /// <summary>Notes a new merge, and makes a gossip round due unless the miner has shared the bloom of a fast block.</summary>
    public void OnMerged(MergedPhases merged)
    {
        if (merged.Height != Run?.Template.Height) return;
        _merged = merged;
        if (Run is not { Template.HasFastBlocks: true, IsBloomed: true }) _gossip.Hurry();
    }

    /// <summary>Contributes the phases, and returns their merge with those of the peers; null if that fails (spec/chain 9).</summary>
    private async Task<MergedPhases?> Contribute(MiningRun run)
    {
        try
        {
            return await host.Contribute(run.Template.Height, name, (float)run.Oscillators.R, run.Quantize());
        }
        catch (Exception exception)
        {
            log.MinesWithoutPhases(name, exception.Message);
            return null;
        }
    }

    private void Adopt(MergedPhases? merged)
    {
        if (merged is not { Contributors: > 1 } || !Run!.Adopt(merged.Quantized)) return;
        Merges++;
        figures.Merged();
    }
}

/// <summary>How the oscillators run.</summary>
internal enum BloomPace
{
    /// <summary>At the configured rounds per second.</summary>
    Usual,

    /// <summary>As fast as the processor allows, as for a fast block.</summary>
    FullSpeed,

    /// <summary>At full speed, and with the coupling of the easiest difficulty.</summary>
    Late,
}
