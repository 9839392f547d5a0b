using System.Collections.Concurrent;
using System.Net;
using System.Reflection;
using BloomCoin.Abstractions;
using BloomCoin.Grains.Health;
using BloomCoin.Grains.Hosting;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Peering;
using BloomCoin.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Grains.Tests.Health;

/// <summary>What one silo notices, all silos show.</summary>
public sealed class NodeConditionsTests
{
    private const string Late = "the clock is 60 s ahead", Waits = "waits for another sealer";

    [Fact]
    public void Silos_are_named_unless_the_condition_concerns_all_of_them_or_the_whole_node()
    {
        var (first, second) = (Report("a", (ConditionKind.TooFewSealers, Waits), (ConditionKind.ClockDiffers, Late)), Report("b", (ConditionKind.PeerUnreachable, "no way")));
        IReadOnlyList<string> all = [$"a: {Late}", Waits, "b: no way"];
        Assert.Equal(all, NodeCondition.Merge(first, [second]).Select(condition => condition.Text));
        Assert.Equal(all, NodeCondition.Merge(second, [first]).Select(condition => condition.Text));
        Assert.Equal([true, true, false], NodeCondition.Merge(first, [second]).Select(condition => condition.IsHere));
        Assert.Equal([Late, Waits], NodeCondition.Merge(first, []).Select(condition => condition.Text));
        Assert.Equal([Late], NodeCondition.Merge(Report("a", (ConditionKind.ClockDiffers, Late)), [Report("b", (ConditionKind.ClockDiffers, Late))]).Select(condition => condition.Text));
    }

    [Fact]
    public void A_silo_is_forgotten_when_it_is_dead_or_has_not_reported_for_10_seconds()
    {
        var (time, dead) = (new FakeTimeProvider(), new HashSet<SiloAddress>());
        var live = new LiveReports<SiloReport>(dead.Contains, time);
        ConditionsGrain.Exchange(live, Report("a"));
        ConditionsGrain.Exchange(live, Report("b"));
        time.Advance(LiveReports<SiloReport>.Forgotten / 2);
        Assert.Equal(["a", "b", "c"], Names(ConditionsGrain.Exchange(live, Report("c"))));
        dead.Add(Report("a").Silo);
        Assert.Equal(["b", "c"], Names(ConditionsGrain.Exchange(live, Report("c"))));
        time.Advance(LiveReports<SiloReport>.Forgotten / 2);
        Assert.Equal(["c"], Names(ConditionsGrain.Exchange(live, Report("c"))));
    }

    [Fact]
    public async Task A_condition_stays_known_while_the_grain_is_unreachable_and_after_it_has_started_again()
    {
        using var scene = new Scene();
        var (here, there) = (scene.Add("a"), scene.Add("b"));
        there.Own.Report(ConditionKind.ClockDiffers, Late);
        await scene.Until(() => here.Texts is [$"b: {Late}"]);

        scene.Grain = null;
        await scene.Pass(NodeConditions.Period * 10);
        Assert.Equal([$"b: {Late}"], here.Texts);

        scene.Grain = new LiveReports<SiloReport>(_ => false, scene.Time);
        scene.Silent.Add("b");
        await scene.Pass(NodeConditions.Period * 2);
        Assert.Equal([$"b: {Late}"], here.Texts);   // b may not have reported to the new activation yet
        await scene.Until(() => here.Texts.Count == 0);
    }

    [Fact]   // as during an upgrade
    public async Task A_silo_shows_its_own_conditions_while_the_others_do_not_know_the_grain()
    {
        using var scene = new Scene { Grain = null };
        var (silo, _) = (scene.Add("a"), scene.Add("b"));
        silo.Own.Report(ConditionKind.ClockDiffers, Late);
        await scene.Until(() => silo.Calls > 1);
        Assert.Equal([Late], silo.Texts);
    }

    [Fact]
    public async Task A_node_of_one_silo_needs_no_grain()
    {
        using var scene = new Scene();
        var silo = scene.Add("a");
        silo.Own.Report(ConditionKind.ClockDiffers, Late);
        await scene.Until(() => !silo.Log.IsEmpty);
        await scene.Pass(NodeConditions.Period * 3);
        Assert.Equal(0, silo.Calls);
        Assert.Equal([Late], silo.Texts);
    }

    [Fact]
    public async Task The_log_of_the_silo_has_one_line_when_a_condition_begins_and_one_when_it_ends()
    {
        using var scene = new Scene();
        var (here, there) = (scene.Add("a"), scene.Add("b"));
        here.Own.Report(ConditionKind.ClockDiffers, Late);
        await scene.Until(() => there.Texts.Count == 1 && !here.Log.IsEmpty);
        here.Own.Report(ConditionKind.ClockDiffers, $"{Late} of all");
        await scene.Until(() => there.Texts is [$"a: {Late} of all"]);
        here.Own.Report(ConditionKind.ClockDiffers, null);
        await scene.Until(() => there.Texts.Count == 0 && here.Log.Count > 1);
        Assert.Equal([$"Warning ClockDiffers: {Late}", "Information ClockDiffers has ended"], here.Log);
        Assert.Empty(there.Log);
    }

    [Fact]
    public async Task The_metric_of_every_silo_shows_the_conditions_of_the_node()
    {
        using var scene = new Scene();
        var (here, there) = (scene.Add("a"), scene.Add("b"));
        Assert.Equal(0, here.Metric(ConditionKind.TooFewSealers));
        there.Own.Report(ConditionKind.TooFewSealers, Waits);
        await scene.Until(() => here.Metric(ConditionKind.TooFewSealers) == 1);
        Assert.Equal(0, here.Metric(ConditionKind.ClockDiffers));
    }

    [Fact, Trait("Needs", "Time")]
    public async Task A_gateway_shows_what_a_compute_silo_reports()
    {
        await using var cluster = await ChainCluster.Start(count: 2, roles: [SiloRoles.Gateway, SiloRoles.Compute]);
        var silos = cluster.Silos.Select(silo => silo.ServiceProvider).ToList();
        silos[1].GetRequiredService<SiloConditions>().Report(ConditionKind.TooFewSealers, Waits);
        var gateway = silos[0].GetRequiredService<NodeConditions>();
        await cluster.PassTime(() => Assert.Equal([new NodeCondition(ConditionKind.TooFewSealers, Waits, IsHere: false)], gateway.Active));
    }

    [Fact]
    public void A_text_is_one_line_of_bounded_length()
    {
        var conditions = new SiloConditions(new FakeTimeProvider());
        conditions.Report(ConditionKind.DatabaseReadOnly, $"no space\r\nleft{new string('!', 2 * SiloConditions.MaxLength)}");
        var text = Assert.Single(conditions.Active).Text;
        Assert.StartsWith("no space  left!", text, StringComparison.Ordinal);
        Assert.Equal(SiloConditions.MaxLength, text.Length);
    }

    private static SiloReport Report(string name, params (ConditionKind Kind, string Text)[] conditions) =>
        new(SiloAddress.New(IPAddress.Loopback, name[0], 1), name, [.. conditions.Select(condition => new ReportedCondition((int)condition.Kind, condition.Text))]);

    private static IEnumerable<string> Names(NodeReport node) => node.Silos.Select(silo => silo.Name).Order(StringComparer.Ordinal);

    /// <summary>Silos on a simulated clock that share one grain.</summary>
    internal sealed class Scene : IDisposable
    {
        private readonly List<Silo> _silos = [];

        public Scene() => Grain = new LiveReports<SiloReport>(_ => false, Time);

        public FakeTimeProvider Time { get; } = new();

        /// <summary>The state of the grain; null while it is unreachable.</summary>
        public LiveReports<SiloReport>? Grain { get; set; }

        /// <summary>Silos whose reports are lost.</summary>
        public HashSet<string> Silent { get; } = [];

        /// <summary>The number of live silos.</summary>
        public int Count => _silos.Count;

        public Silo Add(string name)
        {
            _silos.Add(new Silo(this, name));
            return _silos[^1];
        }

        public void Dispose() => _silos.ForEach(silo => silo.Dispose());

        public async Task Pass(TimeSpan span)
        {
            for (var end = Time.GetUtcNow() + span; Time.GetUtcNow() < end; Time.Advance(NodeConditions.Period)) await Task.Yield();
        }

        public Task Until(Func<bool> condition) => Eventually.True("the silos have exchanged their conditions", () =>
        {
            if (condition()) return true;
            Time.Advance(NodeConditions.Period);
            return false;
        });
    }

    internal sealed class Silo : ILocalSiloDetails, IConditionsGrain, ILogger<NodeConditions>, IDisposable
    {
        private readonly Scene _scene;
        private readonly NodeConditions _node;
        private readonly TestMeters _meters = new();

        public Silo(Scene scene, string name)
        {
            (_scene, Name, Own) = (scene, name, new SiloConditions(scene.Time));
            var grains = DispatchProxy.Create<IGrainFactory, OneGrain>();
            ((OneGrain)grains).Grain = this;
            var silos = DispatchProxy.Create<ISiloStatusOracle, LiveSilos>();
            ((LiveSilos)silos).Scene = scene;
            _node = new NodeConditions(Own, new LostSilos(null!, _ => null, scene.Time), this, silos, grains, _meters, scene.Time, this);
            _ = _node.StartAsync(CancellationToken.None);
        }

        public SiloConditions Own { get; }

        /// <summary>The number of calls of the grain.</summary>
        public int Calls { get; private set; }

        public ConcurrentQueue<string> Log { get; } = [];

        public IReadOnlyList<string> Texts => [.. _node.Active.Select(condition => condition.Text)];

        public string Name { get; }

        public SiloAddress SiloAddress => SiloAddress.New(IPAddress.Loopback, Name[0], 1);

        public string ClusterId => "";

        public string DnsHostName => "";

        public SiloAddress GatewayAddress => SiloAddress;

        public void Dispose()
        {
            _node.Dispose();
            _meters.Dispose();
        }

        public double? Metric(ConditionKind kind) => ShownMetrics.Of(_meters).Find("bloom.node.condition", $"condition={kind}");

        public Task<NodeReport> Report(SiloReport silo)
        {
            Calls++;
            if (_scene.Grain is null || _scene.Silent.Contains(Name)) return Task.FromException<NodeReport>(new TimeoutException());
            lock (_scene.Grain) return Task.FromResult(ConditionsGrain.Exchange(_scene.Grain, silo));
        }

        IDisposable? ILogger.BeginScope<TState>(TState state) => null;

        bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

        void ILogger.Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Log.Enqueue($"{logLevel} {formatter(state, exception)}");
    }

    /// <summary>The membership, as far as silos ask for it.</summary>
    public class LiveSilos : DispatchProxy
    {
        internal Scene Scene { get; set; } = null!;

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            Enumerable.Range(1, Scene.Count).ToDictionary(number => SiloAddress.New(IPAddress.Loopback, number, 1), _ => SiloStatus.Active);
    }

    /// <summary>A factory that always returns the same grain.</summary>
    public class OneGrain : DispatchProxy
    {
        public IGrain? Grain { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => Grain;
    }
}
