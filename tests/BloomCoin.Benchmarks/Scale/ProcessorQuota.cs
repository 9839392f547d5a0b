namespace BloomCoin.Benchmarks.Scale;

/// <summary>Limits the processor time of some processes. Each gets a cgroup below that of this program, of version 1 or 2.</summary>
internal sealed class ProcessorQuota : IDisposable
{
    /// <summary>The quota of each process. In a smoke run the processes still compile, and a small one would starve them.</summary>
    public const double Cores = 0.15;

    public const string Needs = "A quota needs Linux, and the right to create cgroups with the controller cpu. With cgroup v2, run "
        + "`systemd-run --user --scope -p Delegate=yes ./dev bench scale`. With cgroup v1, run the benchmark as root.";

    /// <summary>The microseconds after which the kernel renews a quota.</summary>
    private const int Period = 50_000;

    private const string Controllers = "cgroup.subtree_control";

    private readonly List<string> _groups = [];
    private string _parent = "";
    private bool _isVersion1, _hasEnabledController;

    private ProcessorQuota()
    {
    }

    /// <summary>Creates the cgroups, without a limit yet. Returns null and the reason if the system does not allow that.</summary>
    public static ProcessorQuota? TryCreate(int processes, out string? refusal)
    {
        var quota = new ProcessorQuota();
        try
        {
            quota.CreateGroups(processes);
            refusal = null;
            return quota;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            quota.Dispose();
            refusal = exception.Message;
            return null;
        }
    }

    /// <summary>Moves each process into its cgroup. The processes must end before this object is disposed.</summary>
    public void Assign(IEnumerable<int> processIds)
    {
        foreach (var (group, id) in _groups.Zip(processIds)) Write(group, "cgroup.procs", $"{id}");
    }

    public void Impose(double? cores = null) => SetLimit($"{(cores ?? Cores) * Period:0}");

    public void Lift() => SetLimit(_isVersion1 ? "-1" : "max");

    public void Dispose()
    {
        _groups.ForEach(Directory.Delete);
        if (_hasEnabledController) Write(_parent, Controllers, "-cpu");
    }

    private static void Write(string group, string file, string value) => File.WriteAllText(Path.Combine(group, file), value);

    private void SetLimit(string microseconds)
    {
        foreach (var group in _groups)
        {
            if (_isVersion1) Write(group, "cpu.cfs_quota_us", microseconds);
            else Write(group, "cpu.max", $"{microseconds} {Period}");
        }
    }

    private void CreateGroups(int count)
    {
        // Each line is "number:controllers:path". That of version 2 is the last one.
        string[][] lines = [.. File.ReadLines("/proc/self/cgroup").Select(line => line.Split(':', 3))];
        var version1 = Array.Find(lines, line => line[1].Split(',').Contains("cpu"));
        (_isVersion1, _parent) = version1 is null ? (false, $"/sys/fs/cgroup{lines[^1][2]}") : (true, $"/sys/fs/cgroup/cpu{version1[2]}");
        if (!File.Exists(Path.Combine(_parent, "cgroup.procs"))) throw new IOException($"{_parent} is not a cgroup.");
        while (_groups.Count < count)
        {
            _groups.Add(Directory.CreateDirectory(Path.Combine(_parent, $"bloom-bench-{Environment.ProcessId}-{_groups.Count}")).FullName);

            // In version 2, a cgroup that has processes itself can limit only threaded children.
            if (_isVersion1) Write(_groups[^1], "cpu.cfs_period_us", $"{Period}");
            else Write(_groups[^1], "cgroup.type", "threaded");
        }

        if (_isVersion1 || File.ReadAllText(Path.Combine(_parent, Controllers)).Split().Contains("cpu")) return;
        Write(_parent, Controllers, "+cpu");
        _hasEnabledController = true;
    }
}
