using System.Diagnostics;
using BloomCoin.Chain;

namespace BloomCoin.Benchmarks.Scale;

/// <summary>
/// This program in another process, started by a hidden verb. It gets commands as lines, among them the sealer's headers after each block,
/// and ends with its input.
/// </summary>
internal sealed class ChildProcess : IDisposable
{
    private const string Headers = "headers";

    private readonly Lock _lock = new();
    private readonly ScaledCluster _cluster;
    private readonly Process _process;

    public ChildProcess(ScaledCluster cluster, string verb)
    {
        string[] command = [.. NodeUnderTest.AsNode, verb];
        _cluster = cluster;
        _process = Process.Start(new ProcessStartInfo(command[0], command[1..])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
        Tell($"{cluster.Chain.Genesis}");
        SendHeaders(cluster, EventArgs.Empty);
        cluster.Sealed += SendHeaders;
    }

    /// <summary>The processor time that it has used so far.</summary>
    public TimeSpan Cpu => Refreshed().TotalProcessorTime;

    /// <summary>Its resident memory in bytes.</summary>
    public long Memory => Refreshed().WorkingSet64;

    /// <summary>In the child: reads the sealer's chain, which its input begins with.</summary>
    public static SealedHeaders ReadChain() =>
        new(Hash256.Parse(Console.ReadLine()!)) { All = Convert.FromHexString(Console.ReadLine()!.Split(' ')[1]) };

    /// <summary>In the child: returns the words of each command until the input ends, and no words after it has updated the chain.</summary>
    public static IEnumerable<string[]> ReadCommands(SealedHeaders chain)
    {
        while (Console.ReadLine()?.Split(' ') is { } words)
        {
            if (words[0] == Headers) chain.All = Convert.FromHexString(words[1]);
            yield return words[0] == Headers ? [] : words;
        }
    }

    public void Tell(string command)
    {
        lock (_lock)
        {
            if (!_process.HasExited) _process.StandardInput.WriteLine(command);
        }
    }

    public async Task<string> ReadLine() =>
        await _process.StandardOutput.ReadLineAsync() ?? throw new InvalidOperationException("a child process has ended");

    /// <summary>Kills the process. Its handle stays open, because headers may be on their way to it.</summary>
    public void Dispose()
    {
        _cluster.Sealed -= SendHeaders;
        lock (_lock)
        {
            _process.Kill();
            _process.WaitForExit();
        }
    }

    private Process Refreshed()
    {
        _process.Refresh();
        return _process;
    }

    private void SendHeaders(object? sender, EventArgs e) => Tell($"{Headers} {Convert.ToHexString(_cluster.Chain.All)}");
}
