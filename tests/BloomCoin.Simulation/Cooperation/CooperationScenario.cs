using System.Globalization;
using BloomCoin.Peering.Gossip;
using BloomCoin.Simulation.Network;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace BloomCoin.Simulation.Cooperation;

/// <summary>Measures whether miners that share their phases win more blocks than equal miners that do not.</summary>
public sealed class CooperationScenario : IScenario
{
    /// <summary>The blocks of a run that are counted.</summary>
    private const int Blocks = 100;

    private static readonly double[] Intervals = [0.5, 1, 2, 3, 5, 10];
    private static readonly int[] Latencies = [10, 50, 200];

    public string Name => "cooperation";

    public string Description => """
        Measures what share of the blocks miners win that share their phases, against as many equal miners that do not. All mine on the devnet and relay
        phases and blocks with the node's own policies.
        """;

    public int DefaultRuns => 2;

    public bool HasChart => true;

    /// <summary>The default settings, and changes to them. Most nodes only relay blocks, so their number hardly matters.</summary>
    private static (string Name, CooperationSetting Setting)[] Usual { get; } =
    [
        ("1 000 nodes", new(1_000, new())),
        ("100 nodes", new(100, new())),
        .. from fanout in (int[])[1, 2, 5, 9] select ($"phases to {fanout} partners", new CooperationSetting(100, new() { Fanout = fanout })),
        .. from strategy in (string[])[GossipStrategies.Lazy, GossipStrategies.Adaptive] select ($"strategy {strategy}", new CooperationSetting(100, new() { Strategy = strategy })),
    ];

    /// <summary>Latencies and intervals. Other nodes only relay blocks, so there are no more of them here.</summary>
    private static CooperationSetting[] Grid { get; } =
    [
        .. from latency in Latencies
           from interval in Intervals
           select new CooperationSetting(
               2 * CooperationSetting.UsualMiners, new() { Latency = TimeSpan.FromMilliseconds(latency), GossipInterval = TimeSpan.FromSeconds(interval) }),
    ];

    public IReadOnlyList<IRenderable> Run(ScenarioInput input, CancellationToken cancellation)
    {
        CooperationSetting[] settings = [.. Usual.Select(usual => usual.Setting), .. Grid];
        var runs = input.RunAll(settings, (setting, seed) => setting.Run(Blocks, seed, cancellation), cancellation);
        if (input.Csv is { } csv) Write(csv, settings, runs);
        var shares = runs[Usual.Length..].Select(setting => setting.Average(run => run.Share)).Chunk(Intervals.Length).ToList();
        if (input.Chart is { } chart) NewChart(shares).Write(chart);
        return
        [
            new Text(string.Create(CultureInfo.InvariantCulture, $"{input.Runs} runs of {Blocks} blocks each, seed {input.Seed}; {CooperationSetting.UsualMiners} miners share, {CooperationSetting.UsualMiners} do not\n")),
            NewUsualTable(runs[..Usual.Length]),
            NewGridTable(shares),
        ];
    }

    private static Table NewUsualTable(CooperationRun[][] runs)
    {
        var table = new Table { Title = new TableTitle("Default settings, and changes to them with 100 nodes"), Border = TableBorder.Markdown };
        table.AddColumns("", "blocks won by those that share", "lowest and highest run", "block time, s", "orphans for each block", "phases sent by a miner, B/s");
        foreach (var (name, row) in Usual.Select(usual => usual.Name).Zip(runs))
        {
            table.AddRow(
                name, Percent(row.Average(run => run.Share)), $"{Percent(row.Min(run => run.Share))} to {Percent(row.Max(run => run.Share))}",
                Number(row.Average(run => run.BlockTime), "0.0"), Number(row.Average(run => run.Orphans), "0.0"), Number(row.Average(run => run.Traffic), "0"));
        }

        return table;
    }

    private static Table NewGridTable(List<double[]> shares)
    {
        var table = new Table { Title = new TableTitle("Blocks won by those that share, by latency and interval"), Border = TableBorder.Markdown };
        table.AddColumn("latency");
        table.AddColumns([.. Intervals.Select(interval => Number(interval, "0.#") + " s")]);
        foreach (var (latency, row) in Latencies.Zip(shares)) table.AddRow([$"{latency} ms", .. row.Select(Percent)]);
        return table;
    }

    private static LineChart NewChart(List<double[]> shares)
    {
        string[] colours = [LineChart.Blue, LineChart.Orange, LineChart.Green];
        return new LineChart(
            "Ten miners that share their phases, against ten that do not", "seconds between two exchanges of phases", "blocks won by those that share, %",
            [
                .. Latencies.Select((latency, index) => new ChartLine(
                    $"messages take {latency} ms", colours[index], IsDashed: false, [.. Intervals.Zip(shares[index], (interval, share) => (interval, 100 * share))])),
                new ChartLine("no advantage", LineChart.Grey, IsDashed: true, [(Intervals[0], 50), (Intervals[^1], 50)]),
            ]);
    }

    private static void Write(TextWriter csv, CooperationSetting[] settings, CooperationRun[][] runs)
    {
        csv.WriteLine("nodes,strategy,fanout,interval_s,latency_ms,run,share,block_time_s,orphans,traffic");
        foreach (var (setting, results) in settings.Zip(runs))
        {
            var options = setting.Options;
            foreach (var (number, run) in results.Index())
            {
                csv.WriteLine(string.Create(
                    CultureInfo.InvariantCulture,
                    $"{setting.Nodes},{options.Strategy},{options.Fanout},{options.GossipInterval.TotalSeconds},{options.Latency?.TotalMilliseconds},{number},{run.Share:0.00},{run.BlockTime:0.00},{run.Orphans:0.00},{run.Traffic:0}"));
            }
        }
    }

    private static string Percent(double share) => Number(100 * share, "0") + " %";

    private static string Number(double value, string format) => value.ToString(format, CultureInfo.InvariantCulture);
}
