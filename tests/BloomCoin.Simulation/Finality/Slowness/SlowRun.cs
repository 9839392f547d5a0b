using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Peering;
using BloomCoin.Simulation.Finality.Nodes;

namespace BloomCoin.Simulation.Finality.Slowness;

/// <summary>A network with five blocks a second, in which one part of the last node is slow for a while.</summary>
internal sealed class SlowRun : IDisposable
{
    private const int PerSecond = 10, MostWarnings = 5;

    /// <summary>The seconds at which payments and the slowness begin, the slowness ends, all must be as before, and payments end.</summary>
    private const int Paying = 10, Slowed = 22, Mended = 62, Recovered = 72, Ended = 82;

    private static readonly TimeSpan Hop = TimeSpan.FromMilliseconds(2), Burst = TimeSpan.FromMilliseconds(10);

    private readonly SlowSetting _setting;
    private readonly World _world;
    private readonly PrivateKey _payer;
    private readonly List<Machine> _nodes;
    private readonly Payers _payers;
    private readonly List<(Transaction Payment, Machine Node, double At)> _open = [];
    private readonly List<(double At, double Took)> _paid = [], _lags = [];
    private readonly SortedSet<string> _faults = new(StringComparer.Ordinal);

    /// <summary>For each height, when it first became final on any node.</summary>
    private readonly List<double> _finalAt = [0];

    private double? _namedAfter;
    private int _warnings;

    public SlowRun(SlowSetting setting, int seed)
    {
        (_setting, _world) = (setting, new World(seed, tellsStory: false));
        _payer = _world.NewKey();
        var (sealers, nodes) = setting.Node switch { SlowNode.OnlySealer => (1, 1), SlowNode.OneOfFour => (4, 4), _ => (1, 2) };
        var keys = Enumerable.Range(0, nodes).Select(_ => _world.NewKey()).ToList();
        var genesisTime = (uint)World.Start.ToUnixTimeSeconds() - 60;
        var file = new NetworkDefinition("slow", genesisTime, 2, [.. keys.Take(sealers).Select(key => key.Address)], [], [])
        {
            Allocations = [.. Enumerable.Repeat(new TransactionOutput(Payers.Coin, _payer.Address), (Ended - Paying) * PerSecond)],
            Quorum = NetworkDefinition.SmallestQuorum(sealers),
            MinBlockTimeMs = 200,
            IdleTime = 300,
        };
        var links = new Links { Delay = (from, to, _) => Hop + (Math.Max(from, to) == Slow.Number ? DelayOf(SlowPart.Link) : default) };
        links.OnPenalty = NotePenalty;
        links.OnWarning = _ => _warnings++;
        _nodes = [.. keys.Select((key, number) => new Machine(_world, links, number, key, file) { WatchesDelays = true })];
        _payers = new Payers(_world, _payer, file.CreateGenesisTransaction()!);
        if (nodes == sealers) Topology.Connect(Shape.Mesh, _world, _nodes);
        else AddReader();
        foreach (var node in _nodes) node.Database.Written += _ => NoteFinal(node);
    }

    private Machine Slow => _nodes[^1];

    private double Now => _world.Time.Elapsed.TotalSeconds;

    public SlowResult Run()
    {
        _world.Time.Schedule(TimeSpan.FromSeconds(Slowed), Throttle);
        for (var step = Paying * PerSecond; step < Ended * PerSecond && _world.Fault is null; step++)
        {
            // Evenly spaced payments would come in step with the blocks.
            _world.Time.RunUntil(() => false, TimeSpan.FromSeconds((step + _world.Random.NextDouble()) / PerSecond));
            (Slow.Database.AnswerDelay, Slow.Database.CommitDelay) = (DelayOf(SlowPart.Answers), DelayOf(SlowPart.Commits));
            var node = _nodes[step % Math.Max(1, _nodes.Count - 1)];
            _open.Add((_payers.PayNew(node), node, Now));
            Observe();
        }

        if (!_world.Time.RunUntil(() => _open.Count == 0, TimeSpan.FromSeconds(Ended + 10))) _faults.Add("payments stay open");
        if (_warnings > MostWarnings) _faults.Add($"it logs {_warnings} warnings");
        if (_world.Fault is { } fault) _faults.Add(fault);
        return new SlowResult(
            _setting, Median(Paying + 2, Slowed - 1), Median(Slowed, Mended), Median(Recovered, Ended), LagFrom(Slowed), LagFrom(Recovered))
        {
            NamedAfter = _namedAfter,
            Faults = [.. _faults],
        };
    }

    public void Dispose()
    {
        _payer.Dispose();
        _nodes.ForEach(node => node.Key.Dispose());
    }

    private void AddReader()
    {
        (Slow.Seals, Slow.NodeKey, Slow.GetsOnlyHeaders) = (false, null, _setting.Node == SlowNode.FarReader);
        Slow.Dials.Add(_nodes[0]);
    }

    private TimeSpan DelayOf(SlowPart part) => part == _setting.Part && Now is >= Slowed and < Mended ? _setting.Delay : TimeSpan.Zero;

    private void Throttle()
    {
        if (DelayOf(SlowPart.Processor) is not { Ticks: > 0 } pause) return;
        Slow.Running?.Process.Pause(pause);
        _world.Time.Schedule(pause + Burst, Throttle);
    }

    private void NotePenalty(Machine judge, Machine peer)
    {
        if (judge == Slow && _setting.Part != SlowPart.Link) _faults.Add($"it lowers the score of {peer.Name}");
    }

    private void NoteFinal(Machine node)
    {
        while (_finalAt.Count <= node.Database.State.FinalHeight) _finalAt.Add(Now);
        foreach (var done in _open.FindAll(one => one.Node == node && Payers.IsFinal(one.Payment, node)))
        {
            _open.Remove(done);
            _paid.Add((done.At, Now - done.At));
        }
    }

    private void Observe()
    {
        var lacking = Slow.Database.State.FinalHeight + 1;
        _lags.Add((Now, lacking < _finalAt.Count ? Now - _finalAt[lacking] : 0));
        foreach (var node in _nodes)
        {
            foreach (var (kind, text, _, _) in node.Running?.Conditions.Active ?? [])
            {
                if (Now >= Recovered) _faults.Add($"{kind} stays");
                else if (node == Slow && kind == _setting.Condition) _namedAfter ??= Now - Slowed;
                else if (!IsTrue(node, kind, text)) _faults.Add($"{(node == Slow ? "it" : "another node")} reports {kind}");
            }
        }
    }

    /// <summary>Returns whether a condition is about the slow node, and fits its part.</summary>
    private bool IsTrue(Machine node, ConditionKind kind, string text) => kind switch
    {
        ConditionKind.DiskSlow => node == Slow && _setting.Condition == ConditionKind.DatabaseSlow,
        ConditionKind.NotSealing => node == Slow,
        ConditionKind.SealerLate or ConditionKind.SealerNotVoting or ConditionKind.VotesSplit =>
            _nodes.TrueForAll(other => other == Slow || !text.Contains(Stall.Short(other.Key.Address), StringComparison.Ordinal)),
        _ => false,
    };

    private double Median(int from, int to) =>
        new Distribution(_paid.Where(one => one.At >= from && one.At < to).Select(one => one.Took)) is { Count: > 0 } times
            ? times.Quantile(0.5)
            : double.PositiveInfinity;

    private double LagFrom(int second) => _lags.Where(one => one.At >= second).Select(one => one.Took).DefaultIfEmpty().Max();
}
