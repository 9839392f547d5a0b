using BloomCoin.Node.Hosting;

namespace BloomCoin.Node.Tests.Observability;

/// <summary>Parsing of the limits that Linux reports.</summary>
public sealed class ProcessMetricsTests
{
    private const string Header = "Limit                     Soft Limit           Hard Limit           Units     ";

    [Theory]
    [InlineData("Max open files            20000                40000                files     ", 20000L)]
    [InlineData("Max open files            unlimited            unlimited            files     ", null)]
    [InlineData("Max locked memory         8388608              8388608              bytes     ", null)]
    public void The_soft_limit_of_open_files_is_read_if_there_is_one(string line, long? limit) =>
        Assert.Equal(limit, ProcessMetrics.LimitIn([Header, line]));

    [Theory]
    [InlineData("0::/", "memory.max", 1000L)]                                                           // in a container
    [InlineData("0::/system.slice/bloomcoin.service", "system.slice/bloomcoin.service/memory.max", 1000L)]   // a systemd unit with MemoryMax
    [InlineData("0::/system.slice/bloomcoin.service", "system.slice/memory.max", 1000L)]
    [InlineData("4:memory:/docker/3f2a", "memory/memory.limit_in_bytes", 1000L)]                        // in a container, version 1
    [InlineData("3:cpu,cpuacct:/docker/3f2a", "memory/memory.limit_in_bytes", null)]
    public void The_memory_limit_is_that_of_the_control_group_or_of_one_around_it(string group, string file, long? limit)
    {
        var folder = StoreFolder.Create("bloom-cgroup-");
        try
        {
            var path = Path.Combine(folder.FullName, file);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, "1000\n");
            Assert.Equal(limit, ProcessMetrics.MemoryLimitIn(folder.FullName, [group]));

            File.WriteAllText(path, file.EndsWith("max", StringComparison.Ordinal) ? "max\n" : "9223372036854771712\n");
            Assert.Null(ProcessMetrics.MemoryLimitIn(folder.FullName, [group]));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
