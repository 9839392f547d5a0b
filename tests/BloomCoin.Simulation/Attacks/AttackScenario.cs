using System.Globalization;
using BloomCoin.Simulation.Cooperation;
using BloomCoin.Simulation.Network;
using BloomCoin.Simulation.Propagation;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace BloomCoin.Simulation.Attacks;

/// <summary>Measures what hostile nodes can do to honest ones.</summary>
public sealed class AttackScenario : IScenario
{
    private const int Nodes = 1_000, Blocks = 5;

    private static readonly double[] Shares = [0.05, 0.2, 0.4];

    public string Name => "attack";

    public string Description => """
        Measures what hostile nodes can do: withhold blocks and transactions, take bandwidth, fill address tables, forge transactions, send false phases, isolate a
        node, or cut a network in two. Also measures how soon honest nodes disconnect them.
        """;

    public int DefaultRuns => 2;

    public bool HasChart => true;

    private static (Attack Attack, string Name)[] Attacks { get; } =
    [
        (Attack.Withholding, "announce blocks and withhold them"), (Attack.Flooding, "download without end"), (Attack.Advertising, "advertise each other"),
        (Attack.Forging, "forge transactions"),
    ];

    private static (string Name, PropagationSetting Setting)[] Disturbed { get; } =
    [
        ("none", new(Nodes)),
        .. from attack in Attacks
           from share in Shares
           select ($"{100 * share:0} % {attack.Name}", new PropagationSetting(Nodes, Attack: attack.Attack, Hostile: share)),
    ];

    private static PropagationSetting[] Payments { get; } =
        [.. from share in (double[])[0, .. Shares] select new PropagationSetting(Nodes, Attack: Attack.Withholding, Hostile: share, IsOfPayments: true)];

    private static (string Name, DisconnectionSetting Setting)[] Disconnected { get; } =
        [.. from attack in ((Attack Attack, string Name)[])[.. Attacks, (Attack.Lying, "send false phases")] select (attack.Name, new DisconnectionSetting(attack.Attack))];

    private static CooperationSetting[] Lied { get; } = [.. from share in (double[])[0, .. Shares] select new CooperationSetting(200, new(), share)];

    private static EclipseSetting[] Eclipses { get; } = [new(1), new(8), new(64), new(512)];

    private static PartitionSetting[] Partitions { get; } = [.. from sealers in (int[])[3, 7, 21] select new PartitionSetting(200, sealers, TimeSpan.FromMinutes(5))];

    public IReadOnlyList<IRenderable> Run(ScenarioInput input, CancellationToken cancellation)
    {
        var spreads = input.RunAll([.. Disturbed.Select(one => one.Setting)], (setting, seed) => setting.Run(Blocks, seed, cancellation), cancellation)
            .Select(runs => runs.SelectMany(blocks => blocks).ToArray()).ToArray();
        var payments = input.RunAll(Payments, (setting, seed) => setting.Run(Blocks, seed, cancellation), cancellation).Select(runs => runs.SelectMany(one => one).ToArray()).ToArray();
        var disconnected = input.RunAll([.. Disconnected.Select(one => one.Setting)], (setting, seed) => setting.Run(seed, cancellation), cancellation);
        var lied = input.RunAll(Lied, (setting, seed) => setting.Run(100, seed, cancellation), cancellation);
        var eclipses = (input with { Runs = 25 * input.Runs }).RunAll(Eclipses, (setting, seed) => setting.Run(seed), cancellation);
        var partitions = input.RunAll(Partitions, (setting, seed) => setting.Run(seed, cancellation), cancellation);
        if (input.Csv is { } csv) Write(csv, spreads);
        if (input.Chart is { } chart) NewChart(spreads).Write(chart);
        return
        [
            new Text(string.Create(CultureInfo.InvariantCulture, $"{input.Runs} runs each, seed {input.Seed}\n")),
            NewSpreadTable(spreads), NewPaymentTable(payments), NewDisconnectionTable(disconnected), NewLiarsTable(lied), NewEclipseTable(eclipses), NewPartitionTable(partitions),
        ];
    }

    private static Table NewSpreadTable(PropagationRun[][] spreads)
    {
        var table = NewTable($"Time until honest nodes have a block, {Nodes} nodes, milliseconds: median (longest)", "hostile nodes", "50 %", "95 %", "all", "95 %, against none", "all, against none");
        foreach (var (name, blocks) in Disturbed.Select(one => one.Name).Zip(spreads))
        {
            table.AddRow(
                name, Range(blocks, 0.5), Range(blocks, 0.95), Range(blocks, 1),
                Number(Median(blocks, 0.95) / Median(spreads[0], 0.95), "0.0") + "x", Number(Median(blocks, 1) / Median(spreads[0], 1), "0.0") + "x");
        }

        return table;
    }

    private static Table NewPaymentTable(PropagationRun[][] payments)
    {
        var table = NewTable($"Time until honest nodes have a transaction, {Nodes} nodes, seconds", "nodes that announce and withhold", "50 %", "95 %", "99 %", "never");
        foreach (var (setting, row) in Payments.Zip(payments))
        {
            var all = new PropagationRun([.. row.SelectMany(run => run.Times).Order()], row.Sum(run => run.Missed), [], row.Sum(run => run.Sent));
            table.AddRow([Percent(setting.Hostile), .. ((double[])[0.5, 0.95, 0.99]).Select(share => Seconds(all.Until(share))), Number(100.0 * all.Missed / (all.Times.Length + all.Missed), "0.0") + " %"]);
        }

        return table;

        static string Seconds(double milliseconds) => double.IsFinite(milliseconds) ? Number(milliseconds / 1000, "0.0") : "never";
    }

    private static Table NewDisconnectionTable(DisconnectionRun[][] runs)
    {
        var table = NewTable(
            "How soon honest nodes disconnect hostile ones, a fifth of 200 nodes", "hostile nodes", "disconnected after, s", "hostile peers at the start", "after 3 minutes",
            "banned of 40", "honest peers disconnected");
        foreach (var (name, row) in Disconnected.Select(one => one.Name).Zip(runs))
        {
            double[] lasted = [.. row.SelectMany(run => run.Lasted)];
            table.AddRow(
                name, lasted.Length == 0 ? "never" : Number(new Distribution(lasted).Quantile(0.5), "0.0"), Number(row.Average(run => run.Before), "0.0"),
                Number(row.Average(run => run.After), "0.0"), Number(row.Average(run => run.Banned), "0.0"), $"{row.Sum(run => run.Mistakes)}");
        }

        return table;
    }

    private static Table NewLiarsTable(CooperationRun[][] runs)
    {
        var table = NewTable("Blocks won by ten miners that share, against ten that do not", "nodes that send false phases", "won", "block time, s");
        foreach (var (setting, row) in Lied.Zip(runs))
            table.AddRow(Percent(setting.Liars), Percent(row.Average(run => run.Share)), Number(row.Average(run => run.BlockTime), "0.0"));
        return table;
    }

    private static Table NewEclipseTable(EclipseRun[][] runs)
    {
        var table = NewTable("A node restarts after a day in which an attacker advertised hostile addresses to it", "the attacker's networks", "hostile ones of 8 peers", "all 8 hostile", "hostile with 2 anchors");
        foreach (var (setting, row) in Eclipses.Zip(runs))
        {
            table.AddRow(
                $"{setting.Networks}", Number(row.Average(run => run.Hostile), "0.0"), $"{row.Count(run => run.Hostile == 8)} of {row.Length}",
                Number(row.Average(run => run.HostileWithAnchors), "0.0"));
        }

        return table;
    }

    private static Table NewPartitionTable(PartitionRun[][] runs)
    {
        var table = NewTable("A network falls into two halves for five minutes", "sealers", "blocks of the halves", "all agree after, s", "blocks undone");
        foreach (var (setting, row) in Partitions.Zip(runs))
        {
            table.AddRow(
                $"{setting.Sealers}", $"{row.Min(run => run.Shorter)} to {row.Max(run => run.Shorter)}, {row.Min(run => run.Longer)} to {row.Max(run => run.Longer)}",
                row.Any(run => run.Agreement is null) ? "never" : Number(row.Max(run => run.Agreement!.Value.TotalSeconds), "0.0"), $"{row.Max(run => run.Undone)}");
        }

        return table;
    }

    /// <summary>Draws the times of the first 99 % of the nodes. The others would stretch the chart; the table has the last one.</summary>
    private static LineChart NewChart(PropagationRun[][] spreads)
    {
        string[] colours = [LineChart.Grey, LineChart.Blue, LineChart.Green, LineChart.Orange];
        return new LineChart(
            "New blocks beside nodes that announce and withhold them", "milliseconds after the block was found", "honest nodes that have the block, %",
            [
                .. ((double[])[0, .. Shares]).Select((share, index) => new ChartLine(
                    share == 0 ? "no hostile nodes" : $"{100 * share:0} % hostile", colours[index], IsDashed: share == 0, [.. PropagationScenario.Curve(spreads[index].SelectMany(block => block.Times)).Where(point => point.Y <= 99)])),
            ]);
    }

    private static void Write(TextWriter csv, PropagationRun[][] spreads)
    {
        csv.WriteLine("hostile,block,ms_50,ms_95,ms_100,sends");
        foreach (var (name, blocks) in Disturbed.Select(one => one.Name).Zip(spreads))
        {
            foreach (var (number, block) in blocks.Index())
                csv.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{name},{number},{block.Until(0.5):0.0},{block.Until(0.95):0.0},{block.Until(1):0.0},{block.Sent}"));
        }
    }

    private static Table NewTable(string title, params string[] columns) =>
        new Table { Title = new TableTitle(title), Border = TableBorder.Markdown }.AddColumns(columns);

    private static double Median(PropagationRun[] blocks, double share) => new Distribution(blocks.Select(block => block.Until(share))).Quantile(0.5);

    private static string Range(PropagationRun[] blocks, double share) => $"{Number(Median(blocks, share), "0")} ({Number(blocks.Max(block => block.Until(share)), "0")})";

    private static string Percent(double share) => Number(100 * share, "0") + " %";

    private static string Number(double value, string format) => value.ToString(format, CultureInfo.InvariantCulture);
}
