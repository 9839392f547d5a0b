using BenchmarkDotNet.Columns;
using BenchmarkDotNet.Configs;
using BenchmarkDotNet.Jobs;
using BenchmarkDotNet.Running;
using BenchmarkDotNet.Toolchains.InProcess.Emit;
using Perfolizer.Horology;

namespace BloomCoin.Benchmarks;

/// <summary>Runs the benchmarks that BenchmarkDotNet measures, in this process.</summary>
/// <param name="isQuick">True for fewer repetitions.</param>
internal sealed class Kernels(bool isQuick)
{
    /// <summary>Measures methods that take milliseconds.</summary>
    public Task MeasureLong<T>() => Run<T>(Job.Default.WithWarmupCount(isQuick ? 1 : 3).WithIterationCount(isQuick ? 3 : 8)
        .WithIterationTime(TimeInterval.FromMilliseconds(isQuick ? 100 : 500)));

    /// <summary>
    /// Measures methods that take nanoseconds, in many iterations of 2 ms: the fastest ones had their core to themselves, even on a busy
    /// machine. The warm-up takes a second because library code is precompiled for older processors and compiled again in the background.
    /// </summary>
    public Task MeasureShort<T>() => Run<T>(
        Job.Default.WithWarmupCount(500).WithIterationCount(isQuick ? 50 : 200).WithIterationTime(TimeInterval.FromMilliseconds(2)),
        StatisticColumn.Min, StatisticColumn.Median);

    private static async Task Run<T>(Job job, params IColumn[] columns)
    {
        var config = ManualConfig.CreateMinimumViable().AddColumn(columns).AddJob(job.WithToolchain(InProcessEmitToolchain.Instance));
        var summary = await Task.Run(() => BenchmarkRunner.Run<T>(config));

        // BenchmarkDotNet only prints its failures.
        if (summary.HasCriticalValidationErrors || summary.Reports.IsEmpty || summary.Reports.Any(report => !report.Success))
            throw new InvalidOperationException($"{typeof(T).Name} has failed");
    }
}
