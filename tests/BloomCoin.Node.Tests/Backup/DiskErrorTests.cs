using BloomCoin.Node.Hosting;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Backup;

/// <summary>A whole node on a disk whose system calls fail. FailingDiskTests in Ledger.Tests searches through all such faults.</summary>
[Trait("Needs", "Time"), Trait("Needs", "Strace"), Trait("Part", "Shipping")]
public sealed class DiskErrorTests
{
    [Fact, NeedsLinux("strace")]
    public async Task A_node_logs_a_failed_write_ends_after_a_failed_checkpoint_and_starts_again()
    {
        if (!File.Exists("/usr/bin/strace")) Assert.Skip(MissingTool.SkipReason("strace is not installed"));
        using var store = NodeStore.Sqlite();
        var log = Path.Combine(store.Directory, "orleans.db-wal");
        await using (var node = await NodeProcess.Start(new NodeSettings(store)))
        {
            // The failed write makes the next probe run a checkpoint, which begins with an fsync of the log.
            await using var strace = ChildProcess.StartCommand("strace", [
                "strace", "-f", "-o", "/dev/null", "-P", log, "--trace=pwrite64,fsync", "--inject=pwrite64:error=EIO:when=1",
                "--inject=fsync:error=EIO", "-p", $"{node.Process.Id}"]);

            await node.Process.Line($"a write of {log} failed (Input/output error)");
            Assert.Equal(SiloEnd.ExitCode, await node.Process.Exit(StopDeadline.Limit + Eventually.Limit));
            Assert.Contains(node.Process.Errors, line => line.Contains($"a sync of {log} failed", StringComparison.Ordinal));
        }

        await using var again = await NodeProcess.Start(new NodeSettings(store));
    }
}
