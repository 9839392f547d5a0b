using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Text.Json.Serialization;
using BloomCoin.Chain;
using Orleans.Concurrency;

namespace BloomCoin.Abstractions;

/// <summary>A miner, which runs 63 oscillators to seal the next block. Key: "miner:" + number. Placed on a compute silo.</summary>
/// <remarks>
/// Each silo with mining enabled calls <see cref="Mine"/> every few seconds. This activates the miner on another silo when its own dies.
/// The phase grain of its height calls it when the merged coherence crosses a threshold.
/// </remarks>
[Alias("miner.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public interface IMinerGrain : IGrainWithStringKey
{
    /// <summary>Starts mining or continues it. The miner stops 30 s after the last call.</summary>
    [Alias("mine"), Needs(Right.Operate)]
    Task Mine();

    /// <summary>Stops mining.</summary>
    [Alias("stop"), Needs(Right.Operate)]
    Task Stop();

    /// <summary>Returns the current state of the miner.</summary>
    [Alias("state"), Needs(Right.Read)]
    Task<MinerState> GetState();

    /// <summary>
    /// Reports that the merged coherence of its height has crossed a threshold. The miner exchanges phases at once instead of at its next
    /// gossip round, so a lost call only causes a delay.
    /// </summary>
    [Alias("merged"), OneWay, SilosOnly]
    Task OnMerged(MergedPhases merged);
}

/// <summary>Creates the keys of miner grains.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class MinerName
{
    /// <summary>Returns "miner:" + number. Grain storage would read a key without the prefix as a number.</summary>
    public static string Of(int number) => FormattableString.Invariant($"miner:{number}");
}

/// <summary>The state of a miner.</summary>
/// <param name="IsMining">Whether its oscillators are running.</param>
/// <param name="Height">The height of the block that it is mining.</param>
/// <param name="Attempt">The number of the current attempt at this block, counted from 0. Each attempt has its own nonce.</param>
/// <param name="Round">The number of rounds in the current attempt.</param>
/// <param name="Coherence">The order parameter r, from 0 to 1.</param>
/// <param name="MeanPhase">The mean phase psi, in radians from 0 to 2 pi.</param>
/// <param name="Phases">63 phases as little-endian u16 in 1/65536 turns; empty if it is not running.</param>
/// <param name="Blocks">The number of blocks that it has sealed since its start and that were accepted on the best chain.</param>
/// <param name="Merges">The number of merges that it has adopted since its start.</param>
[GenerateSerializer, Immutable, Alias("miner.state.v1")]
public sealed record MinerState(
    [property: Id(0)] bool IsMining,
    [property: Id(1)] int Height,
    [property: Id(2)] int Attempt,
    [property: Id(3)] int Round,
    [property: Id(4)] double Coherence,
    [property: Id(5)] double MeanPhase,
    [property: Id(6)] byte[] Phases,
    [property: Id(7)] long Blocks,
    [property: Id(8)] long Merges)
{
    /// <summary>The number of miners that the miner's silo starts in the cluster.</summary>
    [Id(9)]
    public int? Miners { get; init; }

    /// <summary>What its block waits for; null while it seals the block or does not mine.</summary>
    [Id(10), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SealWait? WaitsFor { get; init; }

    /// <summary>The phases as numbers.</summary>
    [JsonIgnore]   // JSON cannot have a span, and the dashboard shows this record as JSON
    public ReadOnlySpan<ushort> Quantized => MemoryMarshal.Cast<byte, ushort>(Phases);
}
