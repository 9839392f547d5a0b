using BloomCoin.Chain;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Simulation.Finality.Model;

/// <summary>
/// One random schedule of the fast model, which shows that a rule is needed: a network suffers faults for a while, and no two final blocks
/// may disagree. Then a bare quorum is connected, and each of its nodes must get a new final block.
/// </summary>
internal sealed class FaultSchedule
{
    /// <summary>A network is stuck if so many blocks, or <see cref="LongestRecovery"/>, bring no final one.</summary>
    private const int MostBlocks = 60;

    private static readonly TimeSpan Troubled = TimeSpan.FromSeconds(30), LongestRecovery = TimeSpan.FromMinutes(20);

    private readonly FinalitySetting _setting;
    private readonly int _seed;
    private readonly VotingNetwork _network;

    private readonly SealerFiles _files;

    /// <summary>The nodes that are down for good.</summary>
    private readonly HashSet<VotingNode> _gone = [];

    /// <summary>Twice the mean time between two blooms in the network while the faults last, in seconds.</summary>
    private readonly double _bloomTime;

    private bool _isHealed;

    public FaultSchedule(FinalitySetting setting, int seed)
    {
        (_setting, _seed, _network) = (setting, seed, new VotingNetwork(seed, setting.Without));
        _bloomTime = Pick([0.25, 0.6]);
        _files = new SealerFiles(setting, Random, _network.NewHash, file => file);
        var first = Has(Faults.Changes) && !Has(Faults.LateFiles) ? _files[1] : _files[0];
        foreach (var key in _files.Keys.Append(_network.NewHash())) Nodes.Add(new VotingNode(_network, first, key));   // the last one reads
    }

    private List<VotingNode> Nodes => _network.Nodes;

    private Random Random => _network.Random;

    public FinalityResult Run()
    {
        BeginFaults();
        _network.Time.RunUntil(() => _network.Fault is not null, Troubled);
        Heal();
        var recovery = Recover();
        return new FinalityResult(_seed, _network.Fault, _network.SealedAt.Count, recovery, NeededParent: false);
    }

    private bool Has(Faults fault) => _setting.Has(fault);

    private T Pick<T>(List<T> choices) => choices[Random.Next(choices.Count)];

    /// <summary>Does something at random intervals, as long as the faults last.</summary>
    private void Often(double least, double most, Action action) => _network.Time.Schedule(_network.Between(least, most), () =>
    {
        if (_isHealed) return;
        action();
        Often(least, most, action);
    });

    private void BeginFaults()
    {
        _network.Relays = Nodes.Count <= 5 && Random.Next(3) == 0;
        _network.Pauses = _setting.Without != RuleOfFinality.GrowingPause && Random.Next(4) == 0;
        DisturbLinks();
        foreach (var node in Nodes) Bloom(node);
        if (Has(Faults.Restores)) RestoreSealers();
        if (Has(Faults.Crashes))
        {
            _network.CrashRate = Pick([0.05, 0.3]);
            Often(0, 4, () => Pick(Nodes).Crash(_network.Between(0, 6)));
        }

        foreach (var node in Nodes)
        {
            var arrival = TimeSpan.Zero;
            foreach (var file in _files.Skip(Has(Faults.LateFiles) ? 1 : 2))
                _network.Time.Schedule(arrival += _network.Between(0, Pick([1, 10, 40])), () => Deliver(file, node));
        }
    }

    private void Deliver(NetworkDefinition file, VotingNode node)
    {
        if (!_isHealed) node.Redefine(file);   // afterwards all nodes have the last one
    }

    private void Bloom(VotingNode node) => _network.Time.Schedule(_network.Between(0, _isHealed ? 4 : _bloomTime * Nodes.Count), () =>
    {
        node.Bloom();
        Bloom(node);
    });

    /// <summary>Draws new links every few seconds: a partition, and how often each kind of message is late or lost.</summary>
    private void DisturbLinks()
    {
        Draw();
        Often(0.2, Pick([2, 8]), Draw);

        void Draw()
        {
            var parts = Pick([1, 2, 2, 3]);
            var sides = Nodes.ToDictionary(node => node, _ => Random.Next(parts));
            double[] losses = [Pick([0, 0, 0.3]), Pick([0, 0.3, 0.6]), Pick([0, 0.3, 0.9])];
            var late = Pick([0, 0.1, 0.5]);
            _network.Delay = (from, to, kind) =>
                sides[from] != sides[to] || Random.NextDouble() < losses[(int?)kind ?? 0]
                    ? null
                    : GetDelay(kind) + (Random.NextDouble() < late ? _network.Between(0, 6) : TimeSpan.Zero);
        }
    }

    private TimeSpan GetDelay(VoteKind? kind) =>
        kind is not null && Has(Faults.SlowVotes) ? _network.Between(8, 10) : _network.Between(0.005, 0.1);

    /// <summary>Restores one sealer after the other, but no more at a time than the others can do without.</summary>
    private void RestoreSealers()
    {
        var backups = Nodes.ToDictionary(node => node, node => node.Store.Copy());
        foreach (var node in Nodes.Where(_ => Random.Next(2) == 0)) node.Skew = _network.Between(10, 15);
        Often(0, 10, () =>
        {
            var node = Pick(Nodes);
            backups[node] = node.Store.Copy();
        });
        Often(0, 6, () =>
        {
            var node = Pick(Nodes);
            var waiting = Nodes.Where(one => one == node || one.Store.State.Wait is not null).ToList();
            if (!_files.Tolerate(waiting.Select(one => one.Key), list => Math.Max(1, list.MayFail))) return;

            // An emptied sealer learns from a block that its key was in use.
            var isKnown = _network.Walk(_network.Final.Hash).Any(
                block => block.Sealer == node.Key && SealerList.At(node.File, block.Id.Height) is not null);
            if (isKnown && Random.Next(4) == 0) node.Empty();
            else node.Restore(backups[node].Copy());
        });
    }

    /// <summary>Ends the faults. As many sealers as may fail stay down.</summary>
    private void Heal()
    {
        (_isHealed, _network.CrashRate, _network.Pauses) = (true, 0, _setting.Without != RuleOfFinality.GrowingPause);
        _network.Delay = (from, _, kind) => _gone.Contains(from) ? null : GetDelay(kind);
        foreach (var node in Nodes[..^1])
        {
            if (!Has(Faults.Restores) && _files.Tolerate(_gone.Append(node).Select(one => one.Key), list => list.MayFail)) _gone.Add(node);
        }

        foreach (var node in Nodes)
        {
            node.Redefine(_files[^1]);
            if (_gone.Contains(node)) node.Stop();
            else if (!node.IsUp) node.Start();
        }
    }

    /// <summary>
    /// Returns how many blocks are sealed until a new one is final at all nodes that run; null if that does not happen in time.
    /// </summary>
    private int? Recover()
    {
        var (start, blocks) = (_network.Time.Elapsed, _network.SealedAt.Count);
        var behind = Nodes.Except(_gone).ToHashSet();
        _network.OnFinal = (node, block) =>
        {
            if (_network.SealedAt.GetValueOrDefault(block.Hash) > start) behind.Remove(node);
        };
        _network.Time.RunUntil(
            () => behind.Count == 0 || _network.Fault is not null || _network.SealedAt.Count > blocks + MostBlocks,
            start + LongestRecovery);
        return behind.Count == 0 ? _network.SealedAt.Count - blocks : null;
    }
}
