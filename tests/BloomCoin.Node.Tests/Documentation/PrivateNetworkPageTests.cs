using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Cluster;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>
/// Two organisations and an auditor follow "A private network" of docs/own-network.md, each on a host of its own, and the second one then
/// replaces its key. The test replaces only the placeholders, the first server's address and the package's folders.
/// </summary>
[Collection(SiloCluster.OnSeparateHosts)]
[Trait("Needs", "Time"), Trait("Needs", "Namespaces"), Trait("Part", "Shipping")]
public sealed class PrivateNetworkPageTests : IAsyncDisposable
{
    private static readonly string Section = ReadSection("own-network.md", "A private network");
    private static readonly string OnServers = ReadSection("own-network.md", "On servers");
    private static readonly string KeySection = ReadSection("recovery.md", "When a key is lost or stolen");

    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-private-");
    private readonly ConcurrentDictionary<string, string> _values = new(StringComparer.Ordinal) { ["SECRET"] = new string('5', 48) };
    private readonly List<ChildProcess> _nodes = [];
    private NetworkLab? _lab;

    [Fact]
    public async Task Two_organisations_pay_while_they_add_and_remove_an_auditor_and_replace_a_key()
    {
        if (NetworkLab.Missing is { } missing) Assert.Skip(missing);
        _lab = NetworkLab.Create();
        var (first, second, auditor) = (Add("FIRST"), Add("SECOND"), Add("AUDITOR"));
        Server[] all = [first, second, auditor];
        using var payee = PrivateKey.Generate();
        (_values["ADDRESS"], _values["203.0.113.1"]) = (AddressText.Format(payee.Address), first.Host.Address);
        foreach (var server in all)
        {
            _values[server.Name] = CommandTests.WordsOf(await Follow(server, "bloom keygen", OnServers))[1];
            File.Copy(Path.Combine(server.Home, "sealer.key"), Path.Combine(server.Etc, server == auditor ? "node.key" : "sealer.key"));
        }

        await Follow(first, "bloom network new");
        Distribute(first, all);
        foreach (var server in all) await Start(server, server == auditor ? Section : OnServers);
        await Eventually.True("the sealers know each other", async () =>
            (await Bloom(second, "peers", "--json")).Lines.Contains(_values["FIRST"], StringComparison.OrdinalIgnoreCase));
        await Follow(first, "bloom pay");

        await ExpectStatus(auditor, $"this node is no member: send this node's key {Hash256.Parse(_values["AUDITOR"])} to the others");
        await ExpectStatus(auditor, "bloom network propose --add-member");
        Assert.Equal(0, JsonElement.Parse((await Bloom(auditor, "tip", "--json")).Lines).GetProperty("height").GetInt32());
        Assert.Equal(0, await AskAsStranger(first));

        await Approve(second, await Follow(first, "bloom network propose --add-member"));
        await Eventually.True("the auditor sees the payment", async () =>
            await Try(auditor, "BLOOM_TOKEN=SECRET bloom balance") is (0, var balance)
            && balance.Contains("1.50000000", StringComparison.Ordinal));
        var (code, refusal) = await Run(auditor, ["bans"], [("BLOOM_TOKEN", _values["SECRET"])]);
        Assert.Equal((2, true), (code, refusal.Contains("lacks the right to operate", StringComparison.Ordinal)));

        using var end = new CancellationTokenSource();
        var paying = KeepPaying(first, end.Token);
        await Approve(second, await Follow(first, "bloom network propose --remove-member"));
        var adopted = TimeProvider.System.GetTimestamp();
        foreach (var server in (Server[])[first, second])
        {
            await Eventually.True("the auditor is cut off", async () =>
                await Bloom(server, "peers", "--json") is (0, var peers)
                && !peers.Contains(_values["AUDITOR"], StringComparison.OrdinalIgnoreCase));
        }

        Report.Line($"the auditor was cut off within {TimeProvider.System.GetElapsedTime(adopted).TotalSeconds:0.0} s");
        await ExpectStatus(auditor, "bloom network propose --add-member");

        (_values["OLD"], _values["NEW"]) = (_values["SECOND"], CommandTests.WordsOf(await Follow(second, "bloom keygen", KeySection))[1]);
        await Approve(first, await Follow(second, "bloom network propose", KeySection, "--yes"), "--yes");
        File.Copy(Path.Combine(second.Home, "new.key"), Path.Combine(second.Etc, "sealer.key"), overwrite: true);
        await _nodes[1].DisposeAsync();
        _nodes.RemoveAt(1);
        await Start(second, OnServers);

        await end.CancelAsync();
        var paid = 1 + await paying;
        Assert.Equal(0, (await Bloom(first, "pay", "books/treasury.key", _values["ADDRESS"], "1.5", "--wait")).Code);
        await Eventually.True("the second organisation has every payment", async () =>
            JsonElement.Parse((await Bloom(second, "balance", _values["ADDRESS"], "--json")).Lines).GetProperty("total").GetInt64()
            == (paid + 1) * 150_000_000L);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes) await node.DisposeAsync();
        _lab?.Dispose();
        _folder.Delete(recursive: true);
    }

    private static string ReadSection(string page, string title) =>
        File.ReadAllText(RepositoryFile.Path("docs", page)).Split($"\n## {title}\n")[1].Split("\n## ")[0];

    private static void Distribute(Server author, params Server[] servers)
    {
        foreach (var file in servers.Select(server => Path.Combine(server.Etc, "network.json")))
            File.Copy(Path.Combine(author.Home, "books", "network.json"), file, overwrite: true);
    }

    /// <summary>Sends a plain frame to a node's port for peers, and returns the number of bytes in its answer.</summary>
    private static async Task<int> AskAsStranger(Server server)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Parse(server.Host.Address), 8333);
        var version = new VersionMessage
        {
            Version = 1,
            Services = NodeServices.Tls,
            Timestamp = 0,
            Receiver = default,
            Sender = default,
            Nonce = 47,
            UserAgent = default,
            StartHeight = 0,
        };
        var frame = new byte[FrameWriter.LengthOf(version)];
        FrameWriter.Write(frame, version);
        socket.Send(frame);
        socket.ReceiveTimeout = (int)Eventually.Limit.TotalMilliseconds;
        var count = socket.Receive(new byte[1024], SocketFlags.None, out var error);
        Assert.Contains(error, (SocketError[])[SocketError.Success, SocketError.ConnectionReset]);
        return count;
    }

    /// <summary>Runs bloom as root of a server, for whom the package's launcher sets the node's token.</summary>
    private static Task<(int Code, string Lines)> Bloom(Server server, params string[] arguments) => Run(server, arguments, []);

    private static async Task<(int Code, string Lines)> Run(Server server, string[] arguments, (string, string)[] variables)
    {
        await using var bloom =
            ChildProcess.Start("cli/bloom", arguments, server.Home, server.Host.Under, [.. server.Variables, .. variables]);
        return Processes.Bloom.WithoutLag(await bloom.ExitAndLines());
    }

    private static Task ExpectStatus(Server server, string text) =>
        Eventually.True($"bloom status says: {text}", async () => (await Bloom(server, "status", "--json")).Lines
            .Replace("\\u0027", "'", StringComparison.Ordinal).Contains(text, StringComparison.Ordinal));

    private Server Add(string name)
    {
        var home = _folder.CreateSubdirectory(name.ToLowerInvariant());
        return new Server(name, _lab!.Add(), home.FullName, home.CreateSubdirectory("etc").FullName);
    }

    /// <summary>Starts a node with the settings of a section, as the package's service does.</summary>
    private async Task Start(Server server, string section)
    {
        var file = Path.Combine(server.Etc, "settings.json");
        await File.WriteAllTextAsync(file, Fill(section.Split("```json")[1].Split("```")[0])
            .Replace($"{_values["203.0.113.1"]}:", $"{server.Host.Address}:", StringComparison.Ordinal)
            .Replace("/etc/bloomcoin", server.Etc, StringComparison.Ordinal)
            .Replace("/var/lib/bloomcoin", Path.Combine(server.Home, "data"), StringComparison.Ordinal));
        _nodes.Add(ChildProcess.Start(
            "BloomCoin.Node", [], server.Home, server.Host.Under, [.. server.Variables, ("BLOOM_SETTINGS", file)]));
        await _nodes[^1].Line("is ready on");
    }

    /// <summary>Pays once a second, or when the last payment is final, and returns how often.</summary>
    private async Task<int> KeepPaying(Server server, CancellationToken end)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        var count = 0;
        for (; !end.IsCancellationRequested; count++, await timer.WaitForNextTickAsync(CancellationToken.None))
            await Follow(server, "bloom pay");
        return count;
    }

    private async Task Approve(Server server, string proposed, params string[] more)
    {
        var id = _values["ID"] = proposed.Split('\n').Select(CommandTests.WordsOf).Single(words => words is ["id", _])[1];
        await ExpectStatus(server, id);
        Assert.Contains("adopted, from height", await Follow(server, "bloom network approve", Section, more));
    }

    private async Task<string> Follow(Server server, string start, string? section = null, params string[] more)
    {
        var (code, output) = await Try(server, start, section, more);
        Assert.True(code == 0, output);
        return output;
    }

    /// <summary>Runs the command of a section that begins with a text.</summary>
    private Task<(int Code, string Lines)> Try(Server server, string start, string? section = null, params string[] more)
    {
        var command = (section ?? Section).Split('\n').Single(line => line.StartsWith(start, StringComparison.Ordinal)).Split(" #")[0];
        string[] words = [.. CommandTests.WordsOf(Fill(command)), .. more];
        var program = Array.IndexOf(words, "bloom");
        return Run(server, words[(program + 1)..], [.. words[..program].Select(word => (word.Split('=')[0], word.Split('=')[1]))]);
    }

    private string Fill(string text) =>
        _values.Aggregate(text, (filled, value) => filled.Replace(value.Key, value.Value, StringComparison.Ordinal));

    private sealed record Server(string Name, LabHost Host, string Home, string Etc)
    {
        public (string, string)[] Variables => [("Bloom__Http__Token", $"the token of the node of {Name}"), ("BLOOM_FIRST_START", Home)];
    }
}
