using System.Globalization;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Startup;
using Microsoft.Data.Sqlite;

namespace BloomCoin.Node.Tests;

/// <summary>Simulates a full disk with a limit on the file size (RLIMIT_FSIZE): files cannot grow, but can be read.</summary>
[Trait("Needs", "Time")]
public sealed class FullDiskTests
{
    [Fact]
    public async Task The_node_is_not_ready_and_reports_why_until_there_is_space_again()
    {
        if (!OperatingSystem.IsLinux()) return;
        using var store = NodeStore.Sqlite();
        await using var node = await NodeProcess.Start(new NodeSettings(store) { Under = ["env", "--ignore-signal=XFSZ"] });
        string[] health = ["--health", $"--Bloom:Http:Token={NodeProcess.Token}", .. store.Arguments, .. node.Ports.Arguments];

        await LimitFiles(node, "0");
        await Eventually.True("the node is not ready", async () => (await node.Health("ready")) == System.Net.HttpStatusCode.ServiceUnavailable);
        var (code, line) = await ChildProcess.Run("BloomCoin.Node", health);
        Assert.Equal(1, code);
        Assert.StartsWith("not ready: the store cannot write blocks: ", line, StringComparison.Ordinal);
        Assert.Contains("the store cannot write blocks: ", (await Bloom.Run(node, "status")).Line, StringComparison.Ordinal);

        await LimitFiles(node, "unlimited");
        await Eventually.True("the node is ready again", async () => (await node.Health("ready")) == System.Net.HttpStatusCode.OK);
    }

    [Fact, NeedsLinux("prlimit")]
    public async Task A_line_of_the_log_that_was_cut_does_not_spoil_the_next_one()
    {
        using var store = NodeStore.Sqlite();
        var log = Path.Combine(store.Directory, "node.log");
        await using var node = await NodeProcess.Start(new NodeSettings(store)
        {
            Under = ["sh", "-c", "exec env --ignore-signal=XFSZ \"$@\" >>\"$0\"", log],
            More = ["--Bloom:Logging:Json=true"],
        });

        // The log is far longer than the databases, so that only the log meets the limit.
        const int Limit = 64 << 20;
        await LimitFiles(node, $"{Limit}");
        await using (var file = File.OpenWrite(log)) file.SetLength(Limit - 5);
        await Bloom.Run(node, "ban", "192.0.2.1");
        await Eventually.True("a line is lost", async () =>
            (await node.Metrics()).Split('\n').Any(line => line.StartsWith("bloom_process_log_lost", StringComparison.Ordinal)
                && line.Split("} ")[^1][0] != '0'));
        await LimitFiles(node, "unlimited");
        await Bloom.Run(node, "ban", "192.0.2.2");

        await Eventually.True("the log goes on", () => new FileInfo(log).Length > Limit);
        Assert.Equal((byte)'\n', (await File.ReadAllBytesAsync(log))[Limit]);
    }

    [Fact, NeedsLinux("prlimit")]
    public async Task A_start_that_cannot_open_its_files_names_the_free_space()
    {
        using var store = NodeStore.Sqlite();
        await (await HostedNode.Start(new NodeSettings(store))).DisposeAsync();

        // .NET maps its code through a file unless this variable is set.
        await using var node = NodeProcess.Launch(new NodeSettings(store)
        {
            Under = ["env", "--ignore-signal=XFSZ", "DOTNET_EnableWriteXorExecute=0", "prlimit", "--fsize=0"],
        }, NodePorts.Free());

        Assert.Equal(2, await node.Process.Exit());
        Assert.Matches(@"disk I/O error.* \(its disk has \d+ MiB left\)", node.Process.Errors.Last());
    }

    private static async Task LimitFiles(NodeProcess node, string bytes)
    {
        await using var command = ChildProcess.StartCommand(
            "prlimit", ["prlimit", "--pid", node.Process.Id.ToString(CultureInfo.InvariantCulture), $"--fsize={bytes}:unlimited"]);
        Assert.Equal(0, await command.Exit());
    }

    [Fact]   // the files open on a full disk; the first write is the one that deletes the silo of the last run
    public async Task A_start_whose_first_write_fails_ends_with_one_line()
    {
        using var store = NodeStore.Sqlite();
        await (await HostedNode.Start(new NodeSettings(store))).DisposeAsync();
        var folder = store.Arguments.Single(argument => argument.Contains("DataDirectory", StringComparison.Ordinal));
        await using (var file = new SqliteConnection($"Data Source={folder.Split('=', 2)[1]}/orleans.db;Pooling=false"))
        {
            await file.OpenAsync();
            await using var fill = file.CreateCommand();
            fill.CommandText =
                "CREATE TRIGGER no_room BEFORE DELETE ON OrleansMembershipTable BEGIN SELECT RAISE(ABORT, 'disk is full'); END";
            await fill.ExecuteNonQueryAsync();
        }

        var line = Assert.Single(await FailingStart.Run(folder, "--Bloom:Network=mainnet"));
        Assert.Matches("^the store cannot be used: .*disk is full", line);
    }
}
