using System.Text.Json;

namespace BloomCoin.Node.Tests.Observability;

/// <summary>Two nodes in one Prometheus: a fault of one raises its alerts, and the other node neither hides nor shares them.</summary>
/// <remarks>A series is a metric with its labels, " = ", and a value for each minute in promtool's notation. @ is the target.</remarks>
public sealed class TwoNodesAlertTests
{
    private const string Sealer = "job='bloomcoin',instance='a'", Standby = "job='standby',instance='b'";

    /// <summary>After twenty minutes, the target stops answering.</summary>
    private const string Dies = "1x20 0x70", Vanishes = "1x20 stale";

    private static readonly string[] Healthy =
    [
        "up{@} = 1x90", "bloom_node_info{@} = 1x90", "bloom_node_ready{@} = 1x90", "bloom_node_only_sealer{@} = 0x90",
        "bloom_node_condition{@,condition='DiskSlow'} = 0x90", "bloom_cluster_silos{@,roles='All'} = 1x90",
        "bloom_cluster_silos_lost_total{@} = 0x90", "bloom_certificate_expiry_seconds{@,certificate='silo'} = 9000000x90",
        "dotnet_process_cpu_time_seconds_total{@} = 0+10x90", "dotnet_process_memory_working_set_bytes{@} = 10x90",
        "bloom_process_memory_limit_bytes{@} = 100x90", "bloom_process_open_files{@} = 10x90", "bloom_process_open_files_limit{@} = 100x90",
        "bloom_chain_height{@} = 0+60x90", "bloom_chain_blocks_total{@} = 0+60x90", "bloom_sync_state{@,state='Blocks'} = 1x90",
        "bloom_chain_reorganisations_total{@,depth='OverHundred'} = 0x90", "bloom_gateway_connections{@} = 3x90",
        "bloom_gateway_violations_total{@} = 0+50x90", "bloom_bans_total{@,kind='Score'} = 0+3x90",
        "bloom_gateway_disconnects_total{@,reason='InternalError'} = 0x90", "bloom_gateway_sent_bytes_total{@} = 0+60x90",
        "bloom_gateway_bandwidth_limit_bytes{@} = 100x90", "bloom_gateway_queue{@,queue='Blocks'} = 0x90",
        "bloom_gateway_queue_limit{@,queue='Blocks'} = 100x90", "bloom_gateway_queue_dropped_total{@,queue='Blocks'} = 0x90",
        "bloom_store_errors_total{@,store='Chain'} = 0x90", "bloom_store_free_bytes{@} = 50000000000x90",
        "bloom_mempool_size_bytes{@} = 10x90", "bloom_mempool_limit_bytes{@} = 1000x90", "bloom_process_log_lost_total{@} = 0x90",
        .. Histogram("orleans_app_requests_latency_milliseconds_bucket{@", isSlow: false),
        .. Histogram("bloom_finality_delay_seconds_bucket{@", isSlow: false),
        .. Histogram("bloom_store_duration_seconds_bucket{@,store='Chain',operation='Append'", isSlow: false),
    ];

    /// <summary>The alerts after 80 minutes, and the series that differ from those of a healthy node.</summary>
    private static readonly (string Alerts, string[] Series)[] Faults =
    [
        ("", []),
        ("", ["up{@} = 1x60 0 1x5 0 1x25", "dotnet_process_cpu_time_seconds_total{@} = 0+10x60 stale 0+10x5 stale 0+10x25"]),
        ("", ["bloom_gateway_connections{@} = 0x90", "bloom_node_only_sealer{@} = 1x90"]),
        ("SiloDown NoSilo NoWriter", [.. Scraped(Vanishes), $"up{{@}} = {Dies}"]),
        ("NoSilo NoWriter", Scraped(Vanishes)),
        ("SiloRestarts", [.. Scraped(Repeat("1 stale")), $"up{{@}} = {Repeat("1 0")}"]),
        ("SiloRestarts", [$"dotnet_process_cpu_time_seconds_total{{@}} = {Repeat("5 15 25")}"]),   // each restart is between two scrapes
        ("FailureRecurs", [$"bloom_node_ready{{@}} = {Repeat("1 0 0")}"]),
        ("FailureRecurs", [$"bloom_node_condition{{@,condition='DiskSlow'}} = {Repeat("0 0 1")}"]),
        ("FailureRecurs", [$"bloom_gateway_connections{{@}} = {Repeat("1 0x8")}"]),
        ("SiloNotReady", ["bloom_node_ready{@} = 0x90"]),
        ("NeedsAttention", ["bloom_node_condition{@,condition='DiskSlow'} = 1x90"]),
        ("NodesShareJob", ["bloom_chain_height{@,replica='2'} = 1x90"]),
        ("SiloLost", ["bloom_cluster_silos{@,roles='All'} = 2x60 1x30", "bloom_cluster_silos_lost_total{@} = 0x60 1x30"]),
        ("SilosDisagree", ["bloom_cluster_silos{#,instance='c',roles='All'} = 2x90"]),
        ("CallsSlow", Histogram("orleans_app_requests_latency_milliseconds_bucket{@", isSlow: true)),
        ("MemoryNearLimit", ["dotnet_process_memory_working_set_bytes{@} = 90x90"]),
        ("FilesNearLimit", ["bloom_process_open_files{@} = 90x90"]),
        ("CertificateEnds", ["bloom_certificate_expiry_seconds{@,certificate='silo'} = 86400x90"]),
        ("NoWriter", [$"bloom_chain_height{{@}} = {Vanishes}"]),
        ("SyncStuck", ["bloom_chain_blocks_total{@} = 7x90"]),
        ("DeepReorganisation", ["bloom_chain_reorganisations_total{@,depth='OverHundred'} = 0x60 1x30"]),
        ("FinalitySlow", Histogram("bloom_finality_delay_seconds_bucket{@", isSlow: true)),
        ("NoPeers", ["bloom_gateway_connections{@} = 0x90"]),
        ("ManyViolations", ["bloom_gateway_violations_total{@} = 0+100x90"]),
        ("ManyBans", ["bloom_bans_total{@,kind='Score'} = 0+5x90"]),
        ("InternalErrors", ["bloom_gateway_disconnects_total{@,reason='InternalError'} = 0+1x90"]),
        ("LogLinesLost", ["bloom_process_log_lost_total{@} = 0+1x90"]),
        ("BandwidthNearLimit", ["bloom_gateway_sent_bytes_total{@} = 0+5400x90"]),
        ("QueueNearBound", ["bloom_gateway_queue{@,queue='Blocks'} = 90x90"]),
        ("QueueDropping", ["bloom_gateway_queue_dropped_total{@,queue='Blocks'} = 0+1x90"]),
        ("StoreErrors", ["bloom_store_errors_total{@,store='Chain'} = 0+1x90"]),
        ("StoreSlow", Histogram("bloom_store_duration_seconds_bucket{@,store='Chain',operation='Append'", isSlow: true)),
        ("DiskFillsUp", ["bloom_store_free_bytes{@} = 90000000000-20000000x90"]),
        ("DiskNearlyFull", ["bloom_store_free_bytes{@} = 1000000x90"]),
        ("MempoolFull", ["bloom_mempool_size_bytes{@} = 95x90", "bloom_mempool_limit_bytes{@} = 100x90"]),
    ];

    [Fact]
    public void Each_alert_has_a_fault() =>
        Assert.Empty(Alert.All.Select(alert => alert.Name).Except(Faults.SelectMany(fault => Names(fault.Alerts))));

    [Theory, InlineData(Standby, Sealer), InlineData(Sealer, Standby), Trait("Needs", "Promtool"), Trait("Part", "Shipping")]
    public Task Each_fault_raises_its_alerts_for_its_node_alone(string faulty, string other) =>
        Run([.. Faults.Select(fault => Expect(fault.Alerts, faulty, [.. Node(faulty, fault.Series), .. Node(other, [])]))]);

    [Fact, Trait("Needs", "Promtool"), Trait("Part", "Shipping")]
    public Task Nodes_in_one_job_are_noticed_and_do_not_hide_a_lack_of_peers_or_of_a_writer()
    {
        const string Second = "job='bloomcoin',instance='b'";
        var sealer = Node(Sealer,
        [
            "bloom_node_only_sealer{@} = 1x90", "bloom_gateway_connections{@} = 0x90", "bloom_gateway_violations_total{@} = 0x90",
            "bloom_bans_total{@,kind='Score'} = 0x90",
        ]);
        return Run(
            Expect("NodesShareJob NoPeers", Second, [.. sealer, .. Node(Second, ["bloom_gateway_connections{@} = 0x90"])]),
            Expect("NoWriter", Second, [.. sealer, .. Node(Second, [$"bloom_chain_height{{@}} = {Vanishes}"])]));
    }

    [Fact, Trait("Needs", "Promtool"), Trait("Part", "Shipping")]
    public Task A_silo_that_has_never_answered_is_known_by_its_job_and_other_programs_raise_nothing()
    {
        const string Named = "job='bloomcoin-standby',instance='b'", Shop = "job='shop',instance='b'";
        string[] failing = [$"up{{@}} = {Repeat("1 0 0 0")}", .. Histogram("orleans_app_requests_latency_milliseconds_bucket{@", true)];
        return Run(
            Expect("SiloDown", Named, [.. Node(Sealer, []), .. At(Named, ["up{@} = 0x90"])]),
            Expect("SiloDown NoSilo NoWriter", Sealer, At(Sealer, ["up{@} = 0x90"])),
            Expect("", Shop, [.. Node(Standby, []), .. At(Shop, failing)]));
    }

    /// <summary>Returns many fast samples, or so few slow ones that those of another node would hide them.</summary>
    private static string[] Histogram(string start, bool isSlow) =>
    [
        $"{start},le='0.5'}} = 0+{(isSlow ? 0 : 9999)}x90",
        $"{start},le='9000'}} = 0+{(isSlow ? 10 : 10000)}x90",
        $"{start},le='+Inf'}} = 0+{(isSlow ? 10 : 10000)}x90",
    ];

    private static string Repeat(string values) => string.Join(' ', Enumerable.Repeat(values, 45));

    /// <summary>Returns the series of a healthy node at the times at which a pattern has 1.</summary>
    private static string[] Scraped(string pattern) =>
    [
        .. Healthy.Select(series => series.Split(" = ")).Select(series => $"{series[0]} = "
            + string.Join(' ', pattern.Split(' ').Select(step => step[0] == '1' ? series[1].Split('+', 'x')[0] + step[1..] : step))),
    ];

    private static IEnumerable<string> Names(string alerts) =>
        alerts.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(name => $"Bloom{name}");

    private static string[] Node(string target, string[] fault) =>
        At(target, Healthy.Concat(fault).Reverse().DistinctBy(series => series.Split(" = ")[0]));

    /// <summary>Puts a target in place of @, and its job in place of #.</summary>
    private static string[] At(string target, IEnumerable<string> series) =>
        [.. series.Select(one => one.Replace("@", target, StringComparison.Ordinal).Replace("#", JobOf(target), StringComparison.Ordinal))];

    private static string JobOf(string target) => target.Split(',')[0];

    private static object Expect(string alerts, string target, string[] series) => new
    {
        name = alerts,
        interval = "1m",
        input_series = series.Select(one => one.Split(" = ")).Select(one => new { series = one[0], values = one[1] }),
        promql_expr_test = new[]
        {
            new
            {
                expr = "count by (alertname, job) (ALERTS{alertstate='firing'})",
                eval_time = "80m",
                exp_samples = Names(alerts).Select(name => new { labels = $"{{alertname='{name}',{JobOf(target)}}}", value = 1 }),
            },
        },
    };

    private static async Task Run(params object[] tests)
    {
        var file = Path.GetTempFileName();
        try
        {
            string[] rules = [Alert.File];
            await File.WriteAllTextAsync(file, JsonSerializer.Serialize(new { rule_files = rules, evaluation_interval = "1m", tests }));
            await Promtool.Run("test", file);
        }
        finally
        {
            File.Delete(file);
        }
    }
}
