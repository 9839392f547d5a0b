using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using BloomCoin.Phases;
using BloomCoin.Phases.Kernels;
using BloomCoin.Testing;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Benchmarks.Phases;

/// <summary>
/// Compares the node's merge with scalar code and with NumPy, on the same contributions. The contestants take turns, so that a change of
/// the machine's speed affects all of them. The benchmark fails if one of them computes other phases.
/// </summary>
/// <remarks>BLOOM_BENCH_PYTHON names a Python that has NumPy.</remarks>
internal sealed class MergeComparison(ChildProcess python)
{
    private const double SecondsOfTurn = 0.1;

    /// <summary>The first turns do not count, because .NET compiles hot methods again.</summary>
    private const int WarmUpTurns = 10, Turns = 41;

    private static readonly KernelPath[] ByWidth = [KernelPath.Scalar, KernelPath.Vector128, KernelPath.Vector256, KernelPath.Vector512];

    private readonly PhaseRows _all = new();

    public static async Task Run()
    {
        // One thread for NumPy's matrix product, as for the other contestants.
        await using var python = ChildProcess.StartMeasured(
            "NumPy", "env", "OPENBLAS_NUM_THREADS=1", Environment.GetEnvironmentVariable("BLOOM_BENCH_PYTHON") ?? "python3",
            RepositoryFile.Path("tests", "BloomCoin.Benchmarks", "Phases", "numpy_merge.py"));
        await new MergeComparison(python).Compare();
    }

    private async Task Compare()
    {
        var version = await python.ReadLine();   // fails with Python's own message if NumPy is missing
        python.WriteLine(JsonSerializer.Serialize(_all));
        (string Name, Func<Task<Turn>> Run)[] contestants =
        [
            ($"NumPy {version}, one message at a time", () => InNumPy("one_by_one")),
            ($"NumPy {version}, as one matrix", () => InNumPy("as_matrix")),
            ("scalar C#, with Math.SinCos", () => InCSharp(_all.AddOneByOne)),
            .. ByWidth.Take(Array.IndexOf(ByWidth, KernelPaths.Widest) + 1).Select(
                path => ($"the node's kernel: {path}", (Func<Task<Turn>>)(() => InCSharp(merge => AddWithKernel(merge, path))))),
        ];

        var expected = (await InCSharp(_all.AddOneByOne)).Phases;
        var times = Array.ConvertAll(contestants, _ => new List<double>());
        for (var turn = -WarmUpTurns; turn < Turns; turn++)
        {
            foreach (var (contestant, own) in contestants.Zip(times))
            {
                var (seconds, phases) = await contestant.Run();
                if (!Agree(expected, phases)) throw new InvalidOperationException($"{contestant.Name} computes other phases");
                if (turn >= 0) own.Add(seconds * 1e9 / PhaseRows.Count);
            }
        }

        foreach (var own in times) own.Sort();
        Console.WriteLine($"| a merge of {PhaseRows.Count} contributions | ns for each: median | least | relative to the last row |");
        Console.WriteLine("|---|---|---|---|");
        foreach (var (contestant, own) in contestants.Zip(times))
            Console.WriteLine($"| {contestant.Name} | {own[Turns / 2]:0.0} | {own[0]:0.0} | {own[Turns / 2] / times[^1][Turns / 2]:0.0} |");
    }

    /// <summary>Returns whether no phase differs by more than the resolution of a PHASE message.</summary>
    private static bool Agree(double[] expected, double[] phases) => phases.Length == expected.Length
        && expected.Zip(phases).All(pair => Math.Abs(Math.IEEERemainder(pair.First - pair.Second, Math.Tau)) <= Quantization.Step);

    private static Task<Turn> InCSharp(Action<CircularMerge> add)
    {
        var (merge, phases, count, clock) = (new CircularMerge(), new double[Oscillators.Count], 0, Stopwatch.StartNew());
        for (; count == 0 || clock.Elapsed.TotalSeconds < SecondsOfTurn; count++)
        {
            merge.Clear();
            add(merge);
            merge.CopyPhases(phases);
        }

        return Task.FromResult(new Turn(clock.Elapsed.TotalSeconds / count, phases));
    }

    private void AddWithKernel(CircularMerge merge, KernelPath path)
    {
        Span<double> cosines = stackalloc double[Oscillators.Count], sines = stackalloc double[Oscillators.Count];
        var weight = MergeKernel.Add(path, _all.Rows, _all.Weights, cosines, sines);
        merge.Add(cosines, sines, PhaseRows.Count, weight);
    }

    private async Task<Turn> InNumPy(string merge)
    {
        python.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{merge} {SecondsOfTurn}"));
        return JsonSerializer.Deserialize<Turn>(await python.ReadLine())!;
    }

    /// <summary>The mean time of a merge in one turn, and the merged phases in radians.</summary>
    private sealed record Turn(double Seconds, double[] Phases);
}
