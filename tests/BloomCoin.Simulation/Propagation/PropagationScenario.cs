using System.Globalization;
using BloomCoin.Simulation.Network;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace BloomCoin.Simulation.Propagation;

/// <summary>Measures how fast a block and a transaction reach all nodes of a large network, and how often each is sent them (spec/wire-protocol 5.4, 5.5).</summary>
public sealed class PropagationScenario : IScenario
{
    public string Name => "propagation";

    public string Description => """
        Measures how fast a block and a transaction reach 1 000 and 10 000 nodes all over the world, and how often each is sent them. Nodes choose their peers,
        and relay blocks and transactions, with the node's own policies.
        """;

    public int DefaultRuns => 10;

    public bool HasChart => true;

    /// <summary>How often a node should be sent a block at most, on average.</summary>
    public const int MostSends = 4;

    private static readonly PropagationSetting[] Usual = [new(1_000), new(10_000)];

    private static readonly PropagationSetting[] Payments = [.. Usual.Select(usual => usual with { IsOfPayments = true })];

    /// <summary>Other options and blocks, in the smaller network.</summary>
    private static readonly (string Change, PropagationSetting Setting)[] Others =
    [
        .. from fanout in (int[])[2, 4, 8] select ($"block to {fanout} peers", new PropagationSetting(1_000, new() { Fanout = fanout })),
        ("blocks of 100 kB", new PropagationSetting(1_000, new() { BlockLength = 100_000 })),
        ("blocks of 100 kB, no bandwidth limit", new PropagationSetting(1_000, new() { BlockLength = 100_000, BandwidthLimit = 0 })),
    ];

    public IReadOnlyList<IRenderable> Run(ScenarioInput input, CancellationToken cancellation)
    {
        PropagationSetting[] settings = [.. Usual, .. Payments, .. Others.Select(other => other.Setting)];
        var runs = (input with { Runs = 1 }).RunAll(settings, (setting, _) => setting.Run(input.Runs, input.Seed, cancellation), cancellation).Select(one => one[0]).ToArray();
        if (input.Csv is { } csv) Write(csv, settings, runs);
        if (input.Chart is { } chart) NewChart(runs[..Usual.Length]).Write(chart);
        string[] sizes = [.. Usual.Select(usual => $"{Spaced(usual.Nodes)} nodes")];
        return
        [
            new Text(string.Create(CultureInfo.InvariantCulture, $"{input.Runs} blocks or transactions each, seed {input.Seed}; times in milliseconds: median (longest)\n")),
            NewTable("Blocks of 10 kB, default settings", sizes, runs[..Usual.Length]),
            NewTable("Transactions, default settings", sizes, runs[Usual.Length..^Others.Length]),
            NewTable("Blocks with other settings, 1 000 nodes", [.. Others.Select(other => other.Change)], runs[^Others.Length..]),
        ];
    }

    private static Table NewTable(string title, string[] names, PropagationRun[][] runs)
    {
        var table = new Table { Title = new TableTitle(title), Border = TableBorder.Markdown };
        table.AddColumns("", "50 %", "95 %", "all nodes", "latency alone", "beyond latency", "sends a delivery");
        foreach (var (name, row) in names.Zip(runs))
        {
            table.AddRow(
                name, Range(row, run => run.Until(0.5)), Range(row, run => run.Until(0.95)), Range(row, run => run.Until(1)), Range(row, run => run.Latencies[^1]),
                Range(row, run => run.BeyondLatency), row.Average(run => run.SendsPerDelivery).ToString("0.0", CultureInfo.InvariantCulture));
        }

        return table;
    }

    private static string Range(PropagationRun[] runs, Func<PropagationRun, double> value)
    {
        var values = new Distribution(runs.Select(value));
        return string.Create(CultureInfo.InvariantCulture, $"{values.Quantile(0.5):0} ({values.Quantile(1):0})");
    }

    /// <summary>Returns a number with a space between thousands.</summary>
    private static string Spaced(int number) => number.ToString("#,0", CultureInfo.InvariantCulture).Replace(',', ' ');

    private static LineChart NewChart(PropagationRun[][] runs)
    {
        string[] colours = [LineChart.Blue, LineChart.Orange];
        return new LineChart(
            "How fast a new block reaches every node", "milliseconds after the block was found", "nodes that have the block, %",
            [
                .. runs.Select((setting, index) => new ChartLine(
                    $"{Spaced(setting[0].Times.Length)} nodes", colours[index], IsDashed: false, Curve(setting.SelectMany(run => run.Times)))),
                new ChartLine("latency alone, 10 000 nodes", LineChart.Grey, IsDashed: true, Curve(runs[^1].SelectMany(run => run.Latencies))),
            ]);
    }

    /// <summary>Returns the time at which each percent of the nodes had a block, over all blocks.</summary>
    internal static (double X, double Y)[] Curve(IEnumerable<double> times)
    {
        var distribution = new Distribution(times);
        return [.. Enumerable.Range(0, 201).Select(step => (distribution.Quantile(step / 200.0), step / 2.0))];
    }

    private static void Write(TextWriter csv, PropagationSetting[] settings, PropagationRun[][] runs)
    {
        csv.WriteLine("what,nodes,fanout,block_length,number,ms_50,ms_95,ms_100,latency_ms,sends");
        foreach (var (setting, results) in settings.Zip(runs))
        {
            var options = setting.Options ?? new NodeSettings();
            foreach (var (number, run) in results.Index())
            {
                csv.WriteLine(string.Create(
                    CultureInfo.InvariantCulture,
                    $"{(setting.IsOfPayments ? "transaction" : "block")},{setting.Nodes},{options.Fanout},{options.BlockLength},{number},{run.Until(0.5):0.0},{run.Until(0.95):0.0},{run.Until(1):0.0},{run.Latencies[^1]:0.0},{run.Sent}"));
            }
        }
    }
}
