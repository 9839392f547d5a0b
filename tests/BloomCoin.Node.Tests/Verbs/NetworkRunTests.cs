using System.Diagnostics;
using System.Globalization;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Wallet;

namespace BloomCoin.Node.Tests.Verbs;

/// <summary><c>bloom network run</c> with real nodes.</summary>
[Trait("Needs", "Time")]
public sealed class NetworkRunTests : IDisposable
{
    /// <summary>Away from the default ports. A port that is in use is skipped.</summary>
    private const string Offset = "-5000";

    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-run-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Three_new_sealers_make_their_empty_blocks_final_in_turn_and_are_healthy()
    {
        await using var network = await Start(sealers: 3);
        foreach (var line in network.Output.Where(line => line.StartsWith("node-", StringComparison.Ordinal)))
        {
            using var node = new NodeApi(new Uri(line.Split(' ')[^1]));
            await Eventually.True("block 3 is final", async () =>
                (await node.Get("blocks", ApiJson.Default.BlockPage, default)).Blocks
                .Any(block => block is { Height: 3, Confirmations.Final: true }));
            Assert.Empty((await node.Get("status", ApiJson.Default.StatusFacts, default)).Health!.Reasons);
        }

        await network.Interrupt();
        Assert.Equal(0, await network.Exit());
    }

    [Theory, InlineData("HUP", 0), InlineData("KILL", ChildProcess.Killed)]
    public async Task The_node_stops_when_a_signal_ends_the_command(string signal, int code)
    {
        await using var network = await Start(sealers: 1);
        using var node = NodeOf(network);
        await using var kill = ChildProcess.StartCommand("kill", ["kill", "-s", signal, $"{network.Id}"]);
        Assert.Equal(code, await network.Exit());
        await AwaitEnd(node);
    }

    [Fact]
    public async Task The_node_runs_on_when_the_reader_of_the_output_has_gone()
    {
        await using var network = await Start(sealers: 1, under: ["bash", "-c", "exec \"$@\" > >(head -n 2)", "bash"]);
        var (address, treasury) = (network.Output.First().Split(' ')[^1], $"{_folder}/shop/treasury.key");
        var (code, line) = await Bloom.RunAt(address, null, "pay", treasury, $"{NetworkDefinition.Devnet.Sealers[0]}", "1", "--wait");
        Assert.True(code == 0, line);
        await network.Terminate();
        Assert.Equal(0, await network.Exit());
    }

    [Fact]
    public async Task The_command_fails_when_its_only_node_is_killed()
    {
        await using var network = await Start(sealers: 1);
        using var node = NodeOf(network);
        node.Kill();
        Assert.Equal(1, await network.Exit());
        Assert.Equal(
            ["network: node-1 ended with exit code 137: see shop/node-1.log", "network: no node runs any more"],
            network.Errors.TakeLast(2));
    }

    private static int IdOf(ChildProcess network) =>
        int.Parse(network.Output.First().Split(' ', StringSplitOptions.RemoveEmptyEntries)[2], CultureInfo.InvariantCulture);

    private static Process NodeOf(ChildProcess network) => Process.GetProcessById(IdOf(network));

    /// <summary>Waits until a node has ended. An orphan can stay a zombie, which has no command line.</summary>
    private static async Task AwaitEnd(Process node)
    {
        try
        {
            await Eventually.True("the node has ended", () => node.HasExited || File.ReadAllText($"/proc/{node.Id}/cmdline").Length == 0);
        }
        catch (IOException)
        {
            // It has ended between the two questions.
        }
        finally
        {
            node.Kill();
        }
    }

    private async Task<ChildProcess> Start(int sealers, string[]? under = null)
    {
        string[] options = ["--sealers", $"{sealers}", "--coins", "1000000", "--block-time", "2s", "--idle-time", "5s"];
        Assert.Equal(0, (await ChildProcess.Run("cli/bloom", ["network", "new", $"{_folder}/shop", .. options])).Code);
        var network = ChildProcess.Start(
            "cli/bloom", ["network", "run", "shop"], _folder.FullName, [.. under ?? [], "env", "--default-signal=HUP"],
            [("BLOOM_PROGRAM", NodeProcess.Program), ("BLOOM_NETWORK_OFFSET", Offset)]);
        try
        {
            await network.Line("Ctrl+C stops all");
            return network;
        }
        catch
        {
            await network.DisposeAsync();
            throw;
        }
    }
}
