using System.Text.Json;
using BloomCoin.Deploy.Tests.Kubernetes;
using BloomCoin.Testing;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Deploy.Tests.Azure;

/// <summary>Runs the scripts of deploy/azure with the file stand-in in place of every program that could contact another machine.</summary>
internal sealed class StandInCloud : IDisposable
{
    private static readonly string[] Programs = ["az", "kubectl", "kubelogin", "curl", "docker", "podman", "sleep", "bloom", "wslpath"];

    /// <summary>The calls that neither cost money nor change a resource.</summary>
    private static readonly string[] Harmless =
    [
        "az account ", "az ad ", "curl ", "az group exists", "az group show", "az provider register", "az vm list-",
        "az postgres flexible-server list", "az rest --method get ", "docker info", "podman info",
    ];

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("bloom-azure-");

    public StandInCloud()
    {
        Directory.CreateDirectory(PathOf("bin"));
        var script = RepositoryFile.Path("tests", "BloomCoin.Deploy.Tests", "Azure", "stand-in");
        foreach (var program in Programs) File.CreateSymbolicLink(PathOf($"bin/{program}"), script);

        File.Copy(Path.Combine(Path.GetDirectoryName(script)!, "offers.json"), PathOf("offers.json"));
        this["rendered.yaml"] = Overlay.Aks.Text;

        // Exactly the outputs that the template has.
        var outputs = File.ReadLines(Path.Combine(Bicep.Folder, "main.bicep"))
            .Where(line => line.StartsWith("output ", StringComparison.Ordinal)).Select(line => line.Split(' ')[1]);
        this["outputs.json"] = JsonSerializer.Serialize(
            outputs.ToDictionary(name => name, name => new { type = "String", value = Output(name) }, StringComparer.Ordinal));
        (this["subscription"], this["tunnel"], this["calls"], this["base"]) = ("first", "127.0.0.1:1", "", "1");
    }

    /// <summary>The public address of the cluster: one of loopback, at which only this test listens.</summary>
    public string PeerAddress { get; } = $"127.83.{Environment.ProcessId / 250 % 250}.{1 + (Environment.ProcessId % 250)}";

    /// <summary>The calls of the last run.</summary>
    public IReadOnlyList<string> Calls => File.ReadAllLines(PathOf("calls"));

    /// <summary>The text of a file of the stand-in's state.</summary>
    public string this[string file]
    {
        get => File.ReadAllText(PathOf(file));
        set => File.WriteAllText(PathOf(file), value);
    }

    /// <summary>Returns the name, among the files of the state, of a file that up keeps for the user.</summary>
    public static string Kept(string file = "") => $"home/bloomcoin/azure/bloomcoin/{file}";

    public string PathOf(string file) => Path.Combine(_root.FullName, file);

    public bool Has(string file) => Path.Exists(PathOf(file));

    /// <summary>Returns a parameter of the last deployment as JSON, or as text if it is one; null if it was not given.</summary>
    public string? Parameter(string name) =>
        JsonElement.Parse(this["parameters.json"]).GetProperty("parameters").TryGetProperty(name, out var given)
            ? JsonSerializer.Serialize(given.GetProperty("value")).Trim('"')
            : null;

    /// <summary>Runs a script with its arguments, and types an answer if it asks.</summary>
    public async Task<(int Code, string Lines)> Run(string command, string answer = "")
    {
        this["calls"] = "";
        File.Delete(PathOf("failing"));
        await using var script = ChildProcess.StartCommand(
            "azure", ["bash", "-c", $"exec \"$0\"/{command} <<<'{answer}'", Bicep.Folder],
            environment:
            [
                ("PATH", $"{PathOf("bin")}:{Environment.GetEnvironmentVariable("PATH")}"), ("BLOOM", "bloom"),
                ("CLOUD", _root.FullName), ("XDG_DATA_HOME", PathOf("home")), ("BLOOM_QUIET_SECONDS", Has("stuck") ? "1" : ""),
            ]);
        await script.Exit(TimeSpan.FromMinutes(5));
        return await script.ExitAndLines();
    }

    /// <summary>Runs a script that must succeed, and returns what it prints.</summary>
    public async Task<string> Succeed(string command, string answer = "")
    {
        var (code, lines) = await Run(command, answer);
        Assert.True(code == 0, lines);
        return lines;
    }

    /// <summary>Runs a script that must fail with a text, before it has created or changed anything.</summary>
    public async Task Refuse(string command, string said, string answer = "")
    {
        var (code, lines) = await Run(command, answer);
        Assert.NotEqual(0, code);
        Assert.True(lines.Contains(said, StringComparison.Ordinal), lines);
        Assert.All(Calls, call => Assert.Contains(Harmless, start => call.StartsWith(start, StringComparison.Ordinal)));
    }

    /// <summary>Changes a file of the state with a filter of jq.</summary>
    public void Change(string file, string filter) => this[file] = GuidePage.Run("jq", [filter, PathOf(file)]);

    public void Dispose() => _root.Delete(recursive: true);

    private string Output(string name) => name switch
    {
        "peerAddress" => PeerAddress,
        "addressSpace" => "10.30.0.0/16",
        _ => $"output-{name}",
    };
}
