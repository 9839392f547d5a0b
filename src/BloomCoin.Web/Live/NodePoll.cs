using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;

namespace BloomCoin.Web.Live;

/// <summary>Reads a node's state repeatedly, and queries what seldom changes less often. Not thread-safe.</summary>
internal sealed class NodePoll(IBloomClient node)
{
    /// <summary>Idle miners are queried in every tenth poll: every 5 s at two polls a second.</summary>
    public const int IdleMinersEvery = 10;

    /// <summary>The end of an unchanged chain is read in every eighth poll, because only its pace can differ.</summary>
    public const int EndEvery = 8;

    private ChainIdentity? _identity;
    private ChainEnd? _end;
    private int[] _mining = [];
    private int _polls;

    public async Task<NodeSnapshot> Read(CancellationToken cancellation)
    {
        _identity ??= await node.Chain.GetIdentity(cancellation);
        if (_end is null || _polls % EndEvery == 0 || (await node.Chain.GetTip(cancellation)).Hash != _end.Tip.Hash) _end = await node.Chain.GetEnd(cancellation);
        var (tip, time) = (_end.Tip, DateTimeOffset.FromUnixTimeSeconds(_end.Timestamp));
        var (sync, round, miners) = (node.Sync.GetStatus(cancellation), node.Phases.GetRound(tip.Height + 1, cancellation), ReadMiners(cancellation));
        await Task.WhenAll(sync, round, miners);
        return new(_identity.Network, tip, time, await sync, await round, await miners)
        {
            Pace = _end.Pace,
            End = _end,
        };
    }

    private async Task<IReadOnlyList<KeyValuePair<int, MinerState>>> ReadMiners(CancellationToken cancellation)
    {
        var mining = _polls++ % IdleMinersEvery == 0 ? await node.Miners.ListActive(cancellation) : await ReadKnownMiners(cancellation);
        _mining = [.. mining.Select(miner => miner.Key)];
        return mining;
    }

    private async Task<IReadOnlyList<KeyValuePair<int, MinerState>>> ReadKnownMiners(CancellationToken cancellation)
    {
        var states = await Task.WhenAll(_mining.Select(number => node.Miners.GetState(number, cancellation)));
        var mining = _mining.Zip(states).Where(miner => miner.Second is { IsMining: true });
        return [.. mining.Select(miner => KeyValuePair.Create(miner.First, miner.Second!))];
    }
}

/// <summary>A node's state at one poll.</summary>
/// <param name="Network">The name of the node's network.</param>
/// <param name="Tip">The last block of the best chain.</param>
/// <param name="TipTime">The timestamp of that block.</param>
/// <param name="Sync">The state of the block download.</param>
/// <param name="Round">The phases for the next block; null if there are none.</param>
/// <param name="Miners">The active miners by number.</param>
internal sealed record NodeSnapshot(
    string Network,
    ChainTip Tip,
    DateTimeOffset TipTime,
    SyncStatus Sync,
    PhaseRound? Round,
    IReadOnlyList<KeyValuePair<int, MinerState>> Miners)
{
    /// <summary>Whether the chain goes on as it should; null if nobody expects blocks.</summary>
    public ChainPace? Pace { get; init; }

    /// <summary>The end of the chain, as it was last read.</summary>
    public ChainEnd? End { get; init; }

    /// <summary>The height of the next block, which is being mined.</summary>
    public int WorkingHeight => Tip.Height + 1;

    /// <summary>The merged phases for the next block; null if there are none, or only those of untrusted peers.</summary>
    public MergedPhases? Merge => Round is { Merged.Contributors: > 0 } round ? round.Merged : null;

    /// <summary>The merged phases or, if there are none yet, those of the first active miner; otherwise empty.</summary>
    public ReadOnlySpan<ushort> Phases => Merge is { } merge ? merge.Quantized : Miners.Count > 0 ? Miners[0].Value.Quantized : [];
}
