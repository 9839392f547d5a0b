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
