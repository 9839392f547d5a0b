using System.Diagnostics.Metrics;
using System.Text.RegularExpressions;
using BloomCoin.Abstractions;
using BloomCoin.Peering;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Grains.Health;

/// <summary>The conditions of all silos of the node, in the memory of each. Logs those of this silo, and shows all as a metric.</summary>
/// <remarks>
/// Every two seconds the silos exchange their conditions through <see cref="IConditionsGrain"/>. While it cannot be reached, the last answer stays valid. During
/// an upgrade the compute silos may not have this grain yet. A silo then knows only its own conditions.
/// </remarks>
public sealed class NodeConditions : BackgroundService
{
    /// <summary>The time between two exchanges.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    private readonly SiloConditions _own;
    private readonly LostSilos _lost;
    private readonly SiloClocks? _clocks;
    private readonly ILocalSiloDetails _silo;
    private readonly ISiloStatusOracle _silos;
    private readonly IGrainFactory _grains;
    private readonly TimeProvider _time;
    private readonly ILogger<NodeConditions> _log;

    /// <summary>The conditions of this silo that the log has as begun.</summary>
    private IReadOnlyList<SiloCondition> _logged = [];

    private volatile SiloReport[] _others = [];

    public NodeConditions(
        SiloConditions own, LostSilos lost, ILocalSiloDetails silo, ISiloStatusOracle silos, IGrainFactory grains, IMeterFactory meters,
        TimeProvider time, ILogger<NodeConditions> log, SiloClocks? clocks = null)
    {
        _clocks = clocks;
        (_own, _lost, _silo, _silos, _grains, _time, _log) = (own, lost, silo, silos, grains, time, log);
        meters.CreateBloomMeter().CreateObservableGauge(
            "bloom.node.condition",
            () =>
            {
                var active = Active.Select(condition => condition.Kind).ToHashSet();
                return Enum.GetValues<ConditionKind>().Select(
                    kind => new Measurement<int>(active.Contains(kind) ? 1 : 0, new KeyValuePair<string, object?>("condition", kind.ToString())));
            },
            "{node}",
            "1 while a condition that needs an operator holds on any silo of the node. Labels: condition.");
    }

    /// <summary>The conditions that hold now, the most serious first.</summary>
    public IReadOnlyList<NodeCondition> Active => NodeCondition.Merge(Report(), _others);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Period, _time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            LogChanges();
            await Exchange(stoppingToken);
            _own.NoteElsewhere(_others.SelectMany(silo => silo.Conditions).Select(condition => (ConditionKind)condition.Kind));
        }
    }

    private void LogChanges()
    {
        var active = _own.Active;
        foreach (var condition in active.ExceptBy(_logged.Select(Identify), Identify)) _log.ConditionBegan(condition.Kind, condition.Text);
        foreach (var condition in _logged.ExceptBy(active.Select(Identify), Identify)) _log.ConditionEnded(condition.Kind);
        _logged = active;
    }

    private static (ConditionKind Kind, DateTimeOffset Since) Identify(SiloCondition condition) => (condition.Kind, condition.Since);

    private async Task Exchange(CancellationToken stopping)
    {
        var asked = _time.GetTimestamp();
        if (_silos.GetApproximateSiloStatuses(onlyActive: true).Count < 2)
        {
            _others = [];   // a node of one silo has nobody to ask
            _clocks?.NoteSilos([], asked);
            return;
        }

        try
        {
            var own = Report() with { Absent = _lost.Share(), Clock = _time.GetUtcNow() };
            var node = await _grains.GetGrain<IConditionsGrain>(IConditionsGrain.Key).Report(own).WaitAsync(Period, _time, stopping);
            var others = node.Silos.Where(silo => !silo.Silo.Equals(_silo.SiloAddress));
            _others = [.. node.IsSettled ? others : others.UnionBy(_others, silo => silo.Silo)];
            _lost.Follow(own, others);
            _clocks?.NoteSilos(others.Select(silo => silo.Clock).OfType<DateTimeOffset>(), asked);
        }
        catch (Exception exception)
        {
            _log.ConditionsNotExchanged(exception);
        }
    }

    private SiloReport Report() => new(
        _silo.SiloAddress, _silo.Name,
        [.. _own.Active.Select(one => new ReportedCondition((int)one.Kind, one.Text) { PublicText = one.PublicText })]);
}

/// <summary>A condition that holds on one or more silos of the node.</summary>
/// <param name="Kind">The kind.</param>
/// <param name="Text">The cause and what to do, in one line. Begins with the names of the silos if the condition concerns only some of them.</param>
/// <param name="IsHere">Whether it holds on this silo.</param>
/// <param name="PublicCause">What the silo has given as the cause for everybody, if anything.</param>
public sealed partial record NodeCondition(ConditionKind Kind, string Text, bool IsHere, string? PublicCause = null)
{
    private const string AskWithToken = "bloom status says more with the node's token";

    /// <summary>
    /// The text for everybody, without the addresses of peers and the hosts, users and paths in messages of the database.
    /// </summary>
    public string PublicText => Kind switch
    {
        ConditionKind.PeerUnreachable => $"{PublicCause ?? "a peer cannot be reached, or is refused"}; {AskWithToken}",
        ConditionKind.PeerSlow => "the link to a peer is slow, or that peer's machine; bloom status names the peer with the node's token",
        ConditionKind.SignerUnavailable => $"the agent of the node's key is unavailable; {AskWithToken}",
        ConditionKind.NodeIdTwice => $"two running nodes have one node ID; {AskWithToken}",
        ConditionKind.KnownNodesFull => $"the sealer's list of known nodes is full; {AskWithToken}",
        ConditionKind.DatabaseDeleted => $"the database was deleted or replaced while the node runs; {AskWithToken}",
        ConditionKind.DatabaseUnavailable => $"the database does not answer; {AskWithToken}",
        ConditionKind.DatabaseReadOnly => $"the store cannot write blocks; {AskWithToken}",
        ConditionKind.TipHeld => $"the database makes writes wait; {AskWithToken}",
        ConditionKind.DatabaseDamaged => $"the database is damaged; {AskWithToken}",
        ConditionKind.DatabaseFails => $"a call of the database keeps failing or waiting; {AskWithToken}",
        ConditionKind.DatabaseAtRisk => $"the database needs its administrator; {AskWithToken}",
        _ => Addresses.IsMatch(Text) ? $"{Addresses.Replace(Text, "(hidden)")}; {AskWithToken}" : Text,
    };

    /// <summary>Matches an IPv4 address, an IPv6 address, or a host's name with a port. A node ID can stand before each.</summary>
    [GeneratedRegex(
        """
        ([\da-f]{16}@)? (?<![\w.-]) (
            \[? ( ([\da-f]{1,4}:){7} | [\da-f:]*:: ) ([\w:.%]*\w)? (\] (:\d+)?)?
          | \d{1,3} (\.\d{1,3}){3} (:\d+)?
          | (?<!:) (?=[\d.-]*[a-z_]) [\w.-]+ :\d+ )
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture,
        Timeout.Infinite)]
    private static partial Regex Addresses { get; }

    /// <summary>Joins what several silos report in the same words, so that all silos show the same.</summary>
    /// <param name="here">The conditions of this silo.</param>
    /// <param name="others">Those of the others.</param>
    public static IReadOnlyList<NodeCondition> Merge(SiloReport here, IReadOnlyList<SiloReport> others) =>
    [
        .. from silo in others.Prepend(here)
           from condition in silo.Conditions
           group silo by (Kind: (ConditionKind)condition.Kind, condition.Text, condition.PublicText) into same
           let kind = same.Key.Kind
           let isOfAll = kind.ConcernsNode() || same.Count() > others.Count
           let text = isOfAll ? same.Key.Text : $"{string.Join(", ", same.Select(silo => silo.Name).Order(StringComparer.Ordinal))}: {same.Key.Text}"
           orderby kind, text
           select new NodeCondition(kind, text, same.Contains(here), same.Key.PublicText),
    ];
}
