using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Hosting;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Verbs;
using Microsoft.Extensions.Configuration;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>Runs the commands of docs/own-network.md in a folder of their own.</summary>
[Trait("Needs", "Time")]
public sealed class OwnNetworkPageTests : IDisposable
{
    private const string OneMachine = "\n## On one machine\n", Machines = "203.0.113.";

    private static readonly string Page = File.ReadAllText(RepositoryFile.Path("docs", "own-network.md"));

    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-page-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact, Trait("Part", "Shipping")]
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
            [("BLOOM_PROGRAM", NodeProcess.Program), ("BLOOM", "/usr/bin/bloom"),
                ("BLOOM_NETWORK_OFFSET", offset.ToString(CultureInfo.InvariantCulture))]);
        await network.Line("Ctrl+C stops all");
        await Eventually.Passes(() =>
            Assert.Contains($"network: port {8081 + offset} is in use, so all nodes take ports that are 100 higher", network.Errors));
        string[] nodes = [.. Enumerable.Range(8180 + offset, 3).Select(port => $"127.0.0.1:{port}")];
        await PayEverywhere(nodes, commands[2]);

        await network.Interrupt();
        Assert.Equal(0, await network.Exit());
    }

    /// <summary>Runs the three machines as addresses of the loopback network, which differ in each run.</summary>
    [Fact]
    public async Task Three_organisations_with_keys_of_their_own_run_it_on_three_machines()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux has a whole network of loopback addresses");
        var machines = $"127.{RandomNumberGenerator.GetInt32(1, 255)}.{RandomNumberGenerator.GetInt32(1, 255)}.";
        var page = Page.Replace(Machines, machines, StringComparison.Ordinal).Replace("\\\n", " ", StringComparison.Ordinal);
        var create =
            CommandTests.WordsOf(page.Split('\n').Single(line => line.StartsWith("bloom network new shop", StringComparison.Ordinal)));
        string[] owners = ["FIRST", "SECOND", "THIRD"];
        foreach (var owner in owners) create[Array.IndexOf(create, owner)] = CommandTests.WordsOf(await Bloom(["keygen", owner]))[1];
        await Bloom(create[1..]);
        Assert.Equal(["network.json", "treasury.key"], _folder.GetFiles("shop/*").Select(file => file.Name)
            .Where(name => !name.StartsWith("first-start-", StringComparison.Ordinal)).Order(StringComparer.Ordinal));

        var nodes = new List<(NodeHost Host, NodePorts Ports)>();
        try
        {
            for (var number = 1; number <= 3; number++)
            {
                var ports = NodePorts.Free();
                var file = page.Split("```json")[1].Split("```")[0]
                    .Replace($"{machines}1:", $"{machines}{number}:", StringComparison.Ordinal)
                    .Replace("0.0.0.0", $"{machines}{number}", StringComparison.Ordinal)
                    .Replace("/etc/bloomcoin/sealer.key", $"{_folder}/{owners[number - 1]}", StringComparison.Ordinal)
                    .Replace("/etc/bloomcoin", $"{_folder}/shop", StringComparison.Ordinal)
                    .Replace("/var/lib/bloomcoin", $"{_folder}/{number}", StringComparison.Ordinal);
                var settings = new ConfigurationBuilder().AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(file))).Build().AsEnumerable();
                string[] arguments = [.. ports.Arguments, "--Bloom:Gateway:Trusted=",
                    .. settings.Where(setting => setting.Value is not null).Select(setting => $"--{setting.Key}={setting.Value}")];
                nodes.Add((await Task.Run(() => NodeHost.Start(arguments)), ports));
            }

            await PayEverywhere([.. nodes.Select(node => node.Ports.HttpEndpoint)], CommandTests.WordsOf("./dev bloom pay shop/treasury.key ADDRESS 1.5 --wait"));
            await Eventually.True("the first node knows the two others by their keys", async () =>
                (await VerbOutput.JsonAt(nodes[0].Ports.HttpEndpoint, "peers")).GetProperty("peers").EnumerateArray()
                .Where(peer => peer.GetProperty("encrypted").GetBoolean()).DistinctBy(peer => peer.GetProperty("key").GetString())
                .Count() == 2);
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
        await Bloom(["--node", nodes[^1], .. pay[2..].Select(word => word == "ADDRESS" ? AddressText.Format(payee.Address) : word)]);
        foreach (var node in nodes)
            await Eventually.True($"{node} has the payment", async () => (await VerbOutput.JsonAt(node, "balance", $"{payee.Address}")).GetProperty("total").GetInt64() == 150_000_000);
    }

    private async Task<string> Bloom(string[] arguments)
    {
        await using var bloom = ChildProcess.Start("cli/bloom", arguments, _folder.FullName);
        var (code, output) = await bloom.ExitAndLines();
        Assert.True(code == 0, output);
        return output;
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
