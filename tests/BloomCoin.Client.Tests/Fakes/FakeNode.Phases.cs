using BloomCoin.Abstractions;

namespace BloomCoin.Client.Tests.Fakes;

/// <summary>Merged phases, miners and sync state, which the test sets.</summary>
internal sealed partial class FakeNode
{
    private static readonly MinerState Idle = new(false, 0, 0, 0, 0, 0, [], 0, 0);

    /// <summary>The merged phases by height.</summary>
    public Dictionary<int, PhaseRound> Rounds { get; } = [];

    /// <summary>The heights that were queried.</summary>
    public List<int> Described { get; } = [];

    /// <summary>The miners by number. The others were never started.</summary>
    public Dictionary<int, MinerState> Miners { get; } = [];

    /// <summary>The numbers of the miners that were queried.</summary>
    public List<int> AskedMiners { get; } = [];

    /// <summary>The sync state; null if the node is idle at the tip and has no peers.</summary>
    public SyncStatus? Sync { get; set; }

    /// <summary>Returns phases that are spread over a quarter turn around an angle, in 1/65536 turns.</summary>
    public static byte[] Phases(int middle)
    {
        var phases = new byte[126];
        for (var i = 0; i < 63; i++) BitConverter.TryWriteBytes(phases.AsSpan(i * 2), unchecked((ushort)(middle + (i - 31) * 256)));
        return phases;
    }

    public Task<PhaseRound?> GetPhases(int? height, CancellationToken cancellation = default) =>
        Answer(() => Rounds.GetValueOrDefault(height ?? _best.Count), cancellation);

    public Task<MinerState?> GetMiner(int number, CancellationToken cancellation = default)
    {
        lock (AskedMiners) AskedMiners.Add(number);
        return Answer<MinerState?>(
            () => Miners.GetValueOrDefault(number, Idle) is var state ? state with { Miners = state.Miners ?? 8 } : null, cancellation);
    }

    public Task<SyncStatus> GetSyncStatus(CancellationToken cancellation = default) =>
        Answer(() => Sync ?? new SyncStatus(false, null, _best.Count - 1, _best.Count - 1, 0), cancellation);
}
