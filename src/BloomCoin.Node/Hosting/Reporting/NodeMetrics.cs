using System.Diagnostics.Metrics;
using System.Globalization;
using BloomCoin.Chain;
using BloomCoin.Grains;
using BloomCoin.Peering;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace BloomCoin.Node.Hosting;

/// <summary>The version and roles of this process, and whether it is ready. The health checks run every ten seconds.</summary>
internal sealed class NodeMetrics : IHealthCheckPublisher
{
    /// <summary>The interval of the health checks.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private volatile bool _isReady;

    public NodeMetrics(IMeterFactory meters, ChainParameters parameters, SiloRoles roles, MiningPlan mining)
    {
        var meter = meters.CreateBloomMeter();
        KeyValuePair<string, object?>[] what =
        [
            new("version", typeof(NodeMetrics).Assembly.GetName().Version!.ToString(3)), new("network", parameters.Name), new("roles", roles.ToString()),
        ];
        meter.CreateObservableGauge("bloom.node.info", () => new Measurement<int>(1, what), "{node}",
            "Always 1. Labels: version, network, roles.");
        meter.CreateObservableGauge("bloom.node.ready", () => _isReady ? 1 : 0, "{node}",
            "1 while the silo is ready, as /health/ready says; checked every ten seconds.");
        meter.CreateObservableGauge(
            "bloom.node.only_sealer",
            () => parameters.Definition?.SealersAt(int.MaxValue) is [var only] && only == mining.Settings.Key?.Address ? 1 : 0,
            "{node}", "1 if the silo seals with the key of the network's only sealer, which needs no peer.");
    }

    public Task PublishAsync(HealthReport report, CancellationToken cancellationToken)
    {
        _isReady = report.Status != HealthStatus.Unhealthy;
        return Task.CompletedTask;
    }
}

/// <summary>
/// Process metrics that the .NET runtime does not provide: the memory limit, and on Linux the number of open files and sockets and its limit.
/// </summary>
internal static class ProcessMetrics
{
    private const string Limits = "/proc/self/limits", LimitName = "Max open files";

    /// <summary>The control groups of the process, and the folder of all groups.</summary>
    private const string OwnGroups = "/proc/self/cgroup", Groups = "/sys/fs/cgroup";

    /// <summary>Version 1 of control groups reports a value near 2^63 if there is no limit.</summary>
    private const long Unlimited = 1L << 60;

    public static void Add(IMeterFactory meters)
    {
        var meter = meters.CreateBloomMeter();
        meter.CreateObservableGauge("bloom.process.memory_limit", MemoryLimit, "By",
            "Memory limit of the container or service, or else the memory of the machine.");
        if (!Directory.Exists(OpenFiles.Folder)) return;
        meter.CreateObservableGauge("bloom.process.open_files", () => OpenFiles.Count(), "{file}",
            "Open files and sockets, on Linux. Each connection is one.");
        if (OpenFilesLimit() is { } limit)
            meter.CreateObservableGauge("bloom.process.open_files_limit", () => limit, "{file}",
                "Maximum number of open files and sockets, on Linux.");
    }

    /// <summary>Returns the smallest memory limit of the process's control group and the groups around it; null if there is none.</summary>
    /// <param name="folder">The folder of all groups.</param>
    /// <param name="groups">The lines of /proc/self/cgroup, such as <c>0::/system.slice/bloomcoin.service</c>.</param>
    public static long? MemoryLimitIn(string folder, IEnumerable<string> groups)
    {
        long? least = null;
        foreach (var group in groups.Select(line => line.Split(':', 3)))
        {
            var (controllers, path) = (group[1].Split(','), group[2]);
            if (controllers is not [""] && !controllers.Contains("memory")) continue;
            var (top, file) = controllers is [""] ? (folder, "memory.max") : (Path.Combine(folder, "memory"), "memory.limit_in_bytes");
            for (var at = path; at is not null; at = Path.GetDirectoryName(at))
            {
                var limits = Path.Combine(top, at.TrimStart('/'), file);
                if (File.Exists(limits) && long.TryParse(File.ReadAllText(limits), CultureInfo.InvariantCulture, out var limit) && limit < Math.Min(least ?? Unlimited, Unlimited))
                    least = limit;
            }
        }

        return least;
    }

    /// <summary>Returns the most files that the process may open; null if that is unknown.</summary>
    public static long? OpenFilesLimit() => File.Exists(Limits) ? LimitIn(File.ReadLines(Limits)) : null;

    /// <summary>Returns the soft limit; null if there is none.</summary>
    public static long? LimitIn(IEnumerable<string> limits) =>
        limits.FirstOrDefault(line => line.StartsWith(LimitName, StringComparison.Ordinal)) is { } line
        && long.TryParse(line[LimitName.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries)[0], CultureInfo.InvariantCulture, out var limit)
            ? limit
            : null;

    /// <summary>
    /// Returns the memory limit. The runtime reports the memory of the machine, but in a container only the part that it uses for its heap, 75 % by default.
    /// </summary>
    public static long MemoryLimit() =>
        (File.Exists(OwnGroups) ? MemoryLimitIn(Groups, File.ReadLines(OwnGroups)) : null) ?? GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
}
