using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Security.Cryptography;
using BloomCoin.Keys;
using BloomCoin.Node.Hosting;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Verbs;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>Runs the commands of docs/own-network.md in a folder of their own.</summary>
public sealed class OwnNetworkPageTests : IDisposable
{
    private const string OneMachine = "\n## On one machine\n", ThreeMachines = "\n## On three machines\n", FirstMachine = "203.0.113.1", Machines = "203.0.113.";

    private static readonly string Page = File.ReadAllText(RepositoryFile.Path("docs", "own-network.md"));

    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-page-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Three_commands_run_a_network_of_three_nodes_on_one_machine()
    {
        var commands = CommandTests.CommandsOf(Page[Page.IndexOf(OneMachine, StringComparison.Ordinal)..]).Select(CommandTests.WordsOf).Take(3).ToList();
        Assert.Equal(["network", "shop", "pay"], commands.Select(command => command[2]));

        await Bloom(commands[0][2..]);
        var offset = FreeOffset();
        using var other = new TcpListener(IPAddress.Loopback, 8081 + offset);   // so the network takes ports that are 100 higher
        other.Start();
        await using var network = ChildProcess.StartCommand(
            "network",
            ["env", "--default-signal=INT", "bash", RepositoryFile.Path("deploy", "local", "network"), .. commands[1][2..]],
            _folder.FullName,
            [("BLOOM_NODE", NodeProcess.Program), ("BLOOM_NETWORK_OFFSET", offset.ToString(CultureInfo.InvariantCulture))]);
        await network.Line("Ctrl+C stops all");
        Assert.Contains($"network: port {8081 + offset} is in use, so all nodes take ports that are 100 higher", network.Errors);
        string[] nodes = [.. Enumerable.Range(8180 + offset, 3).Select(port => $"127.0.0.1:{port}")];
        await PayEverywhere(nodes, commands[2]);

        await network.Interrupt();
        Assert.Equal(0, await network.Exit());
    }

    /// <summary>Runs the three machines as addresses of the loopback network, which differ in each run.</summary>
    [Fact]
    public async Task The_same_commands_with_other_addresses_run_it_on_three_machines()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux has a whole network of loopback addresses");
        var commands = CommandTests.CommandsOf(Page[Page.IndexOf(ThreeMachines, StringComparison.Ordinal)..]).ToList();
        var machines = $"127.{RandomNumberGenerator.GetInt32(1, 255)}.{RandomNumberGenerator.GetInt32(1, 255)}.";
        await Bloom(CommandTests.WordsOf(commands[0].Replace(Machines, machines, StringComparison.Ordinal))[2..]);

        var nodes = new List<(NodeHost Host, NodePorts Ports)>();
        try
        {
            for (var number = 1; number <= 3; number++)
            {
                var ports = NodePorts.Free();
                var command = commands[1]
                    .Replace($"ExternalAddress={FirstMachine}", $"ExternalAddress={Machines}{number}", StringComparison.Ordinal)
                    .Replace("sealer-1.key", $"sealer-{number}.key", StringComparison.Ordinal)
                    .Replace("0.0.0.0", $"{machines}{number}", StringComparison.Ordinal)
                    .Replace(Machines, machines, StringComparison.Ordinal)
                    .Replace("=shop/", $"={_folder.FullName}/shop/", StringComparison.Ordinal);
                string[] arguments = [.. ports.Arguments, .. CommandTests.WordsOf(command)[2..], $"--Bloom:DataDirectory={_folder.FullName}/{number}"];
                nodes.Add((await Task.Run(() => NodeHost.Start(arguments)), ports));
            }

            await PayEverywhere([.. nodes.Select(node => node.Ports.HttpEndpoint)], CommandTests.WordsOf("./dev bloom pay shop/treasury.key ADDRESS 1.5 --wait"));
        }
        finally
        {
            foreach (var (host, _) in nodes)
            {
                await host.Application.StopAsync();
                await host.DisposeAsync();
            }
        }
    }

    /// <summary>Pays with coins that exist from the start, and waits until the payment is final on the last node, and known to the others.</summary>
    private async Task PayEverywhere(string[] nodes, string[] pay)
    {
        using var payee = PrivateKey.Generate();
        await Bloom(["--node", nodes[^1], .. pay[2..].Select(word => word == "ADDRESS" ? $"{payee.Address}" : word)]);
        foreach (var node in nodes)
            await Eventually.True($"{node} has the payment", async () => (await VerbOutput.JsonAt(node, "balance", $"{payee.Address}")).GetProperty("total").GetInt64() == 150_000_000);
    }

    private async Task Bloom(string[] arguments)
    {
        await using var bloom = ChildProcess.Start("cli/bloom", arguments, _folder.FullName);
        var (code, output) = await bloom.ExitAndLines();
        Assert.True(code == 0, output);
    }

    /// <summary>Returns a number that can be added to all default ports, because the results are free, and also those 100 higher.</summary>
    private static int FreeOffset()
    {
        var taken = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Select(listener => listener.Port).ToHashSet();
        while (true)
        {
            var offset = RandomNumberGenerator.GetInt32(100, 2000);   // the system assigns ports from 32768 on
            int[] first = [8333, 8080, 11111, 30000];
            if (!first.SelectMany(port => Enumerable.Range(port + offset, 3).Concat(Enumerable.Range(port + offset + 100, 3))).Any(taken.Contains)) return offset;
        }
    }
}
