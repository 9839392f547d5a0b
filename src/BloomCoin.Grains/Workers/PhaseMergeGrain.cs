using BloomCoin.Abstractions;
using BloomCoin.Grains.Phases;
using BloomCoin.Phases;
using Orleans.Concurrency;

namespace BloomCoin.Grains.Workers;

/// <inheritdoc cref="IPhaseMergeGrain"/>
[StatelessWorker]
internal sealed class PhaseMergeGrain(SiloPhases phases) : Grain, IPhaseMergeGrain
{
    private readonly CircularMerge _merge = new();

    public async Task<PhaseVerdicts> Merge(PhaseBatch batch)
    {
        var isValid = new bool[batch.Count];
        var valid = Verify(batch, isValid);
        if (valid.Count == 0) return new PhaseVerdicts(null, isValid);
        if (phases.TryAddStrangers(valid) is { } recent)
            return new PhaseVerdicts(recent.Contributors > 0 ? recent : null, isValid) { IsRepeated = true };

        var sum = phases.Add(valid).Sum(_merge);   // the workers of a silo merge in parallel, each from its own copy
        var merged = await GrainFactory.GetGrain<IPhaseHeightGrain>(valid.Height).Contribute(sum);
        phases.RecordAnswer(valid.Height, merged);
        return new PhaseVerdicts(merged is { Contributors: > 0 } ? merged : null, isValid);
    }

    public Task<PhaseRound> Describe(int height) => Task.FromResult(phases.Describe(height));

    /// <summary>
    /// Copies the contributions whose stated coherence is correct to a new blob, because the caller reuses its blob after this call.
    /// </summary>
    private static PhaseBatch Verify(PhaseBatch batch, bool[] isValid)
    {
        var blob = new byte[batch.Count * PhaseContribution.Size];
        var count = 0;
        for (var i = 0; i < batch.Count; i++)
        {
            var contribution = batch[i];
            isValid[i] = CoherenceCheck.IsValid(contribution.Phases, contribution.Coherence);
            if (!isValid[i]) continue;
            contribution.Bytes.CopyTo(blob.AsSpan(count * PhaseContribution.Size));
            count++;
        }

        return new PhaseBatch(batch.Height, count, count == batch.Count ? blob : blob[..(count * PhaseContribution.Size)]);
    }
}
