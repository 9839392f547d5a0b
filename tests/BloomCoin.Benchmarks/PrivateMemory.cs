using System.Globalization;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Benchmarks;

/// <summary>The resident memory of a process without its mapped files, which processes share and Linux can reclaim.</summary>
internal static class PrivateMemory
{
    /// <remarks>RssShmem has the code that .NET has compiled.</remarks>
    public static double MegabytesOf(ChildProcess process) => File.ReadLines($"/proc/{process.Id}/status")
        .Select(line => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries))
        .Where(words => words is ["RssAnon:" or "RssShmem:", ..])
        .Sum(words => long.Parse(words[1], CultureInfo.InvariantCulture)) * 1024 / 1e6;
}
