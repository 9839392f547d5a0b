using BloomCoin.Node.Hosting;

namespace BloomCoin.Node.Tests.Observability;

/// <summary>The limits and the open files that Linux reports.</summary>
public sealed class ProcessMetricsTests
{
    private const string Header = "Limit                     Soft Limit           Hard Limit           Units     ";

    [Theory]
    [InlineData("Max open files            20000                40000                files     ", 20000L)]
    [InlineData("Max open files            unlimited            unlimited            files     ", null)]
    [InlineData("Max locked memory         8388608              8388608              bytes     ", null)]
    public void The_soft_limit_of_open_files_is_read_if_there_is_one(string line, long? limit) =>
        Assert.Equal(limit, ProcessMetrics.LimitIn([Header, line]));

    [Fact]
    [NeedsLinux("its C library")]
    public void Each_link_in_a_folder_of_descriptors_is_one_open_file()
    {
        var folder = StoreFolder.Create("bloom-fd-");
        try
        {
            for (var number = 0; number < 3000; number++) File.CreateSymbolicLink(Path.Combine(folder.FullName, $"{number}"), "socket:[1]");
            Assert.Equal(3000, OpenFiles.Count(folder.FullName));
            Assert.Throws<IOException>(() => OpenFiles.Count(Path.Combine(folder.FullName, "missing")));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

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
