using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Keys;
using BloomCoin.Simulation.Finality.Nodes;

namespace BloomCoin.Simulation.Finality.Procedures;

/// <summary>
/// Runs one <see cref="Procedure"/> with the node's own code: the sealers, a standby of the first one, and a shop. After each step, a payer
/// spends one coin differently at each node. The key is never on two running nodes, and nobody runs <c>bloom resume</c>.
/// </summary>
internal sealed class Rehearsal : IDisposable
{
    /// <summary>The time in which a wait ends if nothing holds it up. The longest one is for a new final block.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(30);

    /// <summary>The time in which a node has started, and in which a connection has been recorded.</summary>
    private static readonly TimeSpan StartTime = TimeSpan.FromSeconds(1.2), MeetingTime = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan Look = TimeSpan.FromSeconds(0.5);

    private readonly Procedure _procedure;
    private readonly World _world;
    private readonly List<PrivateKey> _keys = [];
    private readonly List<Machine> _nodes, _sealers;
    private readonly Machine _shop;
    private readonly Payers _payers;
    private readonly FaultModel _model;
    private readonly int _quorum;
    private readonly HashSet<Machine> _lost = [];
    private readonly Dictionary<(Machine, Machine), TimeSpan> _connectedSince = [];
    private HashSet<Machine> _cutOff = [];
    private Site _holder, _spare;
    private bool _isBlank;

    public Rehearsal(Procedure procedure, bool tellsStory)
    {
        (_procedure, _world) = (procedure, new World(procedure.Seed, tellsStory));
        _quorum = NetworkDefinition.SmallestQuorum(procedure.Sealers);
        _keys.AddRange(Enumerable.Range(0, procedure.Sealers + 4).Select(_ => _world.NewKey()));
        var (payer, sealers, members) = (_keys[0], _keys[4..], _keys[1..4]);
        var allocations = Enumerable.Repeat(new TransactionOutput(Payers.Coin, payer.Address), Payers.Coins);
        var genesisTime = (uint)World.Start.ToUnixTimeSeconds() - 60;
        var file = new NetworkDefinition("simulated", genesisTime, 2, [.. sealers.Select(key => key.Address)], [], [])
        {
            Quorum = _quorum,
            IdleTime = 300,
            Reward = 0,
            MinBlockTimeMs = procedure.Seed % 2 == 0 ? 200 : null,
            Members = procedure.IsPrivate ? [.. members.Select(key => key.Address)] : null,
            Allocations = [.. allocations],
        };
        var links = new Links { Delay = (from, to, _) => AreLinked(_nodes![from], _nodes[to]) ? _world.Between(0.005, 0.05) : null };
        _nodes = [.. sealers.Append(members[2]).Append(sealers[0]).Select((key, number) => new Machine(_world, links, number, key, file))];
        (_sealers, _shop) = (_nodes[1..procedure.Sealers], _nodes[^2]);
        (_holder, _spare) = (new Site(_nodes[0], MemberKey(0)), new Site(_nodes[^1], MemberKey(1)));
        (_shop.Seals, _shop.NodeKey, _spare.Node.Seals, _spare.Node.NodeKey) = (false, MemberKey(2), false, _spare.MemberKey);
        _world.Story?.Name(sealers[0].Address, "KEY");
        _world.Story?.Tell("", $"{_holder.Node.Name} HAS THE KEY, {_spare.Node.Name} is its standby, and {_shop.Name} is a shop");
        foreach (var node in _nodes) node.Dials.AddRange(_sealers.Prepend(_holder.Node).Except([node]));

        _ = new Judge(new FinalitySetting(procedure.Name, Faults.Restores), _world, _nodes);
        _model = new FaultModel(_nodes, SealerList.At(file, 1)!, AreLinked);
        _nodes.ForEach(_model.Watch);
        _payers = new Payers(_world, payer, file.CreateGenesisTransaction()!);
        links.OnVote = (silo, vote) =>
        {
            _world.Story?.Tell(silo.Process.Name, $"votes: {vote.Ballot.Kind} {vote.Ballot.Height}, {vote.Ballot.Block}");
            if (silo.Machine == _holder.Node) (_isBlank, _holder.IsDeceived, _spare.IsDeceived) = (false, false, _spare.Node.IsStopped);
        };
        links.OnSealed = silo =>
        {
            if (!silo.Machine.Seals) _world.Fail($"{silo.Machine.Name} has sealed a block, although its chain has no key");
        };

        Hash256? MemberKey(int number) => procedure.IsPrivate ? members[number].Address : null;
    }

    public string? Story => _world.Story?.ToString();

    private List<Machine> Running => _nodes.FindAll(node => !node.IsStopped);

    private bool HolderVotes => _holder.Node is { Seals: true, Running.Writer.End.IsSealingHeld: false };

    public RehearsalResult Run()
    {
        var stuck = PayEverywhere();
        Pass(MeetingTime + Look);
        Take(Step.BackUp);
        foreach (var step in _procedure.Steps.TakeWhile(_ => stuck is null && _world.Fault is null))
        {
            PayRivals(isHurried: false);   // so that the last backup and all stopped nodes are outdated
            Take(step);
            PayRivals(isHurried: _procedure.Seed != 0 && _world.Chance(0.3));
        }

        if (_world.Fault is null) Take(Step.Heal);
        if (_world.Fault is null && _holder.Node is { IsStopped: true } or { Seals: false }) Take(Step.Restart);
        stuck ??= PayEverywhere();
        if (stuck is not null) _world.Story?.Tell("FAILED", stuck);
        return new RehearsalResult(_procedure, _world.Fault, _world.Fault is null ? stuck : null, _model.Case);
    }

    public void Dispose() => _keys.ForEach(key => key.Dispose());

    private bool AreLinked(Machine one, Machine other) => _cutOff.Contains(one) == _cutOff.Contains(other);

    private void Take(Step step)
    {
        _world.Story?.Tell("", $"STEP {step}");
        switch (step)
        {
            case Step.Crash: Stop(_holder); break;
            case Step.Restart: GiveKey(); break;
            case Step.DropKey: StartStandby(_holder); break;
            case Step.StartSpare: StartStandby(_spare); break;
            case Step.RestoreOwn: GiveKey(() => _holder.Restore(_holder.Backup)); break;
            case Step.RestoreOther: GiveKey(() => _holder.Restore(_spare.Backup)); break;
            case Step.FillSpare: StartStandby(_spare, () => _spare.Restore(_holder.Backup)); break;
            case Step.LoseDisk: GiveKey(_holder.LoseDisk); break;
            case Step.CutQuorum: _cutOff = [_holder.Node, .. _sealers[..(_quorum - 1)]]; break;
            case Step.CutSpare: _cutOff = [_spare.Node, .. _sealers[(_quorum - 1)..]]; break;
            case Step.Heal: _cutOff = []; break;
            case Step.BackUp:
                _holder.BackUp();
                _spare.BackUp();
                break;
            case Step.Switch or Step.HandOver or Step.RollOut: MoveKey(step); break;
        }

        Examine();
    }

    private void MoveKey(Step step)
    {
        if (step != Step.HandOver) Stop(_holder);
        else if (_holder.Node is { Seals: true } or { IsStopped: true }) StartStandby(_holder);
        (_holder, _spare) = (_spare, _holder);
        foreach (var node in _sealers.Append(_shop).Where(node => !node.Dials.Contains(_holder.Node))) node.Dials.Add(_holder.Node);
        if (step == Step.RollOut)
        {
            Stop(_holder);
            _holder.Start(hasKey: false, mines: true);
            PayRivals(isHurried: false);
        }

        GiveKey();
    }

    private void Stop(Site site)
    {
        site.Node.Stop();
        Pass(TimeSpan.FromSeconds(0.1));   // for its last write
    }

    private void GiveKey(Action? changeDatabase = null)
    {
        Stop(_holder);
        changeDatabase?.Invoke();
        _lost.Clear();
        _isBlank = _holder.Node.Database.State.FinalHeight == 0;
        _holder.Start(hasKey: true, mines: true);
    }

    private void StartStandby(Site site, Action? changeDatabase = null)
    {
        Stop(site);
        changeDatabase?.Invoke();
        var other = (site == _holder ? _spare : _holder).Node;
        if (!site.Node.Dials.Contains(other)) site.Node.Dials.Add(other);
        site.Start(hasKey: false, mines: false);
        Pass(StartTime);
        site.IsDeceived = false;
    }

    /// <summary>Spends one coin differently at each node, and gives the holder time to make its payment final.</summary>
    private void PayRivals(bool isHurried)
    {
        Pass(StartTime);
        var rivals = _payers.PayRivals(Running);
        var isDecided = () => HolderVotes && rivals.Exists(payment => Payers.IsFinal(payment, _holder.Node));
        var mayVote = _holder.Node is { IsStopped: false, Seals: true };
        Pass(isHurried ? _world.Between(0, 6) : mayVote ? LongestWait : MeetingTime, isDecided);
        Pass(Look);
    }

    /// <summary>Returns what is wrong unless the holder votes, and a new payment becomes final at all nodes that run.</summary>
    private string? PayEverywhere()
    {
        if (!Pass(NodeSchedule.LongestRecovery, () => HolderVotes)) return $"{_holder.Node.Name} still waits: {ReportOf(_holder.Node)}";
        var payment = _payers.PayNew(_holder.Node);
        return Pass(NodeSchedule.LongestRecovery, () => Running.TrueForAll(node => Payers.IsFinal(payment, node)))
            ? null
            : $"{payment.Id} is not final at all nodes: {ReportOf(_holder.Node)}";

        static string ReportOf(Machine node) => string.Join(" ", node.Running?.Conditions.Active.Select(condition => condition.Text) ?? []);
    }

    /// <summary>Lets time pass while the operator watches, and returns whether a condition has ended that early.</summary>
    private bool Pass(TimeSpan longest, Func<bool>? isReached = null)
    {
        for (var end = _world.Time.Elapsed + longest; _world.Fault is null && _world.Time.Elapsed < end;)
        {
            _world.Time.RunUntil(() => _world.Fault is not null, _world.Time.Elapsed + Look < end ? _world.Time.Elapsed + Look : end);
            NoteMeetings(_holder);
            NoteMeetings(_spare);
            DeclareLost();
            if (isReached?.Invoke() == true) return true;
        }

        return false;
    }

    private void NoteMeetings(Site site)
    {
        // A sealer that waits records nobody.
        var silo = site.Node.Running is { } running && (!site.Node.Seals || HolderVotes) ? running : null;
        foreach (var other in _nodes)
        {
            if (silo?.Connections.Exists(connection => connection.Remote == other) != true) _connectedSince.Remove((site.Node, other));
            else if (!_connectedSince.TryAdd((site.Node, other), _world.Time.Elapsed)
                && _world.Time.Elapsed - _connectedSince[(site.Node, other)] >= MeetingTime) site.Met.Add(other);
        }
    }

    /// <summary>
    /// Runs <c>bloom lost</c> as recovery.md says: for a machine that is lost, for the holder's own former name, and for the former name of
    /// a standby whose blocks the holder has. A node that is only cut off is never declared lost.
    /// </summary>
    private void DeclareLost()
    {
        if (_holder.Node is not { Seals: true, Running: { } silo } || silo.Votes.Recovery.Status.Standing != Standing.Waits) return;
        var spare = _spare.Node;
        var isSpareHeard = silo.Connections.Exists(one => one.Remote == spare)
            && spare.Database.State.FinalHeight <= _holder.Node.Database.State.FinalHeight;
        foreach (var name in silo.Votes.Recovery.Status.Awaited)
        {
            var isSpare = Names(_spare, name) || name == $"{spare.Key.Address}";
            if (!(isSpare ? spare.IsStopped || (isSpareHeard && name == $"{spare.Key.Address}") : Names(_holder, name))) continue;
            _holder.Node.Tell($"IS TOLD that {name} is lost");
            if (isSpare && spare.IsStopped) _lost.Add(spare);
            Examine();
            silo.Begin(() => silo.Voting.DeclareLost(name));
        }

        static bool Names(Site site, string name) => name == site.Node.Address || name == site.Node.Name || name == $"{site.MemberKey}";
    }

    private void Examine()
    {
        if (_holder.Node is { IsStopped: false, Seals: true }) _model.Examine(_holder, _isBlank, _lost);
    }
}

/// <summary>The result of one <see cref="Rehearsal"/>.</summary>
/// <param name="Procedure">Repeats it.</param>
/// <param name="Fault">How safety was violated; null if it held.</param>
/// <param name="Stuck">Why payments did not resume; null if they did.</param>
/// <param name="Case">The case of the <see cref="FaultModel"/> that has applied; null if none has.</param>
internal sealed record RehearsalResult(Procedure Procedure, string? Fault, string? Stuck, string? Case)
{
    public bool IsHarmed => Fault is not null || Stuck is not null;

    /// <summary>Whether the node has broken a promise. A case excuses only conflicting final blocks, or a standstill.</summary>
    public bool HasFailed => IsHarmed && (Case is null || Fault?.Contains(Judge.Conflict, StringComparison.Ordinal) == false);
}
