using System.Globalization;
using Spectre.Console;

namespace BloomCoin.Simulation.Sealing;

/// <summary>Formats the runs of sealed networks as tables for a terminal.</summary>
internal static class SealingTables
{
    /// <summary>The blocks after an event that show the new equilibrium: from the eleventh to the last.</summary>
    private const int Adapted = 10, End = SealingSetting.Following;

    /// <summary>The mean block times in the specification (spec/networks 3), which an independent simulation measured.</summary>
    private static readonly Dictionary<(int BlockTime, int Sealers), double> Specified = new()
    {
        [(5, 1)] = 5.0,
        [(5, 3)] = 4.9,
        [(5, 7)] = 4.9,
        [(5, 21)] = 4.9,
        [(60, 1)] = 58,
        [(60, 3)] = 57,
        [(60, 7)] = 57,
        [(60, 21)] = 55,
    };

    public static Table Paying(IReadOnlyList<PaymentSetting> settings, IReadOnlyList<PaymentTimes>[][] runs)
    {
        var table = NewTable(
            $"Seconds from the arrival of a payment, T = {PaymentSetting.BlockTime}, idle time {PaymentSetting.IdleTime}: median, 95th percentile", "payments", "sealers", "in a block", "final");
        foreach (var (setting, payments) in settings.Zip(runs, (setting, runs) => (setting, runs.SelectMany(run => run).ToList())))
        {
            table.AddRow(
                setting.PerSecond is { } frequent ? $"{frequent} a second" : "one after a pause",
                $"{setting.Sealers}",
                Latency(payments.Select(payment => payment.Block)),
                Latency(payments.Select(payment => payment.Final)));
        }

        return table;

        static string Latency(IEnumerable<double> seconds) => new Distribution(seconds) is var times ? $"{Number(times.Quantile(0.5))}, {Number(times.Quantile(0.95))}" : "";
    }

    public static Table Undisturbed(IEnumerable<SealingRun[]> settings)
    {
        var table = NewTable("Sealed networks", "T", "sealers", "block time", "specification", "difference", "orphaned", "deepest reorganisation", "blocks of a sealer");
        foreach (var runs in settings)
        {
            var setting = runs[0].Setting;
            var times = new Distribution(runs.SelectMany(run => run.Times(SealingSetting.Settled, SealingSetting.Settled + SealingSetting.Undisturbed)));
            var specified = Specified[(setting.BlockTime, setting.Sealers)];
            var blocks = runs.SelectMany(run => run.Blocks).Where(block => block.Height > SealingSetting.Settled).ToList();
            var won = blocks.Where(block => block.IsBest).CountBy(block => block.Sealer).Select(sealer => (double)sealer.Value / times.Count).ToList();
            table.AddRow(
                $"{setting.BlockTime}",
                $"{setting.Sealers}",
                Describe(times),
                Number(specified),
                Percent((times.Mean / specified) - 1, "+0;-0;0"),
                Percent(1 - ((double)times.Count / blocks.Count), "0.0"),
                $"{runs.Max(run => run.DeepestReorganisation)}",
                setting.Sealers == 1 ? "100 %" : $"{Percent(won.Min(), "0.0")} to {Percent(won.Max(), "0.0")}");
        }

        return table;
    }

    public static Table Weakened(IEnumerable<SealingRun[]> settings)
    {
        var table = NewTable("A third of the sealers leaves at once, right after a block", "T", "sealers", "leave", "before", "first block after", "second to fifth", "11th to 30th");
        foreach (var runs in settings)
        {
            var setting = runs[0].Setting;
            table.AddRow(
                $"{setting.BlockTime}",
                $"{setting.Sealers}",
                $"{setting.Leaving}",
                Times(runs, SealingSetting.Settled, SealingSetting.Departure),
                Times(runs, SealingSetting.Departure, SealingSetting.Departure + 1),
                Times(runs, SealingSetting.Departure + 1, SealingSetting.Departure + 5),
                Times(runs, SealingSetting.Departure + Adapted, SealingSetting.Departure + End));
        }

        return table;
    }

    public static Table Halted(IEnumerable<SealingRun[]> settings)
    {
        var table = NewTable("More sealers leave than the network survives; one returns after an hour", "T", "sealers", "leave", "blocks before it stops", "first block after the return", "second to fifth", "11th to 30th", "deepest reorganisation");
        foreach (var runs in settings)
        {
            var setting = runs[0].Setting;
            var halts = runs.Select(run => (Run: run, Height: run.Best.Count(block => block.Time <= run.Back))).ToList();
            table.AddRow(
                $"{setting.BlockTime}",
                $"{setting.Sealers}",
                $"{setting.Leaving}",
                $"{halts.Min(halt => halt.Height) - SealingSetting.Departure} to {halts.Max(halt => halt.Height) - SealingSetting.Departure}",
                Describe(new Distribution(halts.Select(halt => halt.Run.Best[halt.Height].Time - halt.Run.Back))),
                Describe(new Distribution(halts.SelectMany(halt => halt.Run.Times(halt.Height + 1, halt.Height + 5)))),
                Describe(new Distribution(halts.SelectMany(halt => halt.Run.Times(halt.Height + Adapted, halt.Height + End)))),
                $"{runs.Max(run => run.DeepestReorganisation)}");
        }

        return table;
    }

    private static Table NewTable(string title, params string[] columns)
    {
        var table = new Table { Title = new TableTitle(title), Border = TableBorder.Markdown };
        return table.AddColumns([.. columns.Select(column => new TableColumn(column).NoWrap())]);
    }

    private static string Times(SealingRun[] runs, int from, int to) => Describe(new Distribution(runs.SelectMany(run => run.Times(from, to))));

    private static string Describe(Distribution times) => $"{Number(times.Mean)} ({Number(times.Quantile(0.05))} to {Number(times.Quantile(0.95))})";

    private static string Number(double seconds) => seconds.ToString(seconds < 9.95 ? "0.0" : "0", CultureInfo.InvariantCulture);

    private static string Percent(double part, string format) => (100 * part).ToString(format, CultureInfo.InvariantCulture) + " %";
}
