using BloomCoin.Testing;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Cli.Tests.Fakes;

/// <summary>Runs command lines of bash in which bloom is the real program. It uses a node in memory.</summary>
internal static class BloomShell
{
    /// <returns>The exit code, and everything that the command line printed.</returns>
    public static async Task<(int Code, string Lines)> Run(FakeNode node, string folder, string line)
    {
        using var server = await NodeServer.Start(node);
        var program = Path.Combine(AppContext.BaseDirectory, "bloom.dll");
        await using var shell = ChildProcess.StartCommand(
            "bash", ["bash", "-c", $"set -o pipefail; bloom() {{ dotnet '{program}' \"$@\"; }}; {line}"], folder, [("BLOOM_NODE", server.Address)]);
        return await shell.ExitAndLines();
    }
}
