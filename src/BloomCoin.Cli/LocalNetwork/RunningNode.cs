using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace BloomCoin.Cli.LocalNetwork;

/// <summary>The process of a node, whose output is appended to a log file. Disposing of it stops the node.</summary>
internal sealed partial class RunningNode : IAsyncDisposable
{
    private const int TerminateSignal = 15;

    private const string SettingsVariable = "BLOOM_SETTINGS";

    /// <summary>Stops the node if standard input closes without a line, as it does when bloom is killed.</summary>
    private const string Guard = "trap '' HUP INT QUIT TERM; exec >/dev/null 2>&1; read -r _ || kill \"$0\"";

    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(200);

    private readonly Process _process;
    private readonly FileStream _log;
    private bool _isStopping;

    /// <summary>Starts a node.</summary>
    /// <exception cref="Win32Exception">The program cannot be started.</exception>
    /// <exception cref="IOException">The log cannot be opened.</exception>
    public RunningNode(string[] command, string logFile)
    {
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };

        // Without this variable, an installed bloomcoin would add the settings of the machine's service.
        start.Environment.TryAdd(SettingsVariable, "");
        _log = new FileStream(logFile, FileMode.Append, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);
        try
        {
            _process = Process.Start(start)!;
        }
        catch
        {
            _log.Dispose();
            throw;
        }

        _process.StandardInput.Close();
        Ended = Task.WhenAll(CopyToLog(_process.StandardOutput), CopyToLog(_process.StandardError), GuardUntilExit());
    }

    public int Id => _process.Id;

    /// <summary>Completes when the process has ended, and the log has all of its output.</summary>
    public Task Ended { get; }

    /// <summary>The exit code of a node that has <see cref="Ended"/>; 128 plus the signal if one has ended it.</summary>
    public int ExitCode => _process.ExitCode;

    /// <summary>Waits until the node is ready. Returns false if it ends before that.</summary>
    public async Task<bool> WaitUntilReady(HttpClient http, Uri page, CancellationToken cancellation)
    {
        while (!Ended.IsCompleted)
        {
            if (await IsReady(http, page, cancellation)) return true;
            await Task.Delay(ProbeInterval, TimeProvider.System, cancellation);
        }

        return false;
    }

    /// <summary>Returns the lines of the log. Windows refuses <see cref="File.ReadLines(string)"/> while the log is open.</summary>
    public IEnumerable<string> ReadLog()
    {
        using var reader = new StreamReader(new FileStream(_log.Name, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        while (reader.ReadLine() is { } line) yield return line;
    }

    /// <summary>Asks the node to stop, and does not wait for it.</summary>
    public void Stop()
    {
        if (_isStopping || _process.HasExited) return;
        _isStopping = true;
        if (OperatingSystem.IsWindows()) _process.Kill();
        else _ = SendSignal(Id, TerminateSignal);   // it fails only if the node has just ended
    }

    public async ValueTask DisposeAsync()
    {
        Stop();
        await Ended;
        _process.Dispose();
        await _log.DisposeAsync();
    }

    private static async Task<bool> IsReady(HttpClient http, Uri page, CancellationToken cancellation)
    {
        try
        {
            using var answer = await http.GetAsync(new Uri(page, "health/ready"), cancellation);
            return answer.IsSuccessStatusCode;
        }
        catch (Exception exception) when (exception is HttpRequestException or SocketException
            or TaskCanceledException { InnerException: TimeoutException })
        {
            return false;
        }
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int SendSignal(int process, int signal);

    private async Task GuardUntilExit()
    {
        using var guard = StartGuard();
        await _process.WaitForExitAsync();
        if (guard is null) return;
        try
        {
            await guard.StandardInput.WriteLineAsync();   // another process may get the node's number now
        }
        catch (IOException)
        {
            // Somebody has killed the guard.
        }

        await guard.WaitForExitAsync();
    }

    private Process? StartGuard()
    {
        try
        {
            string[] arguments = ["-c", Guard, Id.ToString(CultureInfo.InvariantCulture)];
            return Process.Start(new ProcessStartInfo("/bin/sh", arguments) { UseShellExecute = false, RedirectStandardInput = true });
        }
        catch (Win32Exception)
        {
            return null;   // Windows and the container image have no such shell. There, a killed bloom leaves its nodes
        }
    }

    private async Task CopyToLog(StreamReader output)
    {
        while (await output.ReadLineAsync() is { } line)
        {
            try
            {
                lock (_log) _log.Write(output.CurrentEncoding.GetBytes(line + Environment.NewLine));
            }
            catch (IOException)
            {
                // The disk is full. Go on reading, or the node would block on its next line.
            }
        }
    }
}
