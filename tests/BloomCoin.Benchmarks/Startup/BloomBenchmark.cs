using System.Diagnostics;
using System.Globalization;
using BloomCoin.Testing;

namespace BloomCoin.Benchmarks.Startup;

/// <summary>Measures the time and the peak memory of <c>bloom tip</c>. The baseline is the same program without native compilation.</summary>
internal static class BloomBenchmark
{
    private static readonly int Runs = Sizes.Runs(21);

    public static async Task Run()
    {
        var folder = Directory.CreateTempSubdirectory("bloom-bench-");

        // The compilation takes minutes, so a smoke run takes the launcher of the managed program for the native file.
        var native = Sizes.IsSmoke ? Path.Combine(AppContext.BaseDirectory, "cli", "bloom") : await Compile(folder.FullName);
        using (var node = await NodeUnderTest.Ready([$"--Bloom:DataDirectory={folder.FullName}/data", "--Bloom:Gateway:MaxPeers=0", "--Bloom:Http:RequestsPerSecond=1000"]))
            Compare(native, node);
        folder.Delete(recursive: true);
    }

    private static async Task<string> Compile(string folder)
    {
        using var install = Process.Start(new ProcessStartInfo("bash", [RepositoryFile.Path("dev"), "install", folder]))!;
        await install.WaitForExitAsync();
        return install.ExitCode == 0 ? Path.Combine(folder, "bloom") : throw new InvalidOperationException("bloom could not be compiled");
    }

    private static void Compare(string program, NodeUnderTest node)
    {
        string[] tip = ["tip", "--node", $"127.0.0.1:{node.HttpPort}"];
        var (managed, managedPeak) = Measure("dotnet", [Path.Combine(AppContext.BaseDirectory, "cli", "bloom.dll"), .. tip]);
        var (native, nativePeak) = Measure(program, tip);
        Console.WriteLine($"| bloom tip | ms, median of {Runs} | peak memory, MB |");
        Console.WriteLine("|---|---|---|");
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"| native, {new FileInfo(program).Length / 1e6:0.0} MB | {native:0} | {nativePeak:0} |"));
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"| managed | {managed:0} | {managedPeak:0} |"));
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"| native / managed | {native / managed:p0} | {nativePeak / managedPeak:p0} |"));
    }

    private static (double Milliseconds, double Megabytes) Measure(string program, string[] arguments)
    {
        var (times, peaks) = (new double[Runs], new double[Runs]);
        for (var run = 0; run < Runs; run++)
        {
            var start = TimeProvider.System.GetTimestamp();
            using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, UseShellExecute = false })!;
            process.StandardOutput.ReadToEnd();
            process.WaitForExit();
            times[run] = TimeProvider.System.GetElapsedTime(start).TotalMilliseconds;
            if (process.ExitCode != 0) throw new InvalidOperationException($"{program} ended with {process.ExitCode}");
            peaks[run] = PeakOf(program, arguments);   // apart, because reading it takes processor time
        }

        Array.Sort(times);
        Array.Sort(peaks);
        return (times[Runs / 2], peaks[Runs / 2]);
    }

    /// <summary>Reads the peak of the resident memory until the process ends.</summary>
    private static double PeakOf(string program, string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, UseShellExecute = false })!;
        var peak = 0L;
        try
        {
            while (File.ReadLines($"/proc/{process.Id}/status").FirstOrDefault(line => line.StartsWith("VmHWM:", StringComparison.Ordinal)) is { } line)
                peak = Math.Max(peak, long.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture));
        }
        catch (IOException)
        {
            // The process has ended.
        }

        process.WaitForExit();
        return peak / 1000.0;
    }
}
