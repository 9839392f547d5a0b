namespace BloomCoin.Simulation.Finality.Procedures;

/// <summary>Runs one <see cref="Procedure"/> with the node's own code. Around each step, a payer spends one coin at every node.</summary>
internal sealed class Rehearsal : IDisposable
{
    private readonly Procedure _procedure;
    private readonly World _world;
    private readonly Sites _sites;
    private readonly FaultModel _model;

    public Rehearsal(Procedure procedure, bool tellsStory)
    {
        (_procedure, _world) = (procedure, new World(procedure.Seed, tellsStory));
        _sites = new Sites(procedure, _world);
        _model = new FaultModel(_sites);
        var judge = new Judge(new FinalitySetting(procedure.Name, Faults.Restores), _world, _sites.All.ConvertAll(site => site.Node))
        {
            Excuses = _model,
            HasFixedKeys = false,
        };
        _sites.Links.OnSigned = silo => _model.Examine(_sites.All[silo.Machine.Number]);
        _sites.Links.OnVote = (silo, vote) =>
        {
            _world.Story?.Tell(silo.Process.Name, $"votes: {vote.Ballot.Kind} {vote.Ballot.Height}, {vote.Ballot.Block}");
            _model.NoteVote(_sites.All[silo.Machine.Number], vote);
            judge.CheckVote(silo.Machine, silo.Parameters.Definition!, vote);
        };
        _sites.Links.OnSealed = silo =>
        {
            if (!silo.Machine.Seals) _world.Fail($"{silo.Machine.Name} has sealed a block, although its chain has no key");
        };
    }

    public string? Story => _world.Story?.ToString();

    public RehearsalResult Run()
    {
        var attendant = new Attendant(_sites, _model, _world);
        var runbook = new Runbook(_sites, _model, attendant, _world, _procedure.IsCareful);
        attendant.PayEverywhere();
        attendant.Pass(Sites.MeetingTime + Attendant.StartTime);
        runbook.Execute(new Order(Step.BackUp));
        foreach (var order in _procedure.Steps.TakeWhile(_ => !attendant.HasFailed))
        {
            attendant.PayRivals(IsHurried());   // so that the last backup and all stopped nodes are outdated
            runbook.Execute(order);
        }

        attendant.PayRivals();
        runbook.MakeWhole();
        return new RehearsalResult(_procedure, _world.Fault, attendant.Stuck, _model.Case, _model.Reverted) { Dangers = _model.Dangers };

        bool IsHurried() => _procedure.Seed != 0 && _world.Chance(0.2);
    }

    public void Dispose() => _sites.Dispose();
}

/// <summary>The result of one <see cref="Rehearsal"/>.</summary>
/// <param name="Procedure">Repeats it.</param>
/// <param name="Fault">How safety was violated beyond what the <see cref="FaultModel"/> excuses; null if it held.</param>
/// <param name="Stuck">Why payments did not resume; null if they did.</param>
/// <param name="Case">The first case that has excused some harm; null if the sequence was judged whole.</param>
/// <param name="Reverted">The number of final blocks whose loss was excused.</param>
internal sealed record RehearsalResult(Procedure Procedure, string? Fault, string? Stuck, string? Case, int Reverted)
{
    /// <inheritdoc cref="FaultModel.Dangers"/>
    public IReadOnlyList<Danger> Dangers { get; init; } = [];

    public bool HasFailed => Fault is not null || Stuck is not null;
}
