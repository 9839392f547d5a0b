using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Threading.Channels;

namespace BloomCoin.Testing.Processes;

/// <summary>
/// A program of this repository that runs as a separate process, from the test's output folder. Its output is written to the test's output, and
/// disposing kills the process.
/// </summary>
public sealed class ChildProcess : IAsyncDisposable, IDisposable
{
    /// <summary>The exit code after SIGKILL: 128 + 9, as in a shell.</summary>
    public const int Killed = 137;

    private readonly Process _process;
    private readonly string _name;
    private readonly ConcurrentQueue<string> _output = new();
    private readonly ConcurrentQueue<string> _errors = new();
    private readonly Channel<string> _unread = Channel.CreateUnbounded<string>();
    private readonly Lock _input = new();
    private bool _isDisposed;

    private ChildProcess(ProcessStartInfo start, string name)
    {
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        (_process, _name) = (Process.Start(start)!, name);
        _process.OutputDataReceived += (_, line) =>
        {
            Keep(_output, line.Data);
            if (line.Data is null) _unread.Writer.TryComplete();
            else _unread.Writer.TryWrite(line.Data);
        };
        _process.ErrorDataReceived += (_, line) => Keep(_errors, line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public int Id => _process.Id;

    public bool HasExited => _process.HasExited;

    /// <summary>The resident memory of the process in bytes.</summary>
    public long WorkingSet => Refreshed().WorkingSet64;

    /// <summary>The processor time that the process has used so far.</summary>
    public TimeSpan Cpu => Refreshed().TotalProcessorTime;

    /// <summary>The lines of standard output so far.</summary>
    public IReadOnlyCollection<string> Output => _output;

    /// <summary>The lines of standard error so far.</summary>
    public IReadOnlyCollection<string> Errors => _errors;

    /// <summary>Starts <c>dotnet NAME.dll</c>. Variables of the test's environment that start with Bloom are removed, so that they cannot change the result.</summary>
    /// <param name="name">The name of the program.</param>
    /// <param name="arguments">The arguments of the program.</param>
    /// <param name="workingDirectory">The working directory; null for the temporary folder.</param>
    /// <param name="under">A command that runs the program, such as ip netns exec.</param>
    /// <param name="environment">Variables to set for the program.</param>
    public static ChildProcess Start(
        string name, IEnumerable<string> arguments, string? workingDirectory = null, IReadOnlyList<string>? under = null,
        IEnumerable<(string Key, string Value)>? environment = null)
    {
        // A shell starts background jobs with SIGINT ignored, and child processes inherit that. env restores the default.
        string[] signals = OperatingSystem.IsLinux() ? ["env", "--default-signal=INT"] : [];
        return StartCommand(name, [.. under ?? [], .. signals, "dotnet", Path.Combine(AppContext.BaseDirectory, name + ".dll"), .. arguments], workingDirectory, environment);
    }

    /// <summary>Runs a program until it exits, and returns its exit code and the lines that it printed.</summary>
    public static async Task<(int Code, string Lines)> Run(string name, params string[] arguments)
    {
        await using var process = Start(name, arguments);
        return await process.ExitAndLines();
    }

    /// <summary>Starts any command, with the same environment as <see cref="Start"/>.</summary>
    public static ChildProcess StartCommand(
        string name, IReadOnlyList<string> command, string? workingDirectory = null, IEnumerable<(string Key, string Value)>? environment = null)
    {
        var start = new ProcessStartInfo(command[0], command.Skip(1))
        {
            UseShellExecute = false,
            WorkingDirectory = workingDirectory ?? Path.GetTempPath(),
        };
        foreach (var key in start.Environment.Keys.Where(key => key.StartsWith("Bloom", StringComparison.OrdinalIgnoreCase)).ToList())
            start.Environment.Remove(key);
        // Profiling and recompiling hot code pays off only in long runs. In these tests it took half of the processor time.
        start.Environment["DOTNET_TieredPGO"] = "0";
        start.Environment["DOTNET_TC_CallCounting"] = "0";
        foreach (var (key, value) in environment ?? []) start.Environment[key] = value;

        var child = new ChildProcess(start, name);
        child._process.StandardInput.Close();
        return child;
    }

    /// <summary>Starts a command of a benchmark. The environment stays as it is, and the input stays open.</summary>
    public static ChildProcess StartMeasured(string name, params string[] command) =>
        new(new ProcessStartInfo(command[0], command[1..]) { UseShellExecute = false }, name);

    /// <summary>Writes a line to standard input, unless the process has ended.</summary>
    public void WriteLine(string line)
    {
        lock (_input)
        {
            if (!_isDisposed && !HasExited) _process.StandardInput.WriteLine(line);
        }
    }

    /// <summary>Returns the next line of standard output that contains a text, as soon as it arrives. Throws if the process ends.</summary>
    public async Task<string> ReadLine(string part = "")
    {
        using var deadline = new CancellationTokenSource(2 * Eventually.Limit, TimeProvider.System);
        await foreach (var line in _unread.Reader.ReadAllAsync(deadline.Token))
        {
            if (line.Contains(part, StringComparison.Ordinal)) return line;
        }

        throw new InvalidOperationException($"{_name} ended with {await Exit()}{Environment.NewLine}{Everything}");
    }

    /// <summary>
    /// Waits until the process has exited and all of its output has arrived, and returns the exit code: 128 plus the signal if a signal ended it.
    /// </summary>
    public async Task<int> Exit(TimeSpan? within = null)
    {
        using var deadline = new CancellationTokenSource(within ?? Eventually.Limit, TimeProvider.System);
        try
        {
            await _process.WaitForExitAsync(deadline.Token);
            return _process.ExitCode;
        }
        catch (OperationCanceledException exception)
        {
            throw new TimeoutException($"{_name} ({Id}) still runs after {within ?? Eventually.Limit}{Environment.NewLine}{Everything}",
                exception);
        }
    }

    /// <summary>Waits for the exit and returns the exit code with all printed lines: standard output first, then standard error.</summary>
    public async Task<(int Code, string Lines)> ExitAndLines()
    {
        var code = await Exit();
        return (code, string.Join('\n', Output.Concat(Errors)));
    }

    /// <summary>Sends SIGKILL. The process runs no more code.</summary>
    public void Kill() => _process.Kill();

    /// <summary>Sends SIGTERM, as a service supervisor does.</summary>
    public Task Terminate() => Send("TERM");

    /// <summary>Sends SIGINT, as Ctrl+C does.</summary>
    public Task Interrupt() => Send("INT");

    /// <summary>Sends SIGHUP, as a terminal does when it is closed.</summary>
    public Task HangUp() => Send("HUP");

    /// <summary>Sends SIGSTOP. The process pauses until <see cref="Continue"/>, and its sockets stay open.</summary>
    public Task Pause() => Send("STOP");

    /// <summary>Sends SIGCONT, which resumes a paused process.</summary>
    public Task Continue() => Send("CONT");

    /// <summary>Returns whether a line of standard output so far contains a text.</summary>
    public bool Says(string part) => _output.Any(line => line.Contains(part, StringComparison.Ordinal));

    public Task<string> Line(string part) => Line(line => line.Contains(part, StringComparison.Ordinal), part);

    /// <summary>Waits for a line of standard output that matches, and returns the first one. Throws if the process exits without it.</summary>
    public async Task<string> Line(Predicate<string> wanted, string description)
    {
        string? found = null;
        await Eventually.True($"{_name} says \"{description}\"", () =>
        {
            var ended = HasExited;
            found = _output.FirstOrDefault(line => wanted(line));
            return found is not null || ended;
        });
        return found ?? throw new InvalidOperationException(
            $"{_name} ended without saying \"{description}\"{Environment.NewLine}{Everything}");
    }

    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    public async ValueTask DisposeAsync()
    {
        lock (_input) _isDisposed = true;
        if (!_process.HasExited) _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync();
        Report.Line(Everything);
        _process.Dispose();
    }

    /// <summary>Standard output and standard error, for the message of a failure.</summary>
    public string Everything => string.Join(
        Environment.NewLine,
        [string.Create(CultureInfo.InvariantCulture, $"--- {_name} {Id}"), .. _output, .. _errors.Select(line => "! " + line)]);

    private static void Keep(ConcurrentQueue<string> lines, string? line)
    {
        if (line is not null) lines.Enqueue(line);
    }

    private Process Refreshed()
    {
        _process.Refresh();
        return _process;
    }

    private async Task Send(string signal)
    {
        using var kill = Process.Start("sh", ["-c", $"kill -s {signal} {Id}"]);   // a small system has no program kill
        await kill.WaitForExitAsync();
        if (kill.ExitCode != 0) throw new InvalidOperationException($"{_name} ({Id}) could not be sent SIG{signal}");
    }
}
