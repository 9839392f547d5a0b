using System.Globalization;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Cluster;

/// <summary>The cluster that <c>./dev cluster</c> starts: PostgreSQL, two compute silos, two gateways and, by default, two other nodes.</summary>
internal sealed class LocalCluster : IAsyncDisposable
{
    private const int Ports = 51;

    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-local-");
    private readonly int _port = ReservedPorts.Take(Ports);
    private readonly ChildProcess _script;

    private LocalCluster(string[] arguments)
    {
        if (OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess) _folder.UnixFileMode |= UnixFileMode.OtherRead | UnixFileMode.OtherExecute;   // the server runs as the user postgres
        _script = Launch(["up", .. arguments]);
    }

    /// <summary>Starts the cluster and waits until every silo is ready.</summary>
    public static async Task<LocalCluster> Start(params string[] arguments)
    {
        var cluster = new LocalCluster(arguments);
        try
        {
            await cluster._script.Line("Ctrl+C stops all");
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public string Folder => _folder.FullName;

    /// <summary>The process of the script.</summary>
    public ChildProcess Script => _script;

    /// <summary>Returns the HTTP address of a silo.</summary>
    public string HttpAddress(string silo) => Columns(silo)[3];

    /// <summary>Returns the address of PostgreSQL.</summary>
    public string DatabaseAddress => Columns("postgres")[4];

    /// <summary>The address that opens the dashboard.</summary>
    public Uri DashboardLogin => new(Columns("Logs,")[^1]);

    /// <summary>Runs another command of the script and returns the lines of its output.</summary>
    public async Task<IReadOnlyCollection<string>> Do(params string[] command)
    {
        await using var script = Launch(command);
        Assert.Equal(0, await script.Exit());
        return script.Output;
    }

    /// <summary>Runs a command that must fail, and returns its message.</summary>
    public async Task<string> Refuse(params string[] command)
    {
        await using var script = Launch(command);
        Assert.Equal(1, await script.Exit());
        return Assert.Single(script.Errors);
    }

    /// <summary>Returns the command lines of the processes that use a folder.</summary>
    public static List<string> ProcessesIn(string folder) =>
        [.. Directory.GetDirectories("/proc").Select(CommandLineOf).Where(line => line.Contains(folder, StringComparison.Ordinal))];

    /// <summary>Sends Ctrl+C and waits until all processes have ended.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> Interrupt()
    {
        await _script.Interrupt();
        return await _script.Exit();
    }

    public async ValueTask DisposeAsync()
    {
        if (!_script.HasExited) await Interrupt();
        await _script.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    private static string CommandLineOf(string process)
    {
        try
        {
            return File.ReadAllText(Path.Combine(process, "cmdline"));
        }
        catch (IOException)
        {
            return "";   // it has ended, or the folder is not that of a process
        }
    }

    private string[] Columns(string name) =>
        _script.Output.Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)).First(words => words is [_, _, _, _, ..] && words[0] == name);

    private ChildProcess Launch(string[] arguments) => ChildProcess.StartCommand(
        "cluster",
        ["env", "--default-signal=INT", "bash", RepositoryFile.Path("deploy", "local", "cluster"), .. arguments],
        environment: [("BLOOM_PROGRAM", NodeProcess.Program), ("BLOOM_CLUSTER_FOLDER", _folder.FullName),
            ("BLOOM_CLUSTER_PORT", _port.ToString(CultureInfo.InvariantCulture))]);
}
