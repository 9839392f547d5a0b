using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Keys;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Peering;
using BloomCoin.Simulation.Finality.Liveness;
using BloomCoin.Simulation.Finality.Nodes;
using static System.FormattableString;

namespace BloomCoin.Simulation.Finality;

/// <summary>
/// One random schedule with the node's own code. The sealers and a reader get payments and suffer faults for a while. Then every accepted
/// payment must be decided, and the network must be healthy again.
/// </summary>
internal sealed class NodeSchedule : IDisposable
{
    /// <summary>The time after the faults in which every accepted payment must be final or lost, and every wait be over.</summary>
    public static readonly TimeSpan LongestRecovery = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan Troubled = TimeSpan.FromSeconds(30), Watch = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Look = TimeSpan.FromSeconds(0.5);

    private readonly FinalitySetting _setting;
    private readonly int _seed;
    private readonly World _world;
    private readonly List<PrivateKey> _keys = [];
    private readonly SealerFiles _files;
    private readonly List<Machine> _nodes;
    private readonly Judge _judge;
    private readonly Payers _payers;
    private readonly Troubles _troubles;
    private readonly Liars _liars;
    private readonly Operators _operators;
    private readonly Remedies _remedies;

    public NodeSchedule(FinalitySetting setting, int seed, bool tellsStory)
    {
        (_seed, _world) = (seed, new World(seed, tellsStory));
        _setting = setting = setting.Draw(_world);
        var (payer, coins) = (NewKey(), Payers.Coins * (setting.HasFastBlocks ? 4 : 1));

        // A change comes at a height, and false phases raise the difficulty only while blocks are due.
        var isBusy = setting.Has(Faults.Changes) || setting.Tactics == Tactics.FalsePhases
            || (setting.Tactics == Tactics.All && _world.Chance(0.5));
        _files = new SealerFiles(setting, _world.Random, () => NewKey().Address, file => file with
        {
            GenesisTime = (uint)World.Start.ToUnixTimeSeconds() - 60,
            IdleTime = isBusy ? null : 300,
            MinBlockTimeMs = setting.HasFastBlocks ? _world.Pick([100u, 200u, 200u, 1000u]) : null,
            Reward = setting.Has(Faults.Amendments) ? _world.Pick([0ul, 50ul]) : 0,
            Allocations = [.. Enumerable.Repeat(new TransactionOutput(Payers.Coin, payer.Address), coins)],
        });
        var readers = setting.IsCombined ? _world.Pick([1, 2]) : 1;   // the last nodes only read
        for (var i = 0; i < readers; i++) NewKey();
        var keys = _keys[1..];
        if (setting.Has(Faults.Members)) _files.AddMembers(_world, [.. keys.Select(key => key.Address)]);
        if (setting.Has(Faults.Twins) && _files.Tolerate([keys[0].Address], list => list.MayLie))
            keys.Insert(keys.Count - readers, keys[0]);
        var first = _files[setting.Has(Faults.Changes) && !setting.Has(Faults.LateFiles) ? 1 : 0];
        var links = new Links();

        // The faults begin before block 1, and could take the only file of the first start. So each founder has a file.
        _nodes = [.. keys.Select((key, number) => new Machine(_world, links, number, key, first) { MayBeginChain = true })];
        if (setting.IsCombined) DrawNodes(readers);
        Topology.Connect(setting.Shape, _world, _nodes);
        if (setting.Tactics == Tactics.Improvised && !setting.Has(Faults.Members)) MakeStranger(_nodes[^1]);
        _judge = new Judge(setting, _world, _nodes);
        links.OnStep = new ModelConditions(_world, _nodes).Check;
        links.OnVote = (silo, vote) =>
        {
            _world.Story?.Tell(silo.Process.Name, $"votes: {vote.Ballot.Kind} {vote.Ballot.Height}, {vote.Ballot.Block}");
            _judge.CheckVote(silo.Machine, silo.Parameters.Definition!, vote);
        };
        _payers = new Payers(_world, payer, first.CreateGenesisTransaction()!);
        _troubles = new Troubles(setting, _world, links, _files, _nodes);
        _liars = new Liars(_world, links, _files, _nodes, _troubles, _payers);
        _operators = new Operators(setting, _world, _files, _nodes, _troubles);
        _remedies = new Remedies(_world, _nodes, _operators, _troubles);
    }

    public string? Story => _world.Story?.ToString();

    /// <summary>The sealers and their changes, which the seed has drawn before the run.</summary>
    public SealerFiles Files => _files;

    private List<Machine> Left => _nodes.FindAll(node => node.IsLeft);

    public FinalityResult Run()
    {
        foreach (var term in _files.SelectMany(file => SealerSchedule.Of(file).Terms).DistinctBy(one => (one.From, one.List.Hash)))
            _world.Story?.Tell("", $"FROM HEIGHT {term.From}, {term.List.Quorum} of {string.Join(" ", term.List.Sealers)} must vote");
        if (_setting.Tactics != Tactics.None) return RunBesideCartel();
        if (_setting.Has(Faults.Liars)) _liars.Begin();
        _troubles.Begin();
        if (_setting.Has(Faults.Amendments)) _operators.Begin();
        _remedies.Begin(followsAllAdvice: _setting.IsCombined);
        _troubles.Often(0.1, _setting.HasFastBlocks ? _world.Pick([0.2, 1]) : _world.Pick([2, 5]), () => _payers.Pay(_world.Pick(_nodes)));
        Await(() => "the faults last", Troubled);
        _troubles.End();
        _payers.Pay(_world.Pick(Left));   // no later payment helps this one

        var (healed, blocks) = (_world.Time.Elapsed, _judge.Blocks);
        var needsParent = _setting.Has(Faults.LostSealers | Faults.LateFiles | Faults.Entries) && AwaitOperators();
        var stuck = Await(FindOpen, LongestRecovery);
        var (recovery, seconds) = (_judge.Blocks - blocks, (_world.Time.Elapsed - healed).TotalSeconds);
        stuck ??= CheckHealth();
        if (stuck is null && _setting.Has(Faults.Amendments) && !_setting.Has(Faults.Entries)
            && !(_setting.IsCombined && _operators.IsProofLost))
            _judge.CheckOldReceipts(_world.Pick(Left));
        foreach (var node in Left.Where(_ => stuck is not null))
        {
            foreach (var condition in node.Running?.Conditions.Active ?? []) node.Tell($"REPORTS {condition.Kind}: {condition.Text}");
        }

        if (stuck is not null) _world.Story?.Tell("FAILED", stuck);
        return new FinalityResult(_seed, _world.Fault, _judge.Blocks, stuck is null ? recovery : null, needsParent)
        {
            Stuck = stuck,
            Payments = _payers.Accepted,
            Amendments = _judge.Amendments,
            Seconds = seconds,
        };
    }

    public void Dispose() => _keys.ForEach(key => key.Dispose());

    private FinalityResult RunBesideCartel()
    {
        var check = new LivenessCheck(_world, _nodes[0].Links, _nodes, _payers, _setting.Tactics);
        var stuck = check.Run();
        if (stuck is not null) _world.Story?.Tell("FAILED", stuck);
        return new FinalityResult(_seed, _world.Fault, _judge.Blocks, stuck is null ? 0 : null, NeededParent: false)
        {
            Stuck = stuck,
            Payments = _payers.Accepted,
            Amendments = _judge.Amendments,
            Seconds = check.Slowest.TotalSeconds,
        };
    }

    private void DrawNodes(int readers)
    {
        _world.Story?.Tell("", $"THE SCHEDULE is a {_setting.Shape}{(_files[0].Members is null ? "" : ", private")}: {_setting.Faults}");
        foreach (var node in _nodes)
        {
            (node.Gateways, node.Seals) = (_world.Pick([1, 1, 2]), node.Number < _nodes.Count - readers);
            node.HasTwin = _nodes.Exists(other => other != node && other.Key == node.Key);
            if (!node.Seals && !_setting.Has(Faults.Members) && _world.Chance(0.7)) node.NodeKey = null;
            node.Tell($"HAS {node.Gateways} gateways, and {(node.NodeKey is { } key ? $"the key {key}" : "no key")}");
        }
    }

    private void MakeStranger(Machine reader)
    {
        (reader.NodeKey, reader.Seals) = (null, false);
        foreach (var node in _nodes) node.Dials.Remove(reader);
    }

    private PrivateKey NewKey()
    {
        _keys.Add(_world.NewKey());
        return _keys[^1];
    }

    /// <summary>Runs until nothing is open, and returns what still is when the time is over. A failed check ends the wait.</summary>
    private string? Await(Func<string?> findOpen, TimeSpan longest)
    {
        for (var end = _world.Time.Elapsed + longest; ;)
        {
            _world.Time.RunUntil(() => _world.Fault is not null, _world.Time.Elapsed + Look);
            if (_setting.IsCalm && FindComplaint() is { } complaint) _world.Fail(complaint);
            if (_world.Fault is not null || findOpen() is not { } open) return null;
            if (_world.Time.Elapsed >= end) return Invariant($"after {longest.TotalSeconds} s, {open}");
        }
    }

    private string? FindOpen() => _payers.FindOpen(Left) ?? _operators.FindOpen() ?? _remedies.FindOpen() ?? Left.Select(node =>
        node.Running is not { Process.IsPaused: false } silo ? $"{node.Name} does not run"
        : silo.Writer.End.IsSealingHeld && silo.Parameters.Definition!.SealersAt(int.MaxValue).Contains(node.Key.Address)
            ? $"{node.Name} may not seal"
        : null).FirstOrDefault(open => open is not null);

    /// <summary>
    /// Two new payments must become final at all nodes, the second one before status would say that the chain stalls. Then no condition may
    /// be left.
    /// </summary>
    private string? CheckHealth()
    {
        foreach (var longest in (TimeSpan[])[LongestRecovery, PaceWatch.LongestWait(_files[0])])
        {
            var payment = _payers.PayNew(_world.Pick(Left));
            var bound = _setting.Has(Faults.SlowVotes) ? LongestRecovery : longest;
            if (Await(FindLate, bound) is { } late) return late;

            string? FindLate() =>
                Left.Find(node => !Payers.IsFinal(payment, node)) is { } node ? $"{payment.Id} is not final at {node.Name}" : null;
        }

        return _setting.Has(Faults.SlowVotes) ? null : Await(FindComplaint, PaceWatch.LongestWait(_files[0]));
    }

    /// <summary>Returns a condition that a node reports although it is not true.</summary>
    /// <remarks>A key that an amendment makes the only sealer waits for its operator. If that wait lasts, payments show it.</remarks>
    private string? FindComplaint() => (
        from node in Left
        from complaint in node.Running?.Conditions.Active ?? []
        where complaint.Kind switch
        {
            ConditionKind.SealerNotVoting => _setting.IsCalm,   // it lasts until the sealer's next turn
            ConditionKind.SealerKeyTwice => !_nodes.Exists(one => one.IsFaulty || one.Database.Setbacks > 0),
            ConditionKind.VotesSplit => _setting.IsCalm,   // honest sealers do seal rivals when blocks are lost or travel far
            ConditionKind.SealerNotConnected => _setting.Shape == Shape.Mesh,
            ConditionKind.SealerWaits => !_files.Planned.Any(change => change.Sealers is [var only] && only == node.Key.Address),
            _ => true,
        }
        select $"{node.Name} reports {complaint.Kind}").FirstOrDefault();

    /// <summary>Lets the operators write <c>parent</c> if sealers are lost or status asks for it, and returns whether they have.</summary>
    private bool AwaitOperators()
    {
        Await(() => "they watch", Watch);
        if (_setting.Has(Faults.Entries))
        {
            _operators.RemoveEntry();
            Await(() => "they watch", Watch);
        }

        var asks = Left.Select(node => node.Running).OfType<Silo>().Any(silo =>
            silo.Votes.State.Misfit is not null   // a real node may report DefinitionTooLate
            || silo.Conditions.Active.Any(one => one.Kind is ConditionKind.ParentNeeded or ConditionKind.DefinitionRefused));
        if (!asks && !_setting.Has(Faults.LostSealers)) return false;
        _judge.Emergency = _operators.WriteParent();
        Await(() => "the file is on its way", Operators.Delivery);
        return true;
    }
}
