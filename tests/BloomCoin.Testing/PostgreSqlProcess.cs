using System.Diagnostics;
using System.Globalization;
using BloomCoin.Testing.Processes;
using Npgsql;

namespace BloomCoin.Testing;

/// <summary>A temporary PostgreSQL server with its data and socket in a temporary folder. It stops when it is disposed or when this process dies.</summary>
internal sealed class PostgreSqlProcess : IAsyncDisposable
{
    private const string Prefix = "bloom-postgres-";
    private const int PortAttempts = 8;

    /// <summary>The space for the servers of a run, whose tests create hundreds of databases of 8 MB.</summary>
    private const int Gibibytes = 7;

    /// <summary>
    /// Runs the server ($2...) until it exits or this process closes the script's standard input, then deletes the server's folder ($1). The system
    /// closes the input of a killed process too. The script reads from descriptor 3, because the shell closes the input of background commands.
    /// A signal such as Ctrl+C reaches the script too, which must not leave the folder in memory.
    /// </summary>
    private const string Guard = """
        exec 3<&0; folder=$1; shift
        "$@" & server=$!
        (read _ <&3; kill -INT $server) & guard=$!
        trap 'kill -INT $server; wait $server; rm -rf "$folder"; exit' INT TERM HUP
        wait $server; kill $guard; rm -rf "$folder"
        """;

    private readonly Process _shell;

    private PostgreSqlProcess(Process shell, string address, int port)
    {
        _shell = shell;
        ConnectionString = new NpgsqlConnectionStringBuilder { Host = address, Port = port, Username = "postgres", Database = "postgres" }.ToString();
    }

    public string ConnectionString { get; }

    /// <param name="durable">True to write commits to the disk, as in production. Measurements need this; tests do not.</param>
    /// <param name="address">The address that the server listens on.</param>
    /// <param name="under">A command that runs the server on another host, such as ip netns exec.</param>
    /// <param name="given">The port; null for a free one.</param>
    /// <param name="primary">The connection string of the server that this one is a standby of; null for an independent server.</param>
    /// <param name="settings">Further lines for postgresql.conf.</param>
    public static async Task<PostgreSqlProcess> Start(
        bool durable, string address = "127.0.0.1", IReadOnlyList<string>? under = null, int? given = null, string? primary = null,
        params string[] settings)
    {
        if (!OperatingSystem.IsLinux())   // Assert.Skip, for a library without assertions
            throw new PlatformNotSupportedException($"{Xunit.v3.DynamicSkipToken.Value}needs Linux for its PostgreSQL server");
        var binaries = FindBinaries();
        string? output = null;
        for (var attempt = 0; attempt < PortAttempts; attempt++)
        {
            var folder = CreateFolder().FullName;
            if (Environment.IsPrivilegedProcess)
                await Process.Start("chown", ["postgres", folder]).WaitForExitAsync();
            if (primary is null)
            {
                await Prepare(binaries, "initdb", "-D", Path.Combine(folder, "data"), "-U", "postgres", "-A", "trust", "-E", "UTF8", "--locale=C", "--no-sync");
                await File.AppendAllTextAsync(Path.Combine(folder, "data", "pg_hba.conf"), $"host all all {address}/24 trust\n");
            }
            else
            {
                var from = new NpgsqlConnectionStringBuilder(primary);
                await Prepare(binaries, "pg_basebackup", "-D", Path.Combine(folder, "data"), "-d", $"host={from.Host} port={from.Port} user=postgres", "-R", "-c", "fast", "--no-sync");
            }

            await File.AppendAllLinesAsync(Path.Combine(folder, "data", "postgresql.conf"), settings);
            var port = given ?? ReservedPorts.Take();
            var shell = Launch(binaries, folder, address, port, durable, under ?? []);
            (var ready, output) = await ReadUntilReady(shell.StandardError);
            if (ready)
                return new PostgreSqlProcess(shell, address, port);
            await shell.WaitForExitAsync();
        }

        throw new InvalidOperationException($"PostgreSQL did not start: {output}");
    }

    /// <summary>Sends a signal, such as STOP, to all processes of the server.</summary>
    public async Task Signal(string signal)
    {
        var server = ChildrenOf(_shell.Id)[0];
        using var kill = Process.Start("kill", ["-s", signal, server, .. ChildrenOf(int.Parse(server, CultureInfo.InvariantCulture))]);
        await kill.WaitForExitAsync();
    }

    /// <summary>Returns the processor time of all processes of the server so far, ended ones included.</summary>
    public TimeSpan GetProcessorTime()
    {
        var server = ChildrenOf(_shell.Id)[0];
        return TimeSpan.FromMilliseconds(10 * ChildrenOf(int.Parse(server, CultureInfo.InvariantCulture)).Append(server).Sum(TicksOf));

        // The fields utime, stime, cutime and cstime follow the name in parentheses.
        static long TicksOf(string process) => File.ReadAllText($"/proc/{process}/stat").Split(") ")[^1].Split(' ')[11..15]
            .Sum(field => long.Parse(field, CultureInfo.InvariantCulture));
    }

    /// <summary>Returns the ids of the server's processes, the main one first.</summary>
    public string[] GetProcesses()
    {
        var server = ChildrenOf(_shell.Id)[0];
        return [server, .. ChildrenOf(int.Parse(server, CultureInfo.InvariantCulture))];
    }

    public async ValueTask DisposeAsync()
    {
        _shell.StandardInput.Close();
        await _shell.WaitForExitAsync();
        _shell.Dispose();
    }

    /// <summary>A benchmark measures the disk too. A test would only wait for it, above all while it deletes the databases.</summary>
    private static DirectoryInfo CreateFolder() => Xunit.TestContext.Current.TestAssembly is null
        ? Directory.CreateTempSubdirectory(Prefix)
        : StoreFolder.Create(Prefix, Gibibytes);

    private static string[] ChildrenOf(int process) =>
        File.ReadAllText(string.Create(CultureInfo.InvariantCulture, $"/proc/{process}/task/{process}/children")).Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private static string FindBinaries()
    {
        const string Root = "/usr/lib/postgresql";
        var found = Directory.Exists(Root)
            ? Directory.GetDirectories(Root).Where(version => File.Exists(Path.Combine(version, "bin", "initdb")))
                .MaxBy(version => double.Parse(Path.GetFileName(version), CultureInfo.InvariantCulture))
            : null;
        return found is null
            ? throw new InvalidOperationException(
                "these tests need PostgreSQL: install it (apt-get install postgresql) or set BLOOM_TEST_POSTGRES to a connection string")
            : Path.Combine(found, "bin");
    }

    private static async Task Prepare(string binaries, string program, params string[] arguments)
    {
        using var process = Process.Start(AsPostgres(Path.Combine(binaries, program), arguments))!;
        var errors = process.StandardError.ReadToEndAsync();
        await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
            throw new InvalidOperationException($"{program} failed: {await errors}");
    }

    /// <summary>Starts the server, without fsync unless it must be durable: a killed client loses no data, and tests do not cover a failure of the machine.</summary>
    private static Process Launch(string binaries, string folder, string address, int port, bool durable, IReadOnlyList<string> under)
    {
        var commits = durable ? "on" : "off";
        var server = AsPostgres(Path.Combine(binaries, "postgres"),
            "-D", Path.Combine(folder, "data"), "-k", folder, "-p", port.ToString(CultureInfo.InvariantCulture),
            "-c", $"listen_addresses={address}", "-c", $"fsync={commits}", "-c", $"synchronous_commit={commits}", "-c", $"full_page_writes={commits}",
            "-c", $"bloomcoin.trust_disk={(durable ? "off" : "on")}",
            "-c", $"autovacuum={commits}",   // it would visit each of hundreds of databases once a minute
            "-c", "max_connections=200", "-c", "logging_collector=off", "-c", "lc_messages=C");
        var guarded = new ProcessStartInfo("/bin/sh", ["-c", Guard, "guard", folder, .. under, server.FileName, .. server.ArgumentList])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardError = true,
            WorkingDirectory = "/",
        };
        return Process.Start(guarded)!;
    }

    private static async Task<(bool Ready, string Output)> ReadUntilReady(StreamReader log)
    {
        var lines = new List<string>();
        while (await log.ReadLineAsync() is { } line)
        {
            lines.Add(line);
            if (!line.Contains("database system is ready to accept", StringComparison.Ordinal))
                continue;
            _ = log.BaseStream.CopyToAsync(Stream.Null);   // a full pipe would stop the server
            return (true, "");
        }

        return (false, string.Join('\n', lines));
    }

    /// <summary>Prepares the start of a program as the user postgres if this process is root, because initdb and postgres refuse to run as root.</summary>
    private static ProcessStartInfo AsPostgres(string program, params string[] arguments)
    {
        var start = Environment.IsPrivilegedProcess
            ? new ProcessStartInfo("setpriv", ["--reuid=postgres", "--regid=postgres", "--init-groups", program, .. arguments])
            : new ProcessStartInfo(program, arguments);
        start.UseShellExecute = false;
        start.RedirectStandardOutput = true;
        start.RedirectStandardError = true;
        start.WorkingDirectory = "/";
        return start;
    }
}
