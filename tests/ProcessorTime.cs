using System.Globalization;
using System.Runtime.CompilerServices;

namespace BloomCoin;

/// <summary>Notes the processor time of a test project, with that of its ended child processes, among the reports of ./dev test.</summary>
file static class ProcessorTime
{
    private const double TicksPerSecond = 100;

    [ModuleInitializer]
    internal static void NoteAtExit()
    {
        if (!OperatingSystem.IsLinux() || Environment.GetEnvironmentVariable("BLOOM_TEST_REPORTS") is not { } folder) return;
        AppDomain.CurrentDomain.ProcessExit += (_, _) =>
        {
            if (!Directory.Exists(folder)) return;
            var ticks = File.ReadAllText("/proc/self/stat").Split(") ")[^1].Split(' ')[11..15];   // utime, stime, cutime, cstime
            var seconds = ticks.Sum(count => long.Parse(count, CultureInfo.InvariantCulture)) / TicksPerSecond;
            var name = typeof(ProcessorTime).Assembly.GetName().Name;
            File.WriteAllText(Path.Combine(folder, $"{name}-{Environment.ProcessId}.seconds"), $"{seconds} {name}\n");
        };
    }
}
